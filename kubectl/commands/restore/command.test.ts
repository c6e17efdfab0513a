/** Runs the command against a fake API server, with the test acting as the operator. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdRestore } from '../../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { NAMESPACE, openPlace, type Place, runAs } from '../user.fixture.ts';
import { restore } from './command.ts';

const json = (value: object) => JSON.parse(JSON.stringify(value));

const openCluster = (status: object = {}): Place => {
  const place = openPlace();
  const metadata = { name: 'demo', namespace: NAMESPACE };
  place.store.put(resources.etcdclusters, { metadata, spec: { version: '3.6.16' } });
  place.store.put(resources.etcdquorums, {
    metadata,
    spec: {},
    status: json({ clusterID: 'c1', phase: 'Running', ...status }),
  });
  place.store.put(resources.pods, {
    metadata: { name: 'demo-0-a', namespace: NAMESPACE, labels: { 'etcd-operator.cozystack.io/cluster': 'demo' } },
    spec: { containers: [] },
    status: { containerStatuses: [{ name: 'etcd', state: { running: {} } }] },
  });
  return place;
};

const snapshot = ({ store }: Place, name: string, status: EtcdSnapshotStatus = {}): void => {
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

const restores = ({ store }: Place) => store.list(resources.etcdrestores, NAMESPACE) as unknown as EtcdRestore[];

/** Updates the EtcdRestore's status as the operator would. */
const phase = (place: Place, status: object) => (): void => {
  const [found] = restores(place);
  place.store.put(resources.etcdrestores, json({ ...found, status }));
};

const revision = () => '[{"Status":{"header":{"revision":42}}},{"Status":{"header":{"revision":41}}}]';
const demo = { name: 'demo', rest: ['nightly'] };

describe('kubectl etcd restore', () => {
  it('shows what would be lost, prompts for the name and waits for the restore to finish', async () => {
    const place = openCluster();
    snapshot(place, 'nightly');
    const { code, said } = await runAs(place, restore, demo, {
      answer: () => 'demo',
      kubectl: revision,
      meanwhile: [
        phase(place, { phase: 'Verifying' }),
        phase(place, { phase: 'Switching' }),
        phase(place, { phase: 'Joining' }),
        phase(place, { phase: 'Complete', lost: 'revisions 22 to 42' }),
      ],
    });
    assert.equal(code, 0, said);
    assert.match(said, /Lost +revisions 22 to 42, everything written in the last 18 min\n/);
    assert.match(
      said,
      /Step 1 of 3.*\n.*\n +kubectl delete etcdrestore.*\nStep 2 of 3.*\nStep 3 of 3.*\ndemo is serving the restored data/,
    );
    assert.deepEqual(restores(place)[0]?.spec, {
      clusterRef: { name: 'demo' },
      source: { snapshotRef: { name: 'nightly' } },
      clusterID: 'c1',
      acceptDataLoss: true,
    });
  });

  it('writes nothing without a terminal or after a wrong reply', async () => {
    const place = openCluster();
    snapshot(place, 'nightly');
    const silent = await runAs(place, restore, demo);
    const wrong = await runAs(place, restore, demo, { answer: () => 'yes' });
    const asJson = await runAs(place, restore, demo, { output: 'json', answer: () => 'demo' });
    assert.deepEqual([silent.code, wrong.code, asJson.code], [4, 4, 4]);
    assert.match(silent.said, /add --yes/);
    assert.equal(JSON.parse(asJson.said).manifest.spec.clusterID, 'c1');
    assert.deepEqual(restores(place), []);
  });

  it('discards the confirmation if the cluster ID changes during the prompt', async () => {
    const place = openCluster();
    snapshot(place, 'nightly');
    const { code, said } = await runAs(place, restore, demo, {
      answer: () => {
        const metadata = { name: 'demo', namespace: NAMESPACE };
        place.store.put(resources.etcdquorums, { metadata, spec: {}, status: { clusterID: 'c2', phase: 'Running' } });
        return 'demo';
      },
    });
    assert.match(said, /The cluster state changed during the prompt/);
    assert.deepEqual([code, restores(place)], [4, []]);
  });

  it('resumes waiting for a running restore, and does not start a second one', async () => {
    const place = openCluster();
    snapshot(place, 'nightly');
    snapshot(place, 'older');
    const first = await runAs(place, restore, { ...demo, options: { yes: true } });
    assert.equal(first.code, 1, 'the user interrupted the command');
    const other = await runAs(place, restore, { name: 'demo', rest: ['older'], options: { yes: true } });
    assert.match(other.said, /demo is already being restored, from nightly/);
    const again = await runAs(place, restore, demo, { meanwhile: [phase(place, { phase: 'Complete' })] });
    assert.deepEqual([other.code, again.code, restores(place).length], [2, 0, 1]);
  });

  it('lists what each snapshot would lose, and does not report an unknown loss as none', async () => {
    const place = openCluster({ pastRestores: [{ lostClusterID: 'c0' }] });
    snapshot(place, 'nightly');
    snapshot(place, 'former', { clusterID: 'c0' });
    snapshot(place, 'foreign', { clusterID: 'x1' });
    snapshot(place, 'broken', { phase: 'Failed' });
    const { said } = await runAs(place, restore, { name: 'demo' });
    assert.match(said, /nightly .* everything written in the last 18 min \(amount unknown\)/);
    assert.match(said, /former .* during which the cluster was restored or recovered/);
    assert.match(said, /foreign .* all of its own data/);
    assert.doesNotMatch(said, /broken/);
  });

  it('suggests recover after quorum loss, and refuses a snapshot that failed its restore test', async () => {
    const lost = openCluster({ phase: 'QuorumLost' });
    snapshot(lost, 'nightly');
    const { code, said } = await runAs(lost, restore, { ...demo, options: { yes: true } });
    assert.match(said, /kubectl etcd recover demo/);
    const place = openCluster();
    const proof = { result: 'Failed' as const, reason: 'SnapshotDamaged', message: 'bad', request: 'x', time: 'x' };
    snapshot(place, 'nightly', { proof });
    const damaged = await runAs(place, restore, { ...demo, options: { yes: true } });
    assert.match(damaged.said, /failed its restore test\. SnapshotDamaged: bad/);
    assert.deepEqual([code, damaged.code, restores(lost), restores(place)], [2, 2, [], []]);
  });
});
