/**
 * Determines whether data that has been out of service may be older than data that exists elsewhere. A write to the
 * older data would fork the history, after which one side has to be lost. See
 * docs/design/bootstrap.md#starting-from-existing-data.
 */

import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { fingerprint } from '../../../api/util/fingerprint.ts';
import { maxOf } from '../cluster/bigints.ts';
import type { Fact } from '../cluster/fact.ts';
import type { ObservedQuorum, ObservedVolume } from '../cluster/observed.ts';
import type { Bootstrapped, Slot } from '../cluster/state.ts';
import { isVerifiedStart } from '../pods/member-predicates.ts';
import { copiedFrom } from './copied-volumes.ts';

export type SearchResult = NonNullable<EtcdQuorumStatus['backupSearch']>;

export type Comparison = {
  readonly backup: NonNullable<ObservedQuorum['spec']['backup']>;
  /** Identifies the stores and the data. */
  readonly request: string;
  /** Undefined until a search for this request has ended. */
  readonly result: SearchResult | undefined;
};

/**
 * Undefined if there are no backups, or the user has chosen to ignore them.
 * @param data identifies what is compared, so that the result is not used for other data
 */
export const comparisonOf = ({ spec, status }: ObservedQuorum, data: readonly unknown[]): Comparison | undefined => {
  const { backup } = spec;
  if (backup === undefined || backup.ifExists === 'Ignore') return undefined;
  const request = fingerprint([backup, ...data]);
  return { backup, request, result: status.backupSearch?.request === request ? status.backupSearch : undefined };
};

/** Whether data with this cluster ID and revision has everything that the search has found. */
export const hasReached = ({ reason, source }: SearchResult, clusterID: string, revision: bigint): boolean =>
  reason === undefined && (source?.clusterID ?? clusterID) === clusterID && revision >= BigInt(source?.revision ?? 0);

/** Whether no member has served from the volume since a pause, a deletion, or its recreation by a backup tool. */
export const isOutOfService = ({ unserved, stoppedAt }: ObservedVolume): boolean =>
  unserved === 'recreated' || stoppedAt !== undefined;

/** A copy in another namespace has other backups, and no member starts on it. */
const isWaiting = (s: Bootstrapped, slot: Slot): boolean =>
  slot.volume !== undefined &&
  isOutOfService(slot.volume) &&
  copiedFrom(s, slot) === undefined &&
  !(slot.pod !== undefined && isVerifiedStart(slot.pod));

/** All volumes of a cluster that is returning to service, and otherwise none. A minority catches up with the others. */
export const returningVolumes = (s: Bootstrapped): readonly ObservedVolume[] => {
  const slots = s.occupied.filter(({ volume }) => volume?.clusterID === s.clusterID);
  const isMajority = slots.filter((slot) => isWaiting(s, slot)).length * 2 > slots.length;
  return isMajority ? slots.flatMap(({ volume }) => volume ?? []) : [];
};

/** Undefined if the volumes need no comparison with the backups. */
export const findComparison = (s: Bootstrapped): Comparison | undefined => {
  const volumes = returningVolumes(s);
  const lastStop = volumes
    .flatMap(({ stoppedAt }) => stoppedAt ?? [])
    .toSorted()
    .slice(-1);
  return volumes.length === 0 ? undefined : comparisonOf(s.quorum, [volumes.map(({ uid }) => uid), ...lastStop]);
};

/** The volumes of another etcd that has run under the name of a cluster which is returning to service. */
export const findLaterVolumes = (s: Bootstrapped): Fact<readonly string[]> | undefined =>
  returningVolumes(s).length === 0 ? undefined : s.observed.previousVolumes;

/** A backup tool may have saved a volume's annotations later than its data. */
const knownRevision = (s: Bootstrapped): bigint => {
  const volumes = returningVolumes(s);
  return volumes.some(({ unserved }) => unserved === 'recreated')
    ? 0n
    : maxOf(volumes.flatMap(({ revisionFloor }) => revisionFloor ?? []));
};

export const mayBeBehindBackups = (s: Bootstrapped): boolean => {
  const comparison = findComparison(s);
  if (comparison === undefined) return false;
  const { result } = comparison;
  return result === undefined || !(result.reached === true || hasReached(result, s.clusterID, knownRevision(s)));
};

/**
 * Whether members run only to show their revision. They must not listen for clients then, because the headless Service
 * resolves to them. Once the backups are known to be ahead, they run only for a restore or recovery, which connects to them.
 */
export const startsUnreachable = (s: Bootstrapped): boolean =>
  mayBeBehindBackups(s) && findComparison(s)?.result?.reason !== 'BackupExists';

/** No member is opened to clients while this is true. */
export const mayHaveOlderData = (s: Bootstrapped): boolean =>
  mayBeBehindBackups(s) || findLaterVolumes(s) !== undefined;
