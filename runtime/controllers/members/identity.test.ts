import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StepContext } from '../writes.ts';
import { clearQuorumStatus } from './identity.ts';

test('keeps the status of a returning cluster if the API server has volumes that are missing from the cache', async () => {
  const stepCtx = {
    // Any write would throw.
    ctx: { kube: { list: async () => ({ items: [{ metadata: { name: 'demo-0-aaaaa' } }] }) } },
    observed: { namespace: 'team-a', cluster: 'demo' },
    decision: { clusterState: { quorum: { status: { returning: { members: ['demo-0'] } } } } },
    signal: new AbortController().signal,
  } as unknown as StepContext;
  assert.equal((await clearQuorumStatus(stepCtx)).was, 'requeue');
});
