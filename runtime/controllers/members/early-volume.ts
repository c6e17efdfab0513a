/** Provisions a volume before its member is added, and later hands it over to that member or deletes it. */
import { ANNOTATIONS } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { joiningSpec } from '../../core/pods/joining-spec.ts';
import { earlyVolume, placeholderPod, USED } from '../../core/pods/placeholder.ts';
import { KubeError, resources } from '../../ports/kube.ts';
import {
  createIfAbsent,
  DONE,
  deleteAll,
  memberToStart,
  type Outcome,
  patchVolume,
  type StepContext,
} from '../writes.ts';

export const provisionVolumeEarly = async (stepCtx: StepContext, step: StepOf<'MakeVolumeEarly'>): Promise<Outcome> => {
  const { ctx, observed, decision } = stepCtx;
  const member = ctx.caches.members.get(observed.namespace, step.member);
  const next = memberToStart(stepCtx, { name: step.member });
  if (member === undefined || next === undefined) return DONE;
  const incarnation = {
    namespace: observed.namespace,
    member: step.member,
    spec: joiningSpec(decision.clusterState, next),
    token: ctx.generateToken(),
    clusterUID: decision.clusterState.quorum?.controllerUID,
  };
  const volume = earlyVolume(incarnation);
  if (volume === undefined) return DONE;
  try {
    await createIfAbsent(stepCtx, resources.persistentvolumeclaims, ctx.caches.volumes, volume);
    await createIfAbsent(stepCtx, resources.pods, ctx.caches.pods, placeholderPod(incarnation));
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // This step is only an optimization. If the error persists, it is reported on the EtcdCluster when the member is
    // added.
    ctx.state.earlyVolumeFailedAt.set(member, ctx.clock.now());
    ctx.log.info(
      { namespace: observed.namespace, member: step.member, why: error.message },
      'failed to provision volume early',
    );
  }
  return DONE;
};

/** Annotates the early volume with this name as used. Returns false if there is none. */
export const useEarlyVolume = async (stepCtx: StepContext, name: string): Promise<boolean> => {
  const volume = stepCtx.observed.early?.volumes.find((earlyVolume) => earlyVolume.name === name);
  return (
    volume !== undefined && (await patchVolume(stepCtx, volume, { annotations: { [ANNOTATIONS.madeEarly]: USED } }))
  );
};

export const deleteEarly = async (stepCtx: StepContext, step: StepOf<'DeleteEarly'>): Promise<Outcome> => {
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  return DONE;
};
