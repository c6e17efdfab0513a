/** Derives the reason for a seed Pod's failure from its termination message. */
import type { Reason } from '../../../api/reasons.ts';

/** Maps the prefix of an agent message to a reason. The first entries are store errors. */
const SAID: Readonly<Record<string, Reason>> = {
  NotFound: 'SnapshotMissing',
  BucketMissing: 'StoreMissing',
  AccessDenied: 'StoreAccessDenied',
  ClockSkew: 'StoreClockSkew',
  Unreachable: 'StoreUnreachable',
  Unavailable: 'StoreUnreachable',
  Refused: 'StoreRefused',
  SnapshotDamaged: 'SnapshotDamaged',
  SnapshotTooNew: 'SnapshotTooNew',
  SnapshotKeyMissing: 'SnapshotKeyMissing',
  SnapshotNotEncrypted: 'SnapshotNotEncrypted',
  SnapshotKeyUnusable: 'SnapshotKeyUnusable',
  SnapshotNotOpened: 'SnapshotNotOpened',
  AuthCredentialsRejected: 'AuthCredentialsRejected',
  AuthRequiredNotConfigured: 'AuthRequiredNotConfigured',
  VolumeTooSmall: 'VolumeFull',
  // This must be the new volume, because the agent only reads from the store.
  ENOSPC: 'VolumeFull',
};

/** The message has the form `STEP ended with 1: Reason: …`. */
const word = (trouble: string): string | undefined => /^\S+ ended with \d+: ([A-Za-z]+): /.exec(trouble)?.[1];

export const seedFailure = (trouble: string | undefined): Reason => {
  if (trouble === undefined) return 'SeedingFailed';
  const said = SAID[word(trouble) ?? ''];
  if (said !== undefined) return said;
  // These steps run etcd's binaries with the memory limit from the spec, which the user can raise. The agent's limit is
  // fixed.
  if (/^(unpack|opened|survivor|restore) ended with \d+: OOMKilled: /.test(trouble)) return 'OutOfMemory';
  // Messages from the kubelet and the scheduler about a missing Secret or PersistentVolumeClaim.
  if (/secret "[^"]+" not found|couldn't find key .* in Secret/.test(trouble)) return 'SecretMissing';
  return /persistentvolumeclaim "[^"]+" not found/.test(trouble) ? 'StoreMissing' : 'SeedingFailed';
};
