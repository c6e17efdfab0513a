/** Starts members, and restarts them on the same volume by deleting their Pods. */
import { incarnationName } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { Placement, StepOf } from '../../core/cluster/steps.ts';
import { type Incarnation, incarnationRefs, memberPod, memberVolume } from '../../core/pods/member-pod.ts';
import type { Cause } from '../../core/report/status-input.ts';
import { memoryFill } from '../../core/restore/seeding.ts';
import { agentImageUnknown } from '../../core/store/agent-image.ts';
import { isRejection, resources } from '../../ports/kube.ts';
import { restartHash, templateHash } from '../template-hash.ts';
import {
  ASKED_TO_GO,
  changeQuorum,
  claimSlot,
  createOnce,
  DONE,
  deletePods,
  type Outcome,
  raiseFloor,
  type StepContext,
} from '../writes.ts';
import { takeEarlyVolume } from './early-volume.ts';
import { countRepair, forgetRequest } from './repair-budget.ts';

const startMember = async (stepCtx: StepContext, place: Placement): Promise<Cause | undefined> => {
  const { ctx, observed, decision } = stepCtx;
  const member = observed.members.find(({ uid }) => uid === place.member.uid);
  if (member === undefined) return undefined;
  const { fill } = place;
  if (fill !== undefined && ctx.agentImage === undefined) return agentImageUnknown;
  const self = { namespace: observed.namespace, member: member.name, spec: member.spec, token: place.incarnation };
  const of: Incarnation = {
    ...self,
    templateHash: templateHash(member.spec),
    restartHash: restartHash(member.spec),
    config: place.config,
    ...present({ trust: place.trust }),
    clusterUID: decision.clusterState.quorum?.controllerUID,
    ...(fill === undefined
      ? {}
      : {
          fill: memoryFill({
            ...self,
            ...fill,
            agentImage: ctx.agentImage ?? '',
            installation: ctx.installation,
          }),
        }),
  };
  const name = incarnationName(member.name, place.incarnation);
  await raiseFloor(stepCtx, name);
  if (!member.finalized || member.claimedPod !== name) await claimSlot(stepCtx, place.member, incarnationRefs(of));
  let volumeMade = !place.makeVolume;
  try {
    const volume = memberVolume(of);
    if (place.makeVolume && volume !== undefined) {
      if (!(await takeEarlyVolume(stepCtx, name)))
        await createOnce(stepCtx, resources.persistentvolumeclaims, ctx.caches.volumes, volume);
      volumeMade = true;
    }
    await createOnce(stepCtx, resources.pods, ctx.caches.pods, memberPod(of));
  } catch (error) {
    if (!isRejection(error)) throw error;
    // The EtcdMember already references a volume that was never created. Remove the references, or the next reconcile
    // would consider the volume lost and abandon the attempt.
    const nothingMade = place.makeVolume ? !volumeMade : member.spec.storage.medium === 'Memory';
    if (nothingMade) await claimSlot(stepCtx, place.member, []);
    return { reason: 'PodRefused', message: error.message };
  }
  if (member.retry) await forgetRequest(stepCtx, member, 'retry');
  return undefined;
};

export const bringUp = async (stepCtx: StepContext, step: StepOf<'BringUp'>): Promise<Outcome> => {
  const faults = await Promise.all(step.places.map((place) => startMember(stepCtx, place)));
  const fault = faults.find((one) => one !== undefined);
  return fault === undefined ? DONE : { was: 'refused', fault };
};

export const restartPods = async (stepCtx: StepContext, step: StepOf<'DeletePods'>): Promise<Outcome> => {
  await countRepair(stepCtx, step.repair);
  // Update the phase before deleting the Pod, because afterwards nothing would show that the downtime is planned.
  const { quorum } = stepCtx.decision.clusterState;
  if (step.reason === 'RollingOut' && quorum !== undefined && quorum.status.phase !== 'Updating')
    await changeQuorum(stepCtx, {});
  await deletePods(stepCtx, step.pods);
  return ASKED_TO_GO;
};
