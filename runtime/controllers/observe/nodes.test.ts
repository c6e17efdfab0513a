import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Node, NodeSelectorTerm, PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore, type Obj } from '../../../test/tools/fakes/fake-kube-store.ts';
import type { ObservedNode } from '../../core/cluster/observed.ts';
import { placementConflict } from '../../core/pods/scheduling.ts';
import { KubeError, resources, type Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { nodesOfVolume, observedNode, observeNodeByName, observeVolumeNode, trimNode } from './nodes.ts';

const SINCE = '2030-01-01T00:00:00Z';
const { signal } = new AbortController();

const node = (name: string, ready: string | undefined, more: { labels?: object; taints?: object[] } = {}) => ({
  metadata: { name, labels: { 'kubernetes.io/hostname': name, ...more.labels } },
  spec: more.taints === undefined ? {} : { taints: more.taints },
  status: {
    images: [{ names: ['quay.io/coreos/etcd:v3.6.16'] }],
    conditions: [
      { type: 'MemoryPressure', status: 'False', lastTransitionTime: '2029-01-01T00:00:00Z' },
      ...(ready === undefined ? [] : [{ type: 'Ready', status: ready, lastTransitionTime: SINCE }]),
    ],
  },
});
const outOfService = { key: 'node.kubernetes.io/out-of-service', value: 'nodeshutdown', effect: 'NoExecute' };
const unreachable = { key: 'node.kubernetes.io/unreachable', effect: 'NoExecute' };
const notReady = { is: 'notReady', since: Date.parse(SINCE) } as const;

const stored = (object: object): Stored<Node> => object as Stored<Node>;

describe('a node', () => {
  for (const [what, object, observed] of [
    [
      'is ready if its Ready condition is true, regardless of taints',
      node('n1', 'True', { taints: [outOfService] }),
      { is: 'ready' },
    ],
    [
      'that is unreachable is not ready since its last transition',
      node('n1', 'Unknown', { taints: [unreachable] }),
      notReady,
    ],
    [
      "with an autoscaler's taint is being drained",
      node('n1', 'True', { taints: [{ key: 'karpenter.sh/disrupted', effect: 'NoSchedule' }] }),
      { is: 'ready', cordoned: true },
    ],
    ['is not ready if its kubelet reports so', node('n1', 'False'), notReady],
    [
      'with the out-of-service taint is out of service',
      node('n1', 'Unknown', { taints: [unreachable, outOfService] }),
      { is: 'outOfService' },
    ],
    ['that has never reported has no known state', node('n1', undefined), undefined],
  ] as const) {
    test(what, () => {
      assert.deepEqual(observedNode(stored(object)), observed);
      const trimmed = stored(
        structuredClone({ ...object, metadata: { ...object.metadata, uid: 'u', resourceVersion: '1' } }),
      );
      trimNode(trimmed);
      assert.deepEqual(observedNode(trimmed), observed, 'trimming keeps every field that the controller reads');
      assert.equal(JSON.stringify(trimmed).includes('quay.io'), false, 'trimming removes the list of images');
    });
  }
});

type Options = { nodes?: object[]; terms?: NodeSelectorTerm[] | undefined; pinned?: boolean; source?: object };
const contextFor = (options: Options = {}) => {
  const store = fakeKubeStore();
  for (const node of options.nodes ?? []) store.put(resources.nodes, node as Obj);
  if (options.pinned !== false) {
    store.put(resources.persistentvolumes, {
      metadata: { name: 'pv-1' },
      spec: {
        ...options.source,
        ...(options.terms === undefined ? {} : { nodeAffinity: { required: { nodeSelectorTerms: options.terms } } }),
      },
    } as unknown as Obj);
  }
  const { kube } = kubeInProcess(store);
  // An empty cache.
  return { kube, caches: { nodes: { get: () => undefined } } } as unknown as ControllerContext;
};
const pvc = {
  metadata: { name: 'demo-0-aaaaa' },
  spec: { volumeName: 'pv-1' },
} as Stored<PersistentVolumeClaim>;
const on = (...values: string[]): NodeSelectorTerm => ({
  matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values }],
});

describe('the nodes that can mount a volume', () => {
  const cases: [string, Options, string, ObservedNode, object?][] = [
    [
      'a local volume has the state of its node',
      { nodes: [node('n1', 'Unknown'), node('n2', 'True')], terms: [on('n1')] },
      'node n1',
      notReady,
      { nodeName: 'n1' },
    ],
    [
      'the node of a local volume is gone once it is deleted',
      { nodes: [node('n2', 'True')], terms: [on('n1')] },
      'node n1',
      { is: 'gone' },
    ],
    [
      'one ready node out of several is enough',
      { nodes: [node('n1', 'Unknown'), node('n2', 'True')], terms: [on('n1', 'n2')] },
      'node n1, n2',
      { is: 'ready' },
    ],
    [
      'one matching term out of several is enough',
      { nodes: [node('n1', 'Unknown'), node('n2', 'True')], terms: [on('n1'), on('n2')] },
      'node n1, n2',
      { is: 'ready' },
    ],
    [
      'a zone has the state of its healthiest node',
      {
        nodes: [
          node('n1', 'Unknown', { labels: { zone: 'a' }, taints: [outOfService] }),
          node('n2', 'Unknown', { labels: { zone: 'a' } }),
          node('n3', 'True', { labels: { zone: 'b' } }),
        ],
        terms: [{ matchExpressions: [{ key: 'zone', operator: 'In', values: ['a'] }] }],
      },
      'node a',
      notReady,
      { isZonal: true },
    ],
    [
      'a volume without node affinity can be mounted anywhere',
      { nodes: [node('n1', 'Unknown')], terms: undefined },
      'any node',
      { is: 'ready' },
    ],
  ];
  for (const [what, options, name, home, single] of cases) {
    test(what, async () => {
      const found = await observeVolumeNode(contextFor(options), pvc, signal);
      assert.deepEqual(found, { known: true, value: { name, node: home, ...single } });
    });
  }

  const unknownCases: [string, Options][] = [
    [
      'an affinity that cannot be expressed as a selector',
      { nodes: [], terms: [{ matchExpressions: [{ key: 'gen', operator: 'Gt', values: ['3'] }] }] },
    ],
    ['a term that matches nothing', { nodes: [], terms: [{}] }],
    ['a node that has never reported', { nodes: [node('n1', undefined)], terms: [on('n1')] }],
    ['a missing PersistentVolume', { pinned: false }],
    [
      'a zone that currently has no nodes',
      {
        nodes: [node('n1', 'True', { labels: { 'topology.kubernetes.io/zone': 'b' } })],
        terms: [{ matchExpressions: [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: ['a'] }] }],
      },
    ],
    ...['csi.hetzner.cloud/location', 'example.com/rack', 'example.com/node-pool'].map((key): [string, Options] => [
      `no node that has ${key}`,
      { terms: [{ matchExpressions: [{ key, operator: 'In', values: ['a'] }] }] },
    ]),
  ];
  for (const [what, options] of unknownCases) {
    test(`are unknown, rather than gone, with ${what}`, async () => {
      const found = await observeVolumeNode(contextFor(options), pvc, signal);
      assert.equal(found?.known, false);
    });
  }

  test('are gone only if a label names the node', async () => {
    for (const key of [
      'topology.topolvm.io/node',
      'topology.localdisk.csi.acstor.io/node',
      'topology.carina.storage.io/node',
      'openebs.io/nodename',
      'openebs.io/nodeid',
      'linbit.com/hostname',
    ]) {
      const matchExpressions = [key, 'topology.kubernetes.io/zone'].map((label) => ({
        key: label,
        operator: 'In',
        values: ['a'],
      }));
      const found = await observeVolumeNode(contextFor({ terms: [{ matchExpressions }] }), pvc, signal);
      assert.deepEqual(found?.known && found.value.node, { is: 'gone' }, key);
    }
  });

  test('are gone whatever the label is called if the volume is a path on the node', async () => {
    for (const source of [{ local: { path: '/data' } }, { hostPath: { path: '/data' } }]) {
      const observe = (key: string) => {
        const terms = [{ matchExpressions: [{ key, operator: 'In', values: ['a'] }] }];
        return observeVolumeNode(contextFor({ source, terms }), pvc, signal);
      };
      const found = await observe('example.com/machine-serial');
      assert.deepEqual(found?.known && found.value.node, { is: 'gone' });
      // The path may be a file system that all nodes of the zone mount.
      assert.equal((await observe('topology.kubernetes.io/zone'))?.known, false);
    }
  });

  test('may include a future node in the second zone of a regional volume', async () => {
    const key = 'topology.kubernetes.io/zone';
    const conflict = async (...values: string[]): Promise<string | undefined> => {
      const nodes = [node('n1', 'True', { labels: { [key]: 'a' } })];
      const { kube } = contextFor({ nodes, terms: [{ matchExpressions: [{ key, operator: 'In', values }] }] });
      const found = await nodesOfVolume(kube, 'pv-1', signal);
      assert.ok(found.known && found.value !== undefined);
      return placementConflict({ containers: [], nodeSelector: { [key]: 'b' } }, found.value);
    };
    assert.match((await conflict('a')) ?? '', /in a zone/);
    assert.equal(await conflict('a', 'b'), undefined);
  });

  test('are unknown while the API server does not respond', async () => {
    const ctx = contextFor({ terms: [on('n1')] });
    const list = async (): Promise<never> => {
      throw new KubeError('Timeout', 'list nodes: Timeout');
    };
    const found = await observeVolumeNode({ ...ctx, kube: { ...ctx.kube, list } }, pvc, signal);
    assert.deepEqual(found, { known: false, why: 'list nodes: Timeout' });
  });

  test('are not looked up before the volume is bound', async () => {
    assert.equal(await observeVolumeNode(contextFor(), { ...pvc, spec: {} }, signal), undefined);
  });

  test('are limited to the node selected by the scheduler while the volume is being provisioned', async () => {
    const annotations = { 'volume.kubernetes.io/selected-node': 'n1' };
    const unbound = { ...pvc, metadata: { ...pvc.metadata, annotations }, spec: {} };
    const ctx = contextFor({ nodes: [node('n1', 'Unknown'), node('n2', 'True')] });
    assert.deepEqual(await observeVolumeNode(ctx, unbound, signal), {
      known: true,
      value: { name: 'node n1', nodeName: 'n1', node: notReady },
    });
  });
});

describe('the node of a Pod', () => {
  test('is gone only if the API server confirms it, because a Pod can reach the cache before its new node', async () => {
    const ctx = contextFor({ nodes: [node('n1', 'True')] });
    assert.deepEqual(await observeNodeByName(ctx, 'n1', signal), { is: 'ready' });
    assert.deepEqual(await observeNodeByName(ctx, 'n2', signal), { is: 'gone' });
    const get = async (): Promise<never> => {
      throw new KubeError('Timeout', 'get nodes: Timeout');
    };
    assert.equal(await observeNodeByName({ ...ctx, kube: { ...ctx.kube, get } }, 'n2', signal), undefined);
  });
});
