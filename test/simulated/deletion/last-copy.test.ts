/**
 * Deletes clusters with the real function, planner and snapshot controllers, and checks that volumes expire only if a
 * snapshot has every acknowledged write. The agent is simulated.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Job } from 'kubernetes-types/batch/v1.js';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { reconcileLastSnapshot } from '../../../runtime/controllers/snapshots/last-snapshots.ts';
import { snapshotKind } from '../../../runtime/controllers/snapshots/snapshot-jobs.ts';
import { reconcileSnapshot } from '../../../runtime/controllers/snapshots/snapshots.ts';
import { known, unknownFromError } from '../../../runtime/core/cluster/fact.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../../runtime/core/snapshots/snapshot-job.ts';
import type { AgentReport } from '../../../runtime/core/snapshots/snapshot-plan.ts';
import { rankSources } from '../../../runtime/core/snapshots/source.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { createBackupContext } from '../support/backup-context.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

const DAY = 86_400_000;
const URI = 's3://b/last.db';
const backup = { destination: { s3: { endpoint: 'https://s3', bucket: 'b' } } };
const REFUSED: AgentReport = { done: false, reason: 'AccessDenied', message: 'the store returned 403' };

const snapshotsOf = ({ store }: Harness) => store.list(snapshotKind) as unknown as Stored<EtcdSnapshot>[];

const takeSnapshot = async (harness: Harness, request: SnapshotRequest): Promise<AgentReport> => {
  const { snapshot, cluster, final } = request;
  const candidates = await Promise.all(
    request.members.map(async ({ member, url }) => {
      const [pod = ''] = new URL(url).hostname.split('.');
      const client = harness.etcd.clients.at({ url: harness.kubelet.clientURL(pod) });
      return { member, status: await client.status().then(known, unknownFromError) };
    }),
  );
  const ranked = rankSources(candidates, cluster.clusterID, [], final);
  if ('none' in ranked) return { done: false, reason: 'NoSource', message: ranked.none };
  const [{ member, status }] = ranked;
  const manifest = {
    format: 1,
    snapshotUID: snapshot.uid,
    snapshot: snapshot.name,
    namespace: NAMESPACE,
    cluster: CLUSTER,
    clusterUID: cluster.uid,
    clusterID: cluster.clusterID,
    member,
    memberID: status.memberId,
    etcdVersion: status.version,
    revision: String(status.revision),
    sizeBytes: '20512',
    sha256: 'a'.repeat(64),
    ...(final && { final }),
    takenAt: new Date(harness.clock.now()).toISOString(),
  } as const;
  return {
    done: true,
    uri: request.destination.kind === 'pvc' ? 'pvc://backups/last.db' : URI,
    key: 'last.db',
    manifest,
  };
};

type Options = { readonly report?: AgentReport; readonly propagationPolicy?: 'Background' | 'Foreground' };

/** Deletes the EtcdCluster while a client keeps writing. Returns the last revision that the client was told. */
const deleteUnderWrites = async (harness: Harness, { report, propagationPolicy }: Options = {}): Promise<bigint> => {
  const { store, clock, etcd } = harness;
  const ctx = createBackupContext({ store, kube: harness.server.kube, now: clock.now, recordEvent: () => {} });
  const { signal } = new AbortController();
  let acknowledged = 0n;
  const write = async (): Promise<void> => {
    for (const { metadata } of harness.pods.filter(({ spec }) => spec?.nodeName !== undefined)) {
      const client = etcd.clients.at({ url: harness.kubelet.clientURL(metadata.name) });
      acknowledged = await client.put('counter', 'next').catch(() => acknowledged);
    }
  };
  const runJob = async ({ metadata: { name, uid }, spec }: Stored<Job>, snapshot: string): Promise<void> => {
    const variable = spec?.template.spec?.containers[0]?.env?.find(({ name }) => name === SNAPSHOT_REQUEST_ENV);
    const result = report ?? (await takeSnapshot(harness, JSON.parse(variable?.value ?? '')));
    const state = { terminated: { exitCode: result.done ? 0 : 3, message: JSON.stringify(result) } };
    const ownerReferences = [{ apiVersion: 'batch/v1', kind: 'Job', name, uid, controller: true }];
    const metadata = {
      name,
      namespace: NAMESPACE,
      labels: { 'batch.kubernetes.io/controller-uid': uid },
      ownerReferences,
    };
    const status = { phase: result.done ? 'Succeeded' : 'Failed', containerStatuses: [{ name: 'snapshot', state }] };
    store.put(resources.pods, { metadata, spec: { nodeName: 'jobs' }, status } as never);
    const conditions = [{ type: result.done ? 'Complete' : 'Failed', status: 'True' }];
    store.put(resources.jobs, { ...harness.get(resources.jobs, name), status: { conditions } } as never);
    await reconcileSnapshot(ctx, NAMESPACE, snapshot, signal);
    store.delete({ resource: resources.pods, namespace: NAMESPACE, name }, { gracePeriodSeconds: 0 });
  };

  await reconcileLastSnapshot(ctx, NAMESPACE, CLUSTER, signal);
  const ref = { resource: resources.etcdclusters, namespace: NAMESPACE, name: CLUSTER };
  store.delete(ref, { propagationPolicy: propagationPolicy ?? 'Background' });
  for (let seconds = 0; harness.etcdCluster !== undefined; seconds += 1) {
    assert.ok(seconds < 200, `the deletion hangs: ${JSON.stringify(snapshotsOf(harness)[0]?.status)}`);
    await write();
    await reconcileLastSnapshot(ctx, NAMESPACE, CLUSTER, signal);
    for (const { metadata, status } of snapshotsOf(harness)) {
      await reconcileSnapshot(ctx, NAMESPACE, metadata.name, signal);
      const job = harness.get(resources.jobs, `${metadata.name}-snap`);
      if (job !== undefined && status?.completionTime === undefined) await runJob(job, metadata.name);
    }
    await harness.advance(1_000);
  }
  await harness.until(({ members, pods }) => members.length + pods.length === 0, 'only the volumes remain');
  return acknowledged;
};

const assertKeptForGood = async (harness: Harness, volumes = 3): Promise<void> => {
  await harness.advance(30 * DAY);
  assert.deepEqual(
    harness.volumes.map(({ metadata }) => metadata.labels?.[LABELS.retainedUntil]),
    Array.from({ length: volumes }),
  );
};

const assertUndeleted = async (harness: Harness, spec: Record<string, unknown>): Promise<void> => {
  harness.apply(spec);
  await harness.settled();
  await assertCanary(harness);
  await harness.put('after', 'the undelete');
};

describe('the volumes of a deleted cluster', () => {
  for (const propagationPolicy of ['Background', 'Foreground'] as const)
    it(
      `expire after three days once a snapshot has every acknowledged write (${propagationPolicy})`,
      withCluster({ backup }, async (harness) => {
        const acknowledged = await deleteUnderWrites(harness, { propagationPolicy });
        const { final, revision } = snapshotsOf(harness)[0]?.status ?? {};
        assert.deepEqual([final, revision], [true, String(acknowledged)]);
        await harness.advance(3 * DAY - 600_000);
        const copies = harness.volumes.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.finalSnapshot]);
        assert.deepEqual(copies, [URI, URI, URI]);
        await harness.advance(DAY);
        assert.deepEqual(harness.volumes, []);
      }),
    );

  it(
    'accept writes after an undelete, and do not expire because of the snapshot of an earlier deletion',
    withCluster({ backup }, async (harness) => {
      await deleteUnderWrites(harness);
      await assertUndeleted(harness, { backup });
      await deleteUnderWrites(harness, { report: REFUSED });
      await assertKeptForGood(harness);
    }),
  );

  for (const [what, spec, options] of [
    ['without backups', {}, {}],
    ['without backups, whatever retainFor says', { storage: { size: '1Gi', retainFor: '1h' } }, {}],
    ['if the store refuses the snapshot', { backup }, { report: REFUSED }],
  ] as const) {
    it(
      `stay ${what}`,
      withCluster(spec, async (harness) => {
        await deleteUnderWrites(harness, options);
        await assertKeptForGood(harness);
        await assertUndeleted(harness, spec);
      }),
    );
  }

  it(
    'stay on etcd 3.5, which accepts writes after its last snapshot',
    withCluster({ backup, version: '3.5.35' }, async (harness) => {
      const acknowledged = await deleteUnderWrites(harness);
      const { phase, final, revision = '' } = snapshotsOf(harness)[0]?.status ?? {};
      assert.deepEqual([phase, final, BigInt(revision) < acknowledged], ['Complete', undefined, true]);
      await assertKeptForGood(harness);
    }),
  );

  for (const [fate, volumes] of [
    ['kept', 0],
    ['deleted', 3],
    ['recreated', 3],
  ] as const) {
    it(
      `${volumes === 0 ? 'expire' : 'stay'} if the PersistentVolumeClaim with the final snapshot is ${fate}`,
      withCluster({ backup: { destination: { pvc: { claimName: 'backups' } } } }, async (harness) => {
        const store = { metadata: { name: 'backups', namespace: NAMESPACE }, status: { phase: 'Bound' } };
        harness.store.put(resources.persistentvolumeclaims, store);
        await deleteUnderWrites(harness);
        await harness.advance(DAY);
        if (fate !== 'kept') harness.remove(resources.persistentvolumeclaims, 'backups');
        if (fate === 'recreated') harness.store.put(resources.persistentvolumeclaims, store);
        await harness.advance(3 * DAY);
        if (fate !== 'deleted') harness.remove(resources.persistentvolumeclaims, 'backups');
        assert.equal(harness.volumes.length, volumes);
      }),
    );
  }

  it(
    'stay if the cluster was paused',
    withCluster({ backup }, async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ pods }) => pods.length === 0, 'the members have stopped');
      await deleteUnderWrites(harness);
      await assertKeptForGood(harness);
    }),
  );

  it(
    'stay if the cluster had no quorum, and no snapshot is left waiting for the next cluster',
    withCluster({ backup }, async (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-[01]-/);
      for (const ordinal of [0, 1]) harness.remove(resources.pods, harness.podOf(ordinal).metadata.name);
      await harness.advance(60_000);
      await deleteUnderWrites(harness);
      assert.deepEqual(snapshotsOf(harness), []);
      await assertKeptForGood(harness);
    }),
  );

  it(
    'stay if an earlier release retained them with an expiry',
    withCluster({}, async (harness) => {
      await deleteUnderWrites(harness);
      for (const { metadata } of harness.volumes) {
        harness.change(
          resources.persistentvolumeclaims,
          metadata.name,
          ({ metadata: { labels = {}, annotations } }) => {
            labels[LABELS.retainedUntil] = '2020-01-01T00.00Z';
            delete annotations?.[ANNOTATIONS.finalSnapshot];
          },
        );
      }
      await harness.advance(30 * DAY);
      await assertUndeleted(harness, {});
    }),
  );
});
