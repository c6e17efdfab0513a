/** Starts members, and restarts them on the same volume by deleting their Pods. */

import { incarnationName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Placement, StepOf } from '../../core/cluster/steps.ts';
import type { Refused } from '../../core/evaluate.ts';
import { joiningSpec } from '../../core/pods/joining-spec.ts';
import { type Incarnation, incarnationRefs, memberPod, memberVolume } from '../../core/pods/member-pod.ts';
import { memberStatus } from '../../core/report/member-report.ts';
import { memoryFill } from '../../core/restore/seeding.ts';
import { restartedByChoice } from '../../core/step-traits.ts';
import { agentImageUnknown } from '../../core/store/agent-image.ts';
import { isKubeError, isRejection, resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { fixedHash, templateHash } from '../template-hash.ts';
import {
  createIfAbsent,
  DELETION_REQUESTED,
  DONE,
  deletePods,
  memberToStart,
  type Outcome,
  patchQuorumStatus,
  raiseRevisionFloor,
  reserveSlot,
  type StepContext,
  writeMemberStatus,
} from '../writes.ts';
import { divertBeforeStopping } from './divert.ts';
import { useEarlyVolume } from './early-volume.ts';
import { countRepair } from './repair-budget.ts';
import { clearRequestAnnotation } from './requests.ts';

/**
 * Submits the first object of a new member as a dry run, and returns why it is rejected. A real attempt that fails
 * changes the EtcdMember twice, which would start the next reconcile at once for as long as a quota is exhausted.
 */
const findRejection = async (
  { ctx, observed, signal }: StepContext,
  incarnation: Incarnation,
): Promise<Refused | undefined> => {
  const volume = memberVolume(incarnation);
  if (observed.early?.volumes.some(({ name }) => name === volume?.metadata?.name) === true) return undefined;
  const options = { signal, fieldManager: FIELD_MANAGER };
  try {
    await (volume === undefined
      ? ctx.kube.dryRunCreate(resources.pods, memberPod(incarnation), options)
      : ctx.kube.dryRunCreate(resources.persistentvolumeclaims, volume, options));
    return undefined;
  } catch (error) {
    if (isKubeError(error, 'AlreadyExists')) return undefined;
    if (!isRejection(error)) throw error;
    return { reason: 'PodRefused', message: error.message };
  }
};

const startMember = async (stepCtx: StepContext, placement: Placement): Promise<Refused | undefined> => {
  const { ctx, observed, decision } = stepCtx;
  const member = memberToStart(stepCtx, placement.member);
  if (member === undefined) return undefined;
  const { fill } = placement;
  if (fill !== undefined && ctx.agentImage === undefined) return agentImageUnknown;
  const self = { namespace: observed.namespace, member: member.name, spec: member.spec, token: placement.incarnation };
  const incarnation: Incarnation = {
    ...self,
    spec: joiningSpec(decision.clusterState, member),
    templateHash: templateHash(member.spec),
    restartHash: member.restartHash,
    fixedHash: fixedHash(member.spec),
    config: placement.config,
    // The member ID is recorded on a volume only once its member votes.
    isVoter: member.volumes.some(
      (volume) => volume.incarnation === placement.incarnation && volume.memberID !== undefined,
    ),
    ...omitUndefined({ trust: placement.trust, signingKeys: observed.signingKeys }),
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
  const name = incarnationName(member.name, placement.incarnation);
  const isNew = placement.createVolume || member.spec.storage.medium === 'Memory';
  // A rejection below leaves the finalizer without references.
  const mayBeRetry = isNew && member.hasFinalizer && member.recordedPod === undefined;
  const rejection = mayBeRetry ? await findRejection(stepCtx, incarnation) : undefined;
  if (rejection !== undefined) return rejection;
  await raiseRevisionFloor(stepCtx, name);
  if (!member.hasFinalizer || member.recordedPod !== name)
    await reserveSlot(stepCtx, placement.member, incarnationRefs(incarnation));
  let volumeCreated = !placement.createVolume;
  try {
    const volume = memberVolume(incarnation);
    if (placement.createVolume && volume !== undefined) {
      if (!(await useEarlyVolume(stepCtx, name)))
        await createIfAbsent(stepCtx, resources.persistentvolumeclaims, ctx.caches.volumes, volume);
      volumeCreated = true;
    }
    await createIfAbsent(stepCtx, resources.pods, ctx.caches.pods, memberPod(incarnation));
  } catch (error) {
    if (!isRejection(error)) throw error;
    // The EtcdMember already references a volume that was never created. Remove the references, or the next reconcile
    // would consider the volume lost and abandon the attempt.
    const nothingCreated = placement.createVolume ? !volumeCreated : member.spec.storage.medium === 'Memory';
    if (nothingCreated) await reserveSlot(stepCtx, placement.member, []);
    return { reason: 'PodRefused', message: error.message };
  }
  if (member.requests.includes('retry')) await clearRequestAnnotation(stepCtx, member, 'retry');
  return undefined;
};

export const bringUp = async (stepCtx: StepContext, step: StepOf<'BringUp'>): Promise<Outcome> => {
  const causes = await Promise.all(step.placements.map((placement) => startMember(stepCtx, placement)));
  const cause = causes.find((cause) => cause !== undefined);
  return cause === undefined ? DONE : { was: 'refused', cause };
};

export const restartPods = async (stepCtx: StepContext, step: StepOf<'DeletePods'>): Promise<Outcome> => {
  const { quorum, occupied } = stepCtx.decision.clusterState;
  // Update the phase before deleting the Pod, because afterwards nothing would show that the downtime is planned.
  if (step.reason === 'RollingOut' && quorum !== undefined && quorum.status.phase !== 'Updating')
    await patchQuorumStatus(stepCtx, {});
  const chosen = restartedByChoice(step);
  const slot = chosen && occupied.find(({ pod }) => pod?.uid === chosen.uid);
  const postponed = await divertBeforeStopping(stepCtx, slot);
  if (postponed !== undefined) return postponed;
  // The new Pod is kept from clients only if the next controller process knows that the member is slow.
  const status = step.reason === 'MemberSlow' && slot && memberStatus(stepCtx.decision.clusterState, slot);
  if (slot && status) await writeMemberStatus(stepCtx, slot.member, status);
  await countRepair(stepCtx, step.repair);
  await deletePods(stepCtx, step.pods);
  return DELETION_REQUESTED;
};
