/** Recognizes status updates that can wait while many clusters have one, because Crossplane composes after each. */
import { isLongStuck } from '../../../api/conditions.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import type { Instant } from '../cluster/fact.ts';

type Status = {
  readonly conditions?: readonly {
    readonly type: string;
    readonly status: string;
    readonly lastTransitionTime?: string;
  }[];
};

const WORDING = ['conditions', 'conditionDetails', 'readyDetails', 'phase', 'decision'];

const conditionOf = ({ conditions }: Status, type: string) => conditions?.find((condition) => condition.type === type);

const facts = (status: Status): unknown => [
  Object.fromEntries(Object.entries(status).filter(([field]) => !WORDING.includes(field))),
  ['Ready', 'Available'].map((type) => conditionOf(status, type)?.status ?? ''),
];

/** Whether the cluster has long been reported as not ready, and the updates only describe that differently. */
export const canBeThrottled = (
  quorum: Status,
  updates: readonly (readonly [before: Status, after: Status])[],
  now: Instant,
): boolean =>
  isLongStuck(conditionOf(quorum, 'Ready'), now) &&
  updates.every(([before, after]) => equalJson(facts(before), facts(after)));

const BURST = 20;
/** An update costs Crossplane and the function about half a second, so this takes a quarter of a core. */
const INTERVAL_MS = 2_000;

/** Returns a function that reserves the time for one update. */
export const createStatusThrottle = (): ((now: number) => number) => {
  let last = Number.NEGATIVE_INFINITY;
  return (now) => {
    last = Math.max(last, now - BURST * INTERVAL_MS) + INTERVAL_MS;
    return Math.max(now, last);
  };
};
