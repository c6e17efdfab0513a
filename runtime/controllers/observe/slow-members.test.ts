import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { CONTAINER, LABELS } from '../../../api/names.ts';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { sleep } from '../../ports/clock.ts';
import { type EtcdCall, EtcdError, type EtcdErrorReason, type EtcdMemberClient } from '../../ports/etcd.ts';
import type { Stored } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { observe } from '../observe-cluster.ts';
import { createProcessState } from '../process-state.ts';

const podOf = (n: number): Stored<Pod> => ({
  metadata: {
    name: `demo-${n}-aaaaa`,
    namespace: 'default',
    uid: `u${n}`,
    resourceVersion: '1',
    labels: { [LABELS.cluster]: 'demo', [LABELS.member]: `demo-${n}`, [LABELS.incarnation]: 'aaaaa' },
  },
  status: {
    podIP: `10.0.0.${n}`,
    containerStatuses: [
      {
        name: CONTAINER,
        containerID: `c${n}`,
        state: { running: {} },
        ready: true,
        restartCount: 0,
        image: '',
        imageID: '',
      },
    ],
  },
});

/** Observes nine members that respond to every request as given, and returns the elapsed time. */
const observed = async (response: { readonly afterMs: number; readonly reason: EtcdErrorReason }): Promise<number> => {
  const clock = fakeClock();
  const request = async ({ signal, deadlineMs = 2_000 }: EtcdCall = {}): Promise<never> => {
    await sleep(clock, Math.min(response.afterMs, deadlineMs), signal);
    const reason = signal?.aborted === true ? 'Cancelled' : response.afterMs > deadlineMs ? 'Timeout' : response.reason;
    throw new EtcdError({ reason, operation: 'status', url: 'http://member', detail: '', mayHaveHappened: false });
  };
  const pods = Array.from({ length: 9 }, (_, n) => podOf(n));
  const nothing = { get: () => undefined, byIndex: () => [], observe: () => {} };
  const ctx = {
    kube: { get: async () => undefined },
    clientFactory: {
      prepare: async () => [],
      setVoters: () => {},
      probeTls: async () => undefined,
      loginNumber: () => 0,
      login: () => ({ accepted: 'none' }),
      // The member rejects every password, and there is always another one to try.
      tryNextLogin: () => true,
      tryNextCABundle: () => true,
      client: () => ({ status: request }) as unknown as EtcdMemberClient,
    },
    probe: { metrics: (_: string, call: EtcdCall) => request(call) },
    caches: {
      members: nothing,
      quorums: nothing,
      pods: { ...nothing, byIndex: () => pods },
      volumes: nothing,
      foreignPods: nothing,
      foreignVolumes: nothing,
      retainedVolumes: nothing,
      budgets: nothing,
      restores: nothing,
      users: nothing,
      defrags: nothing,
      snapshots: nothing,
      schedules: nothing,
    },
    clock,
    state: { ...createProcessState(), unresponsive: new Map(pods.map((_, n) => [`c${n}`, { count: 0, at: 0 }])) },
    alarmProbes: [],
  } as unknown as ControllerContext;
  let endedAt: number | undefined;
  const observation = observe(ctx, { namespace: 'default', name: 'demo' }, new AbortController().signal).then(() => {
    endedAt = clock.elapsed();
  });
  for (let n = 0; n < 1_000 && endedAt === undefined; n += 1) await clock.advance(500);
  assert.notEqual(endedAt, undefined, 'the observation did not finish');
  await observation;
  assert.equal(clock.pending(), 0, 'no timers are left');
  return endedAt ?? 0;
};

describe('observing slow members', () => {
  test('takes no longer for nine unreachable members than for one', async () => {
    assert.equal(await observed({ afterMs: Number.POSITIVE_INFINITY, reason: 'Timeout' }), 1_000);
  });

  test('times out after a minute, no matter how often members reject passwords or certificates', async () => {
    assert.equal(await observed({ afterMs: 900, reason: 'AuthRequired' }), 60_000);
    assert.equal(await observed({ afterMs: 900, reason: 'TlsRefused' }), 60_000);
  });
});
