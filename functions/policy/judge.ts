/** Judges a spec by the limits of an EtcdPolicy. The API server does the same when the spec is written: see `admission.ts`. */
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';
import { type Expression, parse } from './cel.ts';
import { LIMITS, type LimitedKind, type LimitName, refusals } from './limits.ts';

export type Change = {
  readonly now: object;
  /** What was accepted before. Its values are not judged again. Empty for a new object. */
  readonly was: object;
  readonly namespace: string;
};

const NAMES = { now: 'now', was: 'was', limits: 'limits', namespace: 'ownNamespace' };

const limitNames = Object.keys(LIMITS) as readonly LimitName[];

/** Parsed once: parsing takes a hundred times as long as running. */
const expressions = new Map<string, Expression | undefined>();

const expressionOf = (limit: LimitName, kind: LimitedKind): Expression | undefined => {
  const key = `${kind} ${limit}`;
  if (!expressions.has(key)) {
    const cel = refusals(limit, kind, NAMES);
    expressions.set(key, cel === undefined ? undefined : parse(cel));
  }
  return expressions.get(key);
};

/** A sentence for each value that a limit does not allow. */
export const judge = (limits: EtcdPolicyLimits, kind: LimitedKind, change: Change): string[] =>
  limitNames.flatMap((name) => {
    if (limits[name] === undefined) return [];
    return (expressionOf(name, kind)?.({ now: change.now, was: change.was, ownNamespace: change.namespace, limits }) ??
      []) as string[];
  });
