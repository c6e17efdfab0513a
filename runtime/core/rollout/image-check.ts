/** Pulls and starts a new etcd image on the members' nodes, and checks its version, before any member stops for it. */
import { wait } from '../cluster/hold.ts';
import type { ObservedImageCheck } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { Bootstrapped, Listed } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { creationProblem, isLastingCreationProblem, POD_SETUP_TIMEOUT_MS } from '../pods/container-problems.ts';
import { checkOutcome } from '../pods/image-check-pod.ts';
import { missingProgram } from '../pods/private-etcd.ts';
import { hasAttemptsLeft } from './blame.ts';
import type { Harm } from './harm.ts';
import { rolloutRefusal } from './restarts.ts';
import { buildFailure, recordFailure, tryAgain } from './rollback.ts';
import { etcdContainer, runsRevision } from './state/revision.ts';
import type { Failure, Rollout } from './state/rollout.ts';

/** No watch reports these Pods, and an image that is already on the node is checked within seconds. */
const FAST_POLL_WINDOW_MS = 10_000;
const FAST_POLL_MS = 200;
/** A check that has failed is repeated this long after its last start, for at most {@link REPEAT_TIMEOUT_MS}. */
const REPEAT_AFTER_MS = 120_000;
const REPEAT_TIMEOUT_MS = 45_000;
const MAX_OUTPUT_LENGTH = 200;

type Checks = readonly ObservedImageCheck[];
type CheckPod = NonNullable<ObservedImageCheck['pod']>;
type Exit = NonNullable<CheckPod['container']['lastExit']>;

const imageOf = ({ spec }: Rollout['update']): string | undefined => etcdContainer(spec)?.image;

/** Whether the rollout may start again by itself once the nodes can run the image. */
const waitsForImage = ({ trial }: Rollout, { inImageCheck, reason }: Failure): boolean =>
  inImageCheck === true || (reason === 'ImagePullFailed' && hasAttemptsLeft(trial));

const needsCheck = (s: Bootstrapped, rollout: Rollout): boolean =>
  imageOf(rollout.update) !== imageOf(rollout.current) &&
  (rollout.state === 'RolledBack' ? waitsForImage(rollout, rollout.failure) : rollout.state === 'Pending') &&
  !s.occupied.some((slot) => runsRevision(slot, rollout.update));

/** A Pod that the API server or its node has rejected, or that was evicted, says nothing about the image. */
const isSkipped = ({ pod }: ObservedImageCheck): boolean => pod === undefined || pod.endedBecause !== undefined;

/** Why an image whose check has ended cannot be used. */
const harmOfExit = ({ update }: Rollout, exit: Exit, node: string | undefined): Harm | undefined => {
  const { hasRun, version = update.spec.version } = checkOutcome(exit);
  if (!hasRun) {
    const output = missingProgram(exit.message) ?? (exit.message.trim() || exit.reason).slice(-MAX_OUTPUT_LENGTH);
    return {
      reason: 'CrashLooping',
      message: `the image check exited with code ${exit.code} on node ${node}: ${output}`,
    };
  }
  const message = `${imageOf(update)} runs etcd ${version} on node ${node}, but spec.version is ${update.spec.version}`;
  return version === update.spec.version ? undefined : { reason: 'VersionUnsupported', message };
};

const hasPassed = (rollout: Rollout, { pod }: ObservedImageCheck): boolean =>
  pod?.container.lastExit !== undefined && harmOfExit(rollout, pod.container.lastExit, pod.node) === undefined;

const failureOfCheck = ({ observed: { now } }: Listed, rollout: Rollout, pod: CheckPod): Harm | undefined => {
  const { container, node, createdAt } = pod;
  if (container.lastExit !== undefined) return harmOfExit(rollout, container.lastExit, node);
  const problem = creationProblem(container);
  if (problem !== undefined) {
    const isUncertain = !isLastingCreationProblem(container, now - (pod.failingSince ?? createdAt));
    return { ...problem, message: `node ${node}: ${problem.message}`, isUncertain };
  }
  const minutes = POD_SETUP_TIMEOUT_MS / 60_000;
  return now - createdAt < POD_SETUP_TIMEOUT_MS
    ? undefined
    : {
        reason: 'ContainerNotCreated',
        message: `Pod ${pod.name} has not started within ${minutes} minutes; see its Events`,
      };
};

const podsOf = (checks: Checks): readonly CheckPod[] => checks.flatMap(({ pod }) => pod ?? []);
const unfinished = (rollout: Rollout, checks: Checks): Checks =>
  checks.filter((check) => !isSkipped(check) && !hasPassed(rollout, check));
const deleteChecks = (pods: readonly CheckPod[]): Step => ({ do: 'DeleteHelperPods', pods: pods.map(named) });

const pollDelay = ({ observed }: Listed, checks: Checks): number =>
  podsOf(checks).some(({ createdAt }) => observed.now - createdAt < FAST_POLL_WINDOW_MS) ? FAST_POLL_MS : RETRY_MS;

/** A pending change may be meant to repair a member that does not serve, and must not wait for a check then. */
const mayCheck = (s: Bootstrapped): boolean =>
  s.quorum.status.operation === undefined && s.occupied.every(({ serving }) => serving) && !rolloutRefusal(s);

const checkFirst = (s: Listed, rollout: Rollout, checks: Checks): Step | undefined => {
  const pending = unfinished(rollout, checks);
  const failures = pending.flatMap(({ member, pod }) => {
    const harm = pod && failureOfCheck(s, rollout, pod);
    return harm === undefined ? [] : [{ member, harm }];
  });
  const lasting = failures.find(({ harm }) => harm.isUncertain !== true);
  if (lasting !== undefined)
    return recordFailure(rollout, { ...buildFailure(s, lasting.member, lasting.harm), inImageCheck: true });

  const members = s.occupied.map(({ member }) => member.name);
  const unchecked = members.filter((name) => !checks.some(({ member }) => member === name));
  if (unchecked.length > 0) return { do: 'CheckImage', members: unchecked };
  if (pending.length === 0) return undefined;
  const [failing] = failures;
  const message = `pulling ${imageOf(rollout.update)} on the members' nodes`;
  return failing === undefined
    ? wait('RollingOut', message, pollDelay(s, pending))
    : {
        ...wait(
          'RollingOut',
          `${message} fails with ${failing.harm.reason}, and is tried again; check spec.version and spec.image`,
          RETRY_MS,
        ),
        report: 'Progress',
      };
};

/** A Pending Pod counts against a quota and can block a drain, so a repeated check ends at its first error. */
const checkAgain = (s: Listed, rollout: Rollout, failure: Failure, checks: Checks): Step | undefined => {
  const { now, imageCheckedAt = 0 } = s.observed;
  const pods = podsOf(checks);
  if (pods.length === 0) {
    const isDue = now - Math.max(imageCheckedAt, Date.parse(failure.time)) >= REPEAT_AFTER_MS;
    return isDue ? { do: 'CheckImage', members: s.occupied.map(({ member }) => member.name) } : undefined;
  }
  const pending = podsOf(unfinished(rollout, checks));
  if (pending.length === 0)
    return checks.some((check) => hasPassed(rollout, check))
      ? tryAgain(rollout, failure, 'the image check has passed')
      : deleteChecks(pods);
  const hasFailed = pending.some((pod) => failureOfCheck(s, rollout, pod) || now - pod.createdAt >= REPEAT_TIMEOUT_MS);
  const message = `checking ${imageOf(rollout.update)} again`;
  return hasFailed ? deleteChecks(pods) : { ...wait('RollingOut', message, pollDelay(s, checks)), holdsBack: [] };
};

/** The rollout whose image is to be checked now. */
const rolloutToCheck = (s: Bootstrapped): Rollout | undefined =>
  s.rollout !== undefined && needsCheck(s, s.rollout) && mayCheck(s) ? s.rollout : undefined;

/** Needs no quorum, because a check may hold the part of a ResourceQuota that a lost member needs. */
export const endImageChecks: Rule<Bootstrapped> = {
  isOptional: true,
  whileSuspended: 'skip',
  evaluate: (s) => {
    // A dry run follows the checks and lasts for one reconcile, so the next one would repeat them.
    if (s.observed.rejected?.update !== undefined) return undefined;
    const obsolete = podsOf(s.observed.imageChecks ?? []).filter(
      ({ restartHash }) => restartHash !== rolloutToCheck(s)?.update.restartHash,
    );
    return obsolete.length === 0 ? undefined : deleteChecks(obsolete);
  },
};

export const checkImage: Rule<Listed> = {
  whileSuspended: 'skip',
  evaluate: (s) => {
    const rollout = rolloutToCheck(s);
    const { imageChecks } = s.observed;
    if (imageChecks === undefined || rollout === undefined) return undefined;
    return rollout.state === 'RolledBack'
      ? checkAgain(s, rollout, rollout.failure, imageChecks)
      : checkFirst(s, rollout, imageChecks);
  },
};
