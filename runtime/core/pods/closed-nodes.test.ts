import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Node, PodSpec, TopologySpreadConstraint } from 'kubernetes-types/core/v1.js';
import { closedNodes, type Placement } from './closed-nodes.ts';

const node = (name: string, zone: string, unschedulable = false): Node => ({
  metadata: { name, labels: { host: name, zone } },
  spec: { unschedulable },
});

/** The member runs on the cordoned node a1, and the two others on b1 and c1. */
const [a1, b1, c1] = [node('a1', 'a', true), node('b1', 'b'), node('c1', 'c')];
const [a2, b2] = [node('a2', 'a'), node('b2', 'b')];
const labelSelector = { matchLabels: { app: 'etcd' } };

const apart = (topologyKey: string, selector = labelSelector): Partial<PodSpec> => ({
  affinity: {
    podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [{ topologyKey, labelSelector: selector }] },
  },
});

const spread = (more: Partial<TopologySpreadConstraint> = {}): Partial<PodSpec> => ({
  topologySpreadConstraints: [
    { topologyKey: 'zone', maxSkew: 1, whenUnsatisfiable: 'DoNotSchedule', labelSelector, ...more },
  ],
});

const CASES: readonly (readonly [string, boolean, Partial<PodSpec>, Partial<Placement>?])[] = [
  ['a volume that any node can mount', false, {}],
  ['a local volume', true, {}, { volumes: [{ nodes: [a1] }] }],
  ['a zonal volume and another node in its zone', false, {}, { nodes: [a1, a2], volumes: [{ nodes: [a1, a2] }] }],
  ['a node selector for that node', true, { nodeSelector: { zone: 'a' } }],
  ['a node selector for nodes that an autoscaler may add', false, { nodeSelector: { zone: 'd' } }],
  ['anti-affinity by host', true, apart('host')],
  ['anti-affinity by host and a spare node', false, apart('host'), { nodes: [a1, b1, b2, c1] }],
  ['anti-affinity by zone and a spare node in another zone', true, apart('zone'), { nodes: [a1, b1, b2, c1] }],
  ['anti-affinity to other Pods', false, apart('host', { matchLabels: { app: 'web' } })],
  ['a strict spread', true, spread()],
  ['a spread that allows a greater skew', false, spread({ maxSkew: 2 })],
  ['a spread that is only preferred', false, spread({ whenUnsatisfiable: 'ScheduleAnyway' })],
  ['a spread that ignores closed nodes', false, spread({ nodeTaintsPolicy: 'Honor' })],
];

for (const [what, waits, pod, more] of CASES) {
  test(`a Pod with ${what} ${waits ? 'waits' : 'does not wait'} for a cordoned node`, () => {
    const placement = { labels: { app: 'etcd' }, nodes: [a1, b1, c1], volumes: [], neighbours: ['b1', 'c1'], ...more };
    assert.equal(
      closedNodes({ ...placement, pod: { containers: [], ...pod } }),
      waits ? 'node a1 is cordoned, and no other node can take the Pod' : undefined,
    );
  });
}
