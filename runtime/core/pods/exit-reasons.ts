/** Maps exit causes to the reasons that users see. Causes that call for the same action share a reason. */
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
 * Classifies the last exit of the Pod's container, if there was one. A locked configuration lists no peers, so an error
 * about reaching none means that the write-ahead log is gone.
 */
export const classifyLastExit = ({ container, config }: ObservedPod, joining?: boolean): ClassifiedExit | undefined => {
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
