/** Tells how far a Pod has come that fills a volume, and what keeps it from going on. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS, SEED_ROLE } from '../../../api/names.ts';
import type { ObservedSeed } from '../../core/cluster/observed.ts';
import { PLACE_STEP } from '../../core/restore/seeding.ts';
import type { Stored } from '../../ports/kube.ts';

const limitOf = (step: string, spec: Pod['spec']): string =>
  [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].find(({ name }) => name === step)?.resources?.limits
    ?.memory ?? 'its node has';

/** How far a Pod that fills a volume has come. If one of its steps fails or cannot start, only its container tells why. */
export const observedSeed = ({ metadata, spec, status }: Stored<Pod>): ObservedSeed | undefined => {
  const isSeed = metadata.labels?.[LABELS.role] === SEED_ROLE;
  // If a member in memory begins with a snapshot, its own Pod has these steps.
  if (!isSeed && spec?.initContainers?.some(({ name }) => name === PLACE_STEP) !== true) return undefined;
  const steps = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const troubles = steps.flatMap(({ name, image, state, lastState }) => {
    const ended = state?.terminated ?? (state?.running === undefined ? lastState?.terminated : undefined);
    if (ended !== undefined && ended.exitCode !== 0) {
      // A process that is killed for lack of memory cannot report that. Its last message is about something else.
      const killed = ended.reason === 'OOMKilled' ? `OOMKilled: it needed more memory than ${limitOf(name, spec)}` : '';
      const words = killed || (ended.message ?? ended.reason ?? '').trim().split('\n').at(-1);
      return [`${name} ended with ${ended.exitCode}: ${words}`];
    }
    const { reason, message } = state?.waiting ?? {};
    // The kubelet's message changes with every try. A status that repeats it would be written each time.
    if (reason?.includes('Image') === true)
      return [`${name}: the image ${image} cannot be pulled (${reason.replace('ErrImagePull', 'ImagePullBackOff')})`];
    return message === undefined || reason === 'PodInitializing' ? [] : [`${name}: ${reason}: ${message}`];
  });
  return {
    state: status?.phase === 'Succeeded' ? 'succeeded' : status?.phase === 'Failed' ? 'failed' : 'running',
    report: status?.containerStatuses?.[0]?.state?.terminated?.message,
    trouble: troubles[0] ?? status?.message,
    madeFrom: metadata.annotations?.[ANNOTATIONS.restoring],
  };
};
