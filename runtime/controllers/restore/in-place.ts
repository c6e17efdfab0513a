/** Carries out the steps that replace the data of a running cluster by a snapshot. */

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
  type Scene,
} from '../writes.ts';
import { EARLY_MS, otherPods, REMEMBERED } from './replaced-cluster.ts';
import { seed } from './seed.ts';

const isThere = async ({ world, seen, signal }: Scene, restore: { name: string; uid: string }): Promise<boolean> => {
  const ref = { resource: resources.etcdrestores, namespace: seen.namespace, name: restore.name };
  const stored = await world.kube.get<EtcdRestore>(ref, { signal });
  return stored?.metadata.uid === restore.uid && stored.metadata.deletionTimestamp === undefined;
};

const instant = ({ seen }: Scene): string => new Date(seen.now).toISOString();

/** The past restores, with the one that ends now as the last. */
const ended = (
  scene: Scene,
  of: EtcdQuorumRestoring,
  end: Pick<EtcdQuorumPastRestore, 'outcome' | 'reason' | 'message' | 'clusterID' | 'revisionAfter' | 'revisionBefore'>,
): EtcdQuorumPastRestore[] => {
  const { id, restore, restoreUID, uri, clusterID, since, stoppedAt, revisionBefore, verified } = of;
  const past = scene.decision.situation.quorum?.status.pastRestores ?? [];
  return [
    ...past,
    {
      id,
      restore,
      restoreUID,
      uri,
      since,
      at: instant(scene),
      lostClusterID: clusterID,
      ...present({ stoppedAt, revisionBefore, verified }),
      ...end,
    },
  ].slice(-REMEMBERED);
};

/** Makes the function for a step of a restore that has begun. The step does nothing if the restore has no record. */
const duringRestore =
  <Do extends Step['do']>(
    carryOut: (scene: Scene, step: StepOf<Do>, restoring: EtcdQuorumRestoring) => Promise<Outcome>,
  ) =>
  async (scene: Scene, step: StepOf<Do>): Promise<Outcome> => {
    const { restoring } = scene.decision.situation.quorum?.status ?? {};
    return restoring === undefined ? DONE : carryOut(scene, step, restoring);
  };

export const beginRestoreInPlace = async (scene: Scene, step: StepOf<'BeginRestoreInPlace'>): Promise<Outcome> => {
  if (!(await isThere(scene, step.restore))) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${step.restore.name} is gone` };
  }
  await changeQuorum(scene, {
    restoring: {
      id: randomUUID(),
      restore: step.restore.name,
      restoreUID: step.restore.uid,
      uri: step.uri,
      clusterID: step.clusterID,
      target: step.target,
      incarnation: scene.world.drawToken(),
      bump: String(step.bump),
      since: instant(scene),
    },
  });
  return DONE;
};

export const prepareRestore = duringRestore<'PrepareRestore'>(async (scene, step, restoring) => {
  const { member, incarnation, clusterToken, bump, location, sha256, present } = step;
  const { spec } = scene.seen.members.find(({ uid }) => uid === member.uid) ?? {};
  if (spec === undefined) return DONE;
  const outcome = await seed(scene, {
    member,
    incarnation,
    clusterToken,
    bump,
    // The EtcdMember still names the Pod and the volume of the running member, because they are in use.
    beside: present === undefined ? [] : incarnationRefs({ member: member.name, token: present, spec }),
    source: { from: 'snapshot', location, opened: true, sha256 },
  });
  if (outcome.was !== 'refused') return outcome;
  // A quota or a policy refuses the Pod or the volume. The restore fails, because other work of the cluster must not wait until
  // a person changes that.
  await changeQuorum(scene, {
    restoring: { ...restoring, failed: outcome.fault.message, failedReason: outcome.fault.reason },
  });
  return DONE;
});

export const prepareElsewhere = duringRestore<'PrepareElsewhere'>(async (scene, { target, bump }, restoring) => {
  const { verified: _, ...begun } = restoring;
  await changeQuorum(scene, {
    restoring: { ...begun, target, incarnation: scene.world.drawToken(), bump: String(bump) },
  });
  return DONE;
});

export const recordVerified = duringRestore<'RecordVerified'>(async (scene, step, restoring) => {
  const { revision, keys, sha256, sizeBytes, etcdVersion, clusterID, hash } = step.verified;
  await changeQuorum(scene, {
    restoring: {
      ...restoring,
      verified: {
        at: instant(scene),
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

export const beginCutOver = duringRestore<'BeginCutOver'>(async (scene, step, restoring) => {
  if (!(await isThere(scene, { name: restoring.restore, uid: restoring.restoreUID }))) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${restoring.restore} is gone` };
  }
  await changeQuorum(scene, {
    operation: {
      id: restoring.id,
      kind: 'RestoreInPlace',
      target: step.target,
      step: 'stopping',
      since: instant(scene),
      incarnation: step.incarnation,
    },
  });
  return DONE;
});

export const stopReplaced = duringRestore<'StopReplaced'>(async (scene, step) => {
  await deletePods(scene, step.pods);
  return ASKED_TO_GO;
});

export const noteReached = duringRestore<'NoteReached'>(async (scene, step, restoring) => {
  await changeQuorum(scene, { restoring: { ...restoring, revisionBefore: String(step.revision) } });
  return DONE;
});

export const startRestored = duringRestore<'StartRestored'>(async (scene, _, restoring) => {
  const { operation } = scene.decision.situation.quorum?.status ?? {};
  const left = await otherPods(scene, [
    incarnationName(restoring.target, restoring.incarnation),
    seedPodName(restoring.target, restoring.incarnation),
  ]);
  if (left.length > 0) return { was: 'early', recheckMs: EARLY_MS, why: `${left.join(', ')} still exist` };
  if (operation === undefined) return DONE;
  await changeQuorum(scene, {
    operation: { ...operation, step: 'starting' },
    restoring: { ...restoring, stoppedAt: instant(scene) },
  });
  return DONE;
});

export const completeRestoreInPlace = duringRestore<'CompleteRestoreInPlace'>(async (scene, step, restoring) => {
  const { seen } = scene;
  const member = seen.members.find(({ name }) => name === restoring.target);
  if (member !== undefined) {
    await claimSlot(
      scene,
      member,
      incarnationRefs({ member: restoring.target, token: restoring.incarnation, spec: member.spec }),
    );
  }
  // Clients can write to a single member until its Pod ends. The runtime noted its last revision on the volume then.
  const floors = seen.members
    .flatMap(({ volumes }) => volumes)
    .flatMap(({ clusterID, revisionFloor }) => (clusterID === restoring.clusterID ? [revisionFloor ?? 0n] : []));
  const last = highest([...floors, BigInt(restoring.revisionBefore ?? '0')]);
  await changeQuorum(scene, {
    clusterID: step.clusterID,
    operation: undefined,
    restoring: undefined,
    pastRestores: ended(scene, restoring, {
      outcome: 'Complete',
      clusterID: step.clusterID,
      revisionBefore: String(last),
      revisionAfter: String(step.revision),
    }),
  });
  return DONE;
});

export const giveUpRestore = duringRestore<'GiveUpRestore'>(async (scene, step, restoring) => {
  const { seen, decision } = scene;
  const { operation } = decision.situation.quorum?.status ?? {};
  if (
    step.unwanted &&
    restoring.failed === undefined &&
    (await isThere(scene, { name: restoring.restore, uid: restoring.restoreUID }))
  ) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${restoring.restore} exists` };
  }
  // The failure is recorded before anything is deleted. After a crash in between, no pass may continue a restore whose volume
  // or Pod is gone.
  if (restoring.failed === undefined && !step.done) {
    await changeQuorum(scene, { restoring: { ...restoring, failed: step.why, failedReason: step.reason } });
  }
  await deleteAll(scene, resources.pods, step.pods);
  await deleteAll(scene, resources.persistentvolumeclaims, step.volumes);
  if (!step.done) return ASKED_TO_GO;
  const slot = decision.situation.slots.find(({ member }) => member.name === restoring.target);
  const starting = operation?.kind === 'RestoreInPlace' && operation.step === 'starting';
  // The EtcdMember must name the member's own Pod and volume again.
  const own = starting
    ? seen.members
        .find(({ name }) => name === restoring.target)
        ?.volumes.find(({ clusterID, deleting }) => clusterID === restoring.clusterID && !deleting)?.incarnation
    : slot?.incarnation;
  if (slot !== undefined && own !== undefined) {
    await claimSlot(
      scene,
      slot.member,
      incarnationRefs({ member: restoring.target, token: own, spec: slot.member.spec }),
    );
  }
  await changeQuorum(scene, {
    ...(operation?.kind === 'RestoreInPlace' ? { operation: undefined } : {}),
    restoring: undefined,
    pastRestores: ended(scene, restoring, { outcome: 'Failed', reason: step.reason, message: step.why }),
  });
  return DONE;
});
