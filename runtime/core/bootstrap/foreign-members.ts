/**
 * Handles Pods and volumes that have this cluster's label but no EtcdMember. Another operator for the same API may have
 * created them, and they may hold the cluster's data. If a new cluster were bootstrapped next to them, the same
 * Services would route to both.
 */
import { LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import { hasOldMembers } from '../cluster/old-members.ts';
import { RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { allPods, allVolumes, isDataless } from '../pods/member-predicates.ts';

const REASON = 'ForeignMembers' satisfies Reason;
const SHOWN = 3;
/** The maximum of the EtcdCluster's `spec.replicas`. */
const MAX_MEMBERS = 9;

const listed = (word: string, things: readonly ObservedForeign[]): readonly string[] => {
  if (things.length === 0) return [];
  const names = things.slice(0, SHOWN).map(({ name }) => name);
  const more = things.length > SHOWN ? ` and ${things.length - SHOWN} more` : '';
  return [`${word}${things.length === 1 ? '' : 's'} ${names.join(', ')}${more}`];
};

/** `Pods prod-a, prod-b and volumes data-prod-a, data-prod-b`. */
const namesOf = (things: readonly ObservedForeign[]): string =>
  [
    ...listed(
      'Pod',
      things.filter(({ kind }) => kind === 'Pod'),
    ),
    ...listed(
      'volume',
      things.filter(({ kind }) => kind === 'volume'),
    ),
  ].join(' and ');

/** Whether this operator created it and its EtcdMember is gone. */
const isLeft = ({ slot }: ObservedForeign): boolean => slot !== undefined;

/** Describes these Pods and volumes for a message, or returns undefined if there are none. */
export const foreignSaid = ({ observed }: ClusterState): string | undefined => {
  const foreign = observed.foreign.filter((one) => !isLeft(one));
  const left = observed.foreign.filter(isLeft);
  const said = [
    ...(foreign.length === 0
      ? []
      : [
          `${namesOf(foreign)} may hold data of this cluster: they have its label, but this operator did not create them for it`,
        ]),
    ...(left.length === 0
      ? []
      : [`${namesOf(left)} may hold data of this cluster, but there is no EtcdMember for them`]),
  ];
  return said.length === 0 ? undefined : said.join('; ');
};

/** Whether the client Service routes to one of these Pods. */
export const isServedByOthers = ({ observed }: ClusterState): boolean =>
  observed.foreign.some(({ serving }) => serving);

/** The warning that the client Service also routes to another database, or undefined if it does not. */
export const anotherDatabase = (s: ClusterState): string | undefined => {
  const foreign = s.observed.foreign.filter((one) => one.serving && !isLeft(one));
  return foreign.length === 0 || hasOldMembers(s)
    ? undefined
    : `clients may reach another database: the client Service also selects ${namesOf(foreign)}, which this operator did not create`;
};

const ordinal = ({ slot = '' }: ObservedForeign): number => Number(/\d+$/.exec(slot)?.[0] ?? 0);

/** Waits for missing EtcdMembers. Crossplane recreates them, but only up to `spec.replicas`. */
const awaitingSlots = (things: readonly ObservedForeign[]): Step => {
  const size = Math.max(...things.map(ordinal)) + 1;
  const way =
    size <= MAX_MEMBERS
      ? `raise replicas to ${size} so that Crossplane recreates the EtcdMembers`
      : 'delete them unless their data is needed';
  return wait(
    'EtcdMemberMissing',
    `${namesOf(things)} may hold data of this cluster, but there is no EtcdMember for them; if this persists, ${way}`,
    RETRY_MS,
  );
};

export const foreignMembers: Rule = {
  answer: (s) => {
    const { quorum, clusterID, occupied, observed } = s;
    const said = foreignSaid(s);
    // The old members of a takeover may have this cluster's label.
    if (hasOldMembers(s)) return undefined;
    // An operation in progress is left to its own rules, which abandon it while such Pods or volumes exist.
    if (said === undefined || quorum === undefined || quorum.status.operation !== undefined) return undefined;
    const hasOwnData =
      clusterID === undefined
        ? allPods(s).length + allVolumes(s).length > 0
        : occupied.some((slot) => !isDataless(slot));
    if (hasOwnData) return undefined;
    if (observed.foreign.every(isLeft)) return awaitingSlots(observed.foreign);
    return {
      do: 'AskHuman',
      reason: REASON,
      message: `${said}. This operator leaves them untouched and starts no members while they exist. To take them over, see docs/guides/migration.md. Only if none of them has data of this cluster, remove their label ${LABELS.cluster} to start without them`,
    };
  },
};
