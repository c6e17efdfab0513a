/** Simulates EtcdRestores and the steps of runtime/controllers/restore/in-place.ts. */

import type { EtcdQuorumPastRestore, EtcdQuorumRestoring } from '../../../api/generated/etcdquorum.gen.ts';
import { incarnationName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { maxOf } from '../../../runtime/core/cluster/bigints.ts';
import type { ObservedRestore } from '../../../runtime/core/cluster/observed.ts';
import type { StepOf } from '../../../runtime/core/cluster/steps.ts';
import type { Decision } from '../../../runtime/core/plan.ts';
import type { Cause } from '../../../runtime/core/report/status-input.ts';
import { restoreStatus } from '../../../runtime/core/restore/restore-report.ts';
import { resolveSource } from '../../../runtime/core/restore/restores.ts';
import { seedPodName } from '../../../runtime/core/restore/seeding.ts';
import { changeQuorum, deletePod, deleteVolume, postponed, raiseFloor, seedVolume } from './effects.ts';
import { assertReplaceable } from './forbidden-states.ts';
import { AGENT_IMAGE } from './notation.ts';
import { nextID, nextToken, type SimRestore, type Simulation } from './simulation.ts';
import { observedArchive } from './store.ts';

/** `from` is the name of a snapshot, or `archive`. The user confirms the cluster ID that the status shows. */
export const requestRestore = (sim: Simulation, name: string, from: string): void => {
  if (sim.restores.some((restore) => restore.name === name)) return;
  const clusterID = sim.quorum?.status.clusterID ?? '';
  sim.restores.push({ name, uid: nextID(sim, 'restore'), createdAt: sim.now, phase: undefined, clusterID, from });
};

export const observedRestore = (sim: Simulation, { from, after: _, ...restore }: SimRestore): ObservedRestore => {
  const source =
    from === 'archive' ? { archive: { latest: true } } : { pvc: { claimName: 'backups', subPath: `${from}.db` } };
  return {
    ...restore,
    deleting: false,
    source: resolveSource({ ...restore, source }, undefined, observedArchive(sim)),
  };
};

/** The reconciler of EtcdRestores, which copies their phase from the EtcdQuorum some time after it has changed. */
export const turnRestores = (sim: Simulation): void => {
  for (const restore of sim.restores) {
    const status = restoreStatus({
      ...observedRestore(sim, restore),
      now: sim.now,
      generation: 1,
      status: omitUndefined({ phase: restore.phase, after: restore.after }),
      quorum: sim.quorum,
      seed: undefined,
      volumes: [],
      agentImage: AGENT_IMAGE,
    });
    if (status !== undefined) Object.assign(restore, { phase: status.phase, after: status.after });
  }
};

const isRequested = (sim: Simulation, uid: string): boolean => sim.restores.some((restore) => restore.uid === uid);
const timestamp = (sim: Simulation): string => new Date(sim.now).toISOString();

const withPastRestore = (
  sim: Simulation,
  { clusterState }: Decision,
  { id, restore, restoreUID, uri, since, clusterID, verified }: EtcdQuorumRestoring,
  end: Pick<EtcdQuorumPastRestore, 'outcome' | 'reason' | 'message' | 'clusterID' | 'revisionAfter' | 'revisionBefore'>,
): EtcdQuorumPastRestore[] => [
  ...(clusterState.quorum?.status.pastRestores ?? []),
  {
    id,
    restore,
    restoreUID,
    uri,
    since,
    at: timestamp(sim),
    lostClusterID: clusterID,
    ...omitUndefined({ verified }),
    ...end,
  },
];

const pointMemberAt = (sim: Simulation, { clusterState }: Decision, name: string, incarnation: string): void => {
  const { uid } = clusterState.observed.members.find((member) => member.name === name) ?? {};
  const member = sim.members.find((member) => member.uid === uid);
  if (member !== undefined) member.recordedPod = incarnationName(name, incarnation);
};

function* complete(
  sim: Simulation,
  decision: Decision,
  step: StepOf<'CompleteRestoreInPlace'>,
  restoring: EtcdQuorumRestoring,
): Generator<void, undefined> {
  pointMemberAt(sim, decision, restoring.target, restoring.incarnation);
  yield;
  const floors = decision.clusterState.observed.members
    .flatMap(({ volumes }) => volumes)
    .flatMap(({ clusterID, revisionFloor }) => (clusterID === restoring.clusterID ? [revisionFloor ?? 0n] : []));
  const pastRestores = withPastRestore(sim, decision, restoring, {
    outcome: 'Complete',
    clusterID: step.clusterID,
    revisionBefore: String(maxOf([...floors, BigInt(restoring.revisionBefore ?? '0')])),
    revisionAfter: String(step.revision),
  });
  const change = { clusterID: step.clusterID, operation: undefined, restoring: undefined, pastRestores };
  if (!changeQuorum(sim, decision, change)) return;
  assertReplaceable(sim, restoring.clusterID);
  sim.abandoned = [...sim.abandoned, restoring.clusterID];
}

function* giveUp(
  sim: Simulation,
  decision: Decision,
  step: StepOf<'GiveUpRestore'>,
  restoring: EtcdQuorumRestoring,
): Generator<void, Cause | undefined> {
  const { observed, quorum, slots } = decision.clusterState;
  const { operation } = quorum?.status ?? {};
  if (restoring.failed === undefined) {
    if (step.unwanted && isRequested(sim, restoring.restoreUID)) return postponed('the EtcdRestore still exists');
    if (!step.done) {
      const failed = { ...restoring, failed: step.why, failedReason: step.reason };
      if (!changeQuorum(sim, decision, { restoring: failed })) return undefined;
      yield;
    }
  }
  for (const pod of step.pods) {
    deletePod(sim, pod);
    yield;
  }
  for (const volume of step.volumes) {
    deleteVolume(sim, volume);
    yield;
  }
  if (!step.done) return undefined;
  const isSwitching = operation?.kind === 'RestoreInPlace';
  const own =
    isSwitching && operation.step === 'starting'
      ? observed.members
          .find(({ name }) => name === restoring.target)
          ?.volumes.find(({ clusterID, deleting }) => clusterID === restoring.clusterID && !deleting)?.incarnation
      : slots.find(({ member }) => member.name === restoring.target)?.incarnation;
  if (own !== undefined) {
    pointMemberAt(sim, decision, restoring.target, own);
    yield;
  }
  changeQuorum(sim, decision, {
    ...(isSwitching ? { operation: undefined } : {}),
    restoring: undefined,
    pastRestores: withPastRestore(sim, decision, restoring, {
      outcome: 'Failed',
      reason: step.reason,
      message: step.why,
    }),
  });
  return undefined;
}

type RestoreStep = StepOf<
  | 'BeginRestoreInPlace'
  | 'PrepareRestore'
  | 'PrepareElsewhere'
  | 'RecordVerified'
  | 'BeginCutOver'
  | 'StopReplaced'
  | 'NoteReached'
  | 'StartRestored'
  | 'CompleteRestoreInPlace'
  | 'GiveUpRestore'
>;

export function* executeRestoreStep(
  sim: Simulation,
  decision: Decision,
  step: RestoreStep,
): Generator<void, Cause | undefined> {
  const { restoring, operation } = decision.clusterState.quorum?.status ?? {};
  if (step.do === 'BeginRestoreInPlace') {
    if (!isRequested(sim, step.restore.uid)) return postponed('the EtcdRestore has been deleted');
    changeQuorum(sim, decision, {
      restoring: {
        id: nextID(sim, 'op'),
        restore: step.restore.name,
        restoreUID: step.restore.uid,
        uri: step.uri,
        clusterID: step.clusterID,
        target: step.target,
        incarnation: nextToken(sim),
        bump: String(step.bump),
        since: timestamp(sim),
      },
    });
    return undefined;
  }
  if (restoring === undefined) return undefined;
  switch (step.do) {
    case 'PrepareRestore': {
      const source = { from: 'snapshot', location: step.location } as const;
      const cause = yield* seedVolume(sim, decision, { ...step, source }, step.present);
      if (cause !== undefined)
        changeQuorum(sim, decision, { restoring: { ...restoring, failed: cause.message, failedReason: cause.reason } });
      return undefined;
    }
    case 'PrepareElsewhere': {
      const { verified: _, ...begun } = restoring;
      const again = { ...begun, target: step.target, incarnation: nextToken(sim), bump: String(step.bump) };
      changeQuorum(sim, decision, { restoring: again });
      return undefined;
    }
    case 'RecordVerified': {
      const { revision, keys, sha256, sizeBytes } = step.verified;
      const verified = { at: timestamp(sim), revision: String(revision), keys: String(keys), sha256, sizeBytes };
      changeQuorum(sim, decision, { restoring: { ...restoring, verified } });
      return undefined;
    }
    case 'BeginCutOver': {
      if (!isRequested(sim, restoring.restoreUID)) return postponed('the EtcdRestore has been deleted');
      const { target, incarnation } = step;
      changeQuorum(sim, decision, {
        operation: {
          id: restoring.id,
          kind: 'RestoreInPlace',
          target,
          step: 'stopping',
          since: timestamp(sim),
          incarnation,
        },
      });
      return undefined;
    }
    case 'StopReplaced':
      for (const { name, uid } of step.pods) {
        raiseFloor(sim, name);
        const pod = sim.pods.find((pod) => pod.uid === uid);
        if (pod !== undefined) pod.deleting = true;
        yield;
      }
      return undefined;
    case 'NoteReached':
      changeQuorum(sim, decision, { restoring: { ...restoring, revisionBefore: String(step.revision) } });
      return undefined;
    case 'StartRestored': {
      const { target, incarnation } = restoring;
      const own = [incarnationName(target, incarnation), seedPodName(target, incarnation)];
      const isIdle = ({ seed, deleting, lost }: Simulation['pods'][number]) => seed !== undefined && deleting && lost;
      if (sim.pods.some((pod) => !own.includes(pod.name) && !isIdle(pod))) return postponed('old Pods still exist');
      if (operation === undefined) return undefined;
      changeQuorum(sim, decision, {
        operation: { ...operation, step: 'starting' },
        restoring: { ...restoring, stoppedAt: timestamp(sim) },
      });
      return undefined;
    }
    case 'CompleteRestoreInPlace':
      return yield* complete(sim, decision, step, restoring);
    case 'GiveUpRestore':
      return yield* giveUp(sim, decision, step, restoring);
    default:
      return step satisfies never;
  }
}
