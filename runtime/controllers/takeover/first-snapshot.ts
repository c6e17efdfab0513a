/** Requests the snapshot that is taken before a takeover. */
import { RETRY_MS } from '../../core/cluster/rule.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { clusterKey } from '../context.ts';
import { createPermanentSnapshot } from '../snapshots/last-snapshots.ts';
import { DONE, type Outcome, patchQuorumStatus, type StepContext } from '../writes.ts';

export const snapshotOldMembers = async (
  stepCtx: StepContext,
  { name, sources }: StepOf<'SnapshotOldMembers'>,
): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const cluster = { namespace: observed.namespace, name: observed.cluster };
  const schedule = ctx.caches.schedules
    .byIndex(clusterKey(cluster))
    .find(({ metadata }) => metadata.name === cluster.name);
  const takingOver = observed.quorum?.status.takingOver;
  if (schedule === undefined || takingOver === undefined) {
    return {
      was: 'requeue',
      recheckMs: RETRY_MS,
      why: 'Crossplane has not yet created the EtcdSnapshotSchedule that defines the store',
    };
  }
  await patchQuorumStatus(stepCtx, { takingOver: { ...takingOver, snapshotFrom: [...sources] } });
  await createPermanentSnapshot(ctx, cluster, { name, destination: schedule.spec.destination }, signal);
  return DONE;
};
