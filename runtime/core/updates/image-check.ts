/** Pulls and starts a new etcd image on the members' nodes before any member stops for it. */
import type { ObservedImageCheck } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import { etcdContainer, hasSettingsOf, type SettingsChange } from '../cluster/settings.ts';
import type { Listed } from '../cluster/state.ts';
import { creationProblem, type PodProblem } from '../pods/container-problems.ts';
import { PULL_TIMEOUT_MS } from '../pods/settings-failure.ts';
import { rolloutRefusal } from './rollout.ts';
import { recordFailure } from './trial.ts';

/** No watch reports these Pods, and an image that is already on the node is checked within seconds. */
const FAST_POLL_WINDOW_MS = 10_000;
const FAST_POLL_MS = 200;
const CHECK_TIMEOUT_MS = 300_000;
const MAX_OUTPUT_LENGTH = 200;

const imageOf = ({ spec }: SettingsChange['wanted']): string | undefined => etcdContainer(spec)?.image;

/** A check that has failed stays, so that the rollout starts by itself once the kubelet can pull the image. */
const needsCheck = (s: Listed, change: SettingsChange): boolean =>
  change.canReturn &&
  imageOf(change.wanted) !== imageOf(change.previous) &&
  (change.failure === undefined ? change.first.length === 0 : change.failure.inImageCheck === true) &&
  !s.occupied.some((slot) => hasSettingsOf(slot, change.wanted));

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
    const { change, observed, occupied } = s;
    const { imageChecks: checks } = observed;
    if (checks === undefined) return undefined;
    const isNeeded = change !== undefined && needsCheck(s, change);
    const obsolete = checks.flatMap(({ pod }) =>
      pod === undefined || (isNeeded && pod.restartHash === change.wanted.restartHash) ? [] : [named(pod)],
    );
    if (obsolete.length > 0) return { do: 'DeleteEarly', pods: obsolete, volumes: [] };
    // A pending change may be meant to repair a member that does not serve, and must not wait then.
    const isSteady = s.quorum.status.operation === undefined && occupied.every(({ serving }) => serving);
    if (!isNeeded || !isSteady || rolloutRefusal(s) !== undefined) return undefined;
    const unchecked = occupied
      .map(({ member }) => member.name)
      .filter((name) => !checks.some(({ member }) => member === name));
    if (unchecked.length > 0) return { do: 'CheckImage', members: unchecked };
    const outcomes = checks.map((check) => ({ ...check, outcome: outcomeOf(s, check) }));
    const pending = outcomes.filter(({ outcome }) => outcome !== 'passed');
    if (change.failure !== undefined)
      return pending.length > 0
        ? undefined
        : { do: 'RecordTrial', why: 'the image check has passed', trial: undefined };
    for (const { member, outcome } of pending)
      if (typeof outcome !== 'string') return recordFailure(s, change, member, outcome, true);
    if (pending.length === 0) return undefined;
    const isRecent = pending.some(({ pod }) => observed.now - (pod?.createdAt ?? 0) < FAST_POLL_WINDOW_MS);
    return wait(
      'RollingOut',
      `pulling ${imageOf(change.wanted)} on the members' nodes`,
      isRecent ? FAST_POLL_MS : RETRY_MS,
    );
  },
};
