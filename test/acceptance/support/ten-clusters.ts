/** Ten clusters that together cover every Composition step and every kind of member. */
import assert from 'node:assert/strict';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { type Bucket, ensureBucket } from '../../e2e/support/bucket.ts';
import { put } from '../../e2e/support/client.ts';
import { etcdCluster, getCluster, inMemory, OLDER_VERSION, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { reachable } from '../../e2e/support/identity.ts';
import { issuers } from '../../e2e/support/issuers.ts';
import { allKinds, type TestNamespace } from '../../e2e/support/namespace.ts';
import { createCa, serverIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { timeout } from './releases.ts';

const issuer = { name: 'clients' };
// etcd uses the certificate's common name as the user, so the writer needs no password.
const asRoot = { serverIssuerRef: issuer, operatorClientIssuerRef: issuer, consumer: { commonName: 'root' } };
const password = {
  apiVersion: 'v1',
  kind: 'Secret',
  metadata: { name: 'root' },
  type: 'kubernetes.io/basic-auth',
  stringData: { password: 'sesame' },
};

const networkPolicy = { clients: [{ podSelector: { matchLabels: { app: 'shop' } } }] };

/** Most have a single member because they all share one machine. */
const clusterManifests = ({ location }: Bucket): EtcdCluster[] => [
  etcdCluster('plain'),
  etcdCluster('in-memory', { storage: inMemory }),
  etcdCluster('managed', { tls: { managed: true } }),
  etcdCluster('older', { replicas: 1, version: OLDER_VERSION }),
  etcdCluster('own-secrets', { tls: { client: { serverSecretRef: { name: 'own' } } } }),
  etcdCluster('passwords', {
    replicas: 1,
    tls: { client: { certManager: asRoot } },
    auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } },
  }),
  etcdCluster('backed-up', { replicas: 1, backup: { schedule: '0 3 * * *', destination: { s3: location } } }),
  etcdCluster('guarded', { replicas: 1, networkPolicy }),
  etcdCluster('tuned', {
    replicas: 1,
    options: { autoCompactionMode: 'periodic', autoCompactionRetention: '1h', snapshotCount: 5_000 },
    additionalMetadata: { labels: { team: 'platform' } },
    nodeSelector: { 'kubernetes.io/os': 'linux' },
  }),
];

async function restoredClusterManifest(ns: TestNamespace, { location, keyOf }: Bucket): Promise<EtcdCluster> {
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    metadata: { name: 'source' },
    spec: { clusterRef: { name: 'plain' }, destination: { s3: location } },
  };
  const [member] = reachable(await podsOf(ns, 'plain'));
  assert.ok(member);
  await put(ns, member, 'first', 'key');
  await ns.apply(snapshot);
  const stored = async (): Promise<string> => {
    const status = (await ns.get(allKinds.etcdsnapshots, 'source'))?.status;
    return status?.phase === 'Complete' ? keyOf(status.artifact?.uri) : notYet(JSON.stringify(status));
  };
  const key = await eventually('the snapshot is complete', stored, timeout);
  return etcdCluster('restored', { replicas: 1, bootstrap: { restore: { source: { s3: { ...location, key } } } } });
}

/** Creates the clusters and returns their names once all are ready. */
export async function createTenClusters(ns: TestNamespace): Promise<string[]> {
  const bucket = await ensureBucket(ns.cluster, 'upgrade');
  const ca = createCa('own');
  const own = tlsSecret('own', serverIdentity(ca, { cluster: 'own-secrets', namespace: ns.namespace }), ca.certificate);
  await ns.apply(bucket.secret('s3'), own, password, ...issuers('clients'), ...clusterManifests(bucket));
  await ready(ns, 'plain', timeout);
  await ns.apply(await restoredClusterManifest(ns, bucket));
  const names = (await ns.list(allKinds.etcdclusters)).map(({ metadata }) => metadata.name);
  for (const name of names) await ready(ns, name, timeout);
  const isAuthEnabled = async (): Promise<boolean> =>
    (await getCluster(ns, 'passwords')).status?.authEnabled || notYet('it is still disabled');
  await eventually('authentication is enabled', isAuthEnabled, timeout);
  return names;
}
