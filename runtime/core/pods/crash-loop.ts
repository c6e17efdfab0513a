/** Detects a crash-looping container from the kubelet's back-off. */
import type { ObservedContainer, ObservedPod } from '../cluster/observed.ts';

/**
 * The kubelet's back-off starts at 10 s, doubles with each failure and resets after ten minutes without one, so 40 s
 * means at least three consecutive failed starts. The restart count is less reliable because it includes old restarts.
 */
const CRASH_LOOP_BACK_OFF_S = 40;
/** Fallback if the kubelet's message does not have the expected format. */
const CRASH_LOOP_RESTARTS = 5;

const backOffSeconds = (message: string): number | undefined => {
  const found = /^back-off (?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)? restarting/.exec(message);
  return found === null
    ? undefined
    : Number(found[1] ?? 0) * 3_600 + Number(found[2] ?? 0) * 60 + Number(found[3] ?? 0);
};

export const isFailing = ({ state, waitingReason, waitingMessage, restarts, lastExit }: ObservedContainer): boolean => {
  if (state !== 'waiting' || waitingReason !== 'CrashLoopBackOff' || lastExit === undefined) return false;
  const seconds = backOffSeconds(waitingMessage ?? '');
  return seconds === undefined ? restarts >= CRASH_LOOP_RESTARTS : seconds >= CRASH_LOOP_BACK_OFF_S;
};

/**
 * Whether several consecutive starts failed and the container is not running. A single failure may only mean that a
 * disk was attached late.
 */
export const isCrashLooping = (pod: ObservedPod): boolean => !pod.deleting && isFailing(pod.container);
