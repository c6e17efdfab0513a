/** Backups and restore tests, using examples/backup.yaml and a stored snapshot with one flipped bit. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { parseAllDocuments } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, clientServiceName } from '../../../api/names.ts';
import { SNAPSHOT_LABEL } from '../../../runtime/core/snapshots/agent-job.ts';
import { proofJobName } from '../../../runtime/core/snapshots/proof-job.ts';
import { SCHEDULE_LABEL } from '../../../runtime/core/snapshots/snapshot-job.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { type Bucket, ensureBucket } from '../support/bucket.ts';
import { put } from '../support/client.ts';
import { conditionOf, podOf, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';
import { waitForProof } from '../support/snapshots.ts';

const { cluster } = await connected();
const example = join(import.meta.dirname, '../../../examples/backup.yaml');
const NAME = 'backed-up';
/** Kubernetes, the store and etcd may need this long on a busy machine. */
const SLOW_WAIT = { deadlineMs: 300_000 };

/** Waits for the BackupHealthy condition on the EtcdCluster, which is where users read it. */
const waitForBackupHealth = (ns: TestNamespace, status: string, reason: string): Promise<string> =>
  eventually(
    `BackupHealthy is ${status} with reason ${reason}`,
    async () => {
      const etcdCluster = await ns.get(allKinds.etcdclusters, NAME);
      const condition = etcdCluster?.status?.conditions?.find(({ type }) => type === 'BackupHealthy');
      if (condition?.status !== status || condition.reason !== reason) notYet(JSON.stringify(condition));
      return condition?.message ?? '';
    },
    SLOW_WAIT,
  );

/** Flips one bit in the stored object and leaves its manifest unchanged. */
const flipBit = async (bucket: Bucket, snapshot: Stored<EtcdSnapshot>): Promise<void> => {
  const store = bucket.open();
  const key = bucket.keyOf(snapshot.status?.artifact?.uri);
  const bytes = Buffer.concat(await Array.fromAsync(store.read(key)));
  const at = Math.floor(bytes.length / 3);
  bytes[at] = (bytes[at] ?? 0) ^ 16;
  async function* altered(): AsyncGenerator<Uint8Array> {
    yield bytes;
  }
  await store.put(key, altered(), { owner: snapshot.metadata.uid });
  store.close();
};

/** The example's EtcdCluster, with the placeholder replaced by the test's store. */
const exampleIn = async (bucket: Bucket): Promise<EtcdCluster> => {
  const documents = parseAllDocuments(await readFile(example, 'utf8')).map(
    (document) => document.toJS() as EtcdCluster,
  );
  const etcdCluster = documents.find(({ kind }) => kind === 'EtcdCluster');
  assert.ok(etcdCluster?.spec.backup?.proof !== undefined, 'the example enables restore tests');
  return {
    ...etcdCluster,
    spec: { ...etcdCluster.spec, backup: { ...etcdCluster.spec.backup, destination: { s3: bucket.location } } },
  };
};

const snapshotsOf = (ns: TestNamespace): Promise<Stored<EtcdSnapshot>[]> =>
  ns.list(allKinds.etcdsnapshots, `${SCHEDULE_LABEL}=${NAME}`);

const proofLeftovers = async (ns: TestNamespace, snapshot: string): Promise<string[]> => {
  const [jobs, pods, volumes] = await Promise.all([
    ns.list(allKinds.jobs),
    ns.list(allKinds.pods, `${SNAPSHOT_LABEL}=${snapshot}`),
    ns.list(allKinds.persistentvolumeclaims),
  ]);
  const job = proofJobName(snapshot);
  return [...jobs, ...pods, ...volumes].map(({ metadata }) => metadata.name).filter((name) => name.startsWith(job));
};

describe('scheduled backups', { skip: cluster.s3 === undefined ? 'needs an S3 server' : false }, () => {
  test(
    'start within a minute, pass a restore test, and report a flipped bit',
    inNamespace('proof', async (ns, t) => {
      const bucket = await ensureBucket(cluster, 'e2e-proofs');
      await ns.apply(bucket.secret('s3'), await exampleIn(bucket));
      const etcdCluster = await ready(ns, NAME, SLOW_WAIT);
      const served = Date.parse(conditionOf(etcdCluster, 'Available')?.lastTransitionTime ?? '');

      const first = await eventually(
        'the first snapshot is complete',
        async () => {
          const [snapshot] = await snapshotsOf(ns);
          if (snapshot?.status?.phase !== 'Complete') notYet(JSON.stringify(snapshot?.status));
          return snapshot ?? notYet('no snapshot exists');
        },
        SLOW_WAIT,
      );
      const started = Date.parse(first.metadata.creationTimestamp ?? '') - served;
      assert.ok(started < 60_000, `the first snapshot started ${started} ms after the cluster became available`);
      const stored = Date.parse(first.status?.completionTime ?? '') - served;
      t.diagnostic(`the first verified snapshot was stored ${stored} ms after the cluster became available`);

      // The restore test Pod runs etcd, but no Service may route clients to it, and it needs no Kubernetes API access.
      const name = first.metadata.name;
      const pod = await eventually(
        'the restore test Pod exists',
        async () => {
          const pods = await ns.list(allKinds.pods, `${SNAPSHOT_LABEL}=${name}`);
          const found: Stored<Pod> | undefined = pods.find(({ metadata }) =>
            metadata.name.startsWith(proofJobName(name)),
          );
          return found ?? notYet('not found');
        },
        SLOW_WAIT,
      );
      assert.equal(pod.spec?.automountServiceAccountToken, false);
      const slices = await ns.list(
        allKinds.endpointslices,
        `kubernetes.io/service-name in (${NAME},${clientServiceName(NAME)})`,
      );
      const targets = slices.flatMap(({ endpoints }) => (endpoints ?? []).map(({ targetRef }) => targetRef?.name));
      assert.ok(targets.length >= 6 && !targets.includes(pod.metadata.name), targets.join(', '));

      const passed = await waitForProof(ns, name, 'schedule');
      assert.deepEqual([passed.result, passed.reason], ['Passed', 'ProofPassed'], passed.message);
      assert.deepEqual(passed.compared, ['sha256', 'revision', 'keys', 'hashKv']);
      t.diagnostic(`the restore test took ${Date.parse(passed.time) - Date.parse(passed.startTime ?? '')} ms`);
      await waitForBackupHealth(ns, 'True', 'BackupFresh');
      await eventually(
        "the restore test's objects are cleaned up",
        async () => {
          const left = await proofLeftovers(ns, name);
          if (left.length > 0) notYet(left.join(', '));
        },
        SLOW_WAIT,
      );

      await flipBit(bucket, first);
      await ns.kubectl(['annotate', 'etcdsnapshot', name, `${ANNOTATIONS.prove}=by hand`, '--overwrite']);
      const failed = await waitForProof(ns, name, 'by hand');
      assert.deepEqual([failed.result, failed.reason], ['Failed', 'SnapshotDamaged'], failed.message);
      assert.match(
        await waitForBackupHealth(ns, 'False', 'ProofFailed'),
        new RegExp(`^${name}: SnapshotDamaged: s3://e2e-proofs/`),
      );
      const events = await ns.kubectl(['get', 'events', '-o', 'jsonpath={.items[*].reason}']);
      for (const reason of ['ProofPassed', 'SnapshotDamaged', 'ProofFailed'])
        assert.ok(events.includes(reason), events);
      const backups = (await ns.get(allKinds.etcdclusters, NAME))?.status?.backups;
      assert.equal(backups?.lastProofResult, 'Failed', JSON.stringify(backups));
      assert.equal(backups?.lastProvenTime, passed.time, 'the time of the last passed restore test is kept');

      // Take a good snapshot next. Write some keys first, because the first snapshot may have been empty.
      const [member] = reachable([await podOf(ns, `${NAME}-0`)]);
      assert.ok(member !== undefined);
      for (let key = 0; key < 5; key += 1) await put(ns, member, `key-${key}`, 'value');
      const { metadata: _, status: __, ...like } = first;
      await ns.apply({
        ...like,
        metadata: {
          name: `${NAME}-good`,
          labels: first.metadata.labels ?? {},
          annotations: { [ANNOTATIONS.prove]: 'at once' },
        },
      });
      const good = await waitForProof(ns, `${NAME}-good`, 'at once');
      assert.deepEqual([good.result, good.keys], ['Passed', '5'], good.message);
      assert.match(
        await waitForBackupHealth(ns, 'True', 'BackupFresh'),
        new RegExp(`${NAME}-good passed a restore test at`),
      );
    }),
  );
});
