/**
 * Pods and volumes that have this cluster's label, but no EtcdMember. Another operator of the same API may have made them, and
 * they may hold the cluster's data. If the runtime formed a new cluster beside them, the same Services would lead to both.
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
/** The maximum of `spec.replicas` in the claim. */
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

/** Whether this operator made it, and its EtcdMember is gone. */
const isLeft = ({ slot }: ObservedForeign): boolean => slot !== undefined;

/** Describes these Pods and volumes. Undefined if there are none. */
export const foreignSaid = ({ observed }: ClusterState): string | undefined => {
  const foreign = observed.foreign.filter((one) => !isLeft(one));
  const left = observed.foreign.filter(isLeft);
  const said = [
    ...(foreign.length === 0
      ? []
      : [
          `${namesOf(foreign)} may hold data of this cluster: they have its label, and this operator did not make them for it`,
        ]),
    ...(left.length === 0
      ? []
      : [`${namesOf(left)} may hold data of this cluster, and there is no EtcdMember for them`]),
  ];
  return said.length === 0 ? undefined : said.join('; ');
};

/** Whether the client Service sends clients to one of these Pods. */
export const isServedByOthers = ({ observed }: ClusterState): boolean =>
  observed.foreign.some(({ serving }) => serving);

/** The warning if members of this cluster serve clients as well. Undefined if clients cannot reach another database. */
export const anotherDatabase = (s: ClusterState): string | undefined => {
  const foreign = s.observed.foreign.filter((one) => one.serving && !isLeft(one));
  return foreign.length === 0 || hasOldMembers(s)
    ? undefined
    : `clients may reach another database: the client Service also selects ${namesOf(foreign)}, which this operator did not make`;
};

const ordinal = ({ slot = '' }: ObservedForeign): number => Number(/\d+$/.exec(slot)?.[0] ?? 0);

/** Waits for missing EtcdMembers. Crossplane makes them again, but only as many as the claim's `replicas`. */
const awaitingSlots = (things: readonly ObservedForeign[]): Step => {
  const size = Math.max(...things.map(ordinal)) + 1;
  const way =
    size <= MAX_MEMBERS
      ? `raise replicas to ${size}, then Crossplane makes the EtcdMembers again`
      : 'delete them, if their data is not needed';
  return wait(
    'EtcdMemberMissing',
    `${namesOf(things)} may hold data of this cluster, and there is no EtcdMember for them; if this stays, ${way}`,
    RETRY_MS,
  );
};

export const foreignMembers: Rule = {
  answer: (s) => {
    const { quorum, clusterID, occupied, observed } = s;
    const said = foreignSaid(s);
    // The members of the cluster that is being taken over may have our label.
    if (hasOldMembers(s)) return undefined;
    // The rules of an operation in flight end it themselves. They give up what was begun while such Pods or volumes exist.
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
      message: `${said}. This operator does not touch them, and starts no members while they exist. To take them over, see docs/guides/migration.md. Only if none of them has data of this cluster, let it start without them: remove their label ${LABELS.cluster}`,
    };
  },
};
