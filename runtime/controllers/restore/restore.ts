/** Executes the steps that bootstrap a new cluster from a snapshot. */

import { randomUUID } from 'node:crypto';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { incarnationRefs } from '../../core/pods/member-pod.ts';
import { bootstrapSource } from '../../core/restore/seeding.ts';
import { resources } from '../../ports/kube.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  type Outcome,
  patchQuorumStatus,
  reserveSlot,
  type StepContext,
} from '../writes.ts';
import { seed } from './seed.ts';

export const beginRestore = async (stepCtx: StepContext, step: StepOf<'BeginRestore'>): Promise<Outcome> => {
  const reset = omitUndefined({ resetsPassword: stepCtx.observed.quorum?.spec.auth?.resetRootPasswordOnRestore });
  await patchQuorumStatus(stepCtx, {
    operation: {
      id: randomUUID(),
      kind: 'Restore',
      target: step.target,
      step: 'filling',
      since: new Date(stepCtx.observed.now).toISOString(),
      incarnation: stepCtx.ctx.generateToken(),
      recovery: { source: step.uri, clusterID: '', revision: '0', bump: String(step.bump), ...reset },
    },
  });
  return DONE;
};

export const seedFromSnapshot = (stepCtx: StepContext, step: StepOf<'SeedFromSnapshot'>): Promise<Outcome> =>
  seed(stepCtx, { ...step, source: bootstrapSource(step.location) });

export const advanceRestore = async (stepCtx: StepContext, step: StepOf<'AdvanceRestore'>): Promise<Outcome> => {
  const operation = stepCtx.decision.clusterState.quorum?.status.operation;
  if (operation?.recovery === undefined) return DONE;
  await patchQuorumStatus(stepCtx, {
    operation: {
      ...operation,
      step: 'starting',
      recovery: {
        ...operation.recovery,
        revision: String(step.revision),
        snapshot: step.snapshot,
        sizeBytes: step.sizeBytes,
        ...omitUndefined({ takenAt: step.takenAt, closed: step.closed }),
      },
    },
  });
  return DONE;
};

export const completeRestore = async (stepCtx: StepContext, step: StepOf<'CompleteRestore'>): Promise<Outcome> => {
  const { observed, decision } = stepCtx;
  const { operation } = decision.clusterState.quorum?.status ?? {};
  if (operation?.recovery === undefined) return DONE;
  const { target = '', incarnation = '' } = operation;
  const member = observed.members.find(({ name }) => name === target);
  // Drop the EtcdMember's reference to the seed Pod, which has been deleted.
  if (member !== undefined) {
    await reserveSlot(stepCtx, member, incarnationRefs({ member: target, token: incarnation, spec: member.spec }));
  }
  const { source, revision, snapshot, takenAt, sizeBytes, closed } = operation.recovery;
  await patchQuorumStatus(stepCtx, {
    clusterID: step.clusterID,
    operation: undefined,
    restored: {
      at: new Date(observed.now).toISOString(),
      uri: source,
      revisionBefore: revision,
      revisionAfter: String(step.revision),
      ...omitUndefined({ sha256: snapshot, time: takenAt, sizeBytes, closed }),
    },
  });
  return DONE;
};

export const abandonRestore = async (stepCtx: StepContext, step: StepOf<'AbandonRestore'>): Promise<Outcome> => {
  const operation = stepCtx.decision.clusterState.quorum?.status.operation;
  // Record the abandonment before deleting anything, so that after a crash no reconcile continues a restore whose
  // volume or Pod has been deleted.
  if (operation !== undefined && operation.step !== 'abandoned' && !step.done) {
    await patchQuorumStatus(stepCtx, { operation: { ...operation, step: 'abandoned' } });
  }
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  if (!step.done) return DELETION_REQUESTED;
  const member = stepCtx.observed.members.find(({ name }) => name === operation?.target);
  if (member !== undefined) await reserveSlot(stepCtx, member, []);
  await patchQuorumStatus(stepCtx, { operation: undefined });
  return DONE;
};
