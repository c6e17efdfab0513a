/** Carries out the steps of a recovery from lost quorum. */
import { randomUUID } from 'node:crypto';
import { incarnationName } from '../../../api/names.ts';
import { replacedIncarnation } from '../../core/cluster/situation.ts';
import type { ObjectName, StepOf } from '../../core/cluster/steps.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { recoveryBegun, recoveryRecord } from '../../core/quorum-loss/recovery-record.ts';
import { seedPodName } from '../../core/restore/seeding.ts';
import { EtcdFault } from '../../ports/etcd.ts';
import { resources } from '../../ports/kube.ts';
import { EARLY_MS, otherPods, REMEMBERED } from '../restore/replaced-cluster.ts';
import {
  ASKED_TO_GO,
  changeQuorum,
  claimSlot,
  DONE,
  deleteAll,
  deletePods,
  type Outcome,
  retain,
  type Scene,
} from '../writes.ts';
import { type Compared, comparedData } from './compared-data.ts';

export const beginRecovery = async (scene: Scene, step: StepOf<'BeginRecovery'>): Promise<Outcome> => {
  await changeQuorum(scene, {
    operation: {
      id: randomUUID(),
      kind: 'RecoverQuorum',
      target: step.target,
      step: step.stored === undefined ? 'fencing' : 'filling',
      since: new Date(scene.seen.now).toISOString(),
      incarnation: scene.world.drawToken(),
      recovery: recoveryBegun(step),
    },
  });
  return DONE;
};

export const fence = async (scene: Scene, step: StepOf<'Fence'>): Promise<Outcome> => {
  await deletePods(scene, step.pods);
  return ASKED_TO_GO;
};

export const advanceRecovery = async (scene: Scene, step: StepOf<'AdvanceRecovery'>): Promise<Outcome> => {
  const operation = scene.decision.situation.quorum?.status.operation;
  if (operation?.recovery === undefined) return DONE;
  const { target = '', incarnation = '' } = operation;
  const own = [incarnationName(target, incarnation), seedPodName(target, incarnation)];
  const left = step.to === 'fencing' ? [] : await otherPods(scene, own);
  if (left.length > 0) return { was: 'early', recheckMs: EARLY_MS, why: `${left.join(', ')} still exist` };
  const { revision, snapshot, takenAt } = step;
  await changeQuorum(scene, {
    operation: {
      ...operation,
      step: step.to,
      recovery: {
        ...operation.recovery,
        ...(revision === undefined ? {} : { revision: String(revision) }),
        ...(snapshot === undefined || operation.recovery.snapshot !== undefined ? {} : { snapshot }),
        ...(takenAt === undefined || operation.recovery.takenAt !== undefined ? {} : { takenAt }),
        ...(step.to === 'fencing' ? { fencedSince: new Date(scene.seen.now).toISOString() } : {}),
      },
    },
  });
  return DONE;
};

export const completeRecovery = async (scene: Scene, step: StepOf<'CompleteRecovery'>): Promise<Outcome> => {
  const { seen, decision } = scene;
  const { operation, recovered = [] } = decision.situation.quorum?.status ?? {};
  if (operation?.recovery === undefined) return DONE;
  const { target = '', incarnation = '' } = operation;
  const member = seen.members.find(({ name }) => name === target);
  // From now on the EtcdMember does not name the Pod that filled the volume, because it is gone.
  if (member !== undefined) {
    await claimSlot(scene, member, incarnationRefs({ member: target, token: incarnation, spec: member.spec }));
  }
  const entry = recoveryRecord(operation, operation.recovery, step, {
    now: seen.now,
    lostAt: decision.situation.quorum?.status.loss?.since,
  });
  await changeQuorum(scene, {
    clusterID: step.clusterID,
    operation: undefined,
    loss: undefined,
    survivors: undefined,
    snapshots: undefined,
    furthest: undefined,
    recovered: [...recovered, entry].slice(-REMEMBERED),
  });
  return DONE;
};

export const abandonRecovery = async (scene: Scene, step: StepOf<'AbandonRecovery'>): Promise<Outcome> => {
  const { operation } = scene.decision.situation.quorum?.status ?? {};
  const member = scene.seen.members.find(({ name }) => name === operation?.target);
  await deleteAll(scene, resources.pods, step.pods);
  await deleteAll(scene, resources.persistentvolumeclaims, step.volumes);
  // The EtcdMember must name the Pod and the volume of the lost cluster's member again.
  if (member !== undefined && operation?.recovery !== undefined) {
    const token = replacedIncarnation(operation);
    const refs = token === undefined ? [] : incarnationRefs({ member: member.name, token, spec: member.spec });
    await claimSlot(scene, member, refs);
  }
  await changeQuorum(scene, { operation: undefined });
  return ASKED_TO_GO;
};

/** The name of an EtcdRestore that still refers to one of these volumes. It is read from the API server and from no cache. */
const referring = async (
  { world, seen, signal }: Scene,
  volumes: readonly ObjectName[],
): Promise<string | undefined> => {
  const { items } = await world.kube.list(resources.etcdrestores, { namespace: seen.namespace, signal });
  const given = seen.members
    .flatMap((member) => member.volumes)
    .filter(({ uid }) => volumes.some((volume) => volume.uid === uid))
    .map(({ clusterID }) => clusterID);
  return items.find(({ spec, status }) => status?.phase !== 'Failed' && given.includes(spec.clusterID))?.metadata.name;
};

export const retireLost = async (scene: Scene, step: StepOf<'RetireLost'>): Promise<Outcome> => {
  const restore = await referring(scene, step.volumes);
  if (restore !== undefined) {
    return { was: 'early', recheckMs: EARLY_MS, why: `EtcdRestore ${restore} still refers to the replaced volumes` };
  }
  let compared: Compared | undefined;
  try {
    compared = await comparedData(scene);
  } catch (error) {
    if (!(error instanceof EtcdFault)) throw error;
    return { was: 'early', recheckMs: EARLY_MS, why: error.message };
  }
  if (compared === undefined)
    return { was: 'early', recheckMs: EARLY_MS, why: 'the data of the members cannot be compared yet' };
  if (compared.differing.length > 0) {
    return {
      was: 'refused',
      fault: {
        reason: 'DataCorrupt',
        message: `the data of ${compared.differing.join(', ')} differs from that of the other members at revision ${compared.revision}; the volumes of the lost cluster are kept`,
      },
    };
  }
  const recovered = scene.decision.situation.quorum?.status.recovered ?? [];
  const last = recovered.at(-1);
  if (last !== undefined && last.verifiedAt === undefined) {
    await changeQuorum(scene, {
      recovered: [
        ...recovered.slice(0, -1),
        {
          ...last,
          verifiedAt: new Date(scene.seen.now).toISOString(),
          verifiedHash: `${compared.found} at revision ${compared.revision}`,
        },
      ],
    });
  }
  await Promise.all(step.volumes.filter((volume) => volume.retain).map((volume) => retain(scene, volume)));
  await deleteAll(
    scene,
    resources.persistentvolumeclaims,
    step.volumes.filter((volume) => !volume.retain),
  );
  return ASKED_TO_GO;
};
