/** Executes the steps of a restore in place, which replaces a running cluster's data with a snapshot. */

import { randomUUID } from 'node:crypto';
import type { EtcdQuorumPastRestore, EtcdQuorumRestoring } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { maxOf } from '../../core/cluster/bigints.ts';
import type { Step, StepOf } from '../../core/cluster/steps.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { seedPodName } from '../../core/restore/seeding.ts';
import { resources } from '../../ports/kube.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  deletePods,
  type Outcome,
  patchQuorumStatus,
  reserveSlot,
  type StepContext,
} from '../writes.ts';
import { listOtherPods, MAX_HISTORY, POSTPONED_RETRY_MS } from './replaced-cluster.ts';
import { seed } from './seed.ts';

const restoreExists = async (
  { ctx, observed, signal }: StepContext,
  restore: { name: string; uid: string },
): Promise<boolean> => {
  const ref = { resource: resources.etcdrestores, namespace: observed.namespace, name: restore.name };
  const stored = await ctx.kube.get<EtcdRestore>(ref, { signal });
  return stored?.metadata.uid === restore.uid && stored.metadata.deletionTimestamp === undefined;
};

const timestamp = ({ observed }: StepContext): string => new Date(observed.now).toISOString();

/** Returns the restore history with the current restore appended. */
const appendPastRestore = (
  stepCtx: StepContext,
  restoring: EtcdQuorumRestoring,
  end: Pick<EtcdQuorumPastRestore, 'outcome' | 'reason' | 'message' | 'clusterID' | 'revisionAfter' | 'revisionBefore'>,
): EtcdQuorumPastRestore[] => {
  const { id, restore, restoreUID, uri, clusterID, since, closedAt, stoppedAt, revisionBefore, verified } = restoring;
  const past = stepCtx.decision.clusterState.quorum?.status.pastRestores ?? [];
  return [
    ...past,
    {
      id,
      restore,
      restoreUID,
      uri,
      since,
      at: timestamp(stepCtx),
      lostClusterID: clusterID,
      ...omitUndefined({ closedAt, stoppedAt, revisionBefore, verified }),
      ...end,
    },
  ].slice(-MAX_HISTORY);
};

/** Wraps a step handler that needs a restore in progress. The handler is skipped if the status records none. */
const duringRestore =
  <Do extends Step['do']>(
    handler: (stepCtx: StepContext, step: StepOf<Do>, restoring: EtcdQuorumRestoring) => Promise<Outcome>,
  ) =>
  async (stepCtx: StepContext, step: StepOf<Do>): Promise<Outcome> => {
    const { restoring } = stepCtx.decision.clusterState.quorum?.status ?? {};
    return restoring === undefined ? DONE : handler(stepCtx, step, restoring);
  };

export const beginRestoreInPlace = async (
  stepCtx: StepContext,
  step: StepOf<'BeginRestoreInPlace'>,
): Promise<Outcome> => {
  if (!(await restoreExists(stepCtx, step.restore))) {
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: `EtcdRestore ${step.restore.name} has been deleted` };
  }
  await patchQuorumStatus(stepCtx, {
    restoring: {
      id: randomUUID(),
      restore: step.restore.name,
      restoreUID: step.restore.uid,
      uri: step.uri,
      clusterID: step.clusterID,
      target: step.target,
      incarnation: stepCtx.ctx.generateToken(),
      bump: String(step.bump),
      since: timestamp(stepCtx),
    },
  });
  return DONE;
};

export const prepareRestore = duringRestore<'PrepareRestore'>(async (stepCtx, step, restoring) => {
  const { member, incarnation, clusterToken, bump, location, sha256, present } = step;
  const { spec } = stepCtx.observed.members.find(({ uid }) => uid === member.uid) ?? {};
  if (spec === undefined) return DONE;
  const outcome = await seed(stepCtx, {
    member,
    incarnation,
    clusterToken,
    bump,
    // The EtcdMember keeps referencing the running member's Pod and volume, which are still in use.
    beside: present === undefined ? [] : incarnationRefs({ member: member.name, token: present, spec }),
    source: { from: 'snapshot', location, opened: true, sha256 },
  });
  if (outcome.was !== 'refused' || outcome.isTransient === true) return outcome;
  // A quota or policy rejected the Pod or volume. Fail the restore, so that the cluster's other work is not blocked
  // until a user fixes that.
  await patchQuorumStatus(stepCtx, {
    restoring: { ...restoring, failed: outcome.cause.message, failedReason: outcome.cause.reason },
  });
  return DONE;
});

export const prepareElsewhere = duringRestore<'PrepareElsewhere'>(async (stepCtx, { target, bump }, restoring) => {
  const { verified: _, ...begun } = restoring;
  await patchQuorumStatus(stepCtx, {
    restoring: { ...begun, target, incarnation: stepCtx.ctx.generateToken(), bump: String(bump) },
  });
  return DONE;
});

export const recordVerified = duringRestore<'RecordVerified'>(async (stepCtx, step, restoring) => {
  const { revision, keys, sha256, sizeBytes, etcdVersion, clusterID, hash, time } = step.verified;
  await patchQuorumStatus(stepCtx, {
    restoring: {
      ...restoring,
      verified: {
        at: timestamp(stepCtx),
        revision: String(revision),
        keys: String(keys),
        sha256,
        sizeBytes,
        ...omitUndefined({ etcdVersion, clusterID, hash, time }),
      },
    },
  });
  return DONE;
});

export const beginCutOver = duringRestore<'BeginCutOver'>(async (stepCtx, step, restoring) => {
  if (!(await restoreExists(stepCtx, { name: restoring.restore, uid: restoring.restoreUID }))) {
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: `EtcdRestore ${restoring.restore} has been deleted` };
  }
  await patchQuorumStatus(stepCtx, {
    operation: {
      id: restoring.id,
      kind: 'RestoreInPlace',
      target: step.target,
      step: 'stopping',
      since: timestamp(stepCtx),
      incarnation: step.incarnation,
    },
    restoring: { ...restoring, closedAt: timestamp(stepCtx) },
  });
  return DONE;
});

/**
 * A terminating etcd waits for its clients' streams and tries to hand over leadership, which only lengthens the outage.
 * With 0, the Pod would disappear before the kubelet has stopped it.
 */
const GRACE_SECONDS = 1;

export const stopReplaced = duringRestore<'StopReplaced'>(async (stepCtx, step) => {
  await deletePods(stepCtx, step.pods, GRACE_SECONDS);
  return DELETION_REQUESTED;
});

export const recordReachedRevision = duringRestore<'NoteReached'>(async (stepCtx, step, restoring) => {
  await patchQuorumStatus(stepCtx, { restoring: { ...restoring, revisionBefore: String(step.revision) } });
  return DONE;
});

export const startRestored = duringRestore<'StartRestored'>(async (stepCtx, _, restoring) => {
  const { operation } = stepCtx.decision.clusterState.quorum?.status ?? {};
  const remaining = await listOtherPods(stepCtx, [
    incarnationName(restoring.target, restoring.incarnation),
    seedPodName(restoring.target, restoring.incarnation),
  ]);
  if (remaining.length > 0)
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: `${remaining.join(', ')} still exist` };
  if (operation === undefined) return DONE;
  await patchQuorumStatus(stepCtx, {
    operation: { ...operation, step: 'starting' },
    restoring: { ...restoring, stoppedAt: timestamp(stepCtx) },
  });
  return DONE;
});

export const completeRestoreInPlace = duringRestore<'CompleteRestoreInPlace'>(async (stepCtx, step, restoring) => {
  const { observed } = stepCtx;
  const member = observed.members.find(({ name }) => name === restoring.target);
  if (member !== undefined) {
    await reserveSlot(
      stepCtx,
      member,
      incarnationRefs({ member: restoring.target, token: restoring.incarnation, spec: member.spec }),
    );
  }
  // Clients can write to a single member until its Pod terminates, at which point its last revision was recorded on the
  // volume.
  const floors = observed.members
    .flatMap(({ volumes }) => volumes)
    .flatMap(({ clusterID, revisionFloor }) => (clusterID === restoring.clusterID ? [revisionFloor ?? 0n] : []));
  const last = maxOf([...floors, BigInt(restoring.revisionBefore ?? '0')]);
  await patchQuorumStatus(stepCtx, {
    clusterID: step.clusterID,
    operation: undefined,
    restoring: undefined,
    pastRestores: appendPastRestore(stepCtx, restoring, {
      outcome: 'Complete',
      clusterID: step.clusterID,
      revisionBefore: String(last),
      revisionAfter: String(step.revision),
    }),
  });
  return DONE;
});

export const giveUpRestore = duringRestore<'GiveUpRestore'>(async (stepCtx, step, restoring) => {
  const { observed, decision } = stepCtx;
  const { operation } = decision.clusterState.quorum?.status ?? {};
  if (
    step.unwanted &&
    restoring.failed === undefined &&
    (await restoreExists(stepCtx, { name: restoring.restore, uid: restoring.restoreUID }))
  ) {
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: `EtcdRestore ${restoring.restore} still exists` };
  }
  // Record the failure before deleting anything, so that after a crash no reconcile continues a restore whose volume or
  // Pod has been deleted.
  if (restoring.failed === undefined && !step.done) {
    await patchQuorumStatus(stepCtx, { restoring: { ...restoring, failed: step.why, failedReason: step.reason } });
  }
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  if (!step.done) return DELETION_REQUESTED;
  const slot = decision.clusterState.slots.find(({ member }) => member.name === restoring.target);
  const starting = operation?.kind === 'RestoreInPlace' && operation.step === 'starting';
  // Point the EtcdMember back to the member's original Pod and volume.
  const own = starting
    ? observed.members
        .find(({ name }) => name === restoring.target)
        ?.volumes.find(({ clusterID, deleting }) => clusterID === restoring.clusterID && !deleting)?.incarnation
    : slot?.incarnation;
  if (slot !== undefined && own !== undefined) {
    await reserveSlot(
      stepCtx,
      slot.member,
      incarnationRefs({ member: restoring.target, token: own, spec: slot.member.spec }),
    );
  }
  await patchQuorumStatus(stepCtx, {
    ...(operation?.kind === 'RestoreInPlace' ? { operation: undefined } : {}),
    restoring: undefined,
    pastRestores: appendPastRestore(stepCtx, restoring, { outcome: 'Failed', reason: step.reason, message: step.why }),
  });
  return DONE;
});
