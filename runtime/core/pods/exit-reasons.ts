/**
 * Maps the causes of an exit to the reasons that users see. A reason tells a person what to do, so several causes share one
 * reason.
 */
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import { type ClassifiedExit, classifyExit, type ExitCause } from './exit-causes.ts';
import { isLocked } from './member-config.ts';

export const exitReasons: Partial<Record<ExitCause, Reason>> = {
  OutOfMemory: 'OutOfMemory',
  WipedOrWalGone: 'VolumeEmpty',
  WalCorrupt: 'DataCorrupt',
  SnapshotMissing: 'DataCorrupt',
  BackendMissing: 'DataCorrupt',
  BackendCorrupt: 'DataCorrupt',
  RaftLogLost: 'DataCorrupt',
  SigBus: 'DataCorrupt',
  DataDiffers: 'DataDiffers',
  DiskFull: 'VolumeFull',
  WrongConfig: 'OptionsRefused',
  VersionTooOld: 'VersionUnsupported',
};

/**
 * How the Pod's container last ended. Undefined if it never has. A member with a locked configuration knows no other member. If
 * it reports that it reached none, its log is gone.
 */
export const lastExitOf = ({ container, config }: ObservedPod, joining?: boolean): ClassifiedExit | undefined => {
  const { lastExit } = container;
  if (lastExit === undefined) return undefined;
  const { code, reason, signal, message } = lastExit;
  return classifyExit({
    exitCode: code,
    reason,
    signal,
    message,
    joining: joining ?? (config === undefined || !isLocked(config)),
  });
};
