/**
 * Handles Pods and volumes that have this cluster's label but no EtcdMember. Another operator for the same API may have
 * created them, and they may hold the cluster's data. If a new cluster were bootstrapped next to them, the same
 * Services would route to both.
 */

import { DOCS_BASE_URL } from '../../../api/docs.ts';
import { LABELS, parseOrdinal } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import { RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { listedIncarnation } from '../cluster/unknown-members.ts';
import { allPods, allVolumes, hasLostData } from '../pods/member-predicates.ts';
import { hasOldMembers } from '../takeover/state/old-members.ts';

const REASON = 'ForeignMembers' satisfies Reason;
const MAX_LISTED_NAMES = 3;
/** The ordinal of the stand-in in a cluster with the maximum `spec.replicas`. */
const MAX_ORDINAL = 9;

const formatNames = (noun: string, objects: readonly ObservedForeign[]): readonly string[] => {
  if (objects.length === 0) return [];
  const names = objects.slice(0, MAX_LISTED_NAMES).map(({ name }) => name);
  const more = objects.length > MAX_LISTED_NAMES ? ` and ${objects.length - MAX_LISTED_NAMES} more` : '';
  return [`${noun}${objects.length === 1 ? '' : 's'} ${names.join(', ')}${more}`];
};

/** `Pods prod-a, prod-b and volumes data-prod-a, data-prod-b`. */
const describeObjects = (objects: readonly ObservedForeign[]): string =>
  [
    ...formatNames(
      'Pod',
      objects.filter(({ kind }) => kind === 'Pod'),
    ),
    ...formatNames(
      'volume',
      objects.filter(({ kind }) => kind === 'volume'),
    ),
  ].join(' and ');

/** Whether this operator created it and its EtcdMember is gone. */
const isLeftover = ({ slot }: ObservedForeign): boolean => slot !== undefined;

/** Describes these Pods and volumes for a message, or returns undefined if there are none. */
export const describeForeignObjects = ({ observed }: ClusterState): string | undefined => {
  const foreign = observed.foreign.filter((object) => !isLeftover(object));
  const left = observed.foreign.filter(isLeftover);
  const description = [
    ...(foreign.length === 0
      ? []
      : [
          `${describeObjects(foreign)} may hold data of this cluster: they have its label, but this operator did not create them for it`,
        ]),
    ...(left.length === 0
      ? []
      : [`${describeObjects(left)} may hold data of this cluster, but there is no EtcdMember for them`]),
  ];
  return description.length === 0 ? undefined : description.join('; ');
};

/** Whether the client Service routes to one of these Pods. */
export const isServedByOthers = ({ observed }: ClusterState): boolean =>
  observed.foreign.some(({ serving }) => serving);

/** The warning that the client Service also routes to another database, or undefined if it does not. */
export const foreignServiceWarning = (s: ClusterState): string | undefined => {
  const foreign = s.observed.foreign.filter((object) => object.serving && !isLeftover(object));
  return foreign.length === 0 || hasOldMembers(s)
    ? undefined
    : `clients may reach another database: the client Service also selects ${describeObjects(foreign)}, which this operator did not create`;
};

/**
 * The EtcdMembers that Crossplane has to recreate, after a detach or for a backup tool. It cannot tell them from
 * `spec.replicas`, because scaling down leaves gaps in the ordinals. The volume of another etcd cluster stays without
 * one, unless there is no other data.
 */
export const missingMembers = (s: ClusterState): readonly string[] => {
  const { cluster, foreign, membership } = s.observed;
  if (foreign.length === 0) return [];
  const isEmpty = allPods(s).length + allVolumes(s).length === 0;
  // A learner that has never started has no name yet, only a peer URL.
  const listed = membership.known
    ? membership.value.members.map((entry) => listedIncarnation(s.observed, entry)?.name)
    : [];
  // A volume has no cluster ID until its member has served.
  const isOwn = ({ kind, name, clusterID }: ObservedForeign): boolean =>
    isEmpty || listed.includes(name) || (kind === 'volume' && (clusterID === undefined || clusterID === s.clusterID));
  const names = new Set(foreign.filter(isOwn).flatMap(({ slot }) => slot ?? []));
  return [...names]
    .filter((name) => (parseOrdinal(cluster, name) ?? Number.POSITIVE_INFINITY) <= MAX_ORDINAL)
    .toSorted();
};

export const waitForEtcdMembers = (s: ClusterState): Step => {
  const missing = missingMembers(s);
  const next =
    missing.length > 0
      ? `waiting for Crossplane to recreate ${missing.join(', ')}`
      : 'delete them unless their data is needed';
  const objects = describeObjects(s.observed.foreign.filter(isLeftover));
  const message = `${objects} may hold data of this cluster, but there is no EtcdMember for them; ${next}`;
  return { ...wait('EtcdMemberMissing', message, RETRY_MS), report: 'Cause', needsUser: missing.length === 0 };
};

export const foreignMembers: Rule = {
  whileSuspended: 'report',
  evaluate: (s) => {
    const { quorum, clusterID, occupied, observed } = s;
    const description = describeForeignObjects(s);
    // The old members of a takeover may have this cluster's label.
    if (hasOldMembers(s)) return undefined;
    // An operation in progress is left to its own rules, which abandon it while such Pods or volumes exist.
    if (description === undefined || quorum === undefined || quorum.status.operation !== undefined) return undefined;
    const hasOwnData =
      clusterID === undefined
        ? allPods(s).length + allVolumes(s).length > 0
        : occupied.some((slot) => !hasLostData(slot));
    if (hasOwnData) return undefined;
    if (observed.foreign.every(isLeftover)) return waitForEtcdMembers(s);
    return {
      do: 'AskHuman',
      reason: REASON,
      message: `${description}. This operator leaves them untouched and starts no members while they exist. To take them over, see ${DOCS_BASE_URL}docs/guides/migration.md. Only if none of them has data of this cluster, remove their label ${LABELS.cluster} to start without them`,
    };
  },
};
