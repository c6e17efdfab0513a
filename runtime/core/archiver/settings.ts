/** Derives the settings of a schedule's archive, and whether its archiver should run. */

import { DEFAULT_KEEP_FOR, findContinuousSchedule } from '../../../api/backup/archive.ts';
import { addressOf } from '../../../api/backup/stores.ts';
import type { EtcdSnapshotSchedule } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { parseAgeMs } from '../../../api/util/age.ts';
import type { ConditionValue } from '../cluster/conditions.ts';
import { type ArchiverRequest, archiveLocation } from '../store/archive.ts';
import type { StoreFields, StoreLocation } from '../store/location.ts';
import { locationName, readLocation } from '../store/stores.ts';

/** An EtcdSnapshotSchedule or an EtcdSnapshot. */
type WithDestination = {
  readonly metadata: { readonly namespace?: string };
  readonly spec: { readonly clusterRef: { readonly name: string }; readonly destination: StoreFields };
};

export type ArchiveDirectory = { readonly location: StoreLocation; readonly uri: string };

export const archiveDirectory = ({ metadata, spec }: WithDestination): ArchiveDirectory | undefined => {
  const destination = readLocation(spec.destination);
  if (destination.kind === 'unclear') return undefined;
  const location = archiveLocation(destination, { namespace: metadata.namespace ?? '', cluster: spec.clusterRef.name });
  return { location, uri: locationName(location) };
};

export const isSameArchive = (a: WithDestination, b: WithDestination): boolean => {
  const server = ({ spec }: WithDestination): string | undefined => addressOf(spec.destination)?.server;
  return server(a) === server(b) && archiveDirectory(a)?.uri === archiveDirectory(b)?.uri;
};

/** The conditions of a schedule from `spec.backup` are copied to the EtcdCluster, whose `spec.suspend` is another feature. */
export const suspendField = ({ metadata }: EtcdSnapshotSchedule): string =>
  metadata.ownerReferences?.some(({ kind }) => kind === 'EtcdCluster') === true
    ? 'spec.backup.suspend'
    : 'spec.suspend';

export type ArchiveSettings = ArchiveDirectory &
  Pick<ArchiverRequest, 'flushIntervalMs' | 'keepForMs'> & {
    /** Why the schedule runs no archiver, whatever the state of the cluster. */
    readonly disabled: ConditionValue | undefined;
  };

/**
 * Returns undefined without continuous backup. Of the cluster's `schedules` that name the same archive, only one runs
 * an archiver. It applies the longest `keepFor`, so that it deletes nothing that another is meant to keep.
 */
export const archiveSettings = (
  schedule: EtcdSnapshotSchedule,
  schedules: readonly EtcdSnapshotSchedule[],
): ArchiveSettings | undefined => {
  const { continuous, suspend } = schedule.spec;
  const directory = archiveDirectory(schedule);
  if (continuous === undefined || directory === undefined) return undefined;
  const sharing = schedules.filter((other) => other.spec.continuous !== undefined && isSameArchive(other, schedule));
  const writer = findContinuousSchedule(sharing) ?? schedule;
  const conflict: ConditionValue | undefined =
    writer.metadata.name === schedule.metadata.name
      ? undefined
      : {
          status: 'False',
          reason: 'BackupBlocked',
          message: `EtcdSnapshotSchedule ${writer.metadata.name} already archives to ${directory.uri}; remove spec.continuous or use another destination`,
        };
  const { flushInterval = '1s' } = continuous;
  return {
    ...directory,
    flushIntervalMs: Number.parseInt(flushInterval, 10) * (flushInterval.endsWith('ms') ? 1 : 1_000),
    keepForMs: Math.max(
      ...[schedule, ...sharing].map(
        ({ spec }) => parseAgeMs(spec.continuous?.keepFor ?? DEFAULT_KEEP_FOR) ?? Number.MAX_SAFE_INTEGER,
      ),
    ),
    disabled:
      suspend === true
        ? {
            status: 'Unknown',
            reason: 'ScheduleSuspended',
            message: `${suspendField(schedule)} is true, so no writes are archived`,
          }
        : conflict,
  };
};
