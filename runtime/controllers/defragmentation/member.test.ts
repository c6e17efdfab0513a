import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StepContext } from '../writes.ts';
import { createConcurrencyLimit } from './concurrency-limit.ts';
import { defragmentOnRequest } from './member.ts';

test('limits concurrent defragmentations, because each one occupies a worker', async () => {
  const response = Promise.withResolvers<void>();
  const noop = (): void => {};
  const stepCtx = {
    ctx: {
      acquireDefragPermit: createConcurrencyLimit(1),
      clientFactory: { client: () => ({ defragment: () => response.promise, status: async () => ({ dbSize: 1n }) }) },
      kube: { mergePatch: async () => ({}) },
      caches: { defrags: { observe: noop } },
      clock: { now: () => 0 },
      log: { info: noop },
      recordEvent: noop,
    },
    observed: {
      namespace: 'team-a',
      cluster: 'demo',
      members: [{ pods: [{ uid: 'a', name: 'demo-0-aaaaa', ip: '10.0.0.1' }] }],
    },
    signal: new AbortController().signal,
  } as unknown as StepContext;
  const defragment = () =>
    defragmentOnRequest(stepCtx, {
      do: 'DefragmentAsked',
      defrag: { name: 'weekly', uid: 'd', resourceVersion: '1', generation: 1, createdAt: 0, rule: {}, status: {} },
      target: 'demo-0',
      pod: { name: 'demo-0-aaaaa', uid: 'a' },
      inUse: 1n,
      why: '',
    });
  const first = defragment();
  assert.equal((await defragment()).was, 'requeue');
  response.resolve();
  assert.equal((await first).was, 'done');
  assert.equal((await defragment()).was, 'done');
});
