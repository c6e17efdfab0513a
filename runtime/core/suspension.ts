/** Limits the planner's rules while `spec.suspend` is set. A rule that is not listed here is not evaluated. */

import { foreignMembers } from './bootstrap/foreign-members.ts';
import { checkPassword, isReplacingData } from './certificates/passwords.ts';
import { useCertificates } from './certificates/rules.ts';
import type { Rule } from './cluster/rule.ts';
import type { ClusterState } from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { deleteCluster, dropFinalizer, keepLostVolumes } from './deletion/rules.ts';
import { reopenArchive } from './histories/closing.ts';
import { lowerBudget, setBudget } from './members/disruption-budget.ts';
import { deleteUnusedEarly } from './members/early-volume.ts';
import { adoptRecords, closeToClients, lockConfig, openToClients } from './members/identity.ts';
import { dataLost, quorumLost, waitForMemberList } from './quorum-loss/quorum.ts';
import { takeOver } from './takeover/begin.ts';
import { labelOldPods } from './takeover/stateful-set.ts';
import { waitForMembers } from './updates/rules.ts';

/** The cluster can still be deleted, and a member that restarts is verified and then gets clients again. */
const ACTING: ReadonlySet<Rule<never>> = new Set([
  deleteUnusedEarly,
  deleteCluster,
  keepLostVolumes,
  dropFinalizer,
  adoptRecords,
  closeToClients,
  lockConfig,
  openToClients,
  labelOldPods,
  reopenArchive,
]);

/** The status depends on what these rules find, but their actions are left out. */
const REPORTING: ReadonlySet<Rule<never>> = new Set([
  takeOver,
  foreignMembers,
  useCertificates,
  checkPassword,
  dataLost,
  quorumLost,
  waitForMemberList,
  waitForMembers,
]);

export const SUSPENDED = {
  reason: 'ClusterSuspended',
  message: 'spec.suspend is true, so members are neither changed nor repaired',
} as const;

export const evaluateWhileSuspended = (rule: Rule, s: ClusterState): Step | undefined => {
  // A restore or recovery has taken the members out of service on purpose.
  if ((rule === openToClients || rule === lockConfig) && isReplacingData(s.quorum?.status)) return undefined;
  if (ACTING.has(rule)) return rule.evaluate(s);
  if (rule === setBudget) return lowerBudget(s);
  const step = REPORTING.has(rule) ? rule.evaluate(s) : undefined;
  // This only writes a lost record again, without which the old members could not be observed.
  if (step?.do === 'BeginTakeover' && s.clusterID !== undefined) return step;
  if (step?.do === 'BeginRecovery')
    return {
      do: 'AskHuman',
      reason: SUSPENDED.reason,
      message: 'quorum is lost; remove spec.suspend to begin the confirmed recovery',
    };
  return step?.do === 'Wait' || step?.do === 'AskHuman' ? step : undefined;
};
