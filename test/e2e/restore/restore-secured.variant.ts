/**
 * Restores an encrypted snapshot of a cluster with the older minor version, mutual TLS and authentication into new
 * clusters of different sizes, one of which has no `spec.auth`.
 */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { ensureBucket } from '../support/bucket.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  getQuorum,
  membersOf,
  OLDER_VERSION,
  ready,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { issuedBy, issuers } from '../support/issuers.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { type Flags, secureEtcdctl } from '../support/secure-client.ts';
import { authSpec as auth, certificatesOf, keySecret, mutualTlsSpec, rootSecret } from '../support/secured-cluster.ts';

const { cluster } = await connected();
const SLOW_WAIT = { deadlineMs: 300_000 };

const issued = issuedBy('clients', 'peers');

/** Applies an EtcdCluster together with its certificates. */
const apply = (ns: TestNamespace, name: string, spec: Partial<EtcdClusterSpec>): Promise<void> =>
  ns.apply(...certificatesOf(ns, name), etcdCluster(name, { tls: mutualTlsSpec(name), ...spec }));

const certificates = (name: string): Flags =>
  name === 'three'
    ? { ca: 'three-server-tls', certificate: 'three-consumer-in-use' }
    : { ca: `${name}-server`, certificate: `${name}-client` };

const asRoot = (ns: TestNamespace, name: string, ...args: readonly string[]): ReturnType<typeof secureEtcdctl> =>
  secureEtcdctl(ns, name, { ...certificates(name), rootSecret: 'root' }, ...args);

const waitForAuth = (ns: TestNamespace, name: string): Promise<unknown> =>
  eventually(
    `${name} requires authentication`,
    async () => (await getQuorum(ns, name)).status?.authEnabled === true || notYet('authentication is disabled'),
    SLOW_WAIT,
  );

describe('a cluster restored from a snapshot of a cluster with authentication and mutual TLS', {
  skip: cluster.s3 === undefined ? 'needs an S3 server' : false,
}, () => {
  test(
    "has the snapshot's keys and users, and reports a missing spec.auth and a wrong encryption key",
    inNamespace('restore-secured', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-restore-secured');
      const encryption = { keySecretRef: { name: 'keys' } };
      await ns.apply(
        bucket.secret('s3'),
        ...issuers('clients'),
        ...issuers('peers'),
        rootSecret('of-the-source'),
        keySecret('keys'),
        keySecret('other-keys'),
      );
      await apply(ns, 'source', { replicas: 1, version: OLDER_VERSION, auth });
      await ready(ns, 'source', SLOW_WAIT);
      await waitForAuth(ns, 'source');
      for (const n of [0, 1]) {
        const put = await asRoot(ns, 'source', 'put', `key-${n}`, `value-${n}`);
        assert.ok(put.ok, put.text);
      }
      const user = await asRoot(ns, 'source', 'user', 'add', 'app:its-password');
      assert.ok(user.ok, user.text);

      const snapshot: EtcdSnapshot = {
        apiVersion: API_VERSION,
        kind: 'EtcdSnapshot',
        metadata: { name: 'guarded' },
        spec: { clusterRef: { name: 'source' }, destination: { s3: bucket.location, encryption } },
      };
      await ns.apply(snapshot);
      const taken = await eventually(
        'the snapshot is complete',
        async () => {
          const { status } = (await ns.get(allKinds.etcdsnapshots, 'guarded')) ?? notYet('not found');
          return status?.phase === 'Complete' ? status : notYet(JSON.stringify(status?.conditions));
        },
        SLOW_WAIT,
      );
      const key = bucket.keyOf(taken.artifact?.uri);
      assert.match(taken.artifact?.encryptionKeyID ?? '', /^[0-9a-f]{16}$/);
      const objects = bucket.open();
      const stored = Buffer.concat(await Array.fromAsync(objects.read(key)));
      objects.close();
      assert.equal(stored.indexOf('value-1'), -1, 'the stored object contains no plaintext');
      await ns.kubectl(['delete', 'etcdcluster/source', '--wait=false']);

      const from = (keys: string): Partial<EtcdClusterSpec> => ({
        bootstrap: {
          restore: { source: { s3: { ...bucket.location, key }, encryption: { keySecretRef: { name: keys } } } },
        },
      });
      // cert-manager issues this cluster's certificates while the controller seeds its volume.
      await ns.apply(etcdCluster('three', { auth, tls: issued, ...from('keys') }));
      await apply(ns, 'silent', { replicas: 1, ...from('keys') });
      await apply(ns, 'wrong', { replicas: 1, auth, ...from('other-keys') });

      const { message } = await condition(
        () => getCluster(ns, 'wrong'),
        'Available',
        { status: 'False', reason: 'SnapshotKeyMissing' },
        SLOW_WAIT,
      );
      t.diagnostic(message ?? '');
      assert.ok((message ?? '').includes(taken.artifact?.encryptionKeyID ?? '?'), message);
      assert.ok((await membersOf(ns, 'wrong')).every(({ status }) => status?.memberID === undefined));

      await ready(ns, 'three', SLOW_WAIT);
      await waitForAuth(ns, 'three');
      const all = await asRoot(ns, 'three', 'get', '--prefix', 'key-');
      assert.deepEqual(all.text.trim().split('\n'), ['key-0', 'value-0', 'key-1', 'value-1']);
      const users = await asRoot(ns, 'three', 'user', 'list');
      assert.deepEqual(users.text.trim().split('\n').toSorted(), ['app', 'root']);
      const bare = await secureEtcdctl(ns, 'three', certificates('three'), 'get', 'key-0');
      assert.ok(!bare.ok, 'a client without a password cannot read');
      const old = await asRoot(ns, 'three', 'get', 'key-0', '--rev', taken.revision ?? '1');
      assert.match(old.text, /compacted/, 'reading a revision from before the restore fails as compacted');
      const { restored } = (await getQuorum(ns, 'three')).status ?? {};
      assert.ok(BigInt(restored?.revisionAfter ?? '0') > BigInt(taken.revision ?? '0'), JSON.stringify(restored));

      const found = await condition(
        () => getCluster(ns, 'silent'),
        'Available',
        { reason: 'AuthRequiredNotConfigured' },
        SLOW_WAIT,
      );
      t.diagnostic(found.message ?? '');
      await ns.kubectl(['patch', 'etcdcluster/silent', '--type=merge', '-p', JSON.stringify({ spec: { auth } })]);
      await waitForAuth(ns, 'silent');
      await ready(ns, 'silent', SLOW_WAIT);
      const value = await asRoot(ns, 'silent', 'get', 'key-1', '--print-value-only');
      assert.equal(value.text.trim(), 'value-1');
    }),
  );
});
