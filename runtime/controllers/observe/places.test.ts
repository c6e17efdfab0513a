import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { Node, PodSpec } from 'kubernetes-types/core/v1.js';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { createObjectStore } from '../../adapters/kube/object-store.ts';
import { TOPOLOGY_KEYS } from '../../core/placement/domains.ts';
import { trimNode } from './nodes.ts';
import { observePlaces } from './places.ts';

const createNodes = () => {
  const cache = createObjectStore<Node>(fakeClock(0), undefined, assert.ifError);
  let version = 0;
  const put = (name: string, labels: Record<string, string>, spec: Node['spec'] = {}, status = 'True'): void => {
    version += 1;
    const node = {
      metadata: { name, uid: name, resourceVersion: `${version}`, labels },
      spec,
      status: { conditions: [{ type: 'Ready', status, lastHeartbeatTime: `${version}` }] },
    } as Parameters<typeof trimNode>[0];
    trimNode(node);
    cache.put(node);
  };
  return { cache, put };
};

it('a place respects selectors, affinity, taints, cordons and readiness', () => {
  const { cache, put } = createNodes();
  const pool = { pool: 'etcd' };
  const tainted = (key: string, effect = 'NoSchedule') => ({ taints: [{ key, effect }] });
  put('plain', pool);
  put('tolerated', pool, tainted('dedicated'));
  put('soft', pool, tainted('gpu', 'PreferNoSchedule'));
  put('other-pool', {});
  put('spot', { ...pool, spot: 'true' });
  put('cordoned', pool, { unschedulable: true });
  put('down', pool, {}, 'False');
  for (const key of ['gpu', 'node.kubernetes.io/disk-pressure', 'karpenter.sh/disrupted']) put(key, pool, tainted(key));
  const nodeSelectorTerms = [{ matchExpressions: [{ key: 'spot', operator: 'DoesNotExist' }] }];
  const places = observePlaces(cache, {
    containers: [],
    nodeSelector: pool,
    tolerations: [{ key: 'dedicated', operator: 'Exists' }],
    affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
  });
  assert.deepEqual(
    places?.flatMap(({ node, available }) => (available ? [node] : [])),
    ['plain', 'soft', 'tolerated'],
  );
});

it('5,000 nodes give a small sample, which is kept until a node changes in a way that matters', () => {
  const { cache, put } = createNodes();
  const zone = (index: number) => ({ [TOPOLOGY_KEYS.zone]: `z${index}` });
  for (let index = 0; index < 5_000; index++) put(`n${index}`, zone(index % 3));
  const pod: PodSpec = { containers: [] };
  const first = observePlaces(cache, pod);
  assert.equal(first?.length, 48);
  put('n0', zone(0));
  assert.equal(observePlaces(cache, pod), first);
  put('n0', zone(3), { unschedulable: true });
  assert.deepEqual(observePlaces(cache, pod)?.[0], { node: 'n0', zone: 'z3', available: false });
});
