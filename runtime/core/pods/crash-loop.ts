/** Whether a container fails again and again. The kubelet's back-off shows it. */
import type { ObservedContainer, ObservedPod } from '../cluster/observed.ts';

/**
 * The kubelet begins with a back-off of ten seconds and doubles it each time the container ends soon. After ten minutes without a
 * failure it begins again. So 40 s mean at least three failed starts in a row. The number of restarts also counts old ones.
 */
const CERTAIN_BACK_OFF_S = 40;
/** Used if the kubelet's message does not have the expected form. */
const CERTAIN_RESTARTS = 5;

const backOffSeconds = (message: string): number | undefined => {
  const found = /^back-off (?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)? restarting/.exec(message);
  return found === null
    ? undefined
    : Number(found[1] ?? 0) * 3_600 + Number(found[2] ?? 0) * 60 + Number(found[3] ?? 0);
};

export const isFailing = ({ state, waitingReason, waitingMessage, restarts, lastExit }: ObservedContainer): boolean => {
  if (state !== 'waiting' || waitingReason !== 'CrashLoopBackOff' || lastExit === undefined) return false;
  const seconds = backOffSeconds(waitingMessage ?? '');
  return seconds === undefined ? restarts >= CERTAIN_RESTARTS : seconds >= CERTAIN_BACK_OFF_S;
};

/**
 * Whether several starts in a row failed and the container does not run now. One failed start may only mean that a disk came
 * late.
 */
export const isCrashLooping = (pod: ObservedPod): boolean => !pod.deleting && isFailing(pod.container);
