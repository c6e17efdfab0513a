/** Executes the steps of a restore in place, which replaces a running cluster's data with a snapshot. */

import { randomUUID } from 'node:crypto';
import type { EtcdQuorumPastRestore, EtcdQuorumRestoring } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { Step, StepOf } from '../../core/cluster/steps.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { highest } from '../../core/restore/in-place.ts';
import { seedPodName } from '../../core/restore/seeding.ts';
import { resources } from '../../ports/kube.ts';
import {
  ASKED_TO_GO,
  changeQuorum,
  claimSlot,
  DONE,
  deleteAll,
  deletePods,
  type Outcome,
  type StepContext,
} from '../writes.ts';
import { EARLY_MS, otherPods, REMEMBERED } from './replaced-cluster.ts';
import { seed } from './seed.ts';

const isThere = async (
  { ctx, observed, signal }: StepContext,
  restore: { name: string; uid: string },
): Promise<boolean> => {
  const ref = { resource: resources.etcdrestores, namespace: observed.namespace, name: restore.name };
  const stored = await ctx.kube.get<EtcdRestore>(ref, { signal });
  return stored?.metadata.uid === restore.uid && stored.metadata.deletionTimestamp === undefined;
};

const instant = ({ observed }: StepContext): string => new Date(observed.now).toISOString();

/** Returns the restore history with the current restore appended. */
const ended = (
  stepCtx: StepContext,
  of: EtcdQuorumRestoring,
  end: Pick<EtcdQuorumPastRestore, 'outcome' | 'reason' | 'message' | 'clusterID' | 'revisionAfter' | 'revisionBefore'>,
): EtcdQuorumPastRestore[] => {
  const { id, restore, restoreUID, uri, clusterID, since, stoppedAt, revisionBefore, verified } = of;
  const past = stepCtx.decision.clusterState.quorum?.status.pastRestores ?? [];
  return [
    ...past,
    {
      id,
      restore,
      restoreUID,
      uri,
      since,
      at: instant(stepCtx),
      lostClusterID: clusterID,
      ...present({ stoppedAt, revisionBefore, verified }),
      ...end,
    },
  ].slice(-REMEMBERED);
};

/** Wraps a step handler that needs a restore in progress. The handler is skipped if the status records none. */
const duringRestore =
  <Do extends Step['do']>(
    carryOut: (stepCtx: StepContext, step: StepOf<Do>, restoring: EtcdQuorumRestoring) => Promise<Outcome>,
  ) =>
  async (stepCtx: StepContext, step: StepOf<Do>): Promise<Outcome> => {
    const { restoring } = stepCtx.decision.clusterState.quorum?.status ?? {};
    return restoring === undefined ? DONE : carryOut(stepCtx, step, restoring);
  };

export const beginRestoreInPlace = async (
  stepCtx: StepContext,
  step: StepOf<'BeginRestoreInPlace'>,
): Promise<Outcome> => {
  if (!(await isThere(stepCtx, step.restore))) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${step.restore.name} has been deleted` };
  }
  await changeQuorum(stepCtx, {
    restoring: {
      id: randomUUID(),
      restore: step.restore.name,
      restoreUID: step.restore.uid,
      uri: step.uri,
      clusterID: step.clusterID,
      target: step.target,
      incarnation: stepCtx.ctx.drawToken(),
      bump: String(step.bump),
      since: instant(stepCtx),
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
  if (outcome.was !== 'refused') return outcome;
  // A quota or policy rejected the Pod or volume. Fail the restore, so that the cluster's other work is not blocked
  // until a user fixes that.
  await changeQuorum(stepCtx, {
    restoring: { ...restoring, failed: outcome.fault.message, failedReason: outcome.fault.reason },
  });
  return DONE;
});

export const prepareElsewhere = duringRestore<'PrepareElsewhere'>(async (stepCtx, { target, bump }, restoring) => {
  const { verified: _, ...begun } = restoring;
  await changeQuorum(stepCtx, {
    restoring: { ...begun, target, incarnation: stepCtx.ctx.drawToken(), bump: String(bump) },
  });
  return DONE;
});

export const recordVerified = duringRestore<'RecordVerified'>(async (stepCtx, step, restoring) => {
  const { revision, keys, sha256, sizeBytes, etcdVersion, clusterID, hash } = step.verified;
  await changeQuorum(stepCtx, {
    restoring: {
      ...restoring,
      verified: {
        at: instant(stepCtx),
        revision: String(revision),
        keys: String(keys),
        sha256,
        sizeBytes,
        ...present({ etcdVersion, clusterID, hash }),
      },
    },
  });
  return DONE;
});

export const beginCutOver = duringRestore<'BeginCutOver'>(async (stepCtx, step, restoring) => {
  if (!(await isThere(stepCtx, { name: restoring.restore, uid: restoring.restoreUID }))) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${restoring.restore} has been deleted` };
  }
  await changeQuorum(stepCtx, {
    operation: {
      id: restoring.id,
      kind: 'RestoreInPlace',
      target: step.target,
      step: 'stopping',
      since: instant(stepCtx),
      incarnation: step.incarnation,
    },
  });
  return DONE;
});

export const stopReplaced = duringRestore<'StopReplaced'>(async (stepCtx, step) => {
  await deletePods(stepCtx, step.pods);
  return ASKED_TO_GO;
});

export const noteReached = duringRestore<'NoteReached'>(async (stepCtx, step, restoring) => {
  await changeQuorum(stepCtx, { restoring: { ...restoring, revisionBefore: String(step.revision) } });
  return DONE;
});

export const startRestored = duringRestore<'StartRestored'>(async (stepCtx, _, restoring) => {
  const { operation } = stepCtx.decision.clusterState.quorum?.status ?? {};
  const left = await otherPods(stepCtx, [
    incarnationName(restoring.target, restoring.incarnation),
    seedPodName(restoring.target, restoring.incarnation),
  ]);
  if (left.length > 0) return { was: 'early', recheckMs: EARLY_MS, why: `${left.join(', ')} still exist` };
  if (operation === undefined) return DONE;
  await changeQuorum(stepCtx, {
    operation: { ...operation, step: 'starting' },
    restoring: { ...restoring, stoppedAt: instant(stepCtx) },
  });
  return DONE;
});

export const completeRestoreInPlace = duringRestore<'CompleteRestoreInPlace'>(async (stepCtx, step, restoring) => {
  const { observed } = stepCtx;
  const member = observed.members.find(({ name }) => name === restoring.target);
  if (member !== undefined) {
    await claimSlot(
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
  const last = highest([...floors, BigInt(restoring.revisionBefore ?? '0')]);
  await changeQuorum(stepCtx, {
    clusterID: step.clusterID,
    operation: undefined,
    restoring: undefined,
    pastRestores: ended(stepCtx, restoring, {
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
    (await isThere(stepCtx, { name: restoring.restore, uid: restoring.restoreUID }))
  ) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${restoring.restore} still exists` };
  }
  // Record the failure before deleting anything, so that after a crash no reconcile continues a restore whose volume or
  // Pod has been deleted.
  if (restoring.failed === undefined && !step.done) {
    await changeQuorum(stepCtx, { restoring: { ...restoring, failed: step.why, failedReason: step.reason } });
  }
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  if (!step.done) return ASKED_TO_GO;
  const slot = decision.clusterState.slots.find(({ member }) => member.name === restoring.target);
  const starting = operation?.kind === 'RestoreInPlace' && operation.step === 'starting';
  // Point the EtcdMember back to the member's original Pod and volume.
  const own = starting
    ? observed.members
        .find(({ name }) => name === restoring.target)
        ?.volumes.find(({ clusterID, deleting }) => clusterID === restoring.clusterID && !deleting)?.incarnation
    : slot?.incarnation;
  if (slot !== undefined && own !== undefined) {
    await claimSlot(
      stepCtx,
      slot.member,
      incarnationRefs({ member: restoring.target, token: own, spec: slot.member.spec }),
    );
  }
  await changeQuorum(stepCtx, {
    ...(operation?.kind === 'RestoreInPlace' ? { operation: undefined } : {}),
    restoring: undefined,
    pastRestores: ended(stepCtx, restoring, { outcome: 'Failed', reason: step.reason, message: step.why }),
  });
  return DONE;
});
