/**
 * The reasons that a hold can have. Each has a case in test/simulated/pods/holds, which deletes all Pods during the hold.
 */

import type { ReasonWith } from '../../../api/reason-traits.ts';
import type { Reason } from '../../../api/reasons.ts';

type Among<R extends Reason> = R;

/** Why a certificate, a password or a signing key cannot be used. */
export type SecretReason = Among<
  | 'SecretMissing'
  | 'SecretUnread'
  | 'SecretTaken'
  | 'SecretWrongType'
  | 'SecretIncomplete'
  | 'SecretTooLarge'
  | 'KeyMismatch'
  | 'CertificateUnreadable'
  | 'CertificateExpired'
  | 'CertificateNotYetValid'
  | 'CaMismatch'
  | 'CaChangedAtOnce'
  | 'SanMissing'
  | 'UsageMissing'
  | 'CommonNameNotAllowed'
>;

/** Why a Pod that reads a backup, or restores it to a volume, makes no progress. */
export type SeedReason = ReasonWith<'restoreFailure'> | Among<'BackupExists' | 'Recreated'>;

/** Why a step was not executed. */
export type RefusalReason = Among<
  'PodRefused' | 'WriteRefused' | 'EtcdRefused' | 'VolumeNotGrown' | 'AgentImageUnknown' | 'DataCorrupt'
>;

export type HoldReason =
  | SecretReason
  | SeedReason
  | RefusalReason
  | ReasonWith<'dataRefused'>
  | Among<
      // The cluster's lifecycle
      | 'Creating'
      | 'Bootstrapping'
      | 'BootstrapRestarted'
      | 'VolumesExist'
      | 'Paused'
      | 'ClusterSuspended'
      | 'Deleting'
      | 'VolumesRetained'
      | 'Returning'
      | 'ReturnRefused'
      | 'Settled'
      // Members
      | 'Starting'
      | 'Restarting'
      | 'Adding'
      | 'Removing'
      | 'Replacing'
      | 'ReplacementHeld'
      | 'MemoryLost'
      | 'RepairDelayed'
      | 'RepairExhausted'
      | 'MemberListOrphan'
      | 'MemberListUnknownMember'
      | 'EtcdMemberMissing'
      | 'OperationUnknown'
      | 'ReadFailed'
      // Changes
      | 'RollingOut'
      | 'RolloutQueued'
      | 'RestartDeferred'
      | 'Unschedulable'
      | 'RolloutHeld'
      | 'RolloutFailed'
      | 'UpgradeRefused'
      | 'Downgrading'
      | 'VersionUnsupported'
      | 'OptionsRefused'
      | 'CaChanging'
      | 'ConfiguringAuth'
      | 'AuthRequiredNotConfigured'
      | 'TLSHandshakeFailed'
      // Data
      | 'VolumeGrowing'
      | 'Defragmenting'
      | 'DefragWaiting'
      | 'SpaceExhausted'
      | 'CorruptAlarm'
      | 'DataDiffers'
      // Recovery and restore
      | 'ClusterUnreachable'
      | 'AllDataLost'
      | 'VolumeCopied'
      | 'Recovering'
      | 'RecoveryRefused'
      | 'RecoveryBlocked'
      | 'Restoring'
      | 'RestoreBlocked'
      // Takeover
      | 'TakingOver'
      | 'TakeoverConsent'
      | 'TakeoverBlocked'
      | 'OldMemberDown'
      | 'ForeignMembers'
      // A bug in a rule
      | 'InvariantBroken'
    >;
