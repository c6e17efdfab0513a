/** Runs the command against a fake API server, with the test acting as the operator. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { restore } from './command.ts';

const json = (value: object) => JSON.parse(JSON.stringify(value));

const openCluster = (status: object = {}, spec: object = {}): FakeApi => {
  const api = createFakeApi();
  const metadata = { name: 'demo', namespace: NAMESPACE };
  api.store.put(resources.etcdclusters, { metadata, spec: { version: '3.6.16', ...spec } });
  api.store.put(resources.etcdquorums, {
    metadata,
    spec: {},
    status: json({ clusterID: 'c1', phase: 'Running', ...status }),
  });
  api.store.put(resources.pods, {
    metadata: { name: 'demo-0-a', namespace: NAMESPACE, labels: { 'etcd-operator.cozystack.io/cluster': 'demo' } },
    spec: { containers: [] },
    status: { containerStatuses: [{ name: 'etcd', state: { running: {} } }] },
  });
  return api;
};

const snapshot = ({ store }: FakeApi, name: string, status: EtcdSnapshotStatus = {}): void => {
  store.put(resources.etcdsnapshots, {
    metadata: { name, namespace: NAMESPACE },
    spec: { clusterRef: { name: 'demo' }, destination: { pvc: { claimName: 'x' } } },
    status: json({
      phase: 'Complete',
      clusterID: 'c1',
      revision: '21',
      startTime: '2026-01-01T00:12:00Z',
      completionTime: '2026-01-01T00:12:05Z',
      ...status,
    }),
  });
};

const restores = ({ store }: FakeApi) => store.list(resources.etcdrestores, NAMESPACE) as unknown as EtcdRestore[];

/** Updates the EtcdRestore's status as the operator would. */
const phase = (api: FakeApi, status: object) => (): void => {
  const [found] = restores(api);
  api.store.put(resources.etcdrestores, json({ ...found, status }));
};

const revision = () => '[{"Status":{"header":{"revision":42}}},{"Status":{"header":{"revision":41}}}]';
const demo = { name: 'demo', rest: ['nightly'] };

describe('kubectl etcd restore', () => {
  it('shows what would be lost, prompts for the name and waits for the restore to finish', async () => {
    const api = openCluster();
    snapshot(api, 'nightly');
    const { code, output: printed } = await runAs(api, restore, demo, {
      answer: () => 'demo',
      kubectl: revision,
      whileWaiting: [
        phase(api, { phase: 'Verifying' }),
        phase(api, { phase: 'Switching' }),
        phase(api, { phase: 'Joining' }),
        phase(api, { phase: 'Complete', lost: 'revisions 22 to 42' }),
      ],
    });
    assert.equal(code, 0, printed);
    assert.match(printed, /Lost +revisions 22 to 42, everything written in the last 18 min\n/);
    assert.match(
      printed,
      /Step 1 of 3.*\n.*\n +kubectl delete etcdrestore.*\nStep 2 of 3.*\nStep 3 of 3.*\ndemo is serving the restored data/,
    );
    assert.deepEqual(restores(api)[0]?.spec, {
      clusterRef: { name: 'demo' },
      source: { snapshotRef: { name: 'nightly' } },
      clusterID: 'c1',
      acceptDataLoss: true,
    });
  });

  it('tells password clients to log in again, once, before the restore of a cluster with authentication', async () => {
    const mentions = async (status: object): Promise<number | undefined> => {
      const api = openCluster(status);
      snapshot(api, 'nightly');
      const whileWaiting = [phase(api, { phase: 'Complete' })];
      const { output } = await runAs(api, restore, { ...demo, options: { yes: true } }, { whileWaiting });
      return output.match(/must\s+log\s+in\s+again/g)?.length;
    };
    assert.deepEqual([await mentions({ authEnabled: true }), await mentions({})], [1, undefined]);
  });

  it('restores a file on a volume, and accepts one without a hash only on request', async () => {
    for (const request of [{}, { skipHashCheck: true }]) {
      const api = openCluster();
      const args = { name: 'demo', rest: ['pvc://old/member/snap/db'], options: { yes: true, ...request } };
      const { output } = await runAs(api, restore, args);
      assert.match(output, /Lost +everything that is not in this file/);
      assert.equal(/last\s+writes/.test(output), 'skipHashCheck' in request);
      // The same command resumes waiting.
      const { code } = await runAs(api, restore, args, { whileWaiting: [phase(api, { phase: 'Complete' })] });
      assert.equal(code, 0);
      assert.deepEqual(
        restores(api).map(({ spec }) => spec.source),
        [{ pvc: { claimName: 'old', subPath: 'member/snap/db' }, ...request }],
      );
    }
  });

  it("restores a file in S3 with the endpoint and credentials of the cluster's backups", async () => {
    const access = { endpoint: 'https://s3.example.org', credentialsSecretRef: { name: 's3' } };
    const s3 = { ...access, bucket: 'etcd', key: 'prefix', serverSideEncryption: { mode: 'AES256' } };
    const api = openCluster({}, { backup: { destination: { s3 } } });
    await runAs(api, restore, { name: 'demo', rest: ['s3://old/a/b.db.gz'], options: { yes: true } });
    assert.deepEqual(restores(api)[0]?.spec.source, { s3: { ...access, bucket: 'old', key: 'a/b.db.gz' } });
  });

  it('refuses a file that it cannot locate, and --skip-hash-check for an EtcdSnapshot', async () => {
    const api = openCluster();
    snapshot(api, 'nightly');
    for (const [argument, refusal] of [
      ['./local.db', /Copy a local\s+file/],
      ['s3://old/b.db', /no\s+spec\.backup\.destination\.s3/],
      ['nightly', /applies only to a file/],
    ] as const) {
      const args = { name: 'demo', rest: [argument], options: { yes: true, skipHashCheck: true } };
      const { code, output } = await runAs(api, restore, args);
      assert.match(output, refusal);
      assert.deepEqual([code, restores(api)], [2, []]);
    }
  });

  it('writes nothing without a terminal or after a wrong reply', async () => {
    const api = openCluster();
    snapshot(api, 'nightly');
    const silent = await runAs(api, restore, demo);
    const wrong = await runAs(api, restore, demo, { answer: () => 'yes' });
    const asJson = await runAs(api, restore, demo, { output: 'json', answer: () => 'demo' });
    assert.deepEqual([silent.code, wrong.code, asJson.code], [4, 4, 4]);
    assert.match(silent.output, /add --yes/);
    assert.equal(JSON.parse(asJson.output).manifest.spec.clusterID, 'c1');
    assert.deepEqual(restores(api), []);
  });

  it('discards the confirmation if the cluster ID changes during the prompt', async () => {
    const api = openCluster();
    snapshot(api, 'nightly');
    const { code, output: printed } = await runAs(api, restore, demo, {
      answer: () => {
        const metadata = { name: 'demo', namespace: NAMESPACE };
        api.store.put(resources.etcdquorums, { metadata, spec: {}, status: { clusterID: 'c2', phase: 'Running' } });
        return 'demo';
      },
    });
    assert.match(printed, /The cluster state changed during the prompt/);
    assert.deepEqual([code, restores(api)], [4, []]);
  });

  it('resumes waiting for a running restore, and does not start a second one', async () => {
    const api = openCluster();
    snapshot(api, 'nightly');
    snapshot(api, 'older');
    const first = await runAs(api, restore, { ...demo, options: { yes: true } });
    assert.equal(first.code, 1, 'the user interrupted the command');
    const other = await runAs(api, restore, { name: 'demo', rest: ['older'], options: { yes: true } });
    assert.match(other.output, /demo is already being restored, from nightly/);
    const again = await runAs(api, restore, demo, { whileWaiting: [phase(api, { phase: 'Complete' })] });
    assert.deepEqual([other.code, again.code, restores(api).length], [2, 0, 1]);
  });

  it('lists what each snapshot would lose, and does not report an unknown loss as none', async () => {
    const api = openCluster({ pastRestores: [{ lostClusterID: 'c0' }] });
    snapshot(api, 'nightly');
    snapshot(api, 'former', { clusterID: 'c0' });
    snapshot(api, 'foreign', { clusterID: 'x1' });
    snapshot(api, 'broken', { phase: 'Failed' });
    const { output: printed } = await runAs(api, restore, { name: 'demo' });
    assert.match(printed, /nightly .* everything written in the last 18 min \(amount unknown\)/);
    assert.match(printed, /former .* during which the cluster was restored or recovered/);
    assert.match(printed, /foreign .* all of its own data/);
    assert.doesNotMatch(printed, /broken/);
  });

  it('suggests recover after quorum loss, and refuses a snapshot that failed its restore test', async () => {
    const lost = openCluster({ phase: 'QuorumLost' });
    snapshot(lost, 'nightly');
    const { code, output: printed } = await runAs(lost, restore, { ...demo, options: { yes: true } });
    assert.match(printed, /kubectl etcd recover demo/);
    const api = openCluster();
    const proof = { result: 'Failed' as const, reason: 'SnapshotDamaged', message: 'bad', request: 'x', time: 'x' };
    snapshot(api, 'nightly', { proof });
    const damaged = await runAs(api, restore, { ...demo, options: { yes: true } });
    assert.match(damaged.output, /failed its restore test\. SnapshotDamaged: bad/);
    assert.deepEqual([code, damaged.code, restores(lost), restores(api)], [2, 2, [], []]);
  });
});
