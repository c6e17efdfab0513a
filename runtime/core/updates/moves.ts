/** Moves members to other volumes, and to better nodes. Neither is made without a stand-in. */

import type { Rule } from '../cluster/rule.ts';
import { isHealthyVoter, type Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { activeSurge } from '../cluster/surge.ts';
import { volumeRecord } from '../cluster/volume-record.ts';
import { canUseStandIn, leaderLast, type Move, moveMember, reportNoRoom } from '../members/stand-in.ts';
import { memberToRebalance } from '../placement/rebalance.ts';
import { isOutdated } from '../rollout/state/revision.ts';
import { volumeShortfall, volumesToReplace } from './volume-replacement.ts';

/** How long after the last attempt to rebalance the count starts again. */
const REBALANCE_RESET_MS = 24 * 3_600_000;

/** Crossplane updates the EtcdMembers one by one, so they must also agree on the volume. */
const isSteady = (s: Listed): boolean =>
  s.quorum.status.operation === undefined &&
  s.quorum.status.restoring === undefined &&
  canUseStandIn(s) &&
  s.occupied.every((slot) => slot.serving && isHealthyVoter(slot) && !isOutdated(slot)) &&
  new Set(s.slots.map(({ member }) => volumeRecord(member.spec))).size === 1;

export const nextVolumeMove = (s: Listed): Move | undefined => {
  const [slot] = leaderLast(s, volumesToReplace(s).toReversed());
  return slot === undefined || volumeShortfall(s) !== undefined
    ? undefined
    : { slot, purpose: 'Volume', why: 'its volume does not match spec.storage' };
};

/** The member is chosen once, when the surge begins, so that each attempt moves at most one. */
export const recordedRebalance = (s: Listed): Move | undefined => {
  const { surge } = s.quorum.status;
  if (surge?.purpose !== 'Rebalance' || s.quorum.spec.rebalance === false) return undefined;
  if (activeSurge(s) === undefined && memberToRebalance(s) === undefined) return undefined;
  const slot = s.occupied.find((slot) => slot.member.name === surge.member && slot.incarnation === surge.incarnation);
  return slot && { slot, purpose: 'Rebalance', why: surge.why };
};

/** The attempts are limited, because a webhook or descheduler may undo every move. */
const beginRebalance = (s: Listed): Step | undefined => {
  const { spec, status } = s.quorum;
  const { rebalancing } = status;
  const isOff = spec.rebalance === false;
  if (rebalancing !== undefined && (isOff || s.observed.now - Date.parse(rebalancing.lastTime) >= REBALANCE_RESET_MS))
    return {
      do: 'RecordSurge',
      why: 'earlier attempts to rebalance no longer count',
      records: { rebalancing: undefined },
    };
  const attempts = rebalancing?.attempts ?? 0;
  const found = isOff || attempts >= spec.replicas ? undefined : memberToRebalance(s);
  const step = found && moveMember(s, { ...found, purpose: 'Rebalance' });
  const counted = { attempts: attempts + 1, lastTime: new Date(s.observed.now).toISOString() };
  return step?.do === 'RecordSurge' ? { ...step, records: { ...step.records, rebalancing: counted } } : undefined;
};

export const moveMembers: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const shortfall = volumeShortfall(s);
    if (shortfall !== undefined) return { do: 'AskHuman', reason: 'ReplacementHeld', message: shortfall };
    if (!isSteady(s)) return undefined;
    const move = nextVolumeMove(s);
    if (move !== undefined) return moveMember(s, move) ?? reportNoRoom(s);
    // No edit waits for a rebalance, so one that cannot be made is reported only by PlacementHealthy.
    const rebalance = recordedRebalance(s);
    if (rebalance !== undefined) return moveMember(s, rebalance);
    return s.quorum.status.surge === undefined ? beginRebalance(s) : undefined;
  },
};
