/** Classifies and describes what keeps a seed Pod from succeeding. */

import type { ReasonWith } from '../../../api/reason-traits.ts';
import { plainText } from '../../../api/util/plain-text.ts';
import { parseLastLine, parseReport, type Reader } from '../agent-report.ts';
import type { SeedReason } from '../cluster/hold-reasons.ts';
import type { ObservedSeed, SeedProblem } from '../cluster/observed.ts';
import { missingProgram } from '../pods/private-etcd.ts';

type RestoreFailure = ReasonWith<'restoreFailure'>;

/** Maps the agent's name for an error to a reason. The first entries are store errors. */
const REASONS_BY_CAUSE: ReadonlyMap<string | undefined, RestoreFailure> = new Map(
  Object.entries<RestoreFailure>({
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
  }),
);

/** The reason for a store's error, or for the agent's rejection of a source. */
export const sourceFailure = (cause: string): SeedReason => REASONS_BY_CAUSE.get(cause) ?? 'RestoreFailed';

const ETCDUTL_STEPS = ['unpack', 'restore'];
/**
 * These steps run etcd's binaries with the memory limit from the spec, which the user can raise. The agent's limit is
 * another field, which the message names.
 */
const ETCD_STEPS = [...ETCDUTL_STEPS, 'opened', 'survivor'];
/** Go exits with this after a panic, which is how etcdutl reacts to a database with damaged pages. */
const PANIC_EXIT_CODE = 2;

export const failedStep = (step: string, exitCode: number, output: string): SeedProblem => {
  const missing = missingProgram(output);
  if (missing !== undefined) return { reason: 'SeedingFailed', exit: { step, exitCode }, detail: missing };
  // Go prints a stack trace after the cause.
  const line = parseLastLine(/^panic: .*/m.exec(output)?.[0] ?? output);
  const hasPanicked = exitCode === PANIC_EXIT_CODE && ETCDUTL_STEPS.includes(step);
  const reason = REASONS_BY_CAUSE.get(line.cause) ?? (hasPanicked ? 'SnapshotNotOpened' : 'SeedingFailed');
  return { reason, exit: { step, exitCode }, ...line };
};

export const outOfMemory = (step: string, exitCode: number, detail: string): SeedProblem => ({
  reason: ETCD_STEPS.includes(step) ? 'OutOfMemory' : 'SeedingFailed',
  exit: { step, exitCode },
  cause: 'OOMKilled',
  detail,
});

const MAX_SETUP_LENGTH = 2_000;

/** The kubelet and the scheduler have no field that says that a Secret or a PersistentVolumeClaim is missing. */
export const setupProblem = (message: string): SeedProblem => {
  const detail = plainText(message, MAX_SETUP_LENGTH);
  if (/secret "[^"]+" not found|couldn't find key .* in Secret/.test(message))
    return { reason: 'SecretMissing', detail };
  return { reason: /persistentvolumeclaim "[^"]+" not found/.test(message) ? 'StoreMissing' : 'SeedingFailed', detail };
};

export const NO_REPORT: SeedProblem = { reason: 'SeedingFailed', detail: 'it terminated without a report' };

/** The report of a Pod that has succeeded, or else its problem, if any. */
export const seedResult = <T>(
  seed: ObservedSeed | undefined,
  read: Reader<T>,
): { readonly report?: T; readonly problem?: SeedProblem | undefined } => {
  if (seed?.state !== 'succeeded') return { problem: seed?.problem };
  if (!seed.report) return { problem: seed.problem ?? NO_REPORT };
  const parsed = parseReport(seed.report, read);
  return parsed.why === undefined ? parsed : { problem: { reason: 'SeedingFailed', detail: parsed.why } };
};

/** Without the step, for a Pod that has only one. */
export const describeCause = ({ cause, detail }: SeedProblem): string =>
  cause === undefined ? detail : `${cause}: ${detail}`;

/** Leaves out the step and the cause if they only repeat the reason that is shown next to the message. */
export const describeSeedProblem = (problem: SeedProblem): string => {
  const { reason, exit, cause, detail } = problem;
  return exit === undefined || cause === reason
    ? detail
    : `${exit.step} ended with ${exit.exitCode}: ${describeCause(problem)}`;
};
