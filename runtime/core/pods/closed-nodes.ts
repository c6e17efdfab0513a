/** Finds out whether a Pod has to wait for a node that takes no new Pods at present. */
import type { Node, PodSpec, TopologySpreadConstraint } from 'kubernetes-types/core/v1.js';
import { matchesSelector, type Selector } from '../../../api/selectors.ts';
import { closingTaint, isSchedulable, mayRunOn, type VolumeNodes } from './scheduling.ts';

export type Placement = {
  readonly pod: PodSpec;
  /** The labels of a member's Pod, by which the Pod's constraints may select the other members. */
  readonly labels: Readonly<Record<string, string>>;
  readonly nodes: readonly Node[];
  /** The Pod's volumes that not every node can mount. */
  readonly volumes: readonly Pick<VolumeNodes, 'nodes'>[];
  /** The node of each member that keeps running. */
  readonly neighbours: readonly string[];
};

const MAX_NAMED_NODES = 3;

const nameOf = ({ metadata }: Node): string => metadata?.name ?? '';

const selectsMembers = ({ labels }: Placement, { labelSelector }: { readonly labelSelector?: Selector }): boolean =>
  labelSelector !== undefined && matchesSelector(labels, labelSelector);

/** For each value of the label among these nodes, how many other members run there. */
const countMembers = (
  { neighbours }: Placement,
  nodes: readonly Node[],
  key: string,
): Map<string | undefined, number> => {
  const counts = new Map<string | undefined, number>();
  for (const node of nodes) {
    const domain = node.metadata?.labels?.[key];
    const members = neighbours.filter((name) => name === nameOf(node)).length;
    if (domain !== undefined) counts.set(domain, (counts.get(domain) ?? 0) + members);
  }
  return counts;
};

/** By default, a node that takes no Pods still counts as a domain, and so limits how many the others may have. */
const maxMembers = (placement: Placement, allowed: readonly Node[], constraint: TopologySpreadConstraint): number => {
  const { topologyKey, maxSkew, nodeTaintsPolicy } = constraint;
  const domains = nodeTaintsPolicy === 'Honor' ? allowed.filter((node) => isSchedulable(placement.pod, node)) : allowed;
  return Math.min(...countMembers(placement, domains, topologyKey).values()) + maxSkew;
};

/** The nodes that satisfy the Pod's hard constraints, as far as the other members and its volumes decide that. */
const suitableNodes = (placement: Placement): readonly Node[] => {
  const { pod, nodes, volumes } = placement;
  const allowed = nodes.filter((node) => mayRunOn(pod, node));
  const apart = pod.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const spread = pod.topologySpreadConstraints?.filter((rule) => rule.whenUnsatisfiable === 'DoNotSchedule') ?? [];
  const limits = [
    ...apart.map((term) => ({ ...term, max: 1 })),
    ...spread.map((constraint) => ({ ...constraint, max: maxMembers(placement, allowed, constraint) })),
  ]
    .filter((limit) => selectsMembers(placement, limit))
    .map(({ topologyKey, max }) => ({ topologyKey, max, counts: countMembers(placement, nodes, topologyKey) }));
  return allowed.filter(
    (node) =>
      volumes.every((volume) => volume.nodes.some((mounting) => nameOf(mounting) === nameOf(node))) &&
      limits.every(({ topologyKey, max, counts }) => (counts.get(node.metadata?.labels?.[topologyKey]) ?? 0) < max),
  );
};

const describeClosure = (pod: PodSpec, node: Node): string =>
  node.spec?.unschedulable === true
    ? `node ${nameOf(node)} is cordoned`
    : `node ${nameOf(node)} has the taint ${closingTaint(pod, node)?.key}`;

/**
 * Why every node that suits the Pod is closed to it, by a cordon or a taint that comes and goes. Undefined if one is open,
 * and also if none suits it, because an autoscaler adds such a node only once the Pod exists.
 */
export const closedNodes = (placement: Placement): string | undefined => {
  const { pod } = placement;
  const suitable = suitableNodes(placement);
  if (suitable.length === 0 || suitable.some((node) => isSchedulable(pod, node))) return undefined;
  const causes = suitable.map((node) => describeClosure(pod, node)).toSorted();
  return `${causes.slice(0, MAX_NAMED_NODES).join(', ')}, and no other node can take the Pod`;
};
