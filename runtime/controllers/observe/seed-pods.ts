/** Observes a seed Pod's progress and whatever is blocking it. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, SEED_ROLE } from '../../../api/names.ts';
import type { ObservedSeed } from '../../core/cluster/observed.ts';
import { PLACE_STEP } from '../../core/restore/seeding.ts';
import type { Stored } from '../../ports/kube.ts';

const memoryLimit = (step: string, spec: Pod['spec']): string =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(({ name }) => name === step)?.resources?.limits
    ?.memory ?? 'its node has';

/**
 * Returns the seeding progress of a Pod. If a step fails or cannot start, the reason is available only in its
 * container's status.
 */
export const observedSeed = ({ metadata, spec, status }: Stored<Pod>): ObservedSeed | undefined => {
  const isSeed = metadata.labels?.[LABELS.role] === SEED_ROLE;
  // An in-memory member that starts from a snapshot runs these steps in its own Pod.
  if (!isSeed && spec?.initContainers?.some(({ name }) => name === PLACE_STEP) !== true) return undefined;
  const steps = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const problems = steps.flatMap(({ name, image, state, lastState }) => {
    const terminated = state?.terminated ?? (state?.running === undefined ? lastState?.terminated : undefined);
    if (terminated !== undefined && terminated.exitCode !== 0) {
      // An OOM-killed process cannot report the cause, so its last message is unrelated.
      const killed =
        terminated.reason === 'OOMKilled' ? `OOMKilled: it needed more memory than ${memoryLimit(name, spec)}` : '';
      const detail = killed || (terminated.message ?? terminated.reason ?? '').trim().split('\n').at(-1);
      return [`${name} ended with ${terminated.exitCode}: ${detail}`];
    }
    const { reason, message } = state?.waiting ?? {};
    // Omit the kubelet's message, which changes on every attempt and would cause a status update each time.
    if (reason?.includes('Image') === true)
      return [`${name}: the image ${image} cannot be pulled (${reason.replace('ErrImagePull', 'ImagePullBackOff')})`];
    return message === undefined || reason === 'PodInitializing' ? [] : [`${name}: ${reason}: ${message}`];
  });
  return {
    state: status?.phase === 'Succeeded' ? 'succeeded' : status?.phase === 'Failed' ? 'failed' : 'running',
    report: status?.containerStatuses?.[0]?.state?.terminated?.message,
    problem: problems[0] ?? status?.message,
    createdFrom: metadata.annotations?.[ANNOTATIONS.restoring],
  };
};
