/** Reattaches retained volumes to a recreated cluster, or deletes them when their retention expires. */
import { ANNOTATIONS, LABELS, memberOfIncarnation } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { stoppedAnnotation } from '../../core/members/stopped-volumes.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { resources } from '../../ports/kube.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  type Outcome,
  patchQuorumStatus,
  patchVolume,
  reserveSlot,
  type StepContext,
} from '../writes.ts';

export const beginReturn = async (stepCtx: StepContext, step: StepOf<'BeginReturn'>): Promise<Outcome> => {
  const { clusterID, clusterUID, members, quota } = step;
  const returning = { members: [...members], deletedAt: new Date(step.deletedAt).toISOString() };
  // The `Resuming` phase records that the members' downtime is planned.
  await patchQuorumStatus(stepCtx, { phase: 'Resuming', clusterID, clusterUID, returning, retainedQuota: quota });
  return DONE;
};

export const reattachVolumes = async (stepCtx: StepContext, { volumes }: StepOf<'TakeBack'>): Promise<Outcome> => {
  const { observed, decision } = stepCtx;
  const clusterUID = decision.clusterState.quorum?.status.clusterUID;
  // Add the finalizers first. Otherwise an EtcdMember that is deleted now would leave its volume without the
  // annotations needed to resume again.
  for (const { member } of decision.clusterState.slots) {
    const volume = volumes.find(({ name }) => memberOfIncarnation(name) === member.name);
    if (volume === undefined || member.deleting) continue;
    const token = volume.name.slice(member.name.length + 1);
    await reserveSlot(stepCtx, member, incarnationRefs({ member: member.name, token, spec: member.spec }));
  }
  await Promise.all(
    volumes.map((volume) =>
      patchVolume(stepCtx, volume, {
        labels: {
          [LABELS.cluster]: observed.cluster,
          [LABELS.member]: memberOfIncarnation(volume.name),
          [LABELS.retained]: null,
          [LABELS.retainedUntil]: null,
        },
        annotations: {
          [ANNOTATIONS.retainedMember]: null,
          [ANNOTATIONS.finalSnapshot]: null,
          [ANNOTATIONS.clusterUID]: clusterUID,
          [ANNOTATIONS.peerTls]: String(volume.peerTls),
          ...stoppedAnnotation(observed.now),
        },
      }),
    ),
  );
  await patchQuorumStatus(stepCtx, { phase: 'Resuming', returning: undefined });
  return DONE;
};

export const deleteExpired = async (stepCtx: StepContext, { volumes }: StepOf<'DeleteExpired'>): Promise<Outcome> => {
  await deleteAll(stepCtx, resources.persistentvolumeclaims, volumes);
  return DELETION_REQUESTED;
};
