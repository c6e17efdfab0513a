/** Deletes a cluster and then its Secrets, in the order and with the propagation policy of a prune by Flux. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { lastSnapshotName } from '../../../runtime/core/snapshots/last-snapshot.ts';
import { waitUntilArchived } from '../support/archive.ts';
import { ensureBucket } from '../support/bucket.ts';
import { put, read } from '../support/client.ts';
import { anyMember, SLOW } from '../support/disaster.ts';
import { etcdCluster, ready, waitForCleanup } from '../support/etcd-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { allKinds, inNamespace } from '../support/namespace.ts';

test(
  'the last snapshot is stored although the Secrets of its store are pruned, and no copy of them remains',
  inNamespace('pruned', async (ns) => {
    const bucket = await ensureBucket(ns.cluster, 'pruned');
    const keys: Secret = {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'keys' },
      stringData: { key: randomBytes(32).toString('base64') },
    };
    const destination = { s3: bucket.location, encryption: { keySecretRef: { name: 'keys' } } };
    const backup = { schedule: '0 0 1 1 *', destination, continuous: {} };
    const storage = { size: '1Gi', retainFor: '0h' };
    await ns.apply(bucket.secret('s3'), keys, etcdCluster('demo', { replicas: 1, storage, backup }));
    const { metadata } = await ready(ns, 'demo', SLOW);
    await waitUntilArchived(ns);
    await put(ns, await anyMember(ns), 'key', 'precious');

    await ns.kubectl(['delete', '--wait=false', 'etcdcluster/demo', 'secret/s3', 'secret/keys']);
    await waitForCleanup(ns, 'demo');
    const { status } = (await ns.get(allKinds.etcdsnapshots, lastSnapshotName('demo', metadata.uid))) ?? {};
    assert.equal(status?.phase, 'Complete', JSON.stringify(status));
    await eventually('no Secret remains', async () => assert.deepEqual(await ns.list(allKinds.secrets), []));

    const source = { ...destination, s3: { ...bucket.location, key: bucket.keyOf(status.artifact?.uri) } };
    await ns.apply(bucket.secret('s3'), keys, etcdCluster('demo', { replicas: 1, bootstrap: { restore: { source } } }));
    await ready(ns, 'demo', SLOW);
    assert.equal(await read(ns, await anyMember(ns), 'key'), 'precious');
  }),
);
