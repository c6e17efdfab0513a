import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdSnapshot, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { snapshotListCommand, snapshotProveCommand, snapshotTakeCommand } from './command.ts';

const s3 = { endpoint: 'https://s3.example.org', bucket: 'etcd', credentialsSecretRef: { name: 's3' } };
const TAKEN = '2026-01-01T00:10:00Z';

const withCluster = (backup?: Record<string, string | object>): FakeApi => {
  const api = createFakeApi();
  api.store.put(resources.etcdclusters, {
    metadata: { name: 'demo', namespace: NAMESPACE },
    spec: JSON.parse(JSON.stringify({ version: '3.6.16', backup })),
  });
  return api;
};

const put = (api: FakeApi, name: string, status: EtcdSnapshotStatus, more: Record<string, string> = {}): void => {
  api.store.put(resources.etcdsnapshots, {
    metadata: { name, namespace: NAMESPACE, creationTimestamp: TAKEN, ...more },
    spec: { clusterRef: { name: 'demo' }, destination: { s3 } },
    status: JSON.parse(JSON.stringify(status)),
  });
};

const get = ({ store }: FakeApi, name: string) =>
  store.get({ resource: resources.etcdsnapshots, namespace: NAMESPACE, name }) as unknown as EtcdSnapshot | undefined;

const complete: EtcdSnapshotStatus = {
  phase: 'Complete',
  revision: '42',
  member: 'demo-1',
  duration: '12s',
  completionTime: TAKEN,
  artifact: { uri: 's3://etcd/demo.db', sizeBytes: 1_500_000_000 },
};

const failed = (type: 'Ready' | 'Proven', reason: string, message: string) => ({
  conditions: [{ type, status: 'False' as const, reason, message, lastTransitionTime: TAKEN }],
});

describe('kubectl etcd snapshot take', () => {
  it("uses the schedule's destination, which includes policy defaults, and waits for completion", async () => {
    const api = withCluster({ schedule: '@daily', destination: { pvc: { claimName: 'in-the-claim' } } });
    api.store.put(resources.etcdsnapshotschedules, {
      metadata: { name: 'demo', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' }, schedule: '@daily', destination: { s3 } },
    });
    const { code, output: printed } = await runAs(
      api,
      snapshotTakeCommand,
      { name: 'demo', rest: ['before'] },
      { whileWaiting: [() => put(api, 'before', complete)] },
    );
    assert.equal(code, 0, printed);
    assert.match(printed, /storing it in bucket etcd at https:\/\/s3\.example\.org/);
    assert.match(printed, /Snapshot before is complete, 1\.3 GiB\. It contains everything up to revision 42\./);
  });

  it('waits for an existing EtcdSnapshot instead of creating another, and reports its failure', async () => {
    const api = withCluster();
    put(api, 'before', { phase: 'Failed', ...failed('Ready', 'StoreFull', 'enlarge it') });
    const { code, output: printed } = await runAs(api, snapshotTakeCommand, { name: 'demo', rest: ['before'] });
    assert.deepEqual([code, printed.trim()], [2, 'Snapshot before failed. StoreFull: enlarge it']);
  });

  it('requires a destination, and accepts one from --pvc or --beside', async () => {
    const api = withCluster();
    await assert.rejects(runAs(api, snapshotTakeCommand, { name: 'demo' }), /demo has no spec\.backup.*--pvc/);
    const { output: printed } = await runAs(api, snapshotTakeCommand, {
      name: 'demo',
      rest: ['one'],
      options: { pvc: 'backups' },
    });
    assert.match(printed, /storing it in volume backups/);
    assert.deepEqual(get(api, 'one')?.spec.destination, { pvc: { claimName: 'backups' } });
    put(api, 'old', complete);
    await runAs(api, snapshotTakeCommand, { name: 'demo', rest: ['two'], options: { beside: 'old' } });
    assert.deepEqual(get(api, 'two')?.spec.destination, { s3 });
  });

  it("encrypts the snapshot wherever it is stored if the cluster's backups are encrypted", async () => {
    const encryption = { keySecretRef: { name: 'keys' } };
    const scheduled = withCluster();
    for (const [name, destination] of Object.entries({ first: { s3 }, second: { s3, encryption } })) {
      const spec = { clusterRef: { name: 'demo' }, schedule: '@daily', destination };
      scheduled.store.put(resources.etcdsnapshotschedules, { metadata: { name, namespace: NAMESPACE }, spec });
    }
    for (const api of [withCluster({ destination: { s3, encryption } }), scheduled]) {
      put(api, 'old', complete);
      for (const [name, options] of Object.entries({ one: { pvc: 'backups' }, two: { beside: 'old' }, three: {} })) {
        await runAs(api, snapshotTakeCommand, { name: 'demo', rest: [name], options });
        assert.deepEqual(get(api, name)?.spec.destination.encryption, encryption, name);
      }
    }
  });

  it('exits with 1 if it is interrupted before the snapshot completes', async () => {
    const api = withCluster();
    const { code, output: printed } = await runAs(
      api,
      snapshotTakeCommand,
      { name: 'demo', options: { pvc: 'backups' } },
      { output: 'json' },
    );
    const { stage, snapshot } = JSON.parse(printed);
    assert.deepEqual([code, stage, snapshot.name], [1, 'Running', 'demo-20260101-003000']);
  });
});

describe('kubectl etcd snapshot prove', () => {
  const proof = { reason: 'SnapshotProven', time: '2026-01-01T00:30:00Z', startTime: '2026-01-01T00:29:50Z' };

  it('requests a restore test and ignores the result of an earlier one', async () => {
    const api = withCluster();
    const old = { ...proof, request: 'schedule', result: 'Failed' as const, reason: 'SnapshotDiffers' };
    put(api, 'before', { ...complete, proof: old });
    const requestID = (): string => get(api, 'before')?.metadata.annotations?.[ANNOTATIONS.prove] ?? '';
    const { code, output: printed } = await runAs(
      api,
      snapshotProveCommand,
      { name: 'before' },
      {
        whileWaiting: [
          () =>
            put(api, 'before', { ...complete, proof: { ...proof, request: requestID(), result: 'Passed', keys: '7' } }),
        ],
      },
    );
    assert.equal(code, 0, printed);
    assert.match(printed, /can be restored.*7 keys.*The restore test took 10 s/);
    assert.doesNotMatch(printed, /SnapshotDiffers/);
  });

  it('does not report an inconclusive restore test as passed', async () => {
    const api = withCluster();
    put(api, 'before', complete);
    const requestID = (): string => get(api, 'before')?.metadata.annotations?.[ANNOTATIONS.prove] ?? '';
    const blocked = () =>
      put(api, 'before', {
        ...complete,
        proof: { ...proof, request: requestID(), result: 'Blocked', reason: 'StoreUnreachable', message: 'no answer' },
      });
    const { code, output: printed } = await runAs(
      api,
      snapshotProveCommand,
      { name: 'before' },
      { whileWaiting: [blocked] },
    );
    assert.equal(code, 2);
    assert.match(printed, /Could not determine whether snapshot before can be restored\. StoreUnreachable: no answer/);
  });
});

describe('kubectl etcd snapshot list', () => {
  it('reports what the last retention run could not free, read or delete, but not earlier runs', async () => {
    const api = withCluster();
    const retention = { noncurrentBytes: 2 ** 30, unreadable: 2, error: 'AccessDenied: delete a.db' };
    put(api, 'first', { ...complete, retention });
    const list = async () => (await runAs(api, snapshotListCommand, { name: 'demo' })).output.replaceAll(/\s+/g, ' ');
    assert.match(await list(), /Retention after first: 1(\.0)? GiB was deleted but not freed.*lifecycle rule/);
    assert.match(await list(), /cannot be read: 2 .*AccessDenied: delete a\.db/);
    put(api, 'second', { ...complete, retention: { count: 2 }, completionTime: '2026-01-01T00:20:00Z' });
    assert.doesNotMatch(await list(), /Retention/);
  });

  it('lists the newest first, and exits with 2 if that one is unusable', async () => {
    const api = withCluster();
    put(api, 'old', complete, { creationTimestamp: '2026-01-01T00:00:00Z' });
    assert.equal((await runAs(api, snapshotListCommand, { name: 'demo' })).code, 0);
    put(api, 'new', { phase: 'Failed', ...failed('Ready', 'StoreFull', 'enlarge it') });
    const { code, output: printed } = await runAs(api, snapshotListCommand, { name: 'demo' });
    assert.equal(code, 2);
    assert.match(printed, /new +failed.*\nold +complete +20 min ago +42 +1\.3 GiB +none/);
    assert.match(printed, /new: StoreFull.*: enlarge it/);
  });

  it('distinguishes a cluster without snapshots from one that does not exist', async () => {
    const api = withCluster();
    const { code, output: printed } = await runAs(api, snapshotListCommand, { name: 'demo' });
    assert.deepEqual(
      [code, printed.trim()],
      [2, 'demo has no snapshots. To take one: kubectl etcd snapshot take demo'],
    );
    await assert.rejects(runAs(api, snapshotListCommand, { name: 'dmeo' }), /has no EtcdCluster dmeo/);
  });
});
