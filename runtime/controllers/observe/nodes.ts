/** Determines whether a Pod's node, or any node that can mount a volume, is available or may come back. */

import type {
  Node,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PersistentVolume,
  PersistentVolumeClaim,
} from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedNode, ObservedVolumeNode } from '../../core/cluster/observed.ts';
import { TOPOLOGY_KEYS } from '../../core/placement/domains.ts';
import { isDrainTaint, isNodeKey, isTopologyKey, type VolumeNodes } from '../../core/pods/scheduling.ts';
import { type Kube, resources, type Stored } from '../../ports/kube.ts';
import type { Cache, ControllerContext } from '../context.ts';

export type NodeContext = Pick<ControllerContext, 'kube'> & {
  readonly caches: { readonly nodes: Pick<Cache<Node>, 'get'> };
};

/** Set by the scheduler on an unprovisioned volume to name the node on which its Pod must run. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** Keeps only the Ready condition and the size of a Node's status, which can list 50 images. */
const trimStatus = (node: Stored<Node>): void => {
  delete node.metadata.managedFields;
  const { conditions, allocatable: { cpu, memory } = {} } = node.status ?? {};
  const ready = conditions?.filter(({ type }) => type === 'Ready');
  Object.assign(node, { status: { conditions: ready, allocatable: omitUndefined({ cpu, memory }) } });
};

/** Strips the fields that the controller does not read from a cached Node. */
export const trimNode = (node: Stored<Node>): void => {
  const { name, uid, resourceVersion, labels } = node.metadata;
  trimStatus(node);
  Object.assign(node, {
    metadata: { name, uid, resourceVersion, labels },
    spec: { taints: node.spec?.taints, unschedulable: node.spec?.unschedulable },
  });
};

export const readZone = (node: Node | undefined): string | undefined =>
  node?.metadata?.labels?.[TOPOLOGY_KEYS.zone] || undefined;

/** Whether the node is cordoned, or tainted by an autoscaler that is about to remove it. */
export const isDraining = ({ spec }: Node): boolean =>
  spec?.unschedulable === true || spec?.taints?.some(isDrainTaint) === true;

/** Returns undefined if the node's kubelet has never reported. */
export const observedNode = (node: Node): ObservedNode | undefined => {
  const { spec, status } = node;
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined) return undefined;
  if (ready.status === 'True') return isDraining(node) ? { is: 'ready', cordoned: true } : { is: 'ready' };
  if (spec?.taints?.some(({ key }) => key === OUT_OF_SERVICE) === true) return { is: 'outOfService' };
  const since = Date.parse(ready.lastTransitionTime ?? '');
  return Number.isNaN(since) ? undefined : { is: 'notReady', since };
};

/**
 * Returns the state of a node. A Pod can reach the cache before its new node does, so a node that is missing from the
 * cache counts as gone only if the API server confirms it.
 */
export const observeNodeByName = async (
  ctx: NodeContext,
  name: string,
  signal: AbortSignal,
): Promise<ObservedNode | undefined> => {
  const cached = ctx.caches.nodes.get('', name);
  if (cached !== undefined) return observedNode(cached);
  try {
    const found = await ctx.kube.get({ resource: resources.nodes, name }, { signal });
    return found === undefined ? { is: 'gone' } : observedNode(found);
  } catch {
    return undefined;
  }
};

/** Converts a requirement to a label selector, or returns undefined if it cannot be expressed as one. */
const toLabelSelector = ({ key, operator, values = [] }: NodeSelectorRequirement): string | undefined => {
  switch (operator) {
    case 'In':
      return values.length === 1 ? `${key}=${values[0]}` : `${key} in (${values.join(',')})`;
    case 'NotIn':
      return `${key} notin (${values.join(',')})`;
    case 'Exists':
      return key;
    case 'DoesNotExist':
      return `!${key}`;
    default:
      return undefined;
  }
};

type Selection = {
  readonly labelSelector?: string;
  readonly fieldSelector?: string;
  readonly name: string;
};

/** A `local` or `hostPath` volume is on a node's own disk, whichever label its provisioner uses to find that node. */
const namesNodes = (
  { spec }: PersistentVolume,
  { matchExpressions = [], matchFields = [] }: NodeSelectorTerm,
): boolean => {
  const isOnNode = (spec?.local ?? spec?.hostPath) !== undefined;
  const namesNode = (key: string): boolean => isNodeKey(key) || (isOnNode && !isTopologyKey(key));
  return matchFields.length > 0 || matchExpressions.some(({ key, operator }) => operator === 'In' && namesNode(key));
};

/** Converts a term to the selectors of a list request, or returns undefined if the API server cannot select by it. */
const toSelection = ({ matchExpressions = [], matchFields = [] }: NodeSelectorTerm): Selection | undefined => {
  // A term without any requirement matches no node.
  if (matchExpressions.length + matchFields.length === 0) return undefined;
  const selectors = matchExpressions.map(toLabelSelector);
  const fields = matchFields.map((field) =>
    field.operator === 'In' && field.values?.length === 1 ? field : undefined,
  );
  if (selectors.includes(undefined) || fields.includes(undefined)) return undefined;
  const names = [...matchExpressions, ...matchFields].flatMap(({ values = [] }) => values);
  return {
    ...(selectors.length === 0 ? {} : { labelSelector: selectors.join(',') }),
    ...(fields.length === 0
      ? {}
      : { fieldSelector: fields.map((field) => `${field?.key}=${field?.values?.[0]}`).join(',') }),
    name: names.length === 0 ? selectors.join(',') : names.join(', '),
  };
};

/**
 * Picks the node that is most likely to be usable soon. Among nodes that are not ready, that is the one that failed
 * last.
 */
const pickHealthiestNode = (nodes: readonly ObservedNode[]): ObservedNode =>
  nodes.find(({ is }) => is === 'ready') ??
  nodes
    .filter((node) => node.is === 'notReady')
    .toSorted((a, b) => b.since - a.since)
    .at(0) ??
  nodes.find(({ is }) => is === 'outOfService') ?? { is: 'gone' };

/**
 * Lists the nodes that can mount a PersistentVolume, or returns undefined if every node can. The list comes from the
 * API server because a node that the cache still lacks would count as gone. `names` is for messages.
 */
export const nodesOfVolume = async (
  kube: Kube,
  name: string,
  signal: AbortSignal,
): Promise<Fact<(VolumeNodes & { readonly names: string }) | undefined>> => {
  const volume = await kube.get<PersistentVolume>({ resource: resources.persistentvolumes, name }, { signal });
  if (volume === undefined) return unknown(`PersistentVolume ${name} does not exist`);
  const terms = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms;
  if (terms === undefined) return known(undefined);
  const selections = terms.map(toSelection);
  const nodes: Node[] = [];
  for (const selection of selections) {
    if (selection === undefined) return unknown(`the node affinity of PersistentVolume ${name} cannot be evaluated`);
    const { labelSelector, fieldSelector } = selection;
    const listed = await kube.list<Node>(resources.nodes, { labelSelector, fieldSelector, signal, trim: trimStatus });
    nodes.push(...listed.items);
  }
  const names = selections.map((selection) => selection?.name).join(', ');
  const isZonal = !terms.every((term) => namesNodes(volume, term));
  const hasNoNode = ({ key, operator, values = [] }: NodeSelectorRequirement): boolean =>
    operator === 'In' && values.some((value) => !nodes.some(({ metadata }) => metadata?.labels?.[key] === value));
  const hasEmptyArea = isZonal && terms.some(({ matchExpressions = [] }) => matchExpressions.some(hasNoNode));
  return known({ nodes, names, isZonal, hasEmptyArea });
};

/** Memoized by the cached object, so that a cluster in steady state costs no request. */
const localVolumes = new WeakMap<PersistentVolumeClaim, boolean>();

/** Whether a bound volume exists on particular nodes only, so that it is lost with them. */
export const isLocalVolume = async (
  kube: Kube,
  claim: PersistentVolumeClaim,
  signal: AbortSignal,
): Promise<Fact<boolean>> => {
  const memoized = localVolumes.get(claim);
  if (memoized !== undefined) return known(memoized);
  const name = claim.spec?.volumeName ?? '';
  if (name === '') return unknown('the volume is not bound');
  try {
    const volume = await kube.get<PersistentVolume>({ resource: resources.persistentvolumes, name }, { signal });
    if (volume === undefined) return unknown(`PersistentVolume ${name} does not exist`);
    const isLocal =
      volume.spec?.nodeAffinity?.required?.nodeSelectorTerms.every((term) => namesNodes(volume, term)) === true;
    localVolumes.set(claim, isLocal);
    return known(isLocal);
  } catch (error) {
    return unknownFromError(error);
  }
};

/**
 * Finds the node that can mount a volume. It queries the API server rather than the cache, because the result may lead
 * the controller to abandon the volume.
 */
export const observeVolumeNode = async (
  ctx: ControllerContext,
  { metadata, spec }: Stored<PersistentVolumeClaim>,
  signal: AbortSignal,
): Promise<Fact<ObservedVolumeNode> | undefined> => {
  const name = spec?.volumeName;
  if (name === undefined || name === '') {
    const selected = metadata.annotations?.[SELECTED_NODE];
    const node = selected === undefined ? undefined : await observeNodeByName(ctx, selected, signal);
    return node === undefined ? undefined : known({ name: `node ${selected}`, nodeName: selected, node });
  }
  try {
    const found = await nodesOfVolume(ctx.kube, name, signal);
    if (!found.known) return found;
    if (found.value === undefined) return known({ name: 'any node', node: { is: 'ready' } });
    const { nodes, isZonal, names } = found.value;
    const unreported = nodes.find((node) => observedNode(node) === undefined);
    if (unreported !== undefined) return unknown(`node ${unreported.metadata?.name} has not reported its status yet`);
    // The zone's only node may be in the middle of being replaced. The volume still exists, and the next node can mount
    // it.
    if (nodes.length === 0 && isZonal) {
      return unknown(`there is no node in ${names}, where PersistentVolume ${name} can be mounted`);
    }
    const nodeName = nodes.length === 1 ? nodes[0]?.metadata?.name : undefined;
    return known({
      name: `node ${names}`,
      ...omitUndefined({ nodeName, isZonal: isZonal || undefined }),
      node: pickHealthiestNode(nodes.flatMap((node) => observedNode(node) ?? [])),
    });
  } catch (error) {
    return unknownFromError(error);
  }
};
