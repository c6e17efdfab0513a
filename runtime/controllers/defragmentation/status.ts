/** Writes the status of an EtcdDefrag. Passes over the cluster and passes over the EtcdDefrag both do. */
import type { EtcdDefrag, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { SeenDefrag } from '../../core/cluster/observed.ts';
import { isOver } from '../../core/defragmentation/waiting.ts';
import { type Resource, resources } from '../../ports/kube.ts';
import type { World } from '../context.ts';
import { patchStatus } from '../status-patch.ts';

export const defragKind = resources.etcddefrags as Resource<EtcdDefrag>;

export const writeDefrag = async (
  world: Pick<World, 'kube' | 'caches' | 'log' | 'announce' | 'onDefragEnd'>,
  namespace: string,
  { name, uid, resourceVersion, status: before }: SeenDefrag,
  status: EtcdDefragStatus,
  signal: AbortSignal,
): Promise<void> => {
  const read = { metadata: { namespace, name, uid, resourceVersion }, status: before };
  await patchStatus(world.kube, defragKind, world.caches.defrags, read, status, signal);
  const { phase } = status;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined || phase === before.phase) return;
  const { message = '' } = ready;
  const reason = ready.reason as Reason;
  if (isOver(status)) world.onDefragEnd?.(phase ?? '', reason);
  world.log.info({ defrag: `${namespace}/${name}`, phase, reason, message }, 'defragmentation');
  world.announce(
    { kind: 'EtcdDefrag', name, namespace, uid },
    { type: phase === 'Failed' ? 'Warning' : 'Normal', reason, message, action: 'Defragment' },
  );
};
