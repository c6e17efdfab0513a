/** Executes membership changes: records the operation, calls etcd, and cleans up after a removed member. */
import { randomUUID } from 'node:crypto';
import { ANNOTATIONS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type ClusterState, classify } from '../../core/cluster/state.ts';
import type { BeginOperation, StepOf } from '../../core/cluster/steps.ts';
import { type EndOperation, emptiedStatus, isEmptied, observedAfterEnd } from '../../core/members/end-operation.ts';
import { withRepair } from '../../core/repair/repair-budget.ts';
import { resources } from '../../ports/kube.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  type Outcome,
  patchQuorumStatus,
  patchVolume,
  type QuorumChange,
  retainVolume,
  type StepContext,
  writeMemberStatus,
} from '../writes.ts';
import { divertBeforeStopping } from './divert.ts';
import { clearRequestAnnotation } from './requests.ts';

const MAX_CORRUPT_MEMBERS = 8;

const buildOperationStatus = ({ ctx, observed }: StepContext, s: ClusterState, step: BeginOperation): QuorumChange => ({
  ...step.records,
  operation: {
    id: randomUUID(),
    kind: step.kind,
    target: step.target,
    step: 'begun',
    since: new Date(observed.now).toISOString(),
    why: step.why,
    ...omitUndefined({ memberID: step.memberID, cause: step.cause }),
    ...(step.kind === 'AddMember' ? { incarnation: step.incarnation ?? ctx.generateToken() } : {}),
  },
  ...(step.cause === undefined ? {} : { repairs: withRepair(s, step.target, step.cause) }),
  ...(step.cause === 'DataDiffers' && step.memberID !== undefined
    ? { corruptMembers: [...new Set(s.quorum?.status.corruptMembers).add(step.memberID)].slice(-MAX_CORRUPT_MEMBERS) }
    : {}),
});

export const beginOperation = async (stepCtx: StepContext, step: BeginOperation): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, buildOperationStatus(stepCtx, stepCtx.decision.clusterState, step));
  return DONE;
};

export const recordSurge = async (stepCtx: StepContext, { records }: StepOf<'RecordSurge'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, records);
  return DONE;
};

export const addLearner = async (stepCtx: StepContext, step: StepOf<'AddLearner'>): Promise<Outcome> =>
  callFirstAccepting(
    verifiedClients(stepCtx),
    // The new member's ID is not recorded in the operation. After a crash, the next reconcile finds it in etcd's member
    // list by its peer URL.
    (client) => client.memberAddLearner([step.peerURL], { signal: stepCtx.signal }),
    'PeerURLExists',
    'MemberExists',
  );

export const promote = async (stepCtx: StepContext, { target, memberID }: StepOf<'Promote'>): Promise<Outcome> => {
  const outcome = await callFirstAccepting(
    verifiedClients(stepCtx, memberID),
    (client) => client.memberPromote(memberID, { signal: stepCtx.signal }),
    'NotALearner',
  );
  const { clusterID, slots } = stepCtx.decision.clusterState;
  const volume = slots.find(({ member }) => member.name === target)?.volume;
  // If the EtcdCluster is deleted now, only volumes with these annotations are retained, and the others may lack quorum
  // without this voter.
  if (outcome === DONE && volume !== undefined && clusterID !== undefined) {
    await patchVolume(stepCtx, volume, {
      annotations: { [ANNOTATIONS.clusterID]: clusterID, [ANNOTATIONS.memberID]: memberID },
    });
  }
  return outcome;
};

export const moveLeader = async (stepCtx: StepContext, step: StepOf<'MoveLeader'>): Promise<Outcome> => {
  // etcd accepts no writes during a leadership transfer, so clear the request first to keep a failing transfer from
  // being retried forever.
  if (step.askedBy !== undefined) await clearRequestAnnotation(stepCtx, step.askedBy, 'lead');
  if (step.from === step.to) return DONE;
  return callFirstAccepting(verifiedClients(stepCtx).slice(0, 1), (client) =>
    client.moveLeader(step.to, { signal: stepCtx.signal }),
  );
};

export const removeMember = async (stepCtx: StepContext, { memberID }: StepOf<'RemoveMember'>): Promise<Outcome> => {
  const slot = stepCtx.decision.clusterState.occupied.find((slot) => slot.memberID === memberID);
  const postponed = await divertBeforeStopping(stepCtx, slot);
  if (postponed !== undefined) return postponed;
  return callFirstAccepting(
    verifiedClients(stepCtx, memberID),
    (client) => client.memberRemove(memberID, { signal: stepCtx.signal }),
    'MemberNotFound',
  );
};

export const commitEntry = async (stepCtx: StepContext, step: StepOf<'CommitEntry'>): Promise<Outcome> => {
  const { ctx, signal } = stepCtx;
  const now = ctx.clock.now();
  for (const { container } of step.silent) {
    ctx.state.unresponsive.set(container, {
      written: (ctx.state.unresponsive.get(container)?.written ?? 0) + 1,
      lastAt: now,
    });
  }
  return callFirstAccepting(verifiedClients(stepCtx), (client) =>
    client.memberUpdate(step.memberID, step.peerURLs, { signal }),
  );
};

export const retire = async (stepCtx: StepContext, step: StepOf<'Retire'>): Promise<Outcome> => {
  await deleteAll(stepCtx, resources.pods, step.pods);
  if (step.keep === true) await Promise.all(step.volumes.map((volume) => retainVolume(stepCtx, volume)));
  else await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  return DELETION_REQUESTED;
};

/**
 * Leaves the references to the deleted Pod and volume in the EtcdMember. The slot is about to be removed or given new
 * references, and every write to the EtcdMember uses the EtcdCluster's circuit-breaker budget (see
 * docs/design/crossplane.md).
 */
export const endOperation = async (stepCtx: StepContext, step: EndOperation): Promise<Outcome> => {
  const { observed } = stepCtx;
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  const member = observed.members.find(({ name }) => name === step.target);
  if (member !== undefined && isEmptied(step)) {
    await writeMemberStatus(stepCtx, member, emptiedStatus(member, step.outcome, observed.now));
  }
  const after = classify(observedAfterEnd(observed, step));
  await patchQuorumStatus(
    stepCtx,
    step.next === undefined ? {} : buildOperationStatus(stepCtx, after, step.next),
    after,
  );
  return DONE;
};
