/** The progress of a requested defragmentation. */

import type { EtcdDefrag, EtcdDefragRule } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { pluralize } from '../../../api/util/pluralize.ts';
import { type TaskProgress, type TaskStage, WAITING_MESSAGE } from '../../advice/progress.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';

export type DefragTask = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'DefragTask';
  readonly namespace: string;
  /** Name of the EtcdDefrag. */
  readonly defrag: string;
  readonly reclaimedBytes?: number;
};

/** Without a TTL, finished EtcdDefrags would accumulate. */
const TTL_SECONDS = 86_400;

export const newDefrag = (name: string, namespace: string, cluster: string, rule?: EtcdDefragRule): EtcdDefrag => ({
  apiVersion: API_VERSION,
  kind: 'EtcdDefrag',
  metadata: { name, namespace },
  spec: { clusterRef: { name: cluster }, ttlSecondsAfterFinished: TTL_SECONDS, ...omitUndefined({ rule }) },
});

export const defragTask = (
  namespace: string,
  defrag: string,
  stage: TaskStage,
  says: string,
  reclaimedBytes?: number,
): DefragTask => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'DefragTask',
  namespace,
  defrag,
  stage,
  says,
  ...omitUndefined({ reclaimedBytes }),
});

export const defragProgress = (namespace: string, { metadata, status = {} }: EtcdDefrag): DefragTask => {
  const name = metadata.name ?? '';
  const { phase, members = [], conditions = [] } = status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  const reasonText = ready === undefined ? '' : `${ready.reason}: ${ready.message ?? ''}`;
  const reclaimed = members.reduce((sum, { reclaimedBytes = 0 }) => sum + reclaimedBytes, 0);
  const done = members.filter(({ outcome }) => outcome === 'Defragmented').length;
  if (phase === 'Complete') {
    const says =
      done === 0
        ? 'No member has enough reclaimable space, so none was defragmented. To defragment anyway, add --all'
        : `${pluralize(done, 'member')} defragmented, ${formatBytes(reclaimed)} reclaimed`;
    return defragTask(namespace, name, 'Done', says, reclaimed);
  }
  if (phase === 'Failed') return defragTask(namespace, name, 'Failed', reasonText, reclaimed);
  const says = reasonText === '' ? WAITING_MESSAGE : reasonText;
  return defragTask(namespace, name, 'Running', says);
};
