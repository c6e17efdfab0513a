/** The progress of a requested defragmentation. */

import { bytes } from '../../../api/bytes.ts';
import type { EtcdDefrag, EtcdDefragRule } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { type Stage, type Staged, WAITS } from '../../advice/progress.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';

export type DefragTask = Staged & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'DefragTask';
  readonly namespace: string;
  /** Name of the EtcdDefrag. */
  readonly defrag: string;
  readonly reclaimedBytes?: number;
};

/** Without a TTL, finished EtcdDefrags would accumulate. */
const KEPT_SECONDS = 86_400;

export const newDefrag = (name: string, namespace: string, cluster: string, rule?: EtcdDefragRule): EtcdDefrag => ({
  apiVersion: API_VERSION,
  kind: 'EtcdDefrag',
  metadata: { name, namespace },
  spec: { clusterRef: { name: cluster }, ttlSecondsAfterFinished: KEPT_SECONDS, ...present({ rule }) },
});

export const defragTask = (
  namespace: string,
  defrag: string,
  stage: Stage,
  says: string,
  reclaimedBytes?: number,
): DefragTask => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'DefragTask',
  namespace,
  defrag,
  stage,
  says,
  ...present({ reclaimedBytes }),
});

const membersText = (count: number): string => `${count} member${count === 1 ? '' : 's'}`;

export const defraggingOf = (namespace: string, { metadata, status = {} }: EtcdDefrag): DefragTask => {
  const name = metadata.name ?? '';
  const { phase, members = [], conditions = [] } = status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  const because = ready === undefined ? '' : `${ready.reason}: ${ready.message ?? ''}`;
  const reclaimed = members.reduce((sum, { reclaimedBytes = 0 }) => sum + reclaimedBytes, 0);
  const done = members.filter(({ outcome }) => outcome === 'Defragmented').length;
  if (phase === 'Complete') {
    const says =
      done === 0
        ? 'No member has enough reclaimable space, so none was defragmented. To defragment anyway, add --all'
        : `${membersText(done)} defragmented, ${bytes(reclaimed)} reclaimed`;
    return defragTask(namespace, name, 'Done', says, reclaimed);
  }
  if (phase === 'Failed') return defragTask(namespace, name, 'Failed', because, reclaimed);
  const says = because === '' ? WAITS : because;
  return defragTask(namespace, name, 'Running', says);
};
