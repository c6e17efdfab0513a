/** Two tenants share one cluster through EtcdUsers. Each has only the role etcd-operator-tenant in its own namespace. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdUser } from '../../../api/generated/etcduser.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import type { EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { secretBytes } from '../../../runtime/ports/secrets.ts';
import { createTenant } from '../support/account.ts';
import { ensureBucket } from '../support/bucket.ts';
import { condition, etcdCluster, getQuorum, podsOf, restarted } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { allKinds, connected, expectRejection, inNamespace, type TestNamespace } from '../support/namespace.ts';
import {
  authSpec,
  certificatesOf,
  mutualTlsSpec,
  readValue,
  rootSecret,
  securedCluster,
} from '../support/secured-cluster.ts';
import { restoreOf, takeSnapshot, waitForRestore } from '../support/snapshots.ts';

const { cluster } = await connected();
const SLOW_WAIT = { deadlineMs: 300_000 };
const ROOT = 'of-root';

const skip = !cluster.local
  ? 'needs direct access to the Pods'
  : cluster.s3 === undefined
    ? 'needs an S3 server'
    : false;

const waitForUser = (ns: TestNamespace, name: string, type: string, reason: Reason) =>
  condition(async () => (await ns.get(allKinds.etcdusers, name)) ?? notYet('not found'), type, { reason });

/** Connects with nothing but a user's Secret. This process cannot reach Services, so it looks up the endpoint itself. */
const withSecret = async <T>(
  ns: TestNamespace,
  name: string,
  use: (client: EtcdMemberClient) => Promise<T>,
): Promise<T> => {
  const secret = (await ns.get(allKinds.secrets, name)) ?? notYet(`Secret ${name} does not exist`);
  const value = (key: string): string => secretBytes(secret, key)?.toString() ?? '';
  const { hostname, port } = new URL(value('endpoints'));
  const [service = '', namespace = ''] = hostname.split('.');
  const labelSelector = `kubernetes.io/service-name=${service}`;
  const { items } = await ns.kube.list(allKinds.endpointslices, { namespace, labelSelector });
  const serving = items.flatMap(({ endpoints }) => endpoints ?? []).find(({ conditions }) => conditions?.ready);
  const address = serving?.addresses[0] ?? notYet(`${hostname} has no ready endpoint`);
  const client = createMemberClient({
    url: `https://${address}:${port}`,
    tls: { ca: Buffer.from(value('ca.crt')), serverName: hostname },
    auth: { username: value('username'), password: value('password') },
  });
  return use(client).finally(() => client.close());
};

const shareCluster = async (owner: TestNamespace, shop: TestNamespace): Promise<void> => {
  const bucket = await ensureBucket(cluster, 'e2e-users');
  const tls = { ...mutualTlsSpec('demo'), client: { serverSecretRef: { name: 'demo-server' } } };
  const allowUsers = [{ namespaceSelector: { matchLabels: { etcd: owner.namespace } }, prefixes: ['/{namespace}/'] }];
  await owner.apply(bucket.secret('s3'), rootSecret(ROOT), ...certificatesOf(owner, 'demo'));
  await owner.apply(etcdCluster('demo', { replicas: 1, tls, auth: { ...authSpec, allowUsers } }));
  const demo = securedCluster(owner, 'demo', SLOW_WAIT);
  const [ownerTenant, tenant] = await Promise.all([createTenant(owner), createTenant(shop)]);
  const user = (name: string, prefix: string, more: object = {}): EtcdUser => ({
    apiVersion: API_VERSION,
    kind: 'EtcdUser',
    metadata: { name },
    spec: { clusterRef: { namespace: owner.namespace, name: 'demo' }, permissions: [{ prefix }], ...more },
  });
  const [own, others] = [`/${shop.namespace}/`, `/${owner.namespace}/`];
  await shop.kubectl(['create', 'secret', 'generic', 'not-yours', '--from-literal=password=private']);
  await ownerTenant.apply(user('neighbour', others));
  await tenant.apply(user('app', own));
  await demo.waitForAuth();
  await waitForUser(owner, 'neighbour', 'Ready', 'UserReady');

  // The cluster does not allow the namespace until it has the label, which the tenant cannot set.
  await waitForUser(shop, 'app', 'Accepted', 'NamespaceNotAllowed');
  assert.equal(await shop.get(allKinds.secrets, 'app-etcd'), undefined);
  const label = ['label', 'namespace', shop.namespace, `etcd=${owner.namespace}`];
  assert.match(await expectRejection(tenant.kubectl(label)), /forbidden/);
  await shop.kubectl(label);
  await waitForUser(shop, 'app', 'Ready', 'UserReady');
  await eventually('the neighbour can write', () =>
    withSecret(owner, 'neighbour-etcd', (etcd) => etcd.put(`${others}key`, 'theirs')),
  );

  await tenant.apply(
    user('greedy', others),
    user('overwriter', own, { secret: { name: 'not-yours' } }),
    user('copier', own, { passwordSecretRef: { name: 'not-yours' } }),
    user('root', own),
  );
  assert.match((await waitForUser(shop, 'greedy', 'Accepted', 'PrefixNotAllowed')).message ?? '', /permissions\[0\]/);
  await waitForUser(shop, 'overwriter', 'Accepted', 'SecretTaken');
  await waitForUser(shop, 'copier', 'Accepted', 'SecretNotLabelled');
  assert.deepEqual((await shop.get(allKinds.secrets, 'not-yours'))?.data, { password: btoa('private') });
  assert.match(
    await expectRejection(tenant.apply(user('admin', own, { roles: ['root'] }))),
    /unknown field "spec\.roles"/,
  );
  // An EtcdUser that is called root is an ordinary user.
  await waitForUser(shop, 'root', 'Ready', 'UserReady');
  await withSecret(shop, 'root-etcd', async (etcd) => {
    await etcd.put(`${own}key`, 'mine');
    await assert.rejects(etcd.get(`${others}key`), { reason: 'PermissionDenied' });
    await assert.rejects(etcd.userGrantRole(`${shop.namespace}/root`, 'root'), { reason: 'PermissionDenied' });
  });

  // After the snapshot, one user is created, one is deleted, and one gets a new password.
  await takeSnapshot(owner, 'before', { s3: bucket.location });
  await tenant.apply(user('later', own));
  const watchable = await podsOf(owner, 'demo');
  await tenant.kubectl(['delete', 'etcduser', 'root']);
  await shop.kubectl(['delete', 'secret', 'app-etcd']);
  const expected = [`${owner.namespace}/neighbour`, `${shop.namespace}/app`, `${shop.namespace}/later`, 'root'].sort();
  const etcdMatches = (when: string): Promise<void> =>
    eventually(
      `etcd matches the EtcdUsers ${when}`,
      async () => {
        assert.deepEqual((await demo.asRoot(ROOT, (root) => root.userList())).toSorted(), expected);
        for (const secret of ['app-etcd', 'later-etcd'])
          assert.equal(await withSecret(shop, secret, (etcd) => readValue(etcd, `${own}key`)), 'mine');
      },
      SLOW_WAIT,
    );
  // No Pod may be left in which the deleted user could have a watch open.
  await restarted(owner, 'demo', watchable, SLOW_WAIT);
  await etcdMatches('before the restore');
  const { clusterID = '' } = (await getQuorum(owner, 'demo')).status ?? {};
  await owner.apply(restoreOf('back', clusterID, { snapshotRef: { name: 'before' } }));
  await waitForRestore(owner, 'back', 'Complete');
  await etcdMatches('after the restore');
};

test('tenants get working credentials for their own keys only, also after a restore', { skip }, (t) =>
  inNamespace('users', (owner) => inNamespace('users-shop', (shop) => shareCluster(owner, shop))(t))(t),
);
