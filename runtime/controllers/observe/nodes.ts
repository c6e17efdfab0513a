/** Determines whether a Pod's node, or any node that can mount a volume, is available or may come back. */

import type {
  Node,
  NodeSelectorRequirement,
  NodeSelectorTerm,
  PersistentVolume,
  PersistentVolumeClaim,
} from 'kubernetes-types/core/v1.js';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedNode, ObservedVolumeNode } from '../../core/cluster/observed.ts';
import { isTopologyKey, type VolumeNodes } from '../../core/pods/scheduling.ts';
import { type Kube, resources, type Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';

export type NodeContext = Pick<ControllerContext, 'kube'> & {
  readonly caches: Pick<ControllerContext['caches'], 'nodes'>;
};

/** Set by the scheduler on an unprovisioned volume to name the node on which its Pod must run. */
export const SELECTED_NODE = 'volume.kubernetes.io/selected-node';
const OUT_OF_SERVICE = 'node.kubernetes.io/out-of-service';

/** Strips the fields that the controller does not read from a cached Node, whose status can list 50 images. */
export const trimNode = (node: Stored<Node>): void => {
  const { name, uid, resourceVersion } = node.metadata;
  const taints = node.spec?.taints?.filter(({ key }) => key === OUT_OF_SERVICE);
  const conditions = node.status?.conditions?.filter(({ type }) => type === 'Ready');
  Object.assign(node, {
    metadata: { name, uid, resourceVersion },
    spec: { taints, unschedulable: node.spec?.unschedulable },
    status: { conditions },
  });
};

/** Returns undefined if the node's kubelet has never reported. */
export const observedNode = ({ spec, status }: Node): ObservedNode | undefined => {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  if (ready === undefined) return undefined;
  if (ready.status === 'True') return spec?.unschedulable === true ? { is: 'ready', cordoned: true } : { is: 'ready' };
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
  /** True if the term selects only by zone or region, in which case another matching node may appear at any time. */
  readonly isZonal: boolean;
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
    ...(fields.length === 0 ? {} : { fieldSelector: fields.map((one) => `${one?.key}=${one?.values?.[0]}`).join(',') }),
    name: names.length === 0 ? selectors.join(',') : names.join(', '),
    isZonal: matchFields.length === 0 && matchExpressions.every(({ key }) => isTopologyKey(key)),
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
 * API server because node affinity selects by labels, which the cache strips. `names` is for messages.
 */
export const nodesOfVolume = async (
  kube: Kube,
  name: string,
  signal: AbortSignal,
): Promise<Fact<(VolumeNodes & { readonly names: string }) | undefined>> => {
  const volume = await kube.get<PersistentVolume>({ resource: resources.persistentvolumes, name }, { signal });
  if (volume === undefined) return unknown(`PersistentVolume ${name} does not exist`);
  const selections = volume.spec?.nodeAffinity?.required?.nodeSelectorTerms.map(toSelection);
  if (selections === undefined) return known(undefined);
  const nodes: Node[] = [];
  for (const selection of selections) {
    if (selection === undefined) return unknown(`the node affinity of PersistentVolume ${name} cannot be evaluated`);
    const { labelSelector, fieldSelector } = selection;
    nodes.push(...(await kube.list<Node>(resources.nodes, { labelSelector, fieldSelector, signal })).items);
  }
  const names = selections.map((one) => one?.name).join(', ');
  return known({ nodes, names, isZonal: selections.some((one) => one?.isZonal === true) });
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
      ...omitUndefined({ nodeName }),
      node: pickHealthiestNode(nodes.flatMap((node) => observedNode(node) ?? [])),
    });
  } catch (error) {
    return unknownFromError(error);
  }
};
