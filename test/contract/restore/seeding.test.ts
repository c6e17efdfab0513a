/**
 * Runs the commands of the seed Pod, unchanged, on the data of real etcd. The new member must have all of the
 * survivor's data, a new cluster ID, and a higher revision than any client has seen.
 */
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdir, readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { CONTAINER, DATA_MOUNT, incarnationName } from '../../../api/names.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { REVISION_BUMP, seedPod } from '../../../runtime/core/restore/seeding.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig } from '../support/etcd-real.ts';
import { runSeedPod } from '../support/seed-pod.ts';

/** The path, modification time and SHA-256 of each file under a directory. */
const inventory = async (directory: string): Promise<string[]> => {
  const entries = await readdir(directory, { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  return Promise.all(
    files.sort().map(async (file) => {
      const { mtimeMs } = await stat(file);
      return `${file} ${mtimeMs} ${createHash('sha256')
        .update(await readFile(file))
        .digest('hex')}`;
    }),
  );
};

for (const version of etcdVersionCases) {
  test(`etcd ${version}: a new member gets all data from the only survivor of three`, async () => {
    await using bench = await EtcdWorkbench.open();
    const clients = createEtcdClients();
    const ports = await freePorts(12);
    const place = (name: string, at: number) => ({
      name,
      peerURL: `http://127.0.0.1:${ports[at]}`,
      clientURL: `http://127.0.0.1:${ports[at + 1]}`,
      metricsURL: `http://127.0.0.1:${ports[at + 2]}`,
    });
    const survivor = incarnationName('demo-2', 'ccccc');
    const old = [place('demo-0-aaaaa', 0), place('demo-1-bbbbb', 3), place(survivor, 6)];
    const initialCluster = old.map(({ name, peerURL }) => ({ name, peerURL }));
    const running = await Promise.all(
      old.map((member) =>
        bench.start(
          version,
          member.name,
          etcdConfigFile(
            buildConfig(version, member, bench.path('old', member.name), {
              initialCluster,
              state: 'new',
              token: 'lost',
            }),
          ),
        ),
      ),
    );
    const of = (at: number) => clients.at({ url: old[at]?.clientURL ?? '' });
    await running[2]?.waitForLine(/ready to serve client requests|serving client traffic/);
    let last = 0n;
    for (let i = 0; i < 50; i += 1) last = await of(i % 3).put(`key-${i}`, `value-${i}`);
    const before = await of(2).status();
    // This linearizable read ensures that the survivor has applied every acknowledged write.
    assert.equal((await of(2).get('key-49'))?.modRevision, last);
    await Promise.all([running[0]?.stop('SIGKILL'), running[1]?.stop('SIGKILL')]);
    await running[2]?.stop();
    const untouched = await inventory(bench.path('old', survivor));

    const member = incarnationName('demo-2', 'ddddd');
    const mount = bench.path('new');
    await mkdir(mount);
    const pod = seedPod({
      namespace: 'team-a',
      member: 'demo-2',
      token: 'ddddd',
      clusterToken: 'recovered',
      source: { from: 'survivor', volume: survivor, clusterID: before.clusterId },
      bump: REVISION_BUMP,
      credentials: undefined,
      agentImage: 'agent',
      installation: DEFAULT_INSTALLATION,
      clusterUID: undefined,
      spec: {
        clusterName: 'demo',
        version,
        storage: { medium: '', retention: 'Delete' },
        template: { metadata: {}, spec: { containers: [{ name: CONTAINER, image: 'etcd' }] } },
      },
    });
    const mounts = { [DATA_MOUNT]: mount, '/source': bench.path('old') };
    const report = await runSeedPod(pod, { bench, version, mounts });

    assert.deepEqual(await inventory(bench.path('old', survivor)), untouched, "the survivor's volume is unchanged");
    assert.ok(report, 'the agent writes a report');
    assert.equal(report.revision, last);
    const snapshot = await readFile(join(mount, 'recovery/snapshot.db'));
    assert.equal(createHash('sha256').update(snapshot).digest('hex'), report.sha256);
    assert.deepEqual(await readdir(join(mount, 'recovery')), ['saved.json', 'snapshot.db'], 'the copy is deleted');

    const fresh = { ...place(member, 9), name: member };
    const locked = {
      initialCluster: [{ name: member, peerURL: fresh.peerURL }],
      state: 'existing',
      token: 'any',
    } as const;
    const started = await bench.start(
      version,
      member,
      etcdConfigFile(buildConfig(version, fresh, join(mount, member), locked)),
    );
    await started.waitForLine(/ready to serve client requests|serving client traffic/);
    const client = clients.at({ url: fresh.clientURL });
    const after = await client.status();
    assert.notEqual(after.clusterId, before.clusterId, 'the ID is new, so no member of the lost cluster can join');
    assert.ok(
      after.revision >= last + REVISION_BUMP,
      `${after.revision} is above every revision that clients have seen`,
    );
    const { members } = await client.memberList({ linearizable: true });
    assert.deepEqual(
      members.map(({ name }) => name),
      [member],
    );
    for (let i = 0; i < 50; i += 1) {
      assert.equal(Buffer.from((await client.get(`key-${i}`))?.value ?? '').toString(), `value-${i}`);
    }
    // The old revisions are compacted, so an API server's watch fails and triggers a relist.
    await assert.rejects(client.hashKv(last), (error) => error instanceof EtcdError && error.reason === 'Compacted');
    clients.close();
  });
}
