import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { StepContext } from '../writes.ts';
import { createTurns } from './concurrency-limit.ts';
import { defragmentAsked } from './member.ts';

test('limits concurrent defragmentations, because each one occupies a worker', async () => {
  const answer = Promise.withResolvers<void>();
  const silent = (): void => {};
  const stepCtx = {
    ctx: {
      takeDefragTurn: createTurns(1),
      clientFactory: { client: () => ({ defragment: () => answer.promise, status: async () => ({ dbSize: 1n }) }) },
      kube: { mergePatch: async () => ({}) },
      caches: { defrags: { observe: silent } },
      clock: { now: () => 0 },
      log: { info: silent },
      announce: silent,
    },
    observed: {
      namespace: 'team-a',
      cluster: 'demo',
      members: [{ pods: [{ uid: 'a', name: 'demo-0-aaaaa', ip: '10.0.0.1' }] }],
    },
    signal: new AbortController().signal,
  } as unknown as StepContext;
  const defragment = () =>
    defragmentAsked(stepCtx, {
      do: 'DefragmentAsked',
      defrag: { name: 'weekly', uid: 'd', resourceVersion: '1', generation: 1, createdAt: 0, rule: {}, status: {} },
      target: 'demo-0',
      pod: { name: 'demo-0-aaaaa', uid: 'a' },
      inUse: 1n,
      why: '',
    });
  const first = defragment();
  assert.equal((await defragment()).was, 'early');
  answer.resolve();
  assert.equal((await first).was, 'done');
  assert.equal((await defragment()).was, 'done');
});
