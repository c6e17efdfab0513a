import assert from 'node:assert/strict';
import { test } from 'node:test';
import { known } from '../../core/cluster/fact.ts';
import type { ObservedQuorum } from '../../core/cluster/observed.ts';
import type { ControllerContext } from '../context.ts';
import { listOldEndpoints } from './old-members.ts';

const CLUSTER = { namespace: 'team-a', name: 'demo' };

const endpointsFrom = (endpoints: readonly object[] | null) => {
  const quorum = { spec: { takeover: { service: 'mydb' } }, status: {} } as unknown as ObservedQuorum;
  const ctx = {
    kube: { list: async () => ({ items: [{ metadata: {}, endpoints }] }) },
    caches: { pods: { byIndex: () => [{ metadata: { name: 'demo-0-aaaaa' } }] } },
  } as unknown as ControllerContext;
  return listOldEndpoints(ctx, CLUSTER, quorum, AbortSignal.abort());
};

test('a Service without endpoints is known to have no old members', async () => {
  assert.deepEqual(await endpointsFrom(null), known([]));
});

test("the old members are the Service's endpoints, excluding this operator's Pods", async () => {
  const [old, own] = ['mydb-0', 'demo-0-aaaaa'].map((name, i) => ({
    addresses: [`10.0.0.${i}`],
    targetRef: { name },
  }));
  assert.ok(old !== undefined && own !== undefined);
  assert.deepEqual(await endpointsFrom([old, own]), known([{ name: 'mydb-0', ip: '10.0.0.0' }]));
});
