/** Derives the reason for a seed Pod's failure from its termination message. */
import type { Reason } from '../../../api/reasons.ts';

/** Maps the prefix of an agent message to a reason. The first entries are store errors. */
const REASONS_BY_PREFIX: Readonly<Record<string, Reason>> = {
  NotFound: 'SnapshotMissing',
  BucketMissing: 'StoreMissing',
  AccessDenied: 'StoreAccessDenied',
  ClockSkew: 'StoreClockSkew',
  Unreachable: 'StoreUnreachable',
  Unavailable: 'StoreUnreachable',
  Refused: 'StoreRefused',
  SnapshotDamaged: 'SnapshotDamaged',
  SnapshotHashMissing: 'SnapshotHashMissing',
  SnapshotFormatUnsupported: 'SnapshotFormatUnsupported',
  SnapshotTooNew: 'SnapshotTooNew',
  SnapshotKeyMissing: 'SnapshotKeyMissing',
  SnapshotNotEncrypted: 'SnapshotNotEncrypted',
  SnapshotKeyUnusable: 'SnapshotKeyUnusable',
  SnapshotNotOpened: 'SnapshotNotOpened',
  ArchiveTargetUnavailable: 'ArchiveTargetUnavailable',
  ArchiveDamaged: 'ArchiveDamaged',
  ArchiveOpen: 'ArchiveOpen',
  AuthCredentialsRejected: 'AuthCredentialsRejected',
  AuthRequiredNotConfigured: 'AuthRequiredNotConfigured',
  VolumeTooSmall: 'VolumeFull',
  // This must be the new volume, because the agent only reads from the store.
  ENOSPC: 'VolumeFull',
};

/** The reason for a store's error, or for the agent's rejection of a source. */
export const sourceFailure = (cause: string): Reason => REASONS_BY_PREFIX[cause] ?? 'RestoreFailed';

/** The message has the form `STEP ended with 1: Reason: …`. */
const PREFIX = /^\S+ ended with \d+: ([A-Za-z]+): /;

const parsePrefix = (message: string): string | undefined => PREFIX.exec(message)?.[1];

/** Drops the name and exit code of the step, for a Pod that has only one. */
export const withoutStep = (message: string): string => message.replace(/^\S+ ended with \d+: /, '');

/** Drops the step and prefix if they only repeat the reason that is shown next to the message. */
export const withoutRepeatedReason = (message: string): string =>
  parsePrefix(message) === seedFailure(message) ? message.replace(PREFIX, '') : message;

export const seedFailure = (message: string | undefined): Reason => {
  if (message === undefined) return 'SeedingFailed';
  const reason = REASONS_BY_PREFIX[parsePrefix(message) ?? ''];
  if (reason !== undefined) return reason;
  // These steps run etcd's binaries with the memory limit from the spec, which the user can raise. The agent's limit is
  // another field, which the message names.
  if (/^(unpack|opened|survivor|restore) ended with \d+: OOMKilled: /.test(message)) return 'OutOfMemory';
  // Go exits with 2 after a panic, which is how etcdutl reacts to a database with damaged pages.
  if (/^(unpack|restore) ended with 2: /.test(message)) return 'SnapshotNotOpened';
  // Messages from the kubelet and the scheduler about a missing Secret or PersistentVolumeClaim.
  if (/secret "[^"]+" not found|couldn't find key .* in Secret/.test(message)) return 'SecretMissing';
  return /persistentvolumeclaim "[^"]+" not found/.test(message) ? 'StoreMissing' : 'SeedingFailed';
};
