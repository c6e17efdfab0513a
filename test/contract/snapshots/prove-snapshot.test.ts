/** Runs the commands of the restore test Pod, unchanged, on snapshots of real etcd. */
import assert from 'node:assert/strict';
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { after, describe, test } from 'node:test';
import type { Container } from 'kubernetes-types/core/v1.js';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { createFileStore } from '../../../runtime/adapters/files/file-store.ts';
import { fetchProof } from '../../../runtime/agent/restore/prove-snapshot.ts';
import { takeSnapshot } from '../../../runtime/agent/snapshot/take-snapshot.ts';
import { COMPARE, type ProofRequest, proofJob, RESTORE, SERVE } from '../../../runtime/core/snapshots/proof-job.ts';
import type { ProofReport } from '../../../runtime/core/snapshots/proof-plan.ts';
import { parseProofReport } from '../../../runtime/core/snapshots/reports.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import { manifestKey, type SnapshotManifest } from '../../../runtime/core/store/manifest.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { etcdBinary } from '../support/etcd-process.ts';
import { realEtcd } from '../support/etcd-real.ts';

const root = join(import.meta.dirname, '../../..');
const directory = await mkdtemp(join(tmpdir(), 'prove-snapshot-'));
after(() => rm(directory, { recursive: true, force: true }));
const store = createFileStore({ root: directory, name: 'backups' });

const run = (binary: string, args: readonly string[], env: Record<string, string>): Promise<number> =>
  new Promise((done) => {
    execFile(binary, [...args], { env, timeout: 60_000 }, (error) =>
      done(error === null ? 0 : typeof error.code === 'number' ? error.code : -1),
    );
  });

/** Runs the Pod's containers as the kubelet would, with local directories as mounts and loopback as the network. */
const runRestoreTest = async (
  key: string,
  manifest: SnapshotManifest,
): Promise<ProofReport | { readonly restore: number }> => {
  const work = await mkdtemp(join(directory, 'work-'));
  const order: ProofRequest = {
    source: { kind: 'pvc', claimName: 'backups', subPath: key },
    snapshotUID: manifest.snapshotUID,
    sha256: manifest.sha256,
  };
  try {
    await fetchProof(order, store, work);
  } catch (error) {
    return { done: false, reason: (error as Error).name, message: (error as Error).message };
  }
  const { etcdVersion } = manifest;
  const job = proofJob({
    namespace: 'shop',
    name: 'first',
    uid: manifest.snapshotUID,
    cluster: 'orders',
    request: 'now',
    ...order,
    sizeBytes: BigInt(manifest.sizeBytes),
    etcdVersion,
    member: undefined,
    storageClasses: [],
    agentImage: 'agent',
    installation: DEFAULT_INSTALLATION,
  });
  const [client, peer] = await freePorts(2);
  const binaryDirectory = dirname(await etcdBinary(etcdVersion));
  const localize = (text: string): string =>
    text
      .replaceAll('/proof/work', work)
      .replaceAll(':2379', `:${client}`)
      .replaceAll(':2380', `:${peer}`)
      .replace('/usr/local/bin/etcd', join(binaryDirectory, 'etcd'))
      .replace('/usr/local/bin/node', process.execPath)
      .replace('/opt/etcd-operator/lib/agent.mjs', join(root, 'runtime/agent/main.ts'));
  const { initContainers = [], containers = [] } = job.spec?.template.spec ?? {};
  const commandOf = (name: string): string[] =>
    ([...initContainers, ...containers].find((container: Container) => container.name === name)?.command ?? []).map(
      localize,
    );

  const [etcdutl = '', ...restore] = commandOf(RESTORE);
  const restored = await run(etcdutl, restore, {});
  if (restored !== 0) return { restore: restored };
  const [etcd = '', ...serve] = commandOf(SERVE);
  const sidecar: ChildProcess = spawn(etcd, serve, { stdio: 'ignore', env: {} });
  await once(sidecar, 'spawn');
  const report = join(work, 'termination-log');
  try {
    const [node = '', ...compare] = commandOf(COMPARE);
    await run(node, compare, {
      PATH: process.env.PATH ?? '',
      ETCD_OPERATOR_TERMINATION_LOG: report,
    });
  } finally {
    sidecar.kill('SIGTERM');
    await (sidecar.exitCode ?? once(sidecar, 'close'));
  }
  const message = await readFile(report, 'utf8');
  const parsed = parseProofReport('compare', { exitCode: 0, message });
  if (parsed.done) assert.deepEqual(parsed, JSON.parse(message), 'the controller reads every field');
  return parsed;
};

for (const version of etcdVersionCases) {
  describe(`the restore test of an etcd ${version} snapshot`, () => {
    test('passes if the data matches the manifest, and fails if any value differs', async () => {
      await using lab = await realEtcd(version).open();
      const place = await lab.allocateAddress('m0');
      await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
      const client = lab.clients.at({ url: place.clientURL });
      while ((await client.status().catch(() => undefined))?.leaderId === undefined);
      for (let key = 0; key < 30; key += 1) await client.put(`key-${key}`, 'x'.repeat(1_000));
      await client.delete('key-7');
      await client.compact((await client.status()).revision - 3n);
      const { clusterId } = await client.status();
      const snapshotAs = (uid: string, password?: string) =>
        takeSnapshot(
          {
            snapshot: { name: `s-${uid}`, uid },
            cluster: { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: clusterId },
            members: [{ member: 'orders-0', url: place.clientURL }],
            prefix: version,
          },
          {
            store,
            etcd: lab.clients,
            endpoint: (url) => ({ url, ...(password === undefined ? {} : { auth: { username: 'root', password } }) }),
            now: () => new Date(),
          },
        );

      const { key, manifest } = await snapshotAs('11111111');
      const passed = await runRestoreTest(key, manifest);
      assert.ok('done' in passed && passed.done, JSON.stringify(passed));
      assert.deepEqual(passed.compared, ['sha256', 'revision', 'keys', 'hashKv']);
      assert.deepEqual([passed.keys, passed.hash, passed.etcdVersion], ['29', manifest.hashKv?.hash, version]);
      const [small, large] = [9 * 1_005, 20 * 1_006];
      assert.deepEqual(passed.space, {
        sizeBytes: small + large,
        prefixes: [{ prefix: '', sizeBytes: small + large, keys: 29, writes: 29 }],
      });

      // The restore test compares the data with the manifest, so a wrong manifest value must fail it.
      const rewritten = async (change: Partial<SnapshotManifest>): Promise<unknown> => {
        await writeFile(join(directory, manifestKey(key)), JSON.stringify({ ...manifest, ...change }));
        const report = await runRestoreTest(key, manifest);
        return 'done' in report && !report.done ? report.reason : report;
      };
      assert.equal(await rewritten({ keys: '30' }), 'Different');
      assert.equal(
        await rewritten({ hashKv: { hash: 1, compactRevision: manifest.hashKv?.compactRevision ?? '' } }),
        'Different',
      );
      assert.equal(await rewritten({ revision: '4000' }), 'Different');
      assert.equal(await rewritten({ snapshotUID: 'another' }), 'SnapshotDamaged');
      const { keys: _, hashKv: __, ...older } = manifest;
      await writeFile(join(directory, manifestKey(key)), JSON.stringify(older));
      const less = await runRestoreTest(key, manifest);
      assert.ok('done' in less && less.done, JSON.stringify(less));
      assert.deepEqual(less.compared, ['sha256', 'revision'], 'an older manifest has fewer values to compare');
      await writeFile(join(directory, manifestKey(key)), JSON.stringify(manifest));

      const bytes = await readFile(join(directory, key));
      const at = Math.floor(bytes.length / 2);
      bytes[at] = (bytes[at] ?? 0) ^ 4;
      await writeFile(join(directory, key), bytes);
      const flipped = await runRestoreTest(key, manifest);
      assert.ok('done' in flipped && !flipped.done);
      assert.equal(flipped.reason, 'SnapshotDamaged');
      assert.ok(flipped.message.includes(store.uri(key)), flipped.message);
      await rm(join(directory, manifestKey(key)));
      assert.equal(((await runRestoreTest(key, manifest)) as { reason?: string }).reason, 'NotFound');

      // Large databases are not hashed, because the member would not serve clients meanwhile.
      while ((await client.status()).dbSizeInUse <= 32n << 20n) await client.put('large', 'x'.repeat(1 << 20));
      const unhashed = await snapshotAs('33333333');
      assert.equal(unhashed.manifest.hashKv, undefined);
      assert.partialDeepStrictEqual(await runRestoreTest(unhashed.key, unhashed.manifest), { done: true, keys: '30' });
    });

    test("needs no password, because the cluster's password may have changed since", async () => {
      await using lab = await realEtcd(version).open();
      const place = await lab.allocateAddress('m0');
      await lab.run(place, { initialCluster: [place], state: 'new', token: 't' });
      const open = lab.clients.at({ url: place.clientURL });
      while ((await open.status().catch(() => undefined))?.leaderId === undefined);
      await open.put('secret', 'x');
      const { clusterId } = await open.status();
      await open.userAdd('root', 'correct');
      await open.roleAdd('root');
      await open.userGrantRole('root', 'root');
      await open.authEnable();
      const { key, manifest } = await takeSnapshot(
        {
          snapshot: { name: 'auth', uid: '22222222' },
          cluster: { namespace: 'shop', name: 'orders', uid: 'c1', clusterID: clusterId },
          members: [{ member: 'orders-0', url: place.clientURL }],
          prefix: `auth-${version}`,
        },
        {
          store,
          etcd: lab.clients,
          endpoint: (url) => ({ url, auth: { username: 'root', password: 'correct' } }),
          now: () => new Date(),
        },
      );
      const report = await runRestoreTest(key, manifest);
      assert.ok('done' in report && report.done, JSON.stringify(report));
      assert.deepEqual(report.compared, ['sha256', 'revision', 'keys', 'hashKv']);
      const forged = createMemberClient({ url: place.clientURL, token: 'a.b.c' });
      await assert.rejects(
        forged.status(),
        /InvalidAuth|AuthRequired/,
        'a cluster rejects a token that it did not sign',
      );
      forged.close();
    });
  });
}
