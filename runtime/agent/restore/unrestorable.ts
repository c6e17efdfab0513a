/** The reasons for which the agent rejects a snapshot. */

export type Cause =
  | 'SnapshotDamaged'
  | 'SnapshotHashMissing'
  | 'SnapshotFormatUnsupported'
  | 'SnapshotTooNew'
  | 'SnapshotNotOpened'
  | 'SnapshotKeyMissing'
  | 'SnapshotNotEncrypted'
  | 'SnapshotKeyUnusable'
  | 'ArchiveDamaged'
  | 'ArchiveOpen'
  | 'ArchiveTargetUnavailable'
  | 'VolumeTooSmall'
  | 'NotFound'
  | 'AccessDenied'
  | 'AuthRequiredNotConfigured'
  | 'AuthCredentialsRejected';

/** The snapshot must not be restored. The message starts with a one-word reason that the controller parses. */
export class Unrestorable extends Error {
  override readonly name = 'Unrestorable';

  readonly reason: Cause;
  /** The message without the reason. */
  readonly detail: string;

  constructor(reason: Cause, detail: string) {
    super(`${reason}: ${detail}`);
    this.reason = reason;
    this.detail = detail;
  }
}
