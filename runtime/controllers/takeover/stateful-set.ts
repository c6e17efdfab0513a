/** Scales down the StatefulSet whose members a takeover has removed. */
import type { StepOf } from '../../core/cluster/steps.ts';
import { resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { DONE, deleteObject, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const scaleDownStatefulSet = async (
  stepCtx: StepContext,
  { name, replicas, pods }: StepOf<'ScaleDownStatefulSet'>,
): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const takingOver = observed.quorum?.status.takingOver;
  if (takingOver === undefined) return DONE;
  const ref = { resource: resources.statefulsets, namespace: observed.namespace, name };
  // The user may have deleted it or scaled it down further.
  const statefulSet = await ctx.kube.get(ref, { signal });
  if ((statefulSet?.spec?.replicas ?? 0) > replicas) {
    const options = { subresource: 'scale', signal, fieldManager: FIELD_MANAGER };
    await ctx.kube.mergePatch(ref, { spec: { replicas } }, options);
  }
  // With podManagementPolicy OrderedReady, the StatefulSet deletes no Pod while one with a lower ordinal is unready.
  for (const pod of pods) await deleteObject(stepCtx, resources.pods, pod);
  const scaledAt = new Date(observed.now).toISOString();
  await patchQuorumStatus(stepCtx, { takingOver: { ...takingOver, statefulSet: { name, replicas, scaledAt } } });
  return DONE;
};
