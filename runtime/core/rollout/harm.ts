/** Finds the ways in which a member does worse than before a change. blame.ts decides whether the change is the cause. */

import type { Reason } from '../../../api/reasons.ts';
import { activeAlarms } from '../cluster/alarms.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { currentSlowness, describeSlowness } from '../cluster/slow-members.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { exitProblem } from '../pods/container-problems.ts';
import { isTerminal, unreadySince } from '../pods/member-predicates.ts';
import { settingsFailure } from '../pods/settings-failure.ts';
import { describeWrongVersion, etcdContainer } from './state/revision.ts';

import { type Baseline, isWatched, SOAK_DEADLINE_MS, soakEnd, soakMs, watchedSince } from './state/soak.ts';

/** What a member's own status would report, or something that it does not count as a problem outside a rollout. */
export type HarmReason = Reason | 'Evicted' | 'Restarted' | 'NotReady';

export type Harm = {
  readonly reason: HarmReason;
  readonly message: string;
  /** It is too early to tell, for example because the kubelet or the scheduler is still trying. */
  readonly isUncertain?: boolean;
  /** It outlasts its cause for a while, so it is still there when the member has other settings. */
  readonly lingers?: true;
};

type Check = (s: ClusterState, slot: Slot, pod: ObservedPod, baseline: Baseline) => Harm | undefined;

const ALARM_REASONS = { NOSPACE: 'SpaceExhausted', CORRUPT: 'CorruptAlarm' } as const;

/** The problems that a change inherits, and that therefore say nothing about it. */
export const lingeringProblems = (s: ClusterState): readonly Reason[] => [
  ...new Set(activeAlarms(s).map(({ alarm }) => ALARM_REASONS[alarm])),
  ...(s.occupied.some((slot) => currentSlowness(s, slot) !== undefined) ? (['MemberSlow'] as const) : []),
];

/** Without quorum, a member does not serve whatever its settings, unless it is itself what the quorum lacks. */
export const couldServe = (s: ClusterState, slot: Slot): boolean =>
  slot.entry.known
    ? slot.entry.value?.isLearner === false
    : s.occupied.length <= 2 && s.occupied.every((other) => other === slot || other.pod?.etcd.known === true);

/** If etcd exits cleanly when it is evicted for its own storage limit, the Pod is `Succeeded` and has no message. */
const evicted: Check = (_, __, pod) =>
  isTerminal(pod)
    ? { reason: 'Evicted', message: `the kubelet ended Pod ${pod.name}: ${pod.endedBecause ?? 'see its Events'}` }
    : undefined;

const cannotStart: Check = (s, slot) => {
  const failure = settingsFailure(s, slot);
  return failure && { reason: failure.reason, message: failure.message, isUncertain: !failure.isLasting };
};

/** A memory limit that is too low may let etcd run for minutes between two kills, which never becomes a crash loop. */
const restarted: Check = (_, slot, pod, { soak }) => {
  const { id, state, lastExit } = pod.container;
  const exit = exitProblem(slot, pod, false, `exited with code ${lastExit?.code}`);
  const hasRestarted = isWatched(soak, slot) && (state !== 'running' || id !== soak.containerID);
  // A Pod that is not watched shows only its last exit, which may be from long before it was resized.
  if (exit?.reason === 'OutOfMemory') return { ...exit, isUncertain: !hasRestarted };
  const message = exit?.message ?? `etcd in Pod ${pod.name} has restarted`;
  return hasRestarted ? { reason: 'Restarted', message } : undefined;
};

/** It gets as long as the kubelet would give it to start. */
const neverBecomesReady: Check = (s, slot, { name, container, etcd }) => {
  const { now } = s.observed;
  const { periodSeconds = 1, failureThreshold = 600 } = etcdContainer(slot.member.spec)?.startupProbe ?? {};
  const seconds = periodSeconds * failureThreshold;
  const since = Math.max(container.startedAt ?? now, unreadySince(slot) ?? now);
  if (container.ready || !couldServe(s, slot) || now - since < seconds * 1_000) return undefined;
  return etcd.known
    ? { reason: 'NotReady', message: `etcd in Pod ${name} has not become ready within ${seconds} seconds` }
    : { reason: 'NotAnswering', message: `etcd in Pod ${name} has not responded within ${seconds} seconds` };
};

const missesSoakDeadline: Check = (s, slot, pod, baseline) => {
  const { soak } = baseline;
  const { now } = s.observed;
  const isOverdue = (since = now): boolean => now - since >= SOAK_DEADLINE_MS;
  // A resize may starve the member before it is ever seen to serve with the new resources.
  const hasFailed = isWatched(soak, slot)
    ? soak.passed !== true && isOverdue(watchedSince(soak, slot)) && soakEnd(baseline, slot, s.observed) > now
    : isOverdue(pod.resources?.requestedAt) && !slot.serving && couldServe(s, slot);
  const message = `Pod ${pod.name} has not stayed ready and responsive for ${soakMs(s.observed) / 1_000} seconds in a row`;
  return hasFailed ? { reason: 'NotReady', message } : undefined;
};

const raisedAlarm: Check = (s, { memberID }, _, { problemsBefore }) => {
  const raised = activeAlarms(s).find(
    ({ memberId, alarm }) => memberId === memberID && !problemsBefore?.includes(ALARM_REASONS[alarm]),
  )?.alarm;
  return raised && { reason: ALARM_REASONS[raised], message: `it raised the alarm ${raised}`, lingers: true };
};

const slow: Check = (s, slot, _, { problemsBefore }) => {
  const message = problemsBefore?.includes('MemberSlow') ? undefined : describeSlowness(s, slot);
  return message === undefined ? undefined : { reason: 'MemberSlow', message, lingers: true };
};

/** The image check finds this too, but a member that is already joining does not wait for that. */
const wrongVersion: Check = (_, slot) => {
  const message = describeWrongVersion(slot);
  return message === undefined ? undefined : { reason: 'VersionUnsupported', message };
};

const CHECKS: readonly Check[] = [
  evicted,
  cannotStart,
  wrongVersion,
  restarted,
  neverBecomesReady,
  missesSoakDeadline,
  raisedAlarm,
  slow,
];

/** Everything that is wrong with the member, unless its node is down or it is leaving anyway. */
export const findHarms = (s: ClusterState, slot: Slot, baseline: Baseline): readonly Harm[] => {
  const { pod, entry } = slot;
  // etcd exits once its member has been removed.
  const isRemoved = entry.known && entry.value === undefined;
  if (pod === undefined || pod.deleting || (pod.host?.is ?? 'ready') !== 'ready' || isRemoved) return [];
  return CHECKS.flatMap((check) => check(s, slot, pod, baseline) ?? []);
};
