/**
 * The examples of the guides to Cozystack and Kamaji. Cozystack, Kamaji and the VerticalPodAutoscaler are not installed, so these
 * tests make the same requests to Kubernetes and etcd.
 */
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { ANNOTATIONS, API_VERSION, connectionConfigMapName } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { type DataStore, type Example, readExample } from '../../e2e/support/application-examples.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { condition, getCluster, membersOf, podsOf, ready, uidsOf, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../../e2e/support/namespace.ts';
import { applyPolicy } from '../../e2e/support/policy.ts';
import { type Flags, secureEtcdctl } from '../../e2e/support/secure-client.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';

const timeout = { deadlineMs: 240_000 };

/** Applies the objects whose CRDs are installed. */
const install = (ns: TestNamespace, { objects }: Example): Promise<void> =>
  ns.apply(...objects.filter(({ apiVersion }) => apiVersion === API_VERSION || apiVersion === 'cert-manager.io/v1'));

/** The connection that Kamaji makes for a DataStore. */
const connectionOf = (example: Example): Flags => {
  const { endpoints, tlsConfig } = example.find<DataStore>('DataStore').spec;
  return {
    address: endpoints[0],
    ca: tlsConfig.certificateAuthority.certificate.secretReference.name,
    certificate: tlsConfig.clientCertificate.certificate.secretReference.name,
  };
};

const etcdctl = async (ns: TestNamespace, flags: Flags, ...args: readonly string[]): Promise<string> => {
  const { ok, text } = await secureEtcdctl(ns, '', flags, ...args);
  assert.ok(ok, text);
  return text;
};

const applyCozystackPolicy = async (ns: TestNamespace): Promise<void> => {
  const { match, ...spec } = (await readExample('cozystack-policy.yaml')).find<EtcdPolicy>('EtcdPolicy').spec;
  await ns.kubectl(['label', 'namespace', ns.namespace, `namespace.cozystack.io/etcd=${ns.namespace}`]);
  const namespaces = { ...match?.namespaces, matchLabels: { 'kubernetes.io/metadata.name': ns.namespace } };
  await applyPolicy(ns, { ...spec, match: { namespaces } });
};

/** The steps of Cozystack's restore controller. The new EtcdCluster has the old spec, but none of the metadata. */
const restoreAsCozystack = async (ns: TestNamespace, source: object): Promise<void> => {
  const { spec } = await getCluster(ns, 'etcd');
  await ns.kubectl(['delete', 'etcdcluster', 'etcd', '--wait=false']);
  const isPurged = async (): Promise<void> => {
    if ((await ns.get(allKinds.etcdclusters, 'etcd')) !== undefined) notYet('the EtcdCluster exists');
    const volumes = await ns.list(allKinds.persistentvolumeclaims, 'app.kubernetes.io/instance=etcd');
    if (volumes.length > 0) notYet(`${volumes.length} volumes are left`);
  };
  await eventually('the EtcdCluster and its volumes are gone', isPurged, timeout);
  const restored = {
    apiVersion: API_VERSION,
    kind: 'EtcdCluster',
    metadata: { name: 'etcd' },
    spec: { ...spec, bootstrap: { restore: { source } } },
  };
  await ns.kubectl(['create', '-f', '-'], { input: JSON.stringify(restored) });
  await ready(ns, 'etcd', timeout);
};

/** Changes the resources of new Pods at admission, as the VerticalPodAutoscaler's webhook does. */
const limitRange = {
  apiVersion: 'v1',
  kind: 'LimitRange',
  metadata: { name: 'recommendation' },
  spec: { limits: [{ type: 'Container', defaultRequest: { 'ephemeral-storage': '1Mi' } }] },
};

describe('applications that share a datastore', { concurrency: true }, () => {
  test(
    "Cozystack's chart",
    inNamespace('cozystack', async (ns, t) => {
      // The local cluster only has images of the tested etcd versions.
      const chart = await readExample('cozystack.yaml', { 'tenant-root': ns.namespace, '3.6.11': VERSION });
      const kamaji = connectionOf(chart);
      await ns.apply(limitRange);
      await install(ns, chart);
      await ready(ns, 'etcd', timeout);
      const pods = await podsOf(ns, 'etcd');
      t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']));
      await applyCozystackPolicy(ns);

      await onSameCluster({ ns, t }, "serves at the DataStore's address, which the ConfigMap has too", async () => {
        const connection = await ns.get(allKinds.configmaps, connectionConfigMapName('etcd'));
        assert.equal(connection?.data?.endpoints, `https://${kamaji.address}`);
        await etcdctl(ns, kamaji, 'put', 'key', 'before');
        await condition(() => getCluster(ns, 'etcd'), 'CertificatesValid', { status: 'True' });
      });

      await onSameCluster(
        { ns, t },
        'leads a VerticalPodAutoscaler to the members, and back to the target',
        async () => {
          const path = `/apis/${API_VERSION}/namespaces/${ns.namespace}/etcdclusters/etcd/scale`;
          const scale = JSON.parse(await ns.kubectl(['get', '--raw', path]));
          assert.deepEqual(uidsOf(await ns.list(allKinds.pods, scale.status.selector)), uidsOf(pods));
          for (const { metadata, spec } of pods) {
            assert.equal(metadata.ownerReferences?.find(({ controller }) => controller)?.uid, scale.metadata.uid);
            assert.equal(spec?.containers[0]?.resources?.requests?.['ephemeral-storage'], '1Mi');
          }
        },
      );

      const bucket = await ensureBucket(ns.cluster, 'cozystack');
      await ns.apply(bucket.secret('s3'));
      const { artifact } = await takeSnapshot(ns, 'backup', { s3: { ...bucket.location, key: ns.namespace } }, 'etcd');

      await onSameCluster({ ns, t }, 'restarts no member for the policy or the changed requests', async () => {
        const hasPolicy = async (): Promise<void> => {
          if ((await membersOf(ns, 'etcd')).some(({ spec }) => spec.storage.retainFor !== undefined))
            notYet('volumes are retained');
        };
        await eventually('the policy has reached the members', hasPolicy, timeout);
        await ready(ns, 'etcd');
        assert.deepEqual(uidsOf(await podsOf(ns, 'etcd')), uidsOf(pods));
      });

      await onSameCluster(
        { ns, t },
        'is restored by deleting and recreating it, and accepts the chart again',
        async () => {
          await etcdctl(ns, kamaji, 'put', 'key', 'after');
          await restoreAsCozystack(ns, { s3: { ...bucket.location, key: bucket.keyOf(artifact?.uri) } });
          await ns.apply(chart.find<EtcdCluster>('EtcdCluster'));
          await ready(ns, 'etcd');
          await condition(() => getCluster(ns, 'etcd'), 'Available', { status: 'True' });
          assert.match(await etcdctl(ns, kamaji, 'get', 'key', '--print-value-only'), /^before$/m);
        },
      );
    }),
  );

  test(
    "Kamaji's tenants are confined to their prefixes, and compaction is configured",
    inNamespace('kamaji', async (ns) => {
      const example = await readExample('kamaji.yaml', { 'kamaji-etcd': ns.namespace });
      const kamaji = connectionOf(example);
      await ns.kubectl([
        'create',
        'secret',
        'generic',
        'kamaji-root',
        '--type=kubernetes.io/basic-auth',
        `--from-literal=password=${randomUUID()}`,
      ]);
      await install(ns, example);
      const tenants = ['one', 'two'] as const;
      // Kamaji signs these itself, with the same key.
      await ns.apply(
        ...tenants.map(
          (name) =>
            ({
              apiVersion: 'cert-manager.io/v1',
              kind: 'Certificate',
              metadata: { name },
              spec: { commonName: name, secretName: name, usages: ['client auth'], issuerRef: { name: 'kamaji-ca' } },
            }) as KubeObject,
        ),
      );
      await ready(ns, 'kamaji', timeout);
      await condition(() => getCluster(ns, 'kamaji'), 'Exposed', { status: 'False' }, timeout);
      assert.match(await etcdctl(ns, kamaji, 'auth', 'status'), /Authentication Status: true/);

      await Promise.all(
        tenants.map(async (name) => {
          await etcdctl(ns, kamaji, 'user', 'add', name, '--no-password');
          await etcdctl(ns, kamaji, 'role', 'add', name);
          await etcdctl(ns, kamaji, 'role', 'grant-permission', name, 'readwrite', '--prefix', `/${name}/`);
          await etcdctl(ns, kamaji, 'user', 'grant-role', name, name);
        }),
      );
      const as = (certificate: string): Flags => ({ ...kamaji, certificate });
      await Promise.all(tenants.map((name) => etcdctl(ns, as(name), 'put', `/${name}/key`, 'value')));
      const refused = await Promise.all([
        secureEtcdctl(ns, '', as('one'), 'get', '--prefix', '/two/'),
        secureEtcdctl(ns, '', as('two'), 'put', '/one/key', 'other'),
        secureEtcdctl(ns, '', as('one'), 'user', 'grant-role', 'one', 'root'),
      ]);
      for (const { text } of refused) assert.match(text, /permission denied/);

      // Kamaji deletes a tenant.
      assert.match(await etcdctl(ns, kamaji, 'del', '--prefix', '/two/'), /^1$/m);
      await Promise.all(['role', 'user'].map((kind) => etcdctl(ns, kamaji, kind, 'delete', 'two')));
      assert.match(await etcdctl(ns, as('one'), 'get', '/one/key', '--print-value-only'), /^value$/m);

      for (const { metadata } of await podsOf(ns, 'kamaji')) {
        assert.match(metadata.annotations?.[ANNOTATIONS.config] ?? '', /auto-compaction-retention\W+5m/);
      }
    }),
  );
});
