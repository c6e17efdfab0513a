/**
 * Compares the cluster that is to be taken over with the backups under this cluster's name. A StatefulSet that is
 * recreated on empty volumes gets its former cluster ID, which `spec.takeover` may still confirm.
 */

import { maxOf } from '../cluster/bigints.ts';
import { knownOr } from '../cluster/fact.ts';
import type { Guard } from '../cluster/rule.ts';
import type { Recorded } from '../cluster/state.ts';
import { comparisonOf, hasReached } from '../members/older-data.ts';
import { endUnusedSearch, recordBackupsAhead, requireSearch } from './run-search.ts';

const VALID_MS = { start: 120_000, undecided: Number.POSITIVE_INFINITY };

const IGNORE = 'set spec.backup.ifExists to Ignore';

export const compareOldMembers: Guard<Recorded> = {
  traits: ({ reason }) => ({ report: reason === 'TakingOver' ? 'Cause' : 'BlockedStart' }),
  before: (s, step) => {
    // With a cluster ID or members of its own, the step only writes a lost record again.
    if (step.do !== 'BeginTakeover' || s.clusterID !== undefined || s.occupied.length > 0) return undefined;
    const { clusterID } = step;
    const comparison = comparisonOf(s.quorum, [s.quorum.controllerUID, clusterID]);
    if (comparison === undefined) return endUnusedSearch(s);
    const { backup, request, result } = comparison;
    const revision = maxOf(
      knownOr(s.observed.oldMembers, []).flatMap(({ etcd }) => (etcd.known ? etcd.value.revision : [])),
    );
    const options = { resumes: clusterID, reached: String(revision) };
    const search = requireSearch(s, { backup, request, options, reason: 'TakingOver', validMs: VALID_MS });
    if (search?.do === 'Wait' && search.reason !== 'TakingOver')
      return { ...search, message: `${search.message.replace(/\.$/, '')}. To take over without that, ${IGNORE}` };
    if (search !== undefined || result === undefined || hasReached(result, clusterID, revision)) return search;
    return recordBackupsAhead(
      result,
      `the old members have cluster "${clusterID}" at revision ${revision}, but ${result.message}, so they are not taken over. To take the backups, remove spec.takeover and set spec.backup.ifExists to Restore. To keep the old members' data and give up the backups, ${IGNORE}`,
    );
  },
};
