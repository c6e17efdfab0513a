/** Decides which conditions need the user. No output may say that all is well while one of them does. */

import type { ConditionType } from '../../api/conditions.ts';
import { hasTrait } from '../../api/reason-traits.ts';
import type { Reason } from '../../api/reasons.ts';

type ClusterConditionType = ConditionType<'EtcdCluster' | 'EtcdQuorum'>;

type Check = {
  /** With this status the condition is fine. With any other it needs the user, unless its reason is harmless. */
  readonly normal: 'True' | 'False';
  /** Reasons that need the user although the status is normal. */
  readonly warnings?: readonly Reason[];
  /** Harmless reasons, besides those that are harmless in every condition. */
  readonly harmless?: readonly Reason[];
  /** The condition describes the members, so it only repeats the cause of any state other than healthy or paused. */
  readonly describesMembers?: true;
};

/** The most important first. A new condition type does not compile without an entry. */
const CHECKS: Readonly<Record<ClusterConditionType, Check>> = {
  Stalled: { normal: 'False', describesMembers: true },
  Available: { normal: 'True', describesMembers: true },
  Degraded: { normal: 'False', describesMembers: true },
  // False is fine too in steady state, whose reasons are informational. Any other reason is a change that has stopped.
  Progressing: { normal: 'True', describesMembers: true },
  Ready: { normal: 'True', describesMembers: true },
  Accepted: { normal: 'True' },
  Synced: { normal: 'True' },
  CertificatesValid: { normal: 'True', warnings: ['CertificateExpiring'] },
  BackupHealthy: { normal: 'True' },
  Exposed: { normal: 'False' },
  // Both are normal while members start or restart. Exposed reports them when it is clear that clients are affected.
  SecurityEnforced: {
    normal: 'True',
    warnings: ['PasswordEndsWithNewline', 'PasswordHasStrayCharacters'],
    harmless: ['AuthNotEnforced', 'TLSNotEnforced'],
  },
  ExternalServiceReady: { normal: 'True' },
  // Running without any EtcdPolicy is a valid choice, and a violation that is only audited changes nothing for the cluster.
  PolicyCompliant: { normal: 'True', harmless: ['PolicyMissing', 'PolicyViolated'] },
  PlacementHealthy: { normal: 'True' },
};

type Value = { readonly status: string; readonly reason: string };

const isHarmlessEverywhere = (reason: string): boolean =>
  hasTrait(reason, 'informational') || hasTrait(reason, 'transient') || reason === ('NotReported' satisfies Reason);

const needsUser = ({ normal, warnings = [], harmless = [] }: Check, { status, reason }: Value): boolean =>
  status === normal
    ? warnings.some((warning) => warning === reason)
    : !isHarmlessEverywhere(reason) && !harmless.some((exception) => exception === reason);

/** The conditions that need the user, without those that only repeat why the cluster is not healthy. */
export const conditionsNeedingUser = <C extends Value>(
  conditions: ReadonlyMap<ClusterConditionType, C>,
  { hasCause }: { readonly hasCause: boolean },
): C[] =>
  (Object.entries(CHECKS) as [ClusterConditionType, Check][]).flatMap(([type, check]) => {
    const condition = conditions.get(type);
    if (condition === undefined || !needsUser(check, condition)) return [];
    return hasCause && check.describesMembers === true ? [] : [condition];
  });
