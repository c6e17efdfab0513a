/** Simulates the scheduler with the default anti-affinity, and checks where a scale-down leaves the voters. */
import { LABELS } from '../../../api/names.ts';
import { matchesSelector } from '../../../api/selectors.ts';
import type { ClusterState } from '../../../runtime/core/cluster/state.ts';
import { joiningSpec } from '../../../runtime/core/pods/joining-spec.ts';
import { mayRunOn } from '../../../runtime/core/pods/scheduling.ts';
import { desiredSize } from '../../../runtime/core/takeover/state/old-members.ts';

type Placed = { readonly member: string; readonly node?: string | undefined };

const SPREAD = [{ maxSkew: 1, topologyKey: 'node', whenUnsatisfiable: 'ScheduleAnyway', labelSelector: {} }];

/** The allowed node with the fewest Pods that the new Pod's spread rule counts. */
export const chooseNode = (
  s: ClusterState,
  name: string,
  nodes: readonly string[],
  pods: readonly Placed[],
): string | undefined => {
  const member = s.observed.members.find((member) => member.name === name);
  if (member === undefined) return nodes[0];
  const template = { metadata: {}, spec: { containers: [], topologySpreadConstraints: SPREAD } };
  const { spec } = joiningSpec(s, { ...member, spec: { ...member.spec, template } }).template;
  const selector = spec.topologySpreadConstraints?.[0]?.labelSelector ?? {};
  const load = (node: string): number =>
    pods.filter((pod) => pod.node === node && matchesSelector({ [LABELS.member]: pod.member }, selector)).length;
  return nodes.filter((node) => mayRunOn(spec, { metadata: { name: node } })).toSorted((a, b) => load(a) - load(b))[0];
};

/** Whether `size` of these members can be chosen so that no node has a majority of them. */
const canAvoidMajority = (members: readonly Placed[], size: number): boolean =>
  [...Map.groupBy(members, ({ node }) => node).values()].reduce(
    (sum, { length }) => sum + Math.min(length, Math.floor(size / 2)),
    0,
  ) >= size;

/** Whether this removal makes it inevitable that one node has a majority. Members that are down leave regardless. */
export const forcesMajority = (s: ClusterState, leaving: string): boolean => {
  const size = desiredSize(s);
  const members = s.occupied.map(({ member, pod }) => ({ member: member.name, node: pod?.node }));
  const staying = members.filter(({ member }) => member !== leaving);
  return (
    s.occupied.every(({ serving, identity }) => serving && identity.is === 'verified') &&
    canAvoidMajority(members, size) &&
    !canAvoidMajority(staying, size)
  );
};
