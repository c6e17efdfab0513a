/** EtcdUsers against the fake API server and the fake etcd. Client certificates have their own tests. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LABELS } from '../../../api/names.ts';
import { etcdRoleName } from '../../../api/users.ts';
import { EtcdError, type EtcdMemberClient, prefixRange } from '../../../runtime/ports/etcd.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { createCa } from '../../e2e/support/own-secrets.ts';
import { checkPassword } from '../../tools/fakes/fake-etcd-auth.ts';
import { ca, fullTls, peerCA, reissueCertificates } from '../certificates/tls-secrets.ts';
import { loseEverything, storeSnapshot } from '../quorum-loss/recovery.crashes.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { allCrashPoints, runCrashTest } from '../support/crashes.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../support/harness.ts';
import {
  accessInEtcd,
  assertUsers,
  authStore,
  canLogIn,
  createUser,
  deleteUser,
  editUser,
  getUser,
  memberURL,
  parseKey,
  putNamespace,
  putSecret,
  SHARED,
  secretText,
  sharedCluster,
  stateOf,
  untilState,
} from './users.ts';

const APP = 'shop/app';
const SECRET = 'shop/app-etcd';
const MINUTE = 60_000;

const withApp = async (harness: Harness): Promise<void> => {
  await sharedCluster(harness);
  createUser(harness, APP);
  await untilState(harness, APP);
};

/** Starts with the user `shop/app`, and ends by checking that no password has been published. */
const inHarness = (name: string, run: (harness: Harness) => Promise<void>): void =>
  void test(name, async () => {
    const verify = async (harness: Harness): Promise<void> => {
      const users = ['shop', 'blog'].map((namespace) => harness.store.list(resources.etcdusers, namespace));
      assert.doesNotMatch(JSON.stringify([users, harness.events]), /generated-|Z2VuZXJhdGVk|chosen-/);
    };
    await runCrashTest({ name, setup: withApp, run, verify });
  });

const asRoot = (harness: Harness): EtcdMemberClient =>
  harness.etcd.clients.dial({
    url: memberURL(harness),
    tls: { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() },
    auth: { username: 'root', password: 'of-root' },
  });

const deleteSecret = (harness: Harness, key: string): void =>
  void harness.store.delete({ resource: resources.secrets, ...parseKey(key) });

const userWrites = (harness: Harness, from: number): string[] =>
  harness.writes.slice(from).filter((write) => /^(user|role)|etcdusers|secrets .*-etcd$/.test(write));

const exposure = ({ etcdCluster }: Harness): string => {
  const { status, reason } = etcdCluster?.status?.conditions?.find(({ type }) => type === 'Exposed') ?? {};
  return `${status} ${reason}`;
};

const refusalOf = (harness: Harness, key: string): string | undefined =>
  getUser(harness, key).status?.conditions?.find(({ type, status }) => type === 'Accepted' && status === 'False')
    ?.message;

describe('an EtcdUser', () => {
  inHarness('gets a Secret that is enough to log in, from another namespace', async (harness) => {
    const { password, ...rest } = secretText(harness, SECRET) ?? {};
    const hosts = `${CLUSTER}-client.${NAMESPACE}.svc:2379`;
    assert.deepEqual(rest, { endpoints: `https://${hosts}`, hosts, username: APP, 'ca.crt': ca.certificate });
    const auth = { username: APP, password: password ?? '' };
    const client = harness.etcd.clients.dial({ url: memberURL(harness), tls: { ca: new Uint8Array() }, auth });
    await client.put('/shop/app/key', 'value');
    await assert.rejects(client.get('/blog/key'), { reason: 'PermissionDenied' });
    const { conditions: _, ...status } = getUser(harness, APP).status ?? {};
    const grants = [{ prefix: '/shop/app/', access: 'ReadWrite' }];
    assert.deepEqual(status, { username: APP, secretName: 'app-etcd', grants, observedGeneration: 1 });

    deleteUser(harness, APP);
    await harness.advance(0);
    assertUsers(harness);
    assert.equal(await harness.read('/shop/app/key'), 'value');
    const events = harness.events.filter(({ kind }) => kind === 'EtcdUser');
    assert.deepEqual(
      events.map(({ reason }) => reason),
      ['UserReady'],
    );
  });

  inHarness('keeps what is in force while its spec is refused, even through a CA rotation', async (harness) => {
    editUser(harness, APP, { secret: { additionalKeys: { ca: 'ca.crt' }, labels: { team: 'shop' } } });
    await untilState(harness, APP);
    const before = accessInEtcd(harness);
    editUser(harness, APP, { permissions: [{ prefix: '/blog/' }], secret: { name: 'other', additionalKeys: null } });
    await untilState(harness, APP, 'False PrefixNotAllowed');
    assert.match(refusalOf(harness, APP) ?? '', /^spec\.permissions\[0\]\.prefix is \/blog\/, .* \/shop\/$/);
    const next = createCa('next');
    reissueCertificates(harness, next, peerCA);
    await harness.until((now) => secretText(now, SECRET)?.ca === next.certificate, 'only the new CA is delivered');
    assert.deepEqual(accessInEtcd(harness), before);
    assert.ok(canLogIn(harness, SECRET));
    assert.equal(secretText(harness, 'shop/other'), undefined);
  });

  inHarness('expires, and returns with a later time', async (harness) => {
    const inMinutes = (minutes: number) => new Date(harness.clock.now() + minutes * MINUTE).toISOString();
    editUser(harness, APP, { validUntil: inMinutes(2) });
    await harness.advance(2 * MINUTE - 1_000);
    assert.ok(canLogIn(harness, SECRET));
    await harness.advance(31_000);
    assertUsers(harness);
    assert.equal(stateOf(harness, APP), 'False UserExpired');
    editUser(harness, APP, { validUntil: inMinutes(600) });
    await untilState(harness, APP);
    assert.ok(canLogIn(harness, SECRET));
  });

  inHarness('loses what the cluster no longer allows, even if its Secret cannot be written', async (harness) => {
    harness.intercept((call, proceed) =>
      call.what === 'create secrets app-etcd'
        ? Promise.reject(new KubeError('Forbidden', 'exceeded quota'))
        : proceed(),
    );
    deleteSecret(harness, SECRET);
    await untilState(harness, APP, 'False WriteRefused');
    harness.edit({ auth: { allowUsers: [{ ...SHARED, access: 'Read' }] } });
    await harness.advance(1_000);
    assert.deepEqual(accessInEtcd(harness), { [APP]: ['Read /shop/app/ /shop/app0'] });
    assert.deepEqual(getUser(harness, APP).status?.grants, [{ prefix: '/shop/app/', access: 'Read' }]);
    putNamespace(harness, 'shop', {});
    await harness.advance(0);
    assertUsers(harness);
    assert.equal(stateOf(harness, APP, 'Accepted'), 'False NamespaceNotAllowed');

    harness.intercept(undefined);
    harness.edit({ auth: { allowUsers: [SHARED] } });
    putNamespace(harness, 'shop');
    await untilState(harness, APP);
    assertUsers(harness, APP);
  });

  inHarness('does not repeat a rejection that quotes its Secret', async (harness) => {
    const quoted = new KubeError('Forbidden', `denied: {"password":"${btoa('generated-2')}"}`);
    harness.intercept((call, proceed) => (call.what.startsWith('create secrets') ? Promise.reject(quoted) : proceed()));
    createUser(harness, 'blog/new');
    await untilState(harness, 'blog/new', 'False WriteRefused');
    assertUsers(harness, APP);
  });

  inHarness('leaves the users and Secrets of others alone', async (harness) => {
    await asRoot(harness).userAdd('shop/theirs', 'their password');
    putSecret(harness, 'shop/opaque-etcd', 'their secret');
    const before = { secret: secretText(harness, SECRET), etcd: authStore(harness) };
    createUser(harness, 'shop/theirs');
    createUser(harness, 'shop/opaque');
    createUser(harness, 'shop/thief', { secret: { name: 'app-etcd' } });
    createUser(harness, 'shop/copier', { passwordSecretRef: { name: 'opaque-etcd' } });
    await harness.advance(MINUTE);
    const names = ['theirs', 'opaque', 'thief', 'copier'];
    assert.deepEqual(
      names.map((name) => stateOf(harness, `shop/${name}`, 'Accepted')),
      ['False NameTaken', 'False SecretTaken', 'False SecretTaken', 'False SecretNotLabelled'],
    );
    for (const name of names) deleteUser(harness, `shop/${name}`);
    await harness.advance(MINUTE);
    assert.deepEqual({ secret: secretText(harness, SECRET), etcd: authStore(harness) }, before);
    assert.deepEqual(secretText(harness, 'shop/opaque-etcd'), { password: 'their secret' });
    assert.deepEqual(
      harness.writes.filter((write) => write.endsWith('-etcd')),
      ['create secrets app-etcd'],
    );
  });

  inHarness('warns once of a referenced password that ends with a newline', async (harness) => {
    putSecret(harness, 'shop/mine', 'chosen-1\n', { [LABELS.passwordFor]: 'app' });
    editUser(harness, APP, { passwordSecretRef: { name: 'mine' } });
    await harness.advance(5 * MINUTE);
    assert.equal(checkPassword(authStore(harness), APP, 'chosen-1\n'), 'accepted');
    const warnings = harness.events.filter(({ reason }) => reason === 'PasswordEndsWithNewline');
    assert.deepEqual(
      warnings.map(({ kind, type }) => `${kind} ${type}`),
      ['EtcdUser Warning'],
    );
  });

  inHarness('follows a referenced password, and keeps it while the reference is broken', async (harness) => {
    const labels = { [LABELS.passwordFor]: 'app' };
    editUser(harness, APP, { passwordSecretRef: { name: 'mine' } });
    await untilState(harness, APP, 'False SecretMissing');
    for (const [password, state, inForce] of [
      ['chosen-1', 'True UserReady', 'chosen-1'],
      ['x'.repeat(73), 'False SecretTooLarge', 'chosen-1'],
      ['', 'False SecretIncomplete', 'chosen-1'],
      ['chosen-2', 'True UserReady', 'chosen-2'],
    ] as const) {
      putSecret(harness, 'shop/mine', password, labels);
      await untilState(harness, APP, state);
      assert.equal(secretText(harness, SECRET)?.password, inForce);
      assert.ok(canLogIn(harness, SECRET));
    }
    const changes = harness.events.filter(({ kind, reason }) => kind === 'EtcdUser' && reason === 'PasswordChanged');
    assert.equal(changes.length, 2);
  });

  inHarness('undoes changes made directly in etcd', async (harness) => {
    const root = asRoot(harness);
    const role = etcdRoleName(parseKey(APP));
    await root.userGrantRole(APP, 'root');
    await root.userChangePassword(APP, 'another');
    await root.roleGrantPermission(role, { ...prefixRange('/'), access: 'Read' });
    await root.roleGrantPermission(role, { ...prefixRange('/shop/app/'), rangeEnd: Uint8Array.of(0), access: 'Write' });
    await harness.advance(MINUTE);
    assertUsers(harness, APP);
  });

  test('that is recreated with a certificate login no longer has its password', () =>
    runCrashTest({
      name: 'recreated',
      setup: (harness) => sharedCluster(harness, { tls: fullTls }),
      run: async (harness) => {
        createUser(harness, APP);
        await untilState(harness, APP, 'True OwnCertificateNeeded');
        const { password = '' } = secretText(harness, SECRET) ?? {};
        for (const [login, result] of [
          ['Certificate', 'noPassword'],
          ['Password', 'rejected'],
        ]) {
          harness.crashFor(1_000);
          deleteUser(harness, APP);
          createUser(harness, APP, { login });
          await untilState(harness, APP, 'True OwnCertificateNeeded');
          assert.equal(checkPassword(authStore(harness), APP, password), result);
        }
        assert.ok(canLogIn(harness, SECRET));
      },
    }).then(() => {}));
});

describe('the users of a cluster', () => {
  inHarness('are removed if the last one was deleted while the controller was down', async (harness) => {
    harness.crashFor(MINUTE);
    deleteUser(harness, APP);
    await harness.advance(2 * MINUTE);
    assertUsers(harness);
  });

  inHarness('are not removed because the cache does not have their EtcdUser yet', async (harness) => {
    harness.server.hold();
    // As if the previous leader had created this user just before it stopped.
    createUser(harness, 'blog/new');
    await asRoot(harness).roleAdd(etcdRoleName(parseKey('blog/new')));
    const from = harness.writes.length;
    await harness.advance(MINUTE);
    harness.server.release();
    await untilState(harness, 'blog/new');
    assert.ok(!userWrites(harness, from).includes('roleDelete'));
    assertUsers(harness, APP, 'blog/new');
  });

  test('are not removed by a controller that does not watch their namespace', async () => {
    const harness = createHarness({ watchedNamespace: NAMESPACE });
    await sharedCluster(harness);
    for (const key of [APP, `${NAMESPACE}/gone`]) {
      await asRoot(harness).roleAdd(etcdRoleName(parseKey(key)));
      await asRoot(harness).userAdd(key, 'password');
    }
    harness.crash();
    await harness.advance(MINUTE);
    harness.close();
    assert.deepEqual(Object.keys(accessInEtcd(harness)), [APP]);
  });

  inHarness('are not reported during a short outage, but during a long one', async (harness) => {
    const down = new EtcdError({ reason: 'Timeout', operation: 'status', url: '', detail: '', mayHaveHappened: false });
    const outage = async (ms: number): Promise<void> => {
      harness.intercept((call, proceed) => (call.what === 'status' ? Promise.reject(down) : proceed()));
      await harness.advance(ms);
      harness.intercept(undefined);
    };
    const from = harness.writes.length;
    await outage(50_000);
    await harness.advance(MINUTE);
    assert.deepEqual(userWrites(harness, from), []);
    await outage(5 * MINUTE);
    assert.match(stateOf(harness, APP), /^(Unknown ClusterUnreachable|False QuorumLost)$/);
    assert.equal(stateOf(harness, APP, 'Accepted'), 'True Accepted');
    await untilState(harness, APP);
    assert.deepEqual(new Set(userWrites(harness, from)), new Set(['patch etcdusers/status app']));
    assert.ok(userWrites(harness, from).length <= 3);
  });

  inHarness('wait for a paused cluster', async (harness) => {
    harness.edit({ replicas: 0 });
    await untilState(harness, APP, 'False ClusterPaused');
    deleteUser(harness, APP);
    createUser(harness, 'blog/new');
    await untilState(harness, 'blog/new', 'False ClusterPaused');
    assert.equal(secretText(harness, 'blog/new-etcd'), undefined);
    harness.edit({ replicas: 1 });
    await untilState(harness, 'blog/new');
    assertUsers(harness, 'blog/new');
  });

  inHarness('get nothing while authentication is disabled', async (harness) => {
    harness.edit({ auth: { enabled: false, allowUsers: null } });
    createUser(harness, `${NAMESPACE}/new`);
    await harness.until((now) => !authStore(now).enabled, 'authentication is disabled');
    await harness.advance(MINUTE);
    assert.equal(stateOf(harness, `${NAMESPACE}/new`), 'False AuthNotEnabled');
    assert.equal(exposure(harness), 'True UsersNotIsolated');
    assert.equal(secretText(harness, `${NAMESPACE}/new-etcd`), undefined);
    harness.edit({ auth: { enabled: true, allowUsers: [SHARED] } });
    await untilState(harness, `${NAMESPACE}/new`);
    assertUsers(harness, APP, `${NAMESPACE}/new`);
    assert.equal(exposure(harness), 'False NothingExposed');
  });

  test('expose a cluster whose etcd version leaks keys across prefixes, once they have credentials', async () => {
    const run = async (harness: Harness): Promise<void> => {
      await sharedCluster(harness, { version: '3.6.13' });
      createUser(harness, APP, { permissions: [{ prefix: '/' }] });
      await harness.advance(2 * MINUTE);
      assert.equal(exposure(harness), 'False NothingExposed');
      editUser(harness, APP, { permissions: [] });
      await harness.until((now) => exposure(now) === 'True UsersNotIsolated', 'the version is reported');
      harness.edit({ version: '3.6.14' });
      await harness.until((now) => exposure(now) === 'False NothingExposed', 'the upgrade is complete');
    };
    await runCrashTest({ name: 'leaking version', run });
  });

  inHarness('match etcd again after a lost cluster is recovered from an older snapshot', async (harness) => {
    createUser(harness, 'shop/deleted');
    await untilState(harness, 'shop/deleted');
    await storeSnapshot(harness);
    deleteUser(harness, 'shop/deleted');
    createUser(harness, 'blog/created');
    await untilState(harness, 'blog/created');
    const clusterID = harness.quorum?.status?.clusterID;
    loseEverything(harness);
    await harness.advance(5 * MINUTE);
    assert.doesNotMatch(stateOf(harness, APP), /^True/);

    harness.edit({ recovery: { snapshot: 'nightly', clusterID, acceptDataLoss: true } });
    await untilState(harness, 'blog/created');
    await harness.advance(MINUTE);
    assert.notEqual(harness.quorum?.status?.clusterID, clusterID);
    assertUsers(harness, APP, 'blog/created');
  });

  inHarness('are created again, with the same passwords, in a new cluster of the same name', async (harness) => {
    const before = secretText(harness, SECRET);
    harness.edit({ storage: { retention: 'Delete' } });
    await harness.settled();
    harness.remove(resources.etcdclusters, CLUSTER);
    await untilState(harness, APP, 'False ClusterNotFound');
    await sharedCluster(harness);
    await untilState(harness, APP);
    assertUsers(harness, APP);
    assert.deepEqual(secretText(harness, SECRET), before);
  });

  inHarness('are not held up by one whose password etcd never accepts, and its retries slow down', async (harness) => {
    createUser(harness, 'blog/broken');
    const url = memberURL(harness);
    const echo = new EtcdError({
      reason: 'Unknown',
      operation: 'userAdd',
      url,
      detail: 'generated-2',
      mayHaveHappened: false,
    });
    harness.intercept((call, proceed) => (call.what === 'userAdd' ? Promise.reject(echo) : proceed()));
    await untilState(harness, 'blog/broken', 'False EtcdRefused');
    assert.doesNotMatch(JSON.stringify(getUser(harness, 'blog/broken')), /generated-/);
    harness.intercept((call, proceed) =>
      call.what === 'checkPassword' ? Promise.resolve('rejected' as never) : proceed(),
    );
    const from = harness.writes.length;
    await harness.advance(5 * MINUTE);
    const attempts = userWrites(harness, from).filter((write) => write === 'userChangePassword').length;
    assert.ok(attempts > 3 && attempts < 20, `${attempts} attempts`);
    editUser(harness, APP, { permissions: [] });
    await harness.advance(0);
    assert.equal(stateOf(harness, APP), 'True UserReady');
    assert.deepEqual(accessInEtcd(harness)[APP], []);
  });

  inHarness("do not wait for another namespace's backlog, and cause no writes once settled", async (harness) => {
    const backlog = Array.from({ length: 100 }, (_, n) => `blog/user-${n}`);
    for (const key of backlog) createUser(harness, key);
    const started = harness.writes.length;
    let statuses = 0;
    harness.intercept((call, proceed) => {
      if (call.what.startsWith('patch etcdusers/status') && ++statuses === 3) createUser(harness, 'shop/urgent');
      return proceed();
    });
    await harness.until((now) => backlog.every((key) => stateOf(now, key) === 'True UserReady'), 'all are ready');
    const order = userWrites(harness, started).filter((write) => write.startsWith('patch etcdusers/status'));
    assert.equal(order.length, 101, 'each status is written once');
    // The fake clock stands still, so the first slice ends only at its limit of 25.
    assert.ok(order.indexOf('patch etcdusers/status urgent') <= 26, order.join());
    assertUsers(harness, APP, 'shop/urgent', ...backlog);

    const requests: string[] = [];
    harness.intercept((call, proceed) => {
      requests.push(call.what);
      return proceed();
    });
    const from = harness.writes.length;
    await harness.advance(3 * MINUTE);
    assert.deepEqual(
      requests.filter((what) => /^(user|role|checkPassword|authRevision)/.test(what)),
      [],
    );
    harness.crash();
    await harness.advance(MINUTE);
    assert.equal(requests.filter((what) => what === 'checkPassword').length, 102, 'a new process checks each once');
    assert.deepEqual(userWrites(harness, from), []);
  });
});

describe('a crash at any write loses nothing', () => {
  const snapshot = 'backups/users.db';
  const lifecycle: CrashTest = {
    name: 'while a user is created, changed, renamed and deleted',
    setup: sharedCluster,
    run: async (harness) => {
      createUser(harness, APP, { permissions: [{ prefix: '/shop/old/' }], secret: { name: 'first' } });
      createUser(harness, 'blog/brief');
      await untilState(harness, APP);
      await untilState(harness, 'blog/brief');
      const { password } = secretText(harness, 'shop/first') ?? {};
      editUser(harness, APP, { permissions: [{ prefix: '/shop/app/' }], secret: null });
      await untilState(harness, APP);
      assert.equal(secretText(harness, SECRET)?.password, password, 'a rename keeps the password');
      deleteSecret(harness, SECRET);
      deleteUser(harness, 'blog/brief');
      await harness.until((now) => canLogIn(now, SECRET) && authStore(now).roles.size === 2, 'etcd has caught up');
      assert.notEqual(secretText(harness, SECRET)?.password, password);
    },
    verify: async (harness) => assertUsers(harness, APP),
  };
  const restore: CrashTest = {
    name: 'after a restore to a snapshot from before users were created, deleted, refused and given new passwords',
    setup: async (harness) => {
      await withApp(harness);
      for (const key of ['shop/deleted', 'shop/refused'])
        createUser(harness, key, { permissions: [{ prefix: '/shop/' }] });
      await harness.advance(0);
      harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), `pvc://backups/${snapshot}`);
      createUser(harness, 'blog/created');
      deleteUser(harness, 'shop/deleted');
      deleteSecret(harness, SECRET);
      editUser(harness, 'shop/refused', { permissions: [{ prefix: '/shop/refused/' }] });
      await harness.advance(0);
      editUser(harness, 'shop/refused', { permissions: [{ prefix: '/' }] });
      await untilState(harness, 'shop/refused', 'False PrefixNotAllowed');
    },
    run: async (harness) => {
      harness.restore('back', snapshot);
      await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
      // Long enough for a failover after every write.
      await harness.advance(5 * MINUTE);
      assert.deepEqual(accessInEtcd(harness)['shop/refused'], ['ReadWrite /shop/refused/ /shop/refused0']);
      deleteUser(harness, 'shop/refused');
      await harness.advance(2 * MINUTE);
    },
    verify: async (harness) => assertUsers(harness, APP, 'blog/created'),
  };

  for (const crashTest of [lifecycle, restore]) {
    test(crashTest.name, async () => {
      const { writes } = await runCrashTest(crashTest);
      const own = writes.filter((write) => /^(user|role)|etcdusers|secrets (first|.*-etcd),/.test(write));
      assert.ok(
        own.some((write) => write.startsWith('userChangePassword')),
        own.join(),
      );
      for (const timing of ['before', 'after']) {
        const points = allCrashPoints(own).filter((point) => point.startsWith(timing));
        const { crashes } = await runCrashTest(crashTest, new Set(points));
        assert.deepEqual(crashes.toSorted(), points.toSorted());
      }
    });
  }
});
