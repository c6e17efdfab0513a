/**
 * Builds the result of `timeline`: what happened to a cluster, why, and how long it took. Kubernetes deletes events
 * after an hour, so the operator's status records take precedence.
 */

import type { Event } from 'kubernetes-types/core/v1.js';
import { type EventDetails, fromAnnotations } from '../../../api/event-details.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { REASONS } from '../../../api/reasons.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { TIMESTAMP } from '../../cluster/message.ts';
import { ifKnown, missingIn, type NotShown, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { OUTPUT_VERSION } from '../../cluster/status.ts';
import { specChangeEntry } from './spec-changes.ts';

export type Entry = {
  readonly at: string;
  /** Absent if the entry is instantaneous or still in progress. */
  readonly until?: string;
  readonly what: string;
  /** Its cause or outcome. */
  readonly why?: string;
  /** ID of its OpenTelemetry trace. */
  readonly traceID?: string;
  readonly isTrouble: boolean;
};

export type ClusterTimeline = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'ClusterTimeline';
  readonly name: string;
  readonly namespace: string;
  readonly at: string;
  /** The operator has recorded every membership change since this time. Absent if it has recorded none. */
  readonly changesSince?: string;
  /** Oldest first. */
  readonly entries: readonly Entry[];
  readonly notShown: readonly NotShown[];
};

/**
 * Kubernetes aggregates identical events and keeps only the first and last timestamps. The scheduler sets both to null.
 */
const eventTimes = ({ firstTimestamp, lastTimestamp, eventTime, metadata }: Event): string[] => {
  const last = lastTimestamp ?? eventTime ?? metadata?.creationTimestamp ?? '';
  const first = firstTimestamp ?? last;
  return first === last ? [last] : [first, last];
};

type Occurrence = { readonly at: string; readonly event: Event };

const readEventDetails = ({ metadata }: Event): EventDetails =>
  fromAnnotations(metadata?.annotations) ?? { subjects: [] };

/** Finds the next event that ends the same operation. */
const findEnd = (occurrences: readonly Occurrence[], { at, event }: Occurrence): Occurrence | undefined => {
  const name = readEventDetails(event).operation;
  return occurrences.find(
    (occurrence) =>
      occurrence.at >= at &&
      hasTrait(occurrence.event.reason ?? '', 'endsOperation') &&
      readEventDetails(occurrence.event).operation === name,
  );
};

const describeOutcome = (why: string | undefined, outcome: string): string =>
  `${why === undefined ? '' : `${why}; `}${outcome === 'emptied' ? 'left, to join again' : outcome}`;

/** The changes recorded in the EtcdQuorum, both finished and in progress. */
const changeEntries = ({
  operation,
  pastChanges = [],
  pastRestores = [],
  recovered = [],
}: Partial<EtcdQuorumStatus>) => {
  // Restores and recoveries have their own, more detailed records.
  const covered = new Set([...pastRestores, ...recovered].map(({ id }) => id));
  return [
    ...pastChanges.filter(({ id }) => !covered.has(id)),
    ...(operation === undefined ? [] : [{ ...operation, at: undefined, outcome: 'in progress', traceID: undefined }]),
  ].map(
    ({ kind, target, why, since, at, outcome, traceID }): Entry => ({
      ...{ at: since, what: target === undefined ? kind : `${kind} ${target}` },
      ...omitUndefined({ until: at, traceID }),
      why: describeOutcome(why, outcome),
      isTrouble: outcome === 'abandoned',
    }),
  );
};

/** Kubernetes may truncate event timestamps to whole seconds. */
const EVENT_PRECISION_MS = 1_000;

/** Whether these events belong to one of the recorded changes. An event can precede its change's record. */
const isRecorded = (changes: readonly Entry[], name: string, begin: string, end: string | undefined): boolean =>
  changes.some(
    ({ what, at, until }) =>
      what === name &&
      (end === undefined || Date.parse(end) + EVENT_PRECISION_MS >= Date.parse(at)) &&
      (until === undefined || Date.parse(begin) <= Date.parse(until)),
  );

/** A restore or recovery stops all members. */
const wasReplacingData = ({ operation, pastChanges = [] }: Partial<EtcdQuorumStatus>, time: number): boolean =>
  [...pastChanges, ...(operation === undefined ? [] : [{ ...operation, at: undefined }])].some(
    ({ kind, since, at }) =>
      (kind === 'RestoreInPlace' || kind === 'RecoverQuorum') &&
      Date.parse(since) - EVENT_PRECISION_MS <= time &&
      (at === undefined || time <= Date.parse(at)),
  );

const memberOfPod = (pod: string): string => pod.slice(0, pod.lastIndexOf('-'));

/** The operator emits a restart event just before deleting the Pod, which may take this long to terminate. */
const STOP_MS = 60_000;

/**
 * Finds member Pods that stopped without an operator event, because of a manual deletion, a drain or a failed probe.
 */
const podStopEntries = (events: readonly Event[], status: Partial<EtcdQuorumStatus>): Entry[] =>
  events.flatMap((event): Entry[] => {
    const { involvedObject, reason, message = '' } = event;
    if (reason !== 'Killing' || involvedObject.kind !== 'Pod') return [];
    const pod = involvedObject.name ?? '?';
    const member = memberOfPod(pod);
    const timesOf = (isWanted: (reason: string) => boolean): number[] =>
      events
        .filter((other) => isWanted(other.reason ?? ''))
        .filter((other) => readEventDetails(other).subjects.some((name) => [name, memberOfPod(name)].includes(member)))
        .flatMap((other) => eventTimes(other).map(Date.parse));
    const announced = timesOf((other) => isReason(other) && other !== 'Serving');
    const served = timesOf((other) => other === 'Serving');
    const restarts = timesOf((other) => other === 'RollingOut');
    return eventTimes(event).flatMap((at) => {
      const time = Date.parse(at);
      // Behind a load balancer, a member keeps running for minutes after its restart was announced.
      if (restarts.some((from) => from <= time && !served.some((other) => from < other && other < time))) return [];
      if (announced.some((other) => Math.abs(time - other) <= STOP_MS) || wasReplacingData(status, time)) return [];
      const back = Math.min(...served.filter((other) => other >= time));
      const end = Number.isFinite(back) && {
        until: new Date(back).toISOString(),
        why: `${message}; ${member} serves again`,
      };
      return [{ at, what: `Kubernetes stopped Pod ${pod}`, why: message, ...end, isTrouble: true }];
    });
  });

/** `covered` holds the messages that other entries already show. */
const eventEntries = (events: readonly Event[], changes: readonly Entry[], covered: readonly string[]): Entry[] => {
  const occurrences = events
    .flatMap((event) => eventTimes(event).map((at) => ({ at, event })))
    .toSorted((a, b) => a.at.localeCompare(b.at));
  return occurrences.flatMap((occurrence): Entry[] => {
    const { reason = '', message = '', type } = occurrence.event;
    const operation = hasTrait(reason, 'startsOperation') ? readEventDetails(occurrence.event).operation : undefined;
    if (operation !== undefined) {
      const end = findEnd(occurrences, occurrence);
      if (isRecorded(changes, operation, occurrence.at, end?.at)) return [];
      const outcome = (end && readEventDetails(end.event).outcome) ?? 'in progress';
      const why = message.replace(`${operation}: `, '');
      return [
        {
          ...{ at: occurrence.at, what: operation, why: describeOutcome(why, outcome) },
          ...omitUndefined({ until: end?.at }),
          isTrouble: outcome === 'abandoned',
        },
      ];
    }
    const isCovered =
      hasTrait(reason, 'coveredInTimeline') ||
      hasTrait(reason, 'endsOperation') ||
      covered.some((coveredMessage) => message.endsWith(coveredMessage));
    const [first = '', last] = eventTimes(occurrence.event);
    // Repeated events produce one entry that spans from the first to the last.
    if (!Object.hasOwn(REASONS, reason) || isCovered || occurrence.at !== first) return [];
    return [
      { at: first, ...omitUndefined({ until: last }), what: reason, why: message, isTrouble: type === 'Warning' },
    ];
  });
};

const restoreEntries = ({ pastRestores = [], recovered = [], loss }: Partial<EtcdQuorumStatus>): Entry[] => [
  ...pastRestores.map(({ since, at, restore, uri, outcome, message }) => ({
    ...{ at: since, until: at, what: `Restore ${restore}` },
    why: outcome === 'Failed' ? `failed, and the cluster kept its data: ${message ?? ''}` : `restored from ${uri}`,
    isTrouble: outcome === 'Failed',
  })),
  ...recovered.map(({ at, survivor, etcdSnapshot, uri, lost }) => ({
    ...{ at, what: `Recovery from ${survivor ?? etcdSnapshot ?? uri ?? '?'}`, isTrouble: true },
    ...omitUndefined({ why: lost?.message }),
  })),
  ...(loss === undefined ? [] : [{ at: loss.since, what: 'QuorumLost', why: 'ongoing', isTrouble: true }]),
];

const snapshotEntries = ({ metadata, status = {} }: EtcdSnapshot): Entry[] => {
  const { phase, startTime, completionTime, revision, artifact, proof, conditions = [] } = status;
  const why = conditions.find(({ type }) => type === 'Ready');
  const size = artifact?.sizeBytes === undefined ? '' : `${formatBytes(artifact.sizeBytes)}, `;
  const taken: Entry[] =
    startTime === undefined
      ? []
      : [
          {
            ...{ at: startTime, what: `Snapshot ${metadata.name}` },
            ...omitUndefined({ until: completionTime }),
            why:
              phase === 'Complete'
                ? `${size}up to revision ${revision ?? '?'}`
                : `${why?.reason ?? phase}: ${why?.message ?? ''}`,
            isTrouble: phase === 'Failed',
          },
        ];
  if (proof === undefined) return taken;
  const { time, result, reason, message = '' } = proof;
  const isGood = result === 'Passed';
  return [
    ...taken,
    {
      ...{ at: proof.startTime ?? time, until: time, what: `Restore test of ${metadata.name}` },
      ...{ why: isGood ? 'passed' : `${reason}: ${message}`, isTrouble: !isGood },
    },
  ];
};

export const isReason = (what: string): boolean => Object.hasOwn(REASONS, what);

/** The operator emits some events in a row, with messages that differ only in a timestamp or a number. */
const MERGE_WINDOW_MS = 60_000;

/** Expects the oldest entry first. A merged entry has the time of the first occurrence and the message of the last. */
export const mergeRepeats = (entries: readonly Entry[]): Entry[] => {
  const merged: Entry[] = [];
  const positions = new Map<string, number>();
  for (const entry of entries) {
    const key = JSON.stringify([
      entry.what,
      entry.isTrouble,
      entry.why?.replaceAll(TIMESTAMP, '').replaceAll(/ [\d.]+\b/g, ''),
    ]);
    const position = positions.get(key) ?? merged.length;
    const earlier = isReason(entry.what) ? merged[position] : undefined;
    const earlierEnd = earlier?.until ?? earlier?.at ?? '';
    if (earlier !== undefined && Date.parse(entry.at) - Date.parse(earlierEnd) <= MERGE_WINDOW_MS) {
      const end = entry.until ?? entry.at;
      merged[position] = {
        ...entry,
        at: earlier.at,
        until: Date.parse(end) > Date.parse(earlierEnd) ? end : earlierEnd,
      };
    } else {
      positions.set(key, merged.length);
      merged.push(entry);
    }
  }
  return merged;
};

export const buildTimeline = (
  observed: ObservedCluster,
  events: Read<readonly Event[]>,
  from: number,
): ClusterTimeline => {
  const etcdCluster = ifKnown(observed.etcdCluster);
  const status = ifKnown(observed.quorum)?.status ?? {};
  const changes = changeEntries(status);
  const [first] = status.pastChanges ?? [];
  const covered = [
    ...(status.pastRestores ?? []).flatMap(({ message }) => message ?? []),
    ...(status.pastChanges ?? []).flatMap(({ kind, why }) =>
      kind === 'RecoverQuorum' && why !== undefined ? why : [],
    ),
  ];
  const entries = [
    ...(etcdCluster?.status?.specChanges ?? []).map(specChangeEntry),
    ...restoreEntries(status),
    ...changes,
    ...(ifKnown(observed.snapshots) ?? []).flatMap(snapshotEntries),
    ...eventEntries(ifKnown(events) ?? [], changes, covered),
    ...podStopEntries(ifKnown(events) ?? [], status),
  ];
  return {
    apiVersion: OUTPUT_VERSION,
    kind: 'ClusterTimeline',
    name: observed.name,
    namespace: observed.namespace,
    at: new Date(observed.now).toISOString(),
    ...omitUndefined({ changesSince: first?.since }),
    entries: mergeRepeats(entries.toSorted((a, b) => Date.parse(a.at) - Date.parse(b.at))).filter(
      ({ at, until = at }) => Date.parse(until) >= from,
    ),
    notShown: missingIn([observed.etcdCluster, observed.quorum, observed.snapshots, events]),
  };
};
