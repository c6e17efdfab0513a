/** Follows docs/guides/adoption.md without the plugin, on a StatefulSet with TLS and a root password. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { condition, etcdCluster, getCluster, OLDER_VERSION, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { discoveredClusterID, edit, TAKEOVER_WAIT, waitForOldMembers } from '../../e2e/support/takeover.ts';
import { bitnamiCluster, HEADLESS } from './old-clusters.ts';

test(
  'adopted members are backed up, defragmented and protected, and replaced only once the cluster is not suspended',
  inNamespace('adoption', async (ns) => {
    const spec = await bitnamiCluster(ns);
    const oldPods = async () =>
      (await ns.list(allKinds.pods, 'app=mydb')).map(
        ({ metadata, status }) => `${metadata.uid} ${status?.containerStatuses?.[0]?.restartCount}`,
      );
    const before = await oldPods();
    const bucket = await ensureBucket(ns.cluster, ns.namespace);
    const destination = { s3: bucket.location };
    await ns.apply(
      bucket.secret('s3'),
      etcdCluster('prod', {
        ...spec,
        version: OLDER_VERSION,
        backup: { schedule: '0 0 1 1 *', destination },
        takeover: { service: HEADLESS, statefulSet: 'mydb', mode: 'InPlace' },
      }),
    );
    await edit(ns, 'prod', { clusterID: await discoveredClusterID(ns, 'prod') });
    await ready(ns, 'prod', TAKEOVER_WAIT);
    const snapshots = await ns.list(allKinds.etcdsnapshots);
    assert.equal(
      snapshots.find(({ metadata }) => metadata.name.startsWith('prod-takeover-'))?.status?.phase,
      'Complete',
    );

    for (const [kind, more] of [
      ['EtcdSnapshot', { destination }],
      ['EtcdDefrag', { rule: { all: true } }],
    ] as const) {
      const request = { clusterRef: { name: 'prod' }, ...more };
      await ns.apply({ apiVersion: API_VERSION, kind, metadata: { name: 'now' }, spec: request } as KubeObject);
      await ns.kubectl(['wait', `${kind}/now`, '--for=condition=Ready', '--timeout=180s'], { timeoutMs: 190_000 });
    }
    assert.equal((await ns.get(allKinds.etcddefrags, 'now'))?.status?.defragmented, 3);
    await eventually('the budget allows one eviction', async () =>
      assert.equal((await ns.get(allKinds.poddisruptionbudgets, 'prod'))?.status?.disruptionsAllowed, 1),
    );

    const patch = (change: object) =>
      ns.kubectl(['patch', 'etcdcluster', 'prod', '--type=merge', '-p', JSON.stringify({ spec: change })]);
    await patch({ suspend: true, replicas: 1 });
    await condition(() => getCluster(ns, 'prod'), 'Progressing', { status: 'False', reason: 'ClusterSuspended' });
    assert.deepEqual(await oldPods(), before);
    assert.equal((await ns.get(allKinds.etcdquorums, 'prod'))?.status?.operation, undefined);

    await patch({ suspend: null });
    await waitForOldMembers(ns, 'prod', 0);
    await ready(ns, 'prod', TAKEOVER_WAIT);
    await eventually('the old Pods are gone and their names are redirected', async () => {
      assert.deepEqual(await oldPods(), []);
      assert.equal((await ns.get(allKinds.endpointslices, 'prod-old-names'))?.endpoints.length, 3);
    });
  }),
);
