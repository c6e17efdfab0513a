/**
 * Records that the update revision has failed. All members then get the current revision, which makes the updated ones
 * outdated, and the ordinary rules take them back.
 */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { truncateMessage } from '../cluster/conditions.ts';
import { CHANGES } from '../cluster/hold.ts';
import type { Rule } from '../cluster/rule.ts';
import { named } from '../cluster/rule.ts';
import type { Bootstrapped, ClusterState, Slot } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import type { PodProblem } from '../pods/container-problems.ts';
import { exitProblem } from '../pods/container-problems.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { etcdContainer, runsRevision } from './state/revision.ts';
import type { Rollout } from './state/rollout.ts';
import { canaryState, lowersMemoryLimit } from './state/rollout.ts';

const MAX_CAUSE_LENGTH = 600;

export const recordFailure = (
  s: ClusterState,
  { update }: Rollout,
  { member, reason, message, inImageCheck }: PodProblem & { readonly member: string; readonly inImageCheck?: true },
): Step => {
  const time = new Date(s.observed.now).toISOString();
  const cause = truncateMessage(message, MAX_CAUSE_LENGTH);
  const failure = { member, reason, message: cause, time, ...omitUndefined({ inImageCheck }) };
  return {
    do: 'RecordTrial',
    why: `the new settings failed on ${member}: ${cause}`,
    reason: 'RolloutFailed',
    trial: { restartHash: update.restartHash, members: [], failure },
  };
};

/** Why this member cannot run with the update revision, once that is certain enough to roll it back. */
const findFailure = (s: ClusterState, rollout: Rollout, slot: Slot): PodProblem | undefined => {
  const { pod, entry } = slot;
  if (pod === undefined || !runsRevision(slot, rollout.update) || canaryState(rollout, slot) === 'Failing')
    return undefined;
  const failure = settingsFailure(s, slot);
  if (failure?.isLasting === true) return failure;
  // A limit that is too low may let etcd run for minutes between two kills, which never becomes a crash loop.
  const exit = exitProblem(slot, pod, false, 'was killed');
  if (exit?.reason === 'OutOfMemory' && lowersMemoryLimit(rollout)) return exit;
  // Without quorum, a member does not respond whatever its settings.
  const couldServe = entry.known ? entry.value?.isLearner === false : s.occupied.length === 1;
  const isSilent = pod.host?.is === 'ready' && !pod.ready && !pod.etcd.known && pod.verifiedContainer === undefined;
  const { periodSeconds = 1, failureThreshold = 600 } = etcdContainer(rollout.update.spec)?.startupProbe ?? {};
  const timeoutSeconds = periodSeconds * failureThreshold;
  return couldServe && isSilent && s.observed.now - pod.createdAt >= timeoutSeconds * 1_000
    ? { reason: 'NotAnswering', message: `etcd in Pod ${pod.name} has not responded within ${timeoutSeconds} seconds` }
    : undefined;
};

/** Only `retry` on a serving member restarts the rollout. On a failed member, it resets the repair budget. */
const retryOnRequest = (s: ClusterState): Step | undefined => {
  const asked = s.occupied.find(({ member, serving }) => serving && member.requests.includes('retry'))?.member;
  return asked && { do: 'RecordTrial', why: 'a retry was requested', trial: undefined, askedBy: named(asked) };
};

export const giveUpSettings: Rule<Bootstrapped> = {
  whileSuspended: 'skip',
  work: 'Start',
  holdsBack: CHANGES,
  evaluate: (s) => {
    const { rollout } = s;
    if (rollout === undefined || rollout.state === 'Irreversible') return undefined;
    if (rollout.state === 'RolledBack') return retryOnRequest(s);
    for (const slot of s.occupied) {
      const problem = findFailure(s, rollout, slot);
      if (problem !== undefined) return recordFailure(s, rollout, { ...problem, member: slot.member.name });
    }
    return undefined;
  },
};
