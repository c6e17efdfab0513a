/** Carries out membership changes: their record, the calls to etcd, and the deletion of what a removed member leaves. */
import { randomUUID } from 'node:crypto';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { classify, type Situation } from '../../core/cluster/situation.ts';
import type { BeginOperation, StepOf } from '../../core/cluster/steps.ts';
import { afterEnd, type EndOperation, emptiedStatus, isEmptied } from '../../core/members/ending.ts';
import { withRepair } from '../../core/repair/repair-budget.ts';
import { resources } from '../../ports/kube.ts';
import { callInTurn, provenClients } from '../member-calls.ts';
import {
  ASKED_TO_GO,
  changeQuorum,
  DONE,
  deleteAll,
  type Outcome,
  patchVolume,
  retain,
  type Scene,
  writeMember,
} from '../writes.ts';
import { forgetRequest } from './repair-budget.ts';

const begun = ({ world, seen }: Scene, s: Situation, step: BeginOperation): Partial<EtcdQuorumStatus> => ({
  operation: {
    id: randomUUID(),
    kind: step.kind,
    target: step.target,
    step: 'begun',
    since: new Date(seen.now).toISOString(),
    why: step.why,
    ...present({ memberID: step.memberID, cause: step.cause }),
    ...(step.kind === 'AddMember' ? { incarnation: step.incarnation ?? world.drawToken() } : {}),
  },
  ...(step.cause === undefined ? {} : { repairs: withRepair(s, step.target, step.cause) }),
});

export const beginOperation = async (scene: Scene, step: BeginOperation): Promise<Outcome> => {
  await changeQuorum(scene, begun(scene, scene.decision.situation, step));
  return DONE;
};

export const addLearner = async (scene: Scene, step: StepOf<'AddLearner'>): Promise<Outcome> =>
  callInTurn(
    provenClients(scene),
    // The new member's ID is not written into the operation. After a crash, the next pass finds the member in etcd's list by its
    // URL.
    (client) => client.memberAddLearner([step.peerURL], { signal: scene.signal }),
    'PeerURLExists',
    'MemberExists',
  );

export const promote = async (scene: Scene, { target, memberID }: StepOf<'Promote'>): Promise<Outcome> => {
  const outcome = await callInTurn(
    provenClients(scene, memberID),
    (client) => client.memberPromote(memberID, { signal: scene.signal }),
    'NotALearner',
  );
  const { clusterID, slots } = scene.decision.situation;
  const volume = slots.find(({ member }) => member.name === target)?.volume;
  // If the EtcdCluster is deleted now, only volumes with these notes stay. Without this vote, the others may have no quorum.
  if (outcome === DONE && volume !== undefined && clusterID !== undefined) {
    await patchVolume(scene, volume, {
      annotations: { [ANNOTATIONS.clusterID]: clusterID, [ANNOTATIONS.memberID]: memberID },
    });
  }
  return outcome;
};

export const moveLeader = async (scene: Scene, step: StepOf<'MoveLeader'>): Promise<Outcome> => {
  // etcd takes no writes during a handover. So the request goes first: a handover that fails must not be tried without end.
  if (step.askedBy !== undefined) await forgetRequest(scene, step.askedBy, 'lead');
  if (step.from === step.to) return DONE;
  return callInTurn(provenClients(scene).slice(0, 1), (client) => client.moveLeader(step.to, { signal: scene.signal }));
};

export const removeMember = async (scene: Scene, { memberID }: StepOf<'RemoveMember'>): Promise<Outcome> =>
  callInTurn(
    provenClients(scene, memberID),
    (client) => client.memberRemove(memberID, { signal: scene.signal }),
    'MemberNotFound',
  );

export const commitEntry = async (scene: Scene, step: StepOf<'CommitEntry'>): Promise<Outcome> => {
  const { world, signal } = scene;
  const now = world.clock.now();
  for (const { container } of step.silent) {
    world.silent.set(container, { written: (world.silent.get(container)?.written ?? 0) + 1, lastAt: now });
  }
  return callInTurn(provenClients(scene), (client) => client.memberUpdate(step.memberID, step.peerURLs, { signal }));
};

export const retire = async (scene: Scene, step: StepOf<'Retire'>): Promise<Outcome> => {
  await deleteAll(scene, resources.pods, step.pods);
  if (step.keep === true) await Promise.all(step.volumes.map((volume) => retain(scene, volume)));
  else await deleteAll(scene, resources.persistentvolumeclaims, step.volumes);
  return ASKED_TO_GO;
};

/**
 * Leaves the names of Pod and volume in the EtcdMember, although both are gone. The slot is dropped or gets new names at
 * once, and each write of the EtcdMember costs the claim tokens (see docs/design/architecture.md).
 */
export const endOperation = async (scene: Scene, step: EndOperation): Promise<Outcome> => {
  const { seen } = scene;
  await deleteAll(scene, resources.pods, step.pods);
  await deleteAll(scene, resources.persistentvolumeclaims, step.volumes);
  const member = seen.members.find(({ name }) => name === step.target);
  if (member !== undefined && isEmptied(step)) {
    await writeMember(scene, member, emptiedStatus(member, step.outcome, seen.now));
  }
  const after = classify(afterEnd(seen, step));
  await changeQuorum(scene, step.next === undefined ? {} : begun(scene, after, step.next), after);
  return DONE;
};
