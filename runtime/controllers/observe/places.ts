/** Finds the nodes on which a cluster's members may run, without scanning all nodes in every reconcile. */
import type { Node, PodSpec } from 'kubernetes-types/core/v1.js';
import { equalJson } from '../../../api/util/equal-json.ts';
import type { Place } from '../../core/cluster/observed.ts';
import { exceededResource, isSchedulable, mayRunOn } from '../../core/pods/scheduling.ts';
import type { Caches } from '../context.ts';
import { observedNode, readZone } from './nodes.ts';

/** More than a cluster has members, so the sample of a zone includes a node without a member if there is one. */
const MAX_NODES_PER_ZONE = 16;

const samplePlaces = (nodes: Caches['nodes'], pod: PodSpec): readonly Place[] => {
  const places: Place[] = [];
  const counts = new Map<string | undefined, number>();
  for (const node of nodes.list()) {
    const zone = readZone(node);
    const count = counts.get(zone);
    if (count === MAX_NODES_PER_ZONE || !mayRunOn(pod, node)) continue;
    const available =
      observedNode(node)?.is === 'ready' && isSchedulable(pod, node) && exceededResource(pod, node) === undefined;
    if (available || count === undefined) places.push({ node: node.metadata.name, zone, available });
    counts.set(zone, (count ?? 0) + Number(available));
  }
  return places.toSorted((a, b) => (a.node < b.node ? -1 : 1));
};

/** Leaves out the kubelet's heartbeats. */
const schedulingFields = (node: Node | undefined): unknown =>
  node === undefined ? undefined : [node.metadata?.labels, node.spec, node.status?.allocatable, observedNode(node)?.is];

/** Keyed by the template of a cached EtcdMember, so an entry is dropped with that object. */
type Samples = { byTemplate: WeakMap<PodSpec, readonly Place[]> };
const samplesByCache = new WeakMap<Caches['nodes'], Samples>();

const watchSamples = (nodes: Caches['nodes']): Samples => {
  const samples: Samples = { byTemplate: new WeakMap() };
  samplesByCache.set(nodes, samples);
  nodes.onChange((_, before, after) => {
    if (!equalJson(schedulingFields(before), schedulingFields(after))) samples.byTemplate = new WeakMap();
  });
  return samples;
};

export function observePlaces(nodes: Caches['nodes'], pod: PodSpec | undefined): readonly Place[] | undefined {
  if (pod === undefined) return undefined;
  const { byTemplate } = samplesByCache.get(nodes) ?? watchSamples(nodes);
  const places = byTemplate.get(pod) ?? samplePlaces(nodes, pod);
  byTemplate.set(pod, places);
  return places;
}
