/** Writes an EtcdDefrag's status. Used by both the cluster reconciler and the EtcdDefrag reconciler. */
import type { EtcdDefrag, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedDefrag } from '../../core/cluster/observed.ts';
import { isFinished } from '../../core/defragmentation/waiting.ts';
import { type Resource, resources } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { patchStatus } from '../status-patch.ts';

export const defragKind = resources.etcddefrags as Resource<EtcdDefrag>;

export const writeDefrag = async (
  ctx: Pick<ControllerContext, 'kube' | 'caches' | 'log' | 'recordEvent' | 'onDefragEnd'>,
  namespace: string,
  { name, uid, resourceVersion, status: before }: ObservedDefrag,
  status: EtcdDefragStatus,
  signal: AbortSignal,
): Promise<void> => {
  const read = { metadata: { namespace, name, uid, resourceVersion }, status: before };
  await patchStatus(ctx.kube, defragKind, ctx.caches.defrags, read, status, signal);
  const { phase } = status;
  const ready = status.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined || phase === before.phase) return;
  const { message = '' } = ready;
  const reason = ready.reason as Reason;
  if (isFinished(status) && reason !== 'Recreated') ctx.onDefragEnd?.(phase ?? '', reason);
  ctx.log.info({ defrag: `${namespace}/${name}`, phase, reason, message }, 'defragmentation');
  ctx.recordEvent(
    { kind: 'EtcdDefrag', name, namespace, uid },
    { type: phase === 'Failed' ? 'Warning' : 'Normal', reason, message, action: 'Defragment' },
  );
};
