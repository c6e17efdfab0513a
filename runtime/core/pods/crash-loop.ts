/** Detects a crash-looping container from the kubelet's back-off. */
import type { ObservedContainer, ObservedPod } from '../cluster/observed.ts';

/**
 * The kubelet's back-off starts at 10 s, doubles with each failure and resets after ten minutes without one, so 40 s
 * means at least three consecutive failed starts. The restart count is less reliable because it includes old restarts.
 */
const CRASH_LOOP_BACK_OFF_S = 40;
/** For a kubelet that caps its back-off below that, or whose message has another format. */
const CRASH_LOOP_RESTARTS = 5;
/** A cap of 10 or 20 s looks like the first failures after old restarts, so it takes many more. */
const EARLY_BACK_OFFS_S = [10, 20];
const MANY_RESTARTS = 100;

const backOffSeconds = (message: string): number | undefined => {
  const found = /^back-off (?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)? restarting/.exec(message);
  return found === null
    ? undefined
    : Number(found[1] ?? 0) * 3_600 + Number(found[2] ?? 0) * 60 + Number(found[3] ?? 0);
};

export const isFailing = ({ state, waitingReason, waitingMessage, restarts, lastExit }: ObservedContainer): boolean => {
  if (state !== 'waiting' || waitingReason !== 'CrashLoopBackOff' || lastExit === undefined) return false;
  const seconds = backOffSeconds(waitingMessage ?? '') ?? 0;
  const enough = EARLY_BACK_OFFS_S.includes(seconds) ? MANY_RESTARTS : CRASH_LOOP_RESTARTS;
  return seconds >= CRASH_LOOP_BACK_OFF_S || restarts >= enough;
};

/**
 * Whether several consecutive starts failed and the container is not running. A single failure may only mean that a
 * disk was attached late.
 */
export const isCrashLooping = (pod: ObservedPod): boolean => !pod.deleting && isFailing(pod.container);
