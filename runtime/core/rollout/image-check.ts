/** Pulls and starts a new etcd image on the members' nodes before any member stops for it. */
import { wait } from '../cluster/hold.ts';
import type { ObservedImageCheck } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Listed } from '../cluster/state.ts';
import { creationProblem, type PodProblem } from '../pods/container-problems.ts';
import { PULL_TIMEOUT_MS } from '../pods/settings-failure.ts';
import { rolloutRefusal } from './restarts.ts';
import { recordFailure } from './rollback.ts';
import { etcdContainer, runsRevision } from './state/revision.ts';
import type { Rollout } from './state/rollout.ts';

/** No watch reports these Pods, and an image that is already on the node is checked within seconds. */
const FAST_POLL_WINDOW_MS = 10_000;
const FAST_POLL_MS = 200;
const CHECK_TIMEOUT_MS = 300_000;
const MAX_OUTPUT_LENGTH = 200;

const imageOf = ({ spec }: Rollout['update']): string | undefined => etcdContainer(spec)?.image;

/** A check that has failed stays, so that the rollout starts by itself once the kubelet can pull the image. */
const needsCheck = (s: Listed, rollout: Rollout): boolean =>
  rollout.state !== 'Irreversible' &&
  imageOf(rollout.update) !== imageOf(rollout.current) &&
  (rollout.state === 'RolledBack' ? rollout.failure.inImageCheck === true : rollout.canaries.length === 0) &&
  !s.occupied.some((slot) => runsRevision(slot, rollout.update));

/** A Pod that was rejected, by the API server or by a full node, says nothing about the image and counts as passed. */
const outcomeOf = ({ observed: { now } }: Listed, { pod }: ObservedImageCheck): 'passed' | 'running' | PodProblem => {
  if (pod === undefined) return 'passed';
  const { container, node, createdAt, phase } = pod;
  const { code, reason, message } = container.lastExit ?? {};
  if (code === 0) return 'passed';
  if (code !== undefined) {
    const output = (message?.trim() || reason)?.slice(-MAX_OUTPUT_LENGTH);
    return { reason: 'CrashLooping', message: `"etcd --version" exited with code ${code} on node ${node}: ${output}` };
  }
  if (phase === 'Failed') return 'passed';
  const problem = creationProblem(container);
  if (problem !== undefined && now - createdAt >= PULL_TIMEOUT_MS)
    return { ...problem, message: `node ${node}: ${problem.message}` };
  return now - createdAt < CHECK_TIMEOUT_MS
    ? 'running'
    : { reason: 'ContainerNotCreated', message: `Pod ${pod.name} has not started within five minutes; see its Events` };
};

export const checkImage: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const { rollout, observed, occupied } = s;
    const { imageChecks: checks } = observed;
    if (checks === undefined) return undefined;
    const isNeeded = rollout !== undefined && needsCheck(s, rollout);
    const obsolete = checks.flatMap(({ pod }) =>
      pod === undefined || (isNeeded && pod.restartHash === rollout.update.restartHash) ? [] : [named(pod)],
    );
    if (obsolete.length > 0) return { do: 'DeleteHelperPods', pods: obsolete };
    // A pending change may be meant to repair a member that does not serve, and must not wait then.
    const isSteady = s.quorum.status.operation === undefined && occupied.every(({ serving }) => serving);
    if (!isNeeded || !isSteady || rolloutRefusal(s) !== undefined) return undefined;
    const unchecked = occupied
      .map(({ member }) => member.name)
      .filter((name) => !checks.some(({ member }) => member === name));
    if (unchecked.length > 0) return { do: 'CheckImage', members: unchecked };
    const outcomes = checks.map((check) => ({ ...check, outcome: outcomeOf(s, check) }));
    const pending = outcomes.filter(({ outcome }) => outcome !== 'passed');
    if (rollout.state === 'RolledBack')
      return pending.length > 0
        ? undefined
        : { do: 'RecordTrial', why: 'the image check has passed', trial: undefined };
    for (const { member, outcome } of pending)
      if (typeof outcome !== 'string') return recordFailure(s, rollout, { ...outcome, member, inImageCheck: true });
    if (pending.length === 0) return undefined;
    const isRecent = pending.some(({ pod }) => observed.now - (pod?.createdAt ?? 0) < FAST_POLL_WINDOW_MS);
    return wait(
      'RollingOut',
      `pulling ${imageOf(rollout.update)} on the members' nodes`,
      isRecent ? FAST_POLL_MS : RETRY_MS,
    );
  },
};
