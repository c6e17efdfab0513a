/** Code that only some commands need. It is bundled into a separate file so that it does not slow down every start. */

export { DatabaseDamaged, verifyDatabaseStream } from '../runtime/agent/files/verified-database.ts';
export { checkAdmission, checkPlacement } from '../runtime/controllers/preflight.ts';
export * as hashes from '../runtime/controllers/template-hash.ts';
export {
  agentSettings,
  BACKUPS_EXEC,
  backupsPod,
  downloadPod,
  HISTORY_EXEC,
  historyPod,
  SEND_EXEC,
} from '../runtime/core/snapshots/download-pod.ts';
export { heldMessage, proceedsWithoutStandIn, type Successors } from '../runtime/core/successors.ts';
export { createArchive } from './cli/pack.ts';
export { convertValues, looksLikeValues, normalizeHelmOutput } from './conversion/bitnami/values.ts';
export { COREOS_VERSION } from './conversion/coreos/objects.ts';
export { convert as convertObjects, OLD_VERSION } from './conversion/objects.ts';
export { migrateClusters } from './migration/migrate.ts';
export { effectiveSpec } from './simulate/effective-spec.ts';
export { describeStore } from './simulate/histories.ts';
export { simulateResume } from './simulate/resume.ts';
export { type ClusterInput, RenderMismatchError, simulate, simulateNew } from './simulate/simulate.ts';
export { formatLines, formatReport } from './validate/report.ts';
export { findInvalidSchedules } from './validate/schedules.ts';

/** Loaded by itself, because compiling its libraries would slow down the other commands. */
export const loadValidation = () => import('./validate/validate.ts');
