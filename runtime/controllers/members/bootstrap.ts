/**
 * Executes the steps that bootstrap a new cluster. The attempt is recorded before any Pod exists, and the cluster ID at
 * the end.
 */
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { previousVolumeNames } from '../../core/bootstrap/previous-volumes.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { resources } from '../../ports/kube.ts';
import { DELETION_REQUESTED, DONE, deleteAll, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const recordAttempt = async (stepCtx: StepContext, step: StepOf<'RecordAttempt'>): Promise<Outcome> => {
  const { ctx, observed, decision } = stepCtx;
  const members = step.members.map((name) => ({ name, incarnation: ctx.generateToken() }));
  const uid = decision.clusterState.quorum?.controllerUID ?? decision.clusterState.quorum?.uid ?? '';
  const startedAt = new Date(observed.now).toISOString();
  await patchQuorumStatus(stepCtx, {
    phase: 'Bootstrapping',
    bootstrap: { attempt: step.attempt, token: `${uid}-${step.attempt}`, members, startedAt },
    // From now on the volumes are only looked for if this is set.
    ...omitUndefined({ previousVolumes: previousVolumeNames(decision.clusterState, [step]) }),
  });
  return DONE;
};

export const abandonAttempt = async (stepCtx: StepContext, step: StepOf<'AbandonAttempt'>): Promise<Outcome> => {
  const bootstrap = stepCtx.decision.clusterState.quorum?.status.bootstrap;
  if (bootstrap !== undefined) await patchQuorumStatus(stepCtx, { bootstrap: { ...bootstrap, abandoned: step.why } });
  return DONE;
};

export const clearAttempt = async (stepCtx: StepContext, step: StepOf<'ClearAttempt'>): Promise<Outcome> => {
  await deleteAll(stepCtx, resources.pods, step.pods);
  await deleteAll(stepCtx, resources.persistentvolumeclaims, step.volumes);
  return DELETION_REQUESTED;
};

export const recordClusterID = async (stepCtx: StepContext, step: StepOf<'RecordClusterID'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, { clusterID: step.clusterID });
  return DONE;
};
