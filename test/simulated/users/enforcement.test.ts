/** Members restart where etcd would otherwise keep serving what a user is no longer allowed. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { bootstrappedWithTls } from '../certificates/tls-secrets.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { allCrashPoints, runCrashTest } from '../support/crashes.ts';
import type { Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { authStore, createUser, deleteUser, editUser, sharedCluster, untilState } from './users.ts';

const APP = 'shop/app';
const MINUTE = 60_000;
const THREE = { replicas: 3 };

const podUIDs = ({ pods }: Harness): readonly string[] => pods.map(({ metadata }) => metadata.uid);
const exposure = (harness: Harness): string => {
  const { status, reason } = harness.etcdCluster?.status?.conditions?.find(({ type }) => type === 'Exposed') ?? {};
  return `${status} ${reason}`;
};
const untilExposure = (harness: Harness, wanted: string, limitMs = MINUTE): Promise<void> =>
  harness.until((now) => exposure(now) === wanted, `Exposed is ${wanted}`, limitMs);

const withUsers =
  (spec: Record<string, unknown>, ...keys: readonly string[]) =>
  async (harness: Harness): Promise<void> => {
    await sharedCluster(harness, spec);
    for (const key of keys) createUser(harness, key);
    for (const key of keys) await untilState(harness, key);
  };

const inHarness = (name: string, setup: CrashTest['run'], run: CrashTest['run']): void =>
  void test(name, () => runCrashTest({ name, setup, run }).then(() => {}));

/** Makes the change, and asserts that the cluster is exposed until every member has restarted, once. */
const assertOneRound = async (harness: Harness, change: () => Promise<void> | void, standIns = 0): Promise<void> => {
  const before = podUIDs(harness);
  let created = 0;
  harness.store.onChange(({ type, object }) => {
    if (type === 'ADDED' && Object.hasOwn(Object(object.metadata.annotations), ANNOTATIONS.config)) created += 1;
  });
  await change();
  await untilExposure(harness, 'True UsersNotIsolated');
  await untilExposure(harness, 'False NothingExposed', 5 * MINUTE);
  assert.ok(podUIDs(harness).every((uid) => !before.includes(uid)));
  await harness.advance(10 * MINUTE);
  assert.equal(created, before.length + standIns);
};

inHarness(
  'watches without a login end when authentication is enabled',
  (harness) => bootstrappedWithTls(harness),
  async (harness) => {
    const before = podUIDs(harness);
    harness.edit({ auth: { enabled: true } });
    await untilExposure(harness, 'True UsersNotIsolated');
    await untilExposure(harness, 'False NothingExposed', 5 * MINUTE);
    assert.ok(podUIDs(harness).every((uid) => !before.includes(uid)));
  },
);

inHarness(
  'enabling authentication is reported as complete only after the restarts',
  (harness) => bootstrappedWithTls(harness),
  async (harness) => {
    const before = podUIDs(harness);
    const oldPodsWhenReady = new Set<string>();
    harness.store.onChange(() => {
      const { authEnabled, conditions } = harness.quorum?.status ?? {};
      if (authEnabled === true && conditions?.some(({ type, status }) => type === 'Ready' && status === 'True'))
        for (const uid of podUIDs(harness)) if (before.includes(uid)) oldPodsWhenReady.add(uid);
    });
    harness.edit({ auth: { enabled: true } });
    await untilExposure(harness, 'True UsersNotIsolated');
    await harness.settled();
    assert.deepEqual([condition(harness, 'Ready')?.status, [...oldPodsWhenReady]], ['True', []]);
  },
);

describe('the watches of a user', () => {
  for (const [what, change] of Object.entries({
    'it is deleted': (harness: Harness) => deleteUser(harness, APP),
    'its prefix is narrowed': (harness: Harness) =>
      editUser(harness, APP, { permissions: [{ prefix: '/shop/app/a/' }] }),
    'its namespace is no longer allowed': (harness: Harness) => harness.edit({ auth: { allowUsers: null } }),
  })) {
    inHarness(`end when ${what}`, withUsers(THREE, APP), async (harness) => {
      await assertOneRound(harness, () => change(harness));
      assert.deepEqual(
        harness.events.filter(({ type }) => type === 'Warning').filter(({ kind }) => kind === 'EtcdCluster'),
        [],
      );
    });
  }

  inHarness('end in an in-memory cluster', withUsers({ ...THREE, storage: { medium: 'Memory' } }, APP), (harness) =>
    assertOneRound(harness, () => deleteUser(harness, APP), 1),
  );

  inHarness('continue while it can still read their keys', withUsers(THREE, APP), async (harness) => {
    const before = podUIDs(harness);
    editUser(harness, APP, { permissions: [{ prefix: '/shop/', access: 'Read' }] });
    await untilState(harness, APP);
    await harness.advance(2 * MINUTE);
    assert.deepEqual([podUIDs(harness), exposure(harness)], [before, 'False NothingExposed']);
  });

  const MANY = Array.from({ length: 6 }, (_, n) => `shop/app-${n}`);

  inHarness('end together with those of other users', withUsers(THREE, ...MANY), (harness) =>
    assertOneRound(harness, async () => {
      for (const key of MANY) {
        deleteUser(harness, key);
        await harness.advance(1_000);
      }
    }),
  );

  inHarness(
    'cost one round in five minutes however often users are deleted',
    withUsers(THREE, ...MANY),
    async (harness) => {
      const starts = harness.kubelet.starts.length;
      for (const key of MANY) {
        deleteUser(harness, key);
        await harness.advance(45_000);
      }
      assert.deepEqual([harness.kubelet.starts.length - starts, exposure(harness)], [3, 'True UsersNotIsolated']);
      await untilExposure(harness, 'False NothingExposed', 2 * MINUTE);
      await harness.settled();
      assert.equal(harness.kubelet.starts.length - starts, 6);
    },
  );

  inHarness('end on a member that restarted just before the revocation', withUsers(THREE, APP), async (harness) => {
    const { name } = harness.podOf(2).metadata;
    harness.intercept((call, proceed) => {
      // To the controller, a Pod without the mark looks like a new one.
      if (call.what === 'userDelete')
        harness.change(
          resources.pods,
          name,
          ({ metadata }) => void delete metadata.annotations?.[ANNOTATIONS.restartAt],
        );
      return proceed();
    });
    await assertOneRound(harness, () => deleteUser(harness, APP));
  });

  test('end wherever the controller crashes', async () => {
    const deletion: CrashTest = {
      name: 'deletion',
      setup: withUsers({}, APP),
      run: async (harness) => {
        deleteUser(harness, APP);
        await harness.until((now) => !authStore(now).users.has(APP), 'the user is deleted');
        const running = podUIDs(harness);
        await harness.until((now) => podUIDs(now).every((uid) => !running.includes(uid)), 'the member restarts');
        await harness.settled();
      },
    };
    for (const crash of allCrashPoints((await runCrashTest(deletion)).writes))
      await runCrashTest(deletion, new Set([crash]));
  });
});

describe('the permission checks of a full database', () => {
  const full = (version: string) => withUsers({ ...THREE, version, options: { quotaBackendBytes: 1 } }, APP);
  const raiseAlarm = (harness: Harness): void =>
    harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'NOSPACE');

  inHarness('return with a restart on etcd 3.5', full('3.5.35'), async (harness) => {
    await assertOneRound(harness, () => raiseAlarm(harness));
    assert.equal(condition(harness, 'Stalled')?.reason, 'SpaceExhausted');
  });

  inHarness(
    'return without one if the alarm can be cleared',
    withUsers({ ...THREE, version: '3.5.35' }),
    async (harness) => {
      const before = podUIDs(harness);
      raiseAlarm(harness);
      await harness.advance(MINUTE);
      assert.deepEqual([podUIDs(harness), exposure(harness)], [before, 'False NothingExposed']);
    },
  );

  inHarness('count as missing while they cannot be verified', full('3.5.35'), async (harness) => {
    const before = podUIDs(harness);
    const timeout = new EtcdError({ reason: 'Timeout', operation: '', url: '', detail: '', mayHaveHappened: false });
    harness.intercept((call, proceed) => (call.what === 'checksPermissions' ? Promise.reject(timeout) : proceed()));
    raiseAlarm(harness);
    await harness.advance(2 * MINUTE);
    assert.deepEqual([podUIDs(harness), exposure(harness)], [before, 'True UsersNotIsolated']);
  });

  inHarness(
    'are reported for in-memory members, whose successors could lose them again',
    withUsers({ ...THREE, version: '3.5.35', options: { quotaBackendBytes: 1 }, storage: { medium: 'Memory' } }),
    async (harness) => {
      const before = podUIDs(harness);
      raiseAlarm(harness);
      await harness.advance(2 * MINUTE);
      assert.deepEqual([podUIDs(harness), exposure(harness)], [before, 'True UsersNotIsolated']);
    },
  );
});
