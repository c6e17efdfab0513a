/** The scheduler's hard constraints, as far as they tie a Pod to the nodes that can mount its volume. */
import type { Affinity, Node, PodAffinityTerm, PodSpec, Taint } from 'kubernetes-types/core/v1.js';
import type { EtcdMemberTemplate } from '../../../api/generated/etcdmember.gen.ts';
import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { RESIZABLE } from '../../../api/restart-part.ts';
import { matchesSelector, meetsRequirement, type Requirement, toRequirements } from '../../../api/selectors.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';

/** The labels with which Kubernetes and cloud providers name a zone or region, unlike a user's `security-zone`. */
export const isTopologyKey = (key: string): boolean =>
  /^(?:topology|failure-domain)\.[^/]+\/(?:zone|zone-id|region)$|^csi\.hetzner\.cloud\/location$/.test(key);

/**
 * Whether a label in a volume's node affinity identifies one node, as `kubernetes.io/hostname` and
 * `topology.topolvm.io/node` do. Drivers name areas in many ways, so any other label is assumed to name one, in which a
 * node that can mount the volume may appear at any time.
 */
export const isNodeKey = (key: string): boolean => /(?:^|[/.])(?:node|host)-?(?:name|id)?$/i.test(key);

/** Karpenter, before and since 1.0, and cluster-autoscaler taint a node instead of cordoning it before they drain it. */
const DRAIN_TAINTS = new Set(['karpenter.sh/disruption', 'karpenter.sh/disrupted', 'ToBeDeletedByClusterAutoscaler']);

export const isDrainTaint = ({ key }: Taint): boolean => DRAIN_TAINTS.has(key);

/** The nodes that match the node affinity of a PersistentVolume. */
export type VolumeNodes = {
  readonly nodes: readonly Node[];
  /** The affinity selects an area, such as a zone, rather than particular nodes. */
  readonly isZonal: boolean;
  /** The affinity also allows an area that has no node at present. */
  readonly hasEmptyArea?: boolean;
};

const isTolerated = ({ tolerations = [] }: PodSpec, taint: Taint): boolean =>
  tolerations.some(
    ({ key = '', operator = 'Equal', value = '', effect = '' }) =>
      (key === '' || key === taint.key) &&
      (effect === '' || effect === taint.effect) &&
      (operator !== 'Equal' || value === (taint.value ?? '')),
  );

/** Kubernetes or an autoscaler sets and removes these taints, for a drain or a node condition. */
const isTransient = (taint: Taint): boolean => taint.key.startsWith('node.kubernetes.io/') || isDrainTaint(taint);

/** The field of the Pod that excludes this node. Requirements whose key does not `count` are treated as met. */
const excludingField = (pod: PodSpec, { metadata }: Node, counts: (key: string) => boolean): string | undefined => {
  const meets = (labels: Readonly<Record<string, string>>, requirements: readonly Requirement[] = []): boolean =>
    requirements.every((requirement) => !counts(requirement.key) || meetsRequirement(labels, requirement));
  const { labels = {}, name = '' } = metadata ?? {};
  if (!meets(labels, toRequirements({ matchLabels: pod.nodeSelector }))) return 'nodeSelector';
  const terms = pod.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms;
  const isAllowed = terms?.some(
    ({ matchExpressions, matchFields }) =>
      meets(labels, matchExpressions) && meets({ 'metadata.name': name }, matchFields),
  );
  return isAllowed === false ? 'node affinity' : undefined;
};

const excludingTaint = (pod: PodSpec, { spec }: Node): Taint | undefined =>
  spec?.taints?.find((taint) => taint.effect !== 'PreferNoSchedule' && !isTransient(taint) && !isTolerated(pod, taint));

/** Whether the Pod's node selector, node affinity and tolerations allow this node. */
export const mayRunOn = (pod: PodSpec, node: Node): boolean =>
  excludingField(pod, node, () => true) === undefined && excludingTaint(pod, node) === undefined;

/** The resource of which the Pod requests more than the node has in total. A missing request defaults to the limit. */
export const exceededResource = ({ containers }: PodSpec, { status }: Node): string | undefined =>
  RESIZABLE.find((name) => {
    const amounts = containers.map(({ resources }) => resources?.requests?.[name] ?? resources?.limits?.[name] ?? '0');
    const requested = amounts.reduce((total, amount) => total + (quantityToNumber(amount) ?? 0), 0);
    return requested > (quantityToNumber(status?.allocatable?.[name] ?? '') ?? Number.POSITIVE_INFINITY);
  });

/** The taint that keeps the Pod off the node at present, including the transient ones that {@link mayRunOn} ignores. */
export const closingTaint = (pod: PodSpec, { spec }: Node): Taint | undefined =>
  spec?.taints?.find(
    (taint) => isDrainTaint(taint) || (taint.effect !== 'PreferNoSchedule' && !isTolerated(pod, taint)),
  );

/** Whether the node accepts the Pod at present, given its cordon and its taints. */
export const isSchedulable = (pod: PodSpec, node: Node): boolean =>
  node.spec?.unschedulable !== true && closingTaint(pod, node) === undefined;

/**
 * Why the Pod can never run where its volume is, or undefined if it might. Unless the volume is local to one node, an
 * autoscaler may add a node with other labels and taints, so only the zone and region are considered.
 */
export const placementConflict = (pod: PodSpec, { nodes, isZonal, hasEmptyArea }: VolumeNodes): string | undefined => {
  const [first, second] = nodes;
  if (first === undefined || hasEmptyArea === true) return undefined;
  if (isZonal || second !== undefined) {
    const fields = nodes.map((node) => excludingField(pod, node, isTopologyKey));
    return fields.includes(undefined) ? undefined : `is in a zone that the ${fields[0]} of the Pod excludes`;
  }
  const location = `is on node ${first.metadata?.name}`;
  const field = excludingField(pod, first, () => true);
  if (field !== undefined) return `${location}, which the ${field} of the Pod excludes`;
  const resource = exceededResource(pod, first);
  if (resource !== undefined) {
    const total = first.status?.allocatable?.[resource];
    return `${location}, whose allocatable ${resource} of ${total} is less than the Pod's ${resource} request`;
  }
  const taint = excludingTaint(pod, first);
  return taint === undefined ? undefined : `${location}, whose taint ${taint.key} the Pod does not tolerate`;
};

/**
 * The affinity for a seed Pod. With `WaitForFirstConsumer`, that Pod determines where the volume is provisioned, so it
 * must satisfy the member's constraints. Terms that select the cluster's own members are omitted, because those are
 * still running during seeding but are gone when the new member starts.
 */
export const seedAffinity = ({ metadata, spec }: EtcdMemberTemplate): Affinity | undefined => {
  const { nodeAffinity, podAffinity, podAntiAffinity } = spec.affinity ?? {};
  const memberLabels = { ...metadata.labels, [LABELS.role]: ROLE_VOTER };
  const aboutOthers = (terms: readonly PodAffinityTerm[] = []) => {
    const kept = terms.filter(({ labelSelector = {} }) => !matchesSelector(memberLabels, labelSelector));
    return kept.length === 0 ? undefined : { requiredDuringSchedulingIgnoredDuringExecution: kept };
  };
  const affinity = omitUndefined({
    nodeAffinity,
    podAffinity: aboutOthers(podAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
    podAntiAffinity: aboutOthers(podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution),
  });
  return Object.keys(affinity).length === 0 ? undefined : affinity;
};
