/** Interprets etcd's NOSPACE and CORRUPT alarms, and the database sizes and hashes that members report. */

import { ETCD_DEFAULT_QUOTA } from '../../../api/default-quota.ts';
import { DATA_VOLUME } from '../../../api/names.ts';
import { compareMinors } from '../../../api/upgrade-path.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import type { EtcdAlarm, EtcdMemberStatus } from '../../ports/etcd.ts';
import { oldMemberStatuses } from '../takeover/state/old-members.ts';
import type { ObservedMember, ObservedPod } from './observed.ts';
import type { ClusterState, Slot } from './state.ts';

/**
 * etcd lists its alarms in every Status response, with a decimal member ID and version-dependent spacing. It omits the
 * ID 0, which its corruption checks use if they cannot tell which member is wrong.
 */
const ALARM = /^(?:memberID:(\d+)\s+)?alarm:(NOSPACE|CORRUPT)\s*$/;

const parseAlarms = ({ errors }: EtcdMemberStatus): EtcdAlarm[] =>
  errors.flatMap((error) => {
    const [, id = '0', alarm] = ALARM.exec(error) ?? [];
    return alarm === undefined ? [] : [{ memberId: BigInt(id).toString(16), alarm: alarm as EtcdAlarm['alarm'] }];
  });

export const reportsCorruption = ({ etcd }: ObservedPod): boolean =>
  etcd.known && parseAlarms(etcd.value).some(({ alarm }) => alarm === 'CORRUPT');

/**
 * Whether a voter may have more free pages than it reports because etcd is rejecting writes. The reported size is no
 * indication, since etcd may have counted only some of the pages that a compaction freed.
 */
export const mayHideFreePages = ({ etcd }: Pick<ObservedPod, 'etcd'>): boolean =>
  etcd.known && !etcd.value.isLearner && parseAlarms(etcd.value).some(({ alarm }) => alarm === 'NOSPACE');

/** The alarms according to the most up-to-date member, since alarms are replicated through the Raft log. */
export const activeAlarms = (s: ClusterState): readonly EtcdAlarm[] => {
  const responses = [
    ...s.occupied.flatMap(({ pod }) =>
      pod?.etcd.known === true && pod.etcd.value.clusterId === s.clusterID ? [pod.etcd.value] : [],
    ),
    ...oldMemberStatuses(s).flatMap(({ answer }) => answer ?? []),
  ];
  const [latest] = responses.toSorted((a, b) =>
    a.raftAppliedIndex === b.raftAppliedIndex
      ? a.memberId < b.memberId
        ? -1
        : 1
      : a.raftAppliedIndex > b.raftAppliedIndex
        ? -1
        : 1,
  );
  return latest === undefined ? [] : parseAlarms(latest);
};

/**
 * Whether raising or clearing an alarm leaves etcd's other checks in place. etcd 3.5 replaces them all instead: a new
 * alarm turns off the permission checks, and clearing one kind of alarm ends the enforcement of the other until the
 * member restarts. Members that restart then reject writes which the others apply, and their data diverges.
 */
export const isolatesAlarms = (version: string): boolean => compareMinors(version, '3.6.0') >= 0;

/** Whether an alarm may have turned off this voter's permission checks. They are back once it has restarted. */
export const mayHaveDroppedChecks = ({ etcd }: ObservedPod): boolean =>
  etcd.known && !etcd.value.isLearner && !isolatesAlarms(etcd.value.version) && parseAlarms(etcd.value).length > 0;

/** `version` is an EtcdQuorum's status.version, which is a range during an upgrade. */
export const canBlockWrites = (version: string | undefined): boolean =>
  version?.split('-').every(isolatesAlarms) === true;

/** Whether every member isolates alarms. One that does not respond may still run its recorded version. */
export const allIsolateAlarms = (s: ClusterState): boolean =>
  [
    ...s.occupied.map(({ pod, member }) =>
      pod?.etcd.known === true ? pod.etcd.value.version : (member.status.version ?? member.spec.version),
    ),
    ...oldMemberStatuses(s).flatMap(({ answer }) => answer?.version ?? []),
  ].every(isolatesAlarms);

// Database size

const DEFAULT_QUOTA = BigInt(ETCD_DEFAULT_QUOTA);

export type Space = {
  /** Size of the database file including free pages, which is what etcd compares with the quota. */
  readonly size: bigint;
  readonly inUse: bigint;
  readonly quota: bigint;
};

/** The member's database size and quota, or undefined while it is unreachable. */
export const spaceOf = ({ pod, member }: Slot): Space | undefined =>
  pod?.etcd.known === true ? reportedSpace(pod.etcd.value, member) : undefined;

export const reportedSpace = (
  { dbSize, dbSizeInUse, dbSizeQuota }: EtcdMemberStatus,
  member: ObservedMember,
): Space => {
  const configured = BigInt(member.spec.options?.quotaBackendBytes ?? 0);
  // etcd 3.5 does not report its quota, so fall back to the spec. During a rollout, the member may still be running
  // with the previous value.
  const quota = dbSizeQuota ?? (configured > 0n ? configured : DEFAULT_QUOTA);
  return { size: dbSize, inUse: dbSizeInUse, quota: quota > 0n ? quota : DEFAULT_QUOTA };
};

/** Whether at least 10% of the quota is free. With less, the next few writes would raise the alarm again. */
export const hasHeadroom = ({ size, quota }: Space): boolean => size * 10n <= quota * 9n;

/** Whether defragmentation would leave headroom, which is the case when at most 85% of the quota is in use. */
export const isFragmented = ({ inUse, quota }: Space): boolean => inUse * 100n <= quota * 85n;

/** Whether to warn that the file has reached 80% of the quota, at which etcd would reject all writes. */
export const isNearQuota = ({ size, quota }: Space): boolean => size * 5n >= quota * 4n;

/** The size of the member's volume or tmpfs, if known. */
export const volumeBytes = ({ volume, member }: Slot): number | undefined => {
  const inMemory = member.spec.template.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit;
  const size = volume?.capacity ?? volume?.requested ?? inMemory;
  return size === undefined ? undefined : quantityToNumber(size);
};

// Data consistency

/** The hash that one voter reports, formatted for a message. */
export type HashReport = { readonly slot: Slot; readonly reported: string };

export type HashComparison = {
  /** The number of voters that etcd lists. */
  readonly voters: number;
  /** The voters with identical data if they form a majority, otherwise empty. */
  readonly majority: readonly Slot[];
  /** Voters whose data is known to differ from the majority's. */
  readonly differing: readonly Slot[];
  /** Names of the voters without a comparable hash. */
  readonly incomparable: readonly string[];
  readonly reported: readonly HashReport[];
};

/**
 * Compares the hashes of the voters. Two hashes are comparable only if both the revision and the compact revision
 * match. Returns undefined if the member list, and therefore the size of a majority, is unknown.
 */
export const compareHashes = (
  s: ClusterState,
  hashOf = ({ pod }: Slot): ObservedPod['hash'] => pod?.hash,
): HashComparison | undefined => {
  if (!s.observed.membership.known) return undefined;
  const voters = s.observed.membership.value.members.filter(({ isLearner }) => !isLearner);
  const groups = new Map<string, Slot[]>();
  const reports: HashReport[] = [];
  const incomparable: string[] = [];
  const historyOf = new Map<Slot, string>();
  for (const { id, name } of voters) {
    const slot = s.occupied.find(({ memberID }) => memberID === id);
    const hash = slot && hashOf(slot);
    if (slot === undefined || slot.identity.is !== 'verified' || hash?.known !== true) {
      incomparable.push(slot?.member.name ?? (name === '' ? id : name));
      continue;
    }
    const { hash: value, hashRevision, compactRevision } = hash.value;
    const history = `${hashRevision}/${compactRevision}`;
    historyOf.set(slot, history);
    const key = `${history}/${value}`;
    groups.set(key, [...(groups.get(key) ?? []), slot]);
    // etcd reports -1 if it has never compacted.
    const compacted = compactRevision > 0n ? `, compacted at ${compactRevision}` : '';
    reports.push({
      slot,
      reported: `${slot.member.name} ${value.toString(16)} at revision ${hashRevision}${compacted}`,
    });
  }
  const agreed = [...groups.values()].find(({ length }) => length * 2 > voters.length) ?? [];
  const [one] = agreed;
  const others = reports.filter(({ slot }) => one !== undefined && !agreed.includes(slot)).map(({ slot }) => slot);
  const comparable = (slot: Slot): boolean => one !== undefined && historyOf.get(slot) === historyOf.get(one);
  return {
    voters: voters.length,
    majority: agreed,
    differing: others.filter(comparable),
    incomparable: [...incomparable, ...others.filter((slot) => !comparable(slot)).map(({ member }) => member.name)],
    reported: reports,
  };
};
