import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { type EtcdCall, EtcdError } from '../../ports/etcd.ts';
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
  const member = {
    pod: { name: 'c0-0', ip: '127.0.0.1', config: '' },
    container: 'etcd',
    deleting: false,
    ready,
    node: 'node',
    isNodeUnavailable: false,
  };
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

/** Returns a function that probes a new member on a node that is not ready, and returns the deadline that it got. */
const onUnavailableNodes = () => {
  const clock = fakeClock();
  const state = createProcessState();
  let members = 0;
  const probe = async (node: string, { responds = false, ready = false } = {}): Promise<number | undefined> => {
    const timeout = new EtcdError({
      reason: 'Timeout',
      operation: 'status',
      url: '',
      detail: '',
      mayHaveHappened: false,
    });
    const status = test.mock.fn((_: EtcdCall) =>
      responds ? Promise.resolve({ raftIndex: 1n, raftAppliedIndex: 1n }) : Promise.reject(timeout),
    );
    const clientFactory = { loginNumber: () => 0, probeTls: async () => undefined, client: () => ({ status }) };
    const pod = { name: `c${++members}`, ip: '127.0.0.1' };
    await probeMember(
      { clientFactory, clock, state } as unknown as ControllerContext,
      { namespace: 'shop', name: pod.name },
      {
        pod,
        container: pod.name,
        deleting: false,
        ready,
        node: node ?? 'available',
        isNodeUnavailable: node !== undefined,
      },
      new AbortController().signal,
    );
    return status.mock.calls[0]?.arguments[0].deadlineMs;
  };
  return { clock, probe };
};

test('a lost node costs one full timeout every 15 seconds, however many clusters have a member on it', async () => {
  const { clock, probe } = onUnavailableNodes();
  assert.deepEqual([await probe('a'), await probe('a'), await probe('b')], [1_000, 150, 1_000]);
  assert.equal(await probe('a', { ready: true }), 5_000, 'the budget depends on whether a ready member responds');
  await clock.advance(14_000);
  assert.equal(await probe('a'), 150);
  await clock.advance(1_000);
  assert.deepEqual([await probe('a'), await probe('a')], [1_000, 150]);
});

test('members keep their full deadline on a node where only the kubelet has failed', async () => {
  const { probe } = onUnavailableNodes();
  await probe('a');
  await probe('a', { responds: true });
  assert.deepEqual([await probe('a'), await probe('a')], [1_000, 1_000]);
});
