/** Observes a seed Pod's progress and whatever is blocking it. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { CREATION_ERRORS } from '../../../api/creation-errors.ts';
import { ANNOTATIONS, CONTAINER, LABELS, SEED_ROLE } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { describeOpenArchive } from '../../core/archive/windows.ts';
import type { ObservedPod, ObservedSeed, SeedProblem } from '../../core/cluster/observed.ts';
import { failedStep, outOfMemory, setupProblem } from '../../core/restore/seed-failures.ts';
import { AWAIT_STEP, PLACE_STEP } from '../../core/restore/seeding.ts';
import type { Stored } from '../../ports/kube.ts';
import {
  containerStatus,
  fetchSetupProblem,
  type OwnContainers,
  ownPhase,
  relevantContainers,
  type SetupContext,
} from './helper-pods.ts';
import { milliseconds } from './metadata.ts';

const SEED_CONTAINERS: OwnContainers = {
  init: ['copy', 'survivor', 'save', AWAIT_STEP, 'fetch', 'unpack', 'opened', 'check', 'restore', PLACE_STEP],
  main: 'report',
};

const isSeed = ({ metadata }: Pod): boolean => metadata?.labels?.[LABELS.role] === SEED_ROLE;

const ownContainers = (pod: Pod): OwnContainers =>
  isSeed(pod) ? SEED_CONTAINERS : { ...SEED_CONTAINERS, main: CONTAINER };

/** A seed Pod has finished when its last step has, even if an injected sidecar keeps running. */
export const podPhase = (pod: Pod): ObservedPod['phase'] =>
  isSeed(pod) ? ownPhase(pod, SEED_CONTAINERS) : ((pod.status?.phase ?? 'Unknown') as ObservedPod['phase']);

/** Folding an archive needs memory for every key. Each retry creates a Pod with the current limit. */
const FETCH_MEMORY_ADVICE = '; increase spec.helperPods.resources.limits.memory of the EtcdCluster';

const memoryLimit = (step: string, spec: Pod['spec']): string =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(({ name }) => name === step)?.resources?.limits
    ?.memory ?? 'its node has';

/**
 * Returns the seeding progress of a Pod. If a step fails or cannot start, the reason is available only in its
 * container's status.
 */
export const observedSeed = (pod: Stored<Pod>): ObservedSeed | undefined => {
  const { metadata, spec, status } = pod;
  // An in-memory member that starts from a snapshot runs these steps in its own Pod.
  if (!isSeed(pod) && spec?.initContainers?.some(({ name }) => name === PLACE_STEP) !== true) return undefined;
  const steps = relevantContainers(pod, ownContainers(pod));
  const problems = steps.flatMap(({ name, image, state, lastState }): SeedProblem[] => {
    const terminated = state?.terminated ?? (state?.running === undefined ? lastState?.terminated : undefined);
    if (terminated !== undefined && terminated.exitCode !== 0) {
      const { exitCode, reason, message = reason ?? '' } = terminated;
      if (reason !== 'OOMKilled') return [failedStep(name, exitCode, message)];
      // An OOM-killed process cannot report the cause, so its last message is unrelated.
      const advice = name === 'fetch' ? FETCH_MEMORY_ADVICE : '';
      return [outOfMemory(name, exitCode, `it needed more memory than ${memoryLimit(name, spec)}${advice}`)];
    }
    const { reason, message } = state?.waiting ?? {};
    const error = CREATION_ERRORS.get(reason);
    // The kubelet's reason and message change with every attempt, which would cause a status update each time.
    if (error?.reason === 'ImagePullFailed')
      return [setupProblem(`${name}: the image ${image} cannot be pulled (${error.betweenAttempts ?? reason})`)];
    return message === undefined || reason === 'PodInitializing'
      ? []
      : [setupProblem(`${name}: ${reason}: ${message}`)];
  });
  const phase = podPhase(pod);
  const failed = steps.map(({ state }) => state?.terminated).find((end) => end !== undefined && end.exitCode !== 0);
  return {
    state: phase === 'Succeeded' ? 'succeeded' : phase === 'Failed' ? 'failed' : 'running',
    report: containerStatus(pod, SEED_CONTAINERS.main)?.state?.terminated?.message,
    problem: problems[0] ?? (status?.message === undefined ? undefined : setupProblem(status.message)),
    ...omitUndefined({ failedAt: milliseconds(failed?.finishedAt) }),
    createdFrom: metadata.annotations?.[ANNOTATIONS.restoring],
  };
};

/** The step ends sooner if the archive is closed. */
const OPEN_AFTER_MS = 10_000;
const ARCHIVE_OPEN: SeedProblem = { reason: 'ArchiveOpen', detail: describeOpenArchive('the archive') };

/** Like {@link observedSeed}, but also reports what keeps the first step from starting or ending. */
export const observeSeed = async (
  ctx: SetupContext,
  pod: Stored<Pod>,
  signal: AbortSignal,
): Promise<ObservedSeed | undefined> => {
  const seed = observedSeed(pod);
  if (seed === undefined || seed.problem !== undefined) return seed;
  const waitsSince = milliseconds(containerStatus(pod, AWAIT_STEP)?.state?.running?.startedAt);
  if (waitsSince !== undefined && ctx.clock.now() - waitsSince >= OPEN_AFTER_MS)
    return { ...seed, problem: ARCHIVE_OPEN };
  const why = await fetchSetupProblem(ctx, pod, ownContainers(pod), signal);
  return why === undefined ? seed : { ...seed, problem: setupProblem(why) };
};
