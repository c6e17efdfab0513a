/** Asks for the snapshot that is stored before a takeover. */
import { RETRY_MS } from '../../core/cluster/rule.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { clusterKey } from '../context.ts';
import { changeQuorum, DONE, type Outcome, type Scene } from '../writes.ts';
import { makeLastingSnapshot } from './last-snapshots.ts';

export const snapshotOldMembers = async (
  scene: Scene,
  { name, sources }: StepOf<'SnapshotOldMembers'>,
): Promise<Outcome> => {
  const { world, seen, signal } = scene;
  const cluster = { namespace: seen.namespace, name: seen.cluster };
  const schedule = world.caches.schedules
    .byIndex(clusterKey(cluster))
    .find(({ metadata }) => metadata.name === cluster.name);
  const takingOver = seen.quorum?.status.takingOver;
  if (schedule === undefined || takingOver === undefined) {
    return {
      was: 'early',
      recheckMs: RETRY_MS,
      why: 'Crossplane has not made the EtcdSnapshotSchedule yet, which names the store',
    };
  }
  await changeQuorum(scene, { takingOver: { ...takingOver, snapshotFrom: [...sources] } });
  await makeLastingSnapshot(world, cluster, { name, destination: schedule.spec.destination }, signal);
  return DONE;
};
