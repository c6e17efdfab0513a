/** How the archiver's reports and the restore tests reach the status, BackupHealthy, Events and metrics. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Registry } from 'prom-client';
import { registerArchiveMetrics } from '../../../runtime/controllers/archiver/metrics.ts';
import type { ArchiveProofReport, ArchiverProblem } from '../../../runtime/core/store/archive.ts';
import {
  type ArchiverHarness,
  createArchiverHarness,
  requestOf,
  startArchiving,
  windowOf,
} from '../support/archiver-harness.ts';

const STATUS_WRITE = 'patch etcdsnapshotschedules';

const metric = async (h: ArchiverHarness, name: string): Promise<number | undefined> => {
  const registry = new Registry();
  registerArchiveMetrics(registry, h.base.ctx.archives);
  return (await registry.getSingleMetric(`etcd_operator_${name}`)?.get())?.values[0]?.value;
};
const problem = (task: ArchiverProblem['task'], forMs: number, reason = 'Refused'): ArchiverProblem[] => [
  { task, forMs, reason, message: 'no' },
];

test('progress is written once a minute, and every 15 minutes on a quiet cluster', async () => {
  const h = await startArchiving();
  await h.run(900);
  assert.equal(h.countWrites(''), 1);
  let revision = 7;
  await h.run(180, () => {
    revision += 1;
    h.agent.archive = { archivedRevision: String(revision), windows: [windowOf(1, revision)], sizeBytes: revision };
  });
  assert.equal(h.countWrites(STATUS_WRITE), 4);
  assert.equal(await metric(h, 'archive_size_bytes'), revision);
  assert.equal(await metric(h, 'archive_lag_seconds'), 1.5);
});

test('without quorum, every further revision is written at the next poll', async () => {
  const h = await startArchiving();
  h.base.setServing(false);
  for (const archivedRevision of ['8', '9']) {
    h.agent.archive = { archivedRevision };
    await h.run(5);
    assert.equal(h.archive()?.archivedRevision, archivedRevision);
  }
});

test('an archiver that stops responding keeps its last values, also across a restart of the controller', async () => {
  const h = await startArchiving();
  h.agent.responds = false;
  await h.run(20);
  assert.deepEqual(h.base.writes, []);
  assert.deepEqual([await metric(h, 'archiver_up'), await metric(h, 'archive_lag_seconds')], [0, undefined]);
  await h.run(15);
  h.base.ctx.archives.clear();
  await h.run(5);
  assert.match(h.health(), /^False ArchiveLagging: .*does not respond/);
  assert.deepEqual([h.archive()?.windows, h.archive()?.lagSeconds], [[windowOf(1, 7)], undefined]);
  assert.deepEqual(h.base.events, ['EtcdSnapshotSchedule backup ArchiveLagging', 'EtcdCluster demo ArchiveLagging']);
});

const REPORTS: readonly [Partial<ArchiverHarness['agent']>, RegExp][] = [
  [{ responds: false }, /^Unknown ArchivePending/],
  [{ archive: { needsBase: true, windows: [] } }, /^Unknown ArchivePending/],
  [{ archive: { needsBase: true, windows: [] }, problems: problem('base', 40_000) }, /^False ArchiveMaintenanceFailed/],
  [{ archive: { lagMs: 9_000 }, problems: problem('upload', 9_000) }, /^True/],
  [{ archive: { lagMs: 40_000 }, problems: problem('upload', 40_000) }, /^False ArchiveLagging: .*the store: no$/],
  [{ problems: problem('upload', 40_000) }, /^False ArchiveLagging: new writes/],
  [{ archive: { needsBase: true } }, /^False ArchiveGap: revisions after 7/],
  [{ problems: problem('watch', 0, 'ArchiveDiverged') }, /^False ArchiveDiverged: no$/],
  [{ problems: problem('maintenance', 60_000) }, /^True/],
  [{ problems: problem('maintenance', 300_000) }, /^False ArchiveMaintenanceFailed/],
];
test('BackupHealthy follows the report', async () => {
  for (const [agent, expected] of REPORTS) {
    const h = createArchiverHarness();
    Object.assign(h.agent, agent);
    await h.run(20);
    assert.match(h.health(), expected, JSON.stringify(agent));
  }
});

test('BackupHealthy names why the Pod does not run, whatever a sidecar does', async () => {
  const crashing = (terminated: object) => ({
    phase: 'Running',
    containerStatuses: [
      { name: 'a-proxy', state: { running: {} } },
      { name: 'archiver', state: { waiting: { reason: 'CrashLoopBackOff' } }, lastState: { terminated } },
    ],
  });
  for (const [status, expected] of [
    [{ phase: 'Pending', conditions: [{ type: 'PodScheduled', status: 'False', message: 'no node' }] }, 'no node'],
    [crashing({ exitCode: 1, message: 'bad key' }), 'code 1: bad key'],
    [crashing({ exitCode: 137, reason: 'OOMKilled' }), 'out of memory'],
  ] as const) {
    const h = createArchiverHarness();
    Object.assign(h.kubelet, { status });
    await h.run(40);
    assert.match(h.health(), new RegExp(`^False ArchiveLagging: .*${expected}`));
  }
});

test('an error whose text keeps changing is written once a minute', async () => {
  const h = await startArchiving();
  h.agent.archive = { lagMs: 60_000 };
  await h.run(120, () => {
    h.agent.problems = [{ task: 'upload', forMs: 0, reason: 'Refused', message: `at ${h.base.ctx.clock.now()}` }];
  });
  assert.equal(h.countWrites(STATUS_WRITE), 2);
});

test('each gap gets one Event, whether or not it was seen open', async () => {
  const h = await startArchiving();
  const windows = [windowOf(1, 7), windowOf(20, 30), windowOf(40, 50)];
  for (const [archive, events, gaps] of [
    [{ needsBase: true }, 1, 1],
    [{ windows: windows.slice(0, 2) }, 1, 1],
    [{ windows }, 2, 2],
    [{ windows: windows.slice(1) }, 2, 1],
  ] as const) {
    h.agent.archive = archive;
    h.base.ctx.archives.clear();
    await h.run(5);
    for (const about of ['EtcdSnapshotSchedule backup', 'EtcdCluster demo']) {
      assert.equal(h.base.events.filter((event) => event === `${about} ArchiveGap`).length, events);
    }
    assert.equal(await metric(h, 'archive_gaps'), gaps);
  }
  assert.equal(await metric(h, 'archive_last_gap_timestamp_seconds'), h.base.ctx.clock.now() / 1_000 - 5);
});

/** Runs a restore test and returns its fetch container. */
const prove = async (h: ArchiverHarness, archive: ArchiveProofReport) => {
  Object.assign(h.base.outcome.proof, { archive });
  h.base.annotate(h.base.snapshots[0]?.metadata.name ?? '', String(h.base.ctx.clock.now()));
  await h.run(5);
  const [fetch] = h.base.jobs.flatMap(({ spec }) => spec?.template.spec?.initContainers ?? []);
  await h.run(60);
  return fetch;
};

for (const [result, reason, wording] of [
  ['Damaged', 'ArchiveDamaged', 'passed its restore test, but the archive failed'],
  ['Different', 'ArchiveDiffers', 'and the archive differ'],
] as const) {
  test(`${reason} reaches the archiver once, and lasts until the archive passes a test`, async () => {
    const h = await startArchiving();
    await prove(h, { result: 'Equal', revision: '5', message: '' });
    await prove(h, { result, message: 'x is bad', damaged: ['x'] });
    const { proof } = h.base.snapshots[0]?.status ?? {};
    assert.deepEqual([proof?.result, proof?.archive?.result], ['Passed', result]);
    assert.deepEqual([h.archive()?.damaged, requestOf(h.pod()).damaged], [['x'], ['x']]);

    const fetch = await prove(h, { result: 'NotCompared', revision: '3', message: '' });
    const expected = { directory: 'team-a/demo_archive', testedRevision: '5', damaged: ['x'] };
    assert.deepEqual(JSON.parse(fetch?.env?.[0]?.value ?? '').archive, expected);
    assert.equal(fetch?.resources?.limits, undefined);
    assert.match(h.health(), new RegExp(`^False ${reason}: snapshot .* ${wording}: x is bad$`));

    h.agent.archive = { damaged: [] };
    await prove(h, { result: 'Equal', revision: '10', message: '' });
    assert.match(h.health(), /^True/);
    assert.deepEqual([h.archive()?.damaged, h.archive()?.testedRevision], [undefined, '10']);
    assert.equal(h.countWrites('create pods'), 1);
  });
}

test('damage that the archiver finds is reported until the object has left the archive', async () => {
  const h = await startArchiving();
  h.agent.archive = { damaged: ['x'] };
  await h.run(30);
  assert.match(h.health(), /^False ArchiveDamaged: the archiver cannot use x$/);
  assert.equal(h.countWrites('create pods'), 0);
  // It may only have forgotten the name in a restart, so its successor is asked.
  h.agent.archive = { damaged: [] };
  await h.run(120);
  assert.match(h.health(), /^True/);
  assert.equal(h.countWrites('create pods'), 1);
});
