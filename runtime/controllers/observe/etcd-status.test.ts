import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeClock } from '../../../test/fakes/fake-clock.ts';
import type { EtcdCall } from '../../ports/etcd.ts';
import type { ControllerContext } from '../context.ts';
import { createProcessState } from '../process-state.ts';
import { probeMember } from './etcd-status.ts';

/** The deadlines of two polls of a member that does not respond, once this many clusters have responded. */
const deadlines = async (clusters: number, ready = true) => {
  const status = test.mock.fn((_: EtcdCall) => Promise.reject(new Error('no response')));
  const ctx = {
    clientFactory: { loginNumber: () => 0, probeTls: async () => undefined, client: () => ({ status }) },
    probe: { metrics: async () => ({}) },
    clock: fakeClock(),
    state: {
      ...createProcessState(),
      lastSeen: new Map(Array.from({ length: clusters }, (_, n) => [`shop/c${n}`, {}])),
    },
  } as unknown as ControllerContext;
  const member = { pod: { name: 'c0-0', ip: '127.0.0.1', config: '' }, container: 'etcd', deleting: false, ready };
  for (const _ of [1, 2])
    await probeMember(ctx, { namespace: 'shop', name: 'c0' }, member, new AbortController().signal);
  return status.mock.calls.map(({ arguments: [call] }) => call.deadlineMs);
};

test('a ready member gets a longer deadline once, on first contact or in a large fleet', async () => {
  assert.deepEqual(await deadlines(0), [5_000, 1_000]);
  assert.deepEqual(await deadlines(100), [1_000, 1_000]);
  assert.deepEqual(await deadlines(1_000), [5_000, 1_000]);
  assert.deepEqual(await deadlines(1_000, false), [1_000, 1_000]);
});
