/** What a cluster's backup destination holds, as `restore` and `snapshot list` report it. */

import type { StoredBackups, StoredHistory } from '../../api/backup/histories.ts';
import { secondDestination, secondScheduleName } from '../../api/backup/second.ts';
import { addressOf } from '../../api/backup/stores.ts';
import type { EtcdSnapshot, EtcdSnapshotDestination } from '../../api/generated/etcdsnapshot.gen.ts';
import { isClusterID } from '../../api/names.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { isList, isRecord, isString } from '../util/fields.ts';
import { ifKnown, type ObservedCluster } from './observed.ts';

export type ListedHistory = StoredHistory & {
  /** Whether the cluster has this ID now. */
  readonly isCurrent: boolean;
  /** Whether it is the only history that nothing replaces. */
  readonly isNewest: boolean;
  /** The cluster IDs of the histories that continue or replace it. */
  readonly replacedBy: readonly string[];
  /** The revision at which a restore replaced it, if the store ends before that. */
  readonly unstoredUntil?: string;
};

export type SpecEdit = {
  /** What the edit is for, and where it goes. */
  readonly purpose: string;
  /** One line of YAML. */
  readonly line: string;
  /** Absent if there is no EtcdCluster, or if a GitOps tool would revert it. */
  readonly command?: string;
};

export type StoreContents = Omit<StoredBackups, 'histories'> & {
  readonly read: true;
  readonly histories: readonly ListedHistory[];
  /** The complete EtcdSnapshots of this destination whose file is missing, incomplete or without a readable manifest. */
  readonly missingSnapshots: readonly string[];
  /** The EtcdSnapshots whose encryption key is missing. Absent if there are none. */
  readonly snapshotsWithoutKey?: readonly string[];
  /** What a cluster that has not bootstrapped does with its present spec. */
  readonly start?: string;
  /** The commands that restore another history in place. */
  readonly actions: readonly { readonly purpose: string; readonly command: string }[];
  readonly edits: readonly SpecEdit[];
};

export type StoreListing = StoreContents | { readonly read: false; readonly why: string };

export const contentsOf = (store: StoreListing | undefined): StoreContents | undefined =>
  store?.read === true ? store : undefined;

/** The schedule and the EtcdQuorum come before spec.backup, because they include what policies add. */
export const backupDestination = ({
  name,
  etcdCluster,
  quorum,
  schedule,
  schedules,
  snapshots,
}: ObservedCluster): EtcdSnapshotDestination | undefined => {
  const all = (schedules && ifKnown(schedules)) ?? [];
  return [
    all.find(({ metadata }) => metadata.name === name)?.spec,
    ifKnown(quorum)?.spec.backup,
    ifKnown(etcdCluster)?.spec.backup,
    schedule && ifKnown(schedule)?.spec,
    all[0]?.spec,
    ifKnown(snapshots)?.findLast(({ status }) => status?.phase === 'Complete')?.spec,
  ].find((spec) => spec?.destination !== undefined)?.destination;
};

/** The destination of `spec.backup.second`, from the same sources. */
export const secondBackupDestination = ({
  name,
  etcdCluster,
  quorum,
  schedules,
}: ObservedCluster): EtcdSnapshotDestination | undefined => {
  const backup = ifKnown(etcdCluster)?.spec.backup;
  const schedule = (schedules && ifKnown(schedules))?.find(
    ({ metadata }) => metadata.name === secondScheduleName(name),
  );
  return schedule?.spec.destination ?? ifKnown(quorum)?.spec.backup?.second ?? (backup && secondDestination(backup));
};

/** The destination whose endpoint, credentials and keys apply to a URI: the second one only if the URI is in it. */
export const destinationOfURI = (
  uri: string,
  observed: ObservedCluster,
  first = backupDestination(observed),
): EtcdSnapshotDestination | undefined => {
  const second = secondBackupDestination(observed);
  const contains = (destination: EtcdSnapshotDestination | undefined): boolean => {
    const { uri: bucket, key = '' } = addressOf(destination ?? {}) ?? {};
    return uri.startsWith(`${bucket}/${key.replace(/^\/+/, '')}`);
  };
  return contains(second) && !contains(first) ? second : first;
};

/** Whether the schedule's status or the store shows that the snapshot's encryption key is no longer in its Secret. */
export const lacksKey = (
  { spec, status }: EtcdSnapshot,
  observed: ObservedCluster,
  store?: StoreListing | undefined,
): boolean => {
  const all = (observed.schedules && ifKnown(observed.schedules)) ?? [];
  const sources = [
    ...all.map((schedule) => ({ destination: schedule.spec.destination, ids: schedule.status?.missingKeyIDs })),
    ...(contentsOf(store)?.histories ?? []).map(({ missingKeys }) => ({
      destination: missingKeys?.snapshots.includes(status?.artifact?.uri ?? '')
        ? destinationOfURI(status?.artifact?.uri ?? '', observed)
        : undefined,
      ids: missingKeys?.ids,
    })),
  ];
  return sources.some(
    ({ destination, ids = [] }) =>
      ids.includes(status?.artifact?.encryptionKeyID ?? '') &&
      equalJson(destination?.encryption, spec.destination.encryption),
  );
};

export const snapshotDirectory = ({ archiveURI }: Pick<StoredBackups, 'archiveURI'>): string =>
  archiveURI.replace(/_archive$/, '/');

type Check = (value: unknown) => boolean;

const listOf =
  (check: Check): Check =>
  (value) =>
    isList(value) && value.every(check);
const shaped =
  (fields: Readonly<Record<string, Check>>): Check =>
  (value) =>
    isRecord(value) && Object.entries(fields).every(([key, check]) => check(value[key]));
const optional =
  (check: Check): Check =>
  (value) =>
    value === undefined || check(value);
const isID: Check = (value) => isString(value) && isClusterID(value);
const isDecimal: Check = (value) => isString(value) && /^\d{1,19}$/.test(value);
const isTime: Check = (value) => isString(value) && !Number.isNaN(Date.parse(value));

/** Whoever can write to the store chooses these values, and they end up in commands that the user pastes. */
export const isStoredBackups = (value: unknown, destination: EtcdSnapshotDestination): value is StoredBackups => {
  const root = `${addressOf(destination)?.uri}/`;
  const isURI: Check = (uri) => isString(uri) && uri.startsWith(root);
  const windows = listOf(shaped({ from: isTime, to: isTime, fromRevision: isDecimal, toRevision: isDecimal }));
  const history = shaped({
    clusterID: isID,
    writers: listOf(isString),
    parents: listOf(shaped({ clusterID: isID, revision: optional(isDecimal), writers: listOf(isString) })),
    sources: listOf(isString),
    firstRevision: isDecimal,
    lastRevision: isDecimal,
    time: isTime,
    windows,
    missingKeys: optional(shaped({ ids: listOf(isString), windows, snapshots: listOf(isURI) })),
    snapshots: listOf(
      shaped({
        uri: isURI,
        revision: isDecimal,
        takenAt: isTime,
        sizeBytes: Number.isFinite,
        problem: optional(isString),
      }),
    ),
  });
  const unidentified = optional(shaped({ uri: isURI, why: isString }));
  return shaped({ archiveURI: isURI, histories: listOf(history), unidentified })(value);
};
