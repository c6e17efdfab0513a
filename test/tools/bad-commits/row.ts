/** A row of the table: a mistake, and how it must end. */
import type { ConditionType } from '../../../api/conditions.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { ClusterName, SecretName } from './clusters.ts';
import type { Key } from './fields.ts';

export type Patch = Readonly<Record<string, unknown>>;
type Condition = ConditionType<'EtcdCluster'>;

export type Outcome =
  /** The API server rejects the commit. */
  | { readonly is: 'refused' }
  /** No member stops for the commit, and the condition says why. */
  | { readonly is: 'held back'; readonly by: Condition }
  /** At most one member has the commit at a time, none has it in the end, and the cluster is Stalled. */
  | { readonly is: 'rolled back'; readonly by: 'Stalled' }
  /** The commit takes effect. If `by` is set, that condition must report the harm. */
  | { readonly is: 'intended'; readonly because: string; readonly by?: Condition };

export const refused: Outcome = { is: 'refused' };
export const heldBack: Outcome = { is: 'held back', by: 'Stalled' };
export const rolledBack: Outcome = { is: 'rolled back', by: 'Stalled' };
export const intended = (because: string, by?: Condition): Outcome => ({ is: 'intended', because, ...(by && { by }) });

export type PolicyPatch = NonNullable<EtcdPolicy['spec']['patches']>[number];

export type Details = {
  /** The cluster that gets the commit. Defaults to `plain`. */
  readonly on?: ClusterName;
  /** A merge patch of the spec with the rest of the commit. */
  readonly with?: Patch;
  /** What the message must contain, if that is not the row's field or Secret. */
  readonly names?: string;
  /** The message must also contain one of these. */
  readonly causes?: readonly Reason[];
  /** The API server must warn, and name the field, because a revert does not undo the harm. */
  readonly warns?: true;
  /** A plain revert must not undo the commit, and its refusal must name the field with which this patch does. */
  readonly wayBack?: { readonly names: string; readonly patch: Patch };
  /** The commit harms no Pod that is already running, so a second Pod is lost once all have it. */
  readonly actsOnNewPods?: true;
  /** A real kubelet shows it only as a start that takes too long, for which a Pod gets up to ten minutes. */
  readonly isFoundLate?: true;
  /** Entries that the revert has to leave in the row's Secret. */
  readonly keeps?: Readonly<Record<string, string>>;
  /** What the commit is meant to do to the members, which the runners would otherwise count as a failure. */
  readonly stops?: 'members' | 'repairs';
  /** The agent's reason for the snapshots that it cannot store after the commit. */
  readonly storeAnswers?: 'AccessDenied' | 'BucketMissing' | 'KeyUnusable' | 'Refused' | 'Unreachable';
  /**
   * What finds the mistake, if a kubelet or the scheduler does. Such a row also runs on the local cluster, and with one
   * member and in memory.
   */
  readonly found?: 'image' | 'placement' | 'start';
};

export type Row = Details & {
  readonly mistake: string;
  readonly ends: Outcome;
  /** The new value of the row's field, or null if the commit removes it. */
  readonly value?: unknown;
  /** The entries that the commit changes in a Secret, with null for those that it removes. */
  readonly secret?: { readonly name: SecretName; readonly entries: Readonly<Record<string, string | null>> };
  readonly policy?: PolicyPatch;
};

export type Rows = Row | readonly [Row, ...Row[]];

/** The part of the table whose keys start with one of these. */
export type Section<Start extends string> = Readonly<Record<Extract<Key, `${Start}${string}`>, Rows>>;

export const row = (mistake: string, value: unknown, ends: Outcome, details: Details = {}): Row => ({
  mistake,
  value,
  ends,
  ...details,
});

export const secretRow = (
  mistake: string,
  name: SecretName,
  entries: NonNullable<Row['secret']>['entries'],
  ends: Outcome,
  details: Details = {},
): Row => ({ mistake, secret: { name, entries }, ends, ...details });

/** Moves rows below a path, for the types that the spec uses more than once. */
export const below = <Path extends string, Keys extends string>(path: Path, rows: Readonly<Record<Keys, Rows>>) =>
  Object.fromEntries(Object.entries(rows).map(([key, value]) => [`${path}.${key}`, value])) as Readonly<
    Record<`${Path}.${Keys}`, Rows>
  >;
