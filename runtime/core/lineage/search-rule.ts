/**
 * Holds the bootstrap back until the backup destination has been read, so that a cluster that has lost its volumes
 * neither starts empty nor from older data than the destination has.
 */

import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { HoldReason } from '../cluster/hold-reasons.ts';
import type { Guard } from '../cluster/rule.ts';
import type { Unbootstrapped } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { currentSearch, searchFingerprint } from '../restore/initial-source.ts';
import { initialRestoreTraits } from '../restore/rules.ts';
import { bootstrapSourceURI } from '../store/sources.ts';
import { endUnusedSearch, requireSearch } from './run-search.ts';
import { isProvisional } from './search.ts';

/** The steps that commit the cluster to its data. The last one follows the seeding, which may have taken hours. */
const COMMITTING_STEPS: readonly Step['do'][] = ['RecordAttempt', 'BeginRestore', 'AdvanceRestore'];
/** The steps with which an empty cluster goes on starting. */
const ATTEMPT_STEPS: readonly Step['do'][] = ['BringUp', 'DeletePods', 'Wait'];

/** A result that needs a decision changes mostly through the spec, which ends it at once. */
const VALID_MS = { start: 120_000, undecided: 300_000 };

const NEEDS_NO_FIX: readonly HoldReason[] = ['Bootstrapping', 'ArchiveOpen'];
const START_WITHOUT = 'To start without the backups, remove spec.backup until the cluster runs';

export const searchBackups: Guard<Unbootstrapped> = {
  traits: initialRestoreTraits,
  before: (s, next) => {
    const { backup } = s.quorum.spec;
    const { bootstrap } = s.quorum.status;
    if (backup === undefined) return endUnusedSearch(s);

    const last = currentSearch(s.quorum);
    const isAttempting = bootstrap !== undefined && bootstrap.abandoned === undefined;
    if (last === undefined && isAttempting && ATTEMPT_STEPS.includes(next.do))
      return { do: 'AbandonAttempt', reason: 'BootstrapRestarted', why: 'spec.backup has changed' };
    if (!COMMITTING_STEPS.includes(next.do)) return undefined;
    if (next.do === 'BeginRestore' && isProvisional(last)) return undefined;
    const step = requireSearch(s, {
      backup,
      request: searchFingerprint(s.quorum),
      options: omitUndefined({
        ifExists: backup.ifExists,
        source: bootstrapSourceURI(s.quorum.spec),
        replaces: s.quorum.spec.restore?.replaces,
      }),
      reason: 'Bootstrapping',
      validMs: VALID_MS,
    });
    return step?.do === 'Wait' && !NEEDS_NO_FIX.includes(step.reason) && backup.second === undefined
      ? { ...step, message: `${step.message.replace(/\.$/, '')}. ${START_WITHOUT}` }
      : step;
  },
};
