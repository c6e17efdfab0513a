/** Checks a spec against an EtcdPolicy's limits. The API server does the same at admission; see `admission.ts`. */
import type { EtcdPolicyLimits } from '../../api/generated/etcdpolicy.gen.ts';
import { type Expression, parse } from './cel.ts';
import { LIMITS, type LimitedKind, type LimitName, violationsExpression } from './limits.ts';

export type Change = {
  readonly now: object;
  /** The previously accepted spec, whose values are not checked again. Empty for a new object. */
  readonly was: object;
  readonly namespace: string;
};

const NAMES = { now: 'now', was: 'was', limits: 'limits', namespace: 'ownNamespace' };

const limitNames = Object.keys(LIMITS) as readonly LimitName[];

/** Cached, because parsing an expression takes a hundred times as long as evaluating it. */
const expressions = new Map<string, Expression | undefined>();

const compiledExpression = (limit: LimitName, kind: LimitedKind): Expression | undefined => {
  const key = `${kind} ${limit}`;
  if (!expressions.has(key)) {
    const cel = violationsExpression(limit, kind, NAMES);
    expressions.set(key, cel === undefined ? undefined : parse(cel));
  }
  return expressions.get(key);
};

/** Returns one message for each value that violates a limit. */
export const findViolations = (limits: EtcdPolicyLimits, kind: LimitedKind, change: Change): string[] =>
  limitNames.flatMap((name) => {
    if (limits[name] === undefined) return [];
    return (compiledExpression(
      name,
      kind,
    )?.({ now: change.now, was: change.was, ownNamespace: change.namespace, limits }) ?? []) as string[];
  });
