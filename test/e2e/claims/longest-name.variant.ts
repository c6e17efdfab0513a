/** The longest allowed cluster name must also work for the objects that are created only for backups. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { LAST_SNAPSHOT_FINALIZER, MAX_CLUSTER_NAME_LENGTH } from '../../../api/names.ts';
import { lastSnapshotName } from '../../../runtime/core/snapshots/last-snapshot.ts';
import { SCHEDULE_LABEL } from '../../../runtime/core/snapshots/snapshot-job.ts';
import { put } from '../client.ts';
import { clusterIn, conditionOf, etcdCluster, nothingLeft, podsOf, ready } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { oneCluster, reachable } from '../identity.ts';
import { allKinds, inNamespace } from '../place.ts';

const named = (start: string): string => start.padEnd(MAX_CLUSTER_NAME_LENGTH, '-with-a-long-name');

describe('a cluster with the longest name', () => {
  test(
    'serves clients, is backed up on schedule and before deletion, and its tested snapshot seeds another cluster',
    inNamespace('longest', async (place) => {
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
      await place.apply(store, etcdCluster(first, { replicas: 1, backup }));
      await ready(place, first);

      const uri = await eventually(
        'the first snapshot has passed its restore test',
        async () => {
          const [snapshot] = await place.list(allKinds.etcdsnapshots, `${SCHEDULE_LABEL}=${first}`);
          const proven = snapshot === undefined ? undefined : conditionOf(snapshot, 'Proven');
          if (proven?.status !== 'True') notYet(JSON.stringify(snapshot?.status?.conditions));
          return snapshot?.status?.artifact?.uri ?? notYet('it has no artifact');
        },
        { deadlineMs: 120_000 },
      );
      const source = { pvc: { claimName: 'backups', subPath: uri.replace('pvc://backups/', '') } };
      await place.apply(etcdCluster(second, { replicas: 1, bootstrap: { restore: { source } } }));
      await ready(place, second);
      await oneCluster(place, second, 1);

      // The volume is no longer retained, so a final snapshot must be stored before the member stops.
      await place.apply(etcdCluster(first, { replicas: 1, backup, storage: { size: '1Gi', retainFor: '0h' } }));
      await eventually('the EtcdCluster has the last-snapshot finalizer', async () => {
        const { finalizers = [] } = (await clusterIn(place, first)).metadata;
        if (!finalizers.includes(LAST_SNAPSHOT_FINALIZER)) notYet(finalizers.join(', '));
      });
      const [pod] = reachable(await podsOf(place, first));
      assert.ok(pod !== undefined);
      for (let key = 0; key < 5; key += 1) await put(place, pod, `key-${key}`, 'value');
      const { metadata } = await clusterIn(place, first);
      await place.kubectl(['delete', 'etcdcluster', first, '--wait=false']);
      await nothingLeft(place, first);
      const last = await place.get(allKinds.etcdsnapshots, lastSnapshotName(first, metadata.uid));
      assert.equal(last?.status?.phase, 'Complete', JSON.stringify(last?.status));
      assert.ok(BigInt(last.status.revision ?? '0') >= 6n, `revision ${last.status.revision} has the five keys`);
    }),
  );
});
