/**
 * Recognizes observations that need no planning, because they lie between two for which there was nothing to do. See
 * docs/design/fleet.md#clusters-at-rest.
 */
import type { Observed, ObservedPod } from './cluster/observed.ts';
import type { Decision } from './plan.ts';
import { memberStatus } from './report/member-report.ts';
import { quorumStatus } from './report/report.ts';

/** How far the quantities that grow by themselves are projected. All others must stay exactly the same. */
const HORIZON = { ms: 600_000, entries: 1_000n, bytes: 1n << 20n };

/** Whether the decision has no step, no hold and nothing new for any status. */
export const isAtRest = (decision: Decision): boolean =>
  decision.step.do === 'Settled' &&
  quorumStatus(decision) === undefined &&
  decision.clusterState.slots.every((slot) => memberStatus(decision.clusterState, slot) === undefined);

const projectPod = (pod: ObservedPod): ObservedPod => {
  if (!pod.etcd.known) return pod;
  const { value } = pod.etcd;
  const grown = {
    revision: value.revision + HORIZON.entries,
    raftIndex: value.raftIndex + HORIZON.entries,
    raftAppliedIndex: value.raftAppliedIndex + HORIZON.entries,
    dbSize: value.dbSize + HORIZON.bytes,
    dbSizeInUse: value.dbSizeInUse + HORIZON.bytes,
  };
  return { ...pod, etcd: { ...pod.etcd, value: { ...value, ...grown } } };
};

/** What would be observed some time and some writes later, if nothing else happened. */
export const project = (observed: Observed): Observed => ({
  ...observed,
  now: observed.now + HORIZON.ms,
  members: observed.members.map((member) => ({ ...member, pods: member.pods.map(projectPod) })),
});

const isPlain = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && (Array.isArray(value) || value.constructor === Object);

/** Numbers have to be within their bounds and everything else equal. A Map or the like is equal only to itself. */
const isWithin = (value: unknown, low: unknown, high: unknown): boolean => {
  if (value === low) return true;
  if (typeof value === 'number' || typeof value === 'bigint')
    return typeof low === typeof value && (low as number) <= value && value <= (high as number);
  if (!isPlain(value) || !isPlain(low) || Array.isArray(value) !== Array.isArray(low)) return false;
  const keys = Object.keys(value);
  if (keys.length !== Object.keys(low).length) return false;
  for (const key of keys) {
    if (!(key in low && isWithin(value[key], low[key], (high as typeof low)[key]))) return false;
  }
  return true;
};

/** A member can fall behind without any of its counters leaving its bounds, so all must have applied the same entries. */
const areMembersLevel = ({ members }: Observed): boolean => {
  const statuses = members.flatMap(({ pods }) => pods.map(({ etcd }) => (etcd.known ? etcd.value : undefined)));
  const [first] = statuses;
  return statuses.every(
    (status) =>
      status !== undefined &&
      status.revision === first?.revision &&
      status.raftIndex === first.raftIndex &&
      status.raftAppliedIndex === first.raftIndex,
  );
};

/** Whether `observed` is on the way from `from` to its projection `to`. */
export const isOnTheWay = (observed: Observed, from: Observed, to: Observed): boolean =>
  areMembersLevel(from) && areMembersLevel(observed) && isWithin(observed, from, to);
