/** The longest allowed cluster name must also work for the objects that are created only for backups. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { LAST_SNAPSHOT_FINALIZER, MAX_CLUSTER_NAME_LENGTH } from '../../../api/names.ts';
import { lastSnapshotName } from '../../../runtime/core/snapshots/last-snapshot.ts';
import { SCHEDULE_LABEL } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { put } from '../support/client.ts';
import { conditionOf, etcdCluster, getCluster, podsOf, ready, waitForCleanup } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, reachable } from '../support/identity.ts';
import { allKinds, inNamespace } from '../support/namespace.ts';

const named = (start: string): string => start.padEnd(MAX_CLUSTER_NAME_LENGTH, '-with-a-long-name');

describe('a cluster with the longest name', () => {
  test(
    'serves clients, is backed up on schedule and before deletion, and its tested snapshot seeds another cluster',
    inNamespace('longest', async (ns) => {
      const [first, second] = [named('first'), named('second')];
      const store: PersistentVolumeClaim = {
        apiVersion: 'v1',
        kind: 'PersistentVolumeClaim',
        metadata: { name: 'backups' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
      };
      const backup = {
        schedule: '0 3 * * *',
        proof: { every: 1 },
        destination: { pvc: { claimName: 'backups' } },
      };
      await ns.apply(store, etcdCluster(first, { replicas: 1, backup }));
      await ready(ns, first);

      const uri = await eventually(
        'the first snapshot has passed its restore test',
        async () => {
          const [snapshot] = await ns.list(allKinds.etcdsnapshots, `${SCHEDULE_LABEL}=${first}`);
          const proven = snapshot === undefined ? undefined : conditionOf(snapshot, 'Proven');
          if (proven?.status !== 'True') notYet(JSON.stringify(snapshot?.status?.conditions));
          return snapshot?.status?.artifact?.uri ?? notYet('it has no artifact');
        },
        { deadlineMs: 120_000 },
      );
      const source = { pvc: { claimName: 'backups', subPath: uri.replace('pvc://backups/', '') } };
      await ns.apply(etcdCluster(second, { replicas: 1, bootstrap: { restore: { source } } }));
      await ready(ns, second);
      await assertSingleCluster(ns, second, 1);

      // The volume is no longer retained, so a final snapshot must be stored before the member stops.
      await ns.apply(etcdCluster(first, { replicas: 1, backup, storage: { size: '1Gi', retainFor: '0h' } }));
      await eventually('the EtcdCluster has the last-snapshot finalizer', async () => {
        const { finalizers = [] } = (await getCluster(ns, first)).metadata;
        if (!finalizers.includes(LAST_SNAPSHOT_FINALIZER)) notYet(finalizers.join(', '));
      });
      const [pod] = reachable(await podsOf(ns, first));
      assert.ok(pod !== undefined);
      for (let key = 0; key < 5; key += 1) await put(ns, pod, `key-${key}`, 'value');
      const { metadata } = await getCluster(ns, first);
      await ns.kubectl(['delete', 'etcdcluster', first, '--wait=false']);
      await waitForCleanup(ns, first);
      const last = await ns.get(allKinds.etcdsnapshots, lastSnapshotName(first, metadata.uid));
      assert.equal(last?.status?.phase, 'Complete', JSON.stringify(last?.status));
      assert.ok(BigInt(last.status.revision ?? '0') >= 6n, `revision ${last.status.revision} has the five keys`);
    }),
  );
});
