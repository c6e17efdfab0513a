/** Executes the steps of a recovery from quorum loss. */

import { randomUUID } from 'node:crypto';
import { replacesAllData } from '../../../api/backup/keys.ts';
import { incarnationName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { replacedIncarnation } from '../../core/cluster/seeding-view.ts';
import type { ObjectName, StepOf } from '../../core/cluster/steps.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { buildRecoveryOperation, recoveryRecord } from '../../core/quorum-loss/recovery-record.ts';
import { seedPodName } from '../../core/restore/seeding.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { resources } from '../../ports/kube.ts';
import { listOtherPods, MAX_HISTORY, POSTPONED_RETRY_MS } from '../restore/replaced-cluster.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  deletePods,
  type Outcome,
  patchQuorumStatus,
  reserveSlot,
  retainVolume,
  type StepContext,
} from '../writes.ts';
import { compareData, type DataComparison } from './compared-data.ts';

export const beginRecovery = async (stepCtx: StepContext, step: StepOf<'BeginRecovery'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, {
    operation: {
      id: randomUUID(),
      kind: 'RecoverQuorum',
      target: step.target,
      step: step.stored === undefined ? 'fencing' : 'filling',
      since: new Date(stepCtx.observed.now).toISOString(),
      incarnation: stepCtx.ctx.generateToken(),
      recovery: buildRecoveryOperation(step),
    },
  });
  return DONE;
};

export const fence = async (stepCtx: StepContext, step: StepOf<'Fence'>): Promise<Outcome> => {
  await deletePods(stepCtx, step.pods);
  return DELETION_REQUESTED;
};

export const advanceRecovery = async (stepCtx: StepContext, step: StepOf<'AdvanceRecovery'>): Promise<Outcome> => {
  const operation = stepCtx.decision.clusterState.quorum?.status.operation;
  if (operation?.recovery === undefined) return DONE;
  const { target = '', incarnation = '' } = operation;
  const own = [incarnationName(target, incarnation), seedPodName(target, incarnation)];
  const remaining = step.to === 'fencing' ? [] : await listOtherPods(stepCtx, own);
  if (remaining.length > 0)
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: `${remaining.join(', ')} still exist` };
  const { revision, snapshot, takenAt, sourceClusterID } = step;
  await patchQuorumStatus(stepCtx, {
    operation: {
      ...operation,
      step: step.to,
      recovery: {
        ...operation.recovery,
        ...(revision === undefined ? {} : { revision: String(revision) }),
        ...(snapshot === undefined || operation.recovery.snapshot !== undefined ? {} : { snapshot }),
        ...(takenAt === undefined || operation.recovery.takenAt !== undefined ? {} : { takenAt }),
        ...omitUndefined({ sourceClusterID }),
        ...(step.to === 'fencing' ? { fencedSince: new Date(stepCtx.observed.now).toISOString() } : {}),
      },
    },
  });
  return DONE;
};

export const completeRecovery = async (stepCtx: StepContext, step: StepOf<'CompleteRecovery'>): Promise<Outcome> => {
  const { observed, decision } = stepCtx;
  const { operation, recovered = [] } = decision.clusterState.quorum?.status ?? {};
  if (operation?.recovery === undefined) return DONE;
  const { target = '', incarnation = '' } = operation;
  const member = observed.members.find(({ name }) => name === target);
  // Drop the EtcdMember's reference to the seed Pod, which has been deleted.
  if (member !== undefined) {
    await reserveSlot(stepCtx, member, incarnationRefs({ member: target, token: incarnation, spec: member.spec }));
  }
  const entry = recoveryRecord(operation, operation.recovery, step, {
    now: observed.now,
    lostAt: decision.clusterState.quorum?.status.loss?.since,
  });
  await patchQuorumStatus(stepCtx, {
    clusterID: step.clusterID,
    operation: undefined,
    loss: undefined,
    survivors: undefined,
    snapshots: undefined,
    archive: undefined,
    furthest: undefined,
    recovered: [...recovered, entry].slice(-MAX_HISTORY),
  });
  return DONE;
};

export const abandonRecovery = async (stepCtx: StepContext, step: StepOf<'AbandonRecovery'>): Promise<Outcome> => {
  const { operation } = stepCtx.decision.clusterState.quorum?.status ?? {};
  const member = stepCtx.observed.members.find(({ name }) => name === operation?.target);
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  // Point the EtcdMember back to the Pod and volume that it had in the lost cluster.
  if (member !== undefined && operation?.recovery !== undefined) {
    const token = replacedIncarnation(operation);
    const refs = token === undefined ? [] : incarnationRefs({ member: member.name, token, spec: member.spec });
    await reserveSlot(stepCtx, member, refs);
  }
  await patchQuorumStatus(stepCtx, { operation: undefined });
  return DELETION_REQUESTED;
};

/** Returns the name of an EtcdRestore that still refers to one of these volumes, bypassing the cache. */
const findReferringRestore = async (
  { ctx, observed, signal }: StepContext,
  volumes: readonly ObjectName[],
): Promise<string | undefined> => {
  const { items } = await ctx.kube.list(resources.etcdrestores, { namespace: observed.namespace, signal });
  const clusterIDs = observed.members
    .flatMap((member) => member.volumes)
    .filter(({ uid }) => volumes.some((volume) => volume.uid === uid))
    .map(({ clusterID }) => clusterID);
  return items
    .filter(replacesAllData)
    .find(({ spec, status }) => status?.phase !== 'Failed' && clusterIDs.includes(spec.clusterID))?.metadata.name;
};

export const retireLost = async (stepCtx: StepContext, step: StepOf<'RetireLost'>): Promise<Outcome> => {
  const restore = await findReferringRestore(stepCtx, step.volumes);
  if (restore !== undefined) {
    return {
      was: 'requeue',
      recheckMs: POSTPONED_RETRY_MS,
      why: `EtcdRestore ${restore} still refers to the replaced volumes`,
    };
  }
  let compared: DataComparison | undefined;
  try {
    compared = await compareData(stepCtx);
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: error.message };
  }
  if (compared === undefined)
    return { was: 'requeue', recheckMs: POSTPONED_RETRY_MS, why: "the members' data cannot be compared yet" };
  if (compared.differing.length > 0) {
    return {
      was: 'refused',
      cause: {
        reason: 'DataCorrupt',
        message: `the data of ${compared.differing.join(', ')} differs from that of the other members at revision ${compared.revision}; the volumes of the lost cluster are kept`,
      },
    };
  }
  const recovered = stepCtx.decision.clusterState.quorum?.status.recovered ?? [];
  const last = recovered.at(-1);
  if (last !== undefined && last.verifiedAt === undefined) {
    await patchQuorumStatus(stepCtx, {
      recovered: [
        ...recovered.slice(0, -1),
        {
          ...last,
          verifiedAt: new Date(stepCtx.observed.now).toISOString(),
          verifiedHash: `${compared.found} at revision ${compared.revision}`,
        },
      ],
    });
  }
  await Promise.all(step.volumes.filter((volume) => volume.retain).map((volume) => retainVolume(stepCtx, volume)));
  await deleteAll(
    stepCtx,
    resources.persistentvolumeclaims,
    step.volumes.filter((volume) => !volume.retain),
  );
  return DELETION_REQUESTED;
};
