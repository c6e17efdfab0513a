/** Records that a person has consented to a takeover, and which members the cluster had then. */
import { present } from '../../../api/present.ts';
import { knownOr } from '../../core/cluster/fact.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { changeQuorum, DONE, type Outcome, type Scene } from '../writes.ts';

export const beginTakeover = async (
  scene: Scene,
  { clusterID, oldMembers }: StepOf<'BeginTakeover'>,
): Promise<Outcome> => {
  const since = new Date(scene.seen.now).toISOString();
  const { peerAutoTLS } = scene.seen.quorum?.spec.takeover ?? {};
  await changeQuorum(scene, {
    clusterID,
    // A snapshot of the old members needs root's password then.
    ...(knownOr(scene.seen.auth?.enabled, false) ? { authEnabled: true } : {}),
    takingOver: { clusterID, since, size: oldMembers.length, oldMembers: [...oldMembers], ...present({ peerAutoTLS }) },
  });
  return DONE;
};
