/** How the commands that are not specific to continuous backup present it. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ARCHIVER_CONTAINER } from '../../runtime/core/archiver/pod.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { remedyFor } from '../advice/advice.ts';
import type { Connection } from '../cli/command.ts';
import { complete } from '../cli/complete.ts';
import { grammar } from '../program.ts';
import { archivedCluster, json, minute, putArchiver, RESTORED, WINDOWS } from './archive.fixture.ts';
import { logs } from './logs/command.ts';
import { recover } from './recover/command.ts';
import { belongsTo } from './report/model.ts';
import { restore } from './restore/command.ts';
import { proofProgress, snapshotInfo } from './snapshot/model.ts';
import { formatProof } from './snapshot/text.ts';
import { status } from './status/command.ts';
import { forbidding, NAMESPACE, runAs } from './user.fixture.ts';

const demo = { name: 'demo' };

describe('continuous backup', () => {
  it('appears in status with its gaps and the lag at the last observation', async () => {
    const api = archivedCluster();
    assert.match(
      (await runAs(api, status, demo)).output,
      /Archive +restorable from 25 min ago with 1 gap, lag 1 s as of 2 min ago\n/,
    );
    assert.deepEqual(JSON.parse((await runAs(api, status, demo, { output: 'json' })).output).archive.windows, WINDOWS);
    const off = archivedCluster({ schedule: { continuous: undefined } });
    assert.doesNotMatch((await runAs(off, status, demo)).output, /Archive/);
  });

  it('does not appear healthy in status if it is unknown or damaged', async () => {
    const api = archivedCluster({
      spec: { backup: { continuous: {} } },
      archive: { lagSeconds: undefined, damaged: ['x'] },
    });
    assert.match(
      (await runAs(api, status, demo)).output,
      /lag unknown, last known to be complete 3 min ago\n +damaged: x/,
    );
    const { output } = await runAs(forbidding(api, 'list etcdsnapshotschedules'), status, demo);
    assert.match(output, /no restorable window reported, lag unknown.*permission to list etcdsnapshotschedules/s);
  });

  it('does not hide in status a gap that is still open', async () => {
    const api = archivedCluster({ archive: { windows: WINDOWS.slice(0, 1), needsBase: true } });
    assert.match((await runAs(api, status, demo)).output, /from 25 min ago until an ongoing gap that began 20 min ago/);
  });

  it('is reported as suspended by status and before a restore', async () => {
    for (const suspend of [true, false]) {
      const api = archivedCluster({ schedule: { suspend } });
      for (const { output } of [
        await runAs(api, status, demo),
        await runAs(api, restore, { ...demo, options: { at: 'latest', yes: true } }),
      ])
        assert.equal(/Archiving is suspended/.test(output), suspend);
    }
  });

  it('is not restored into an in-memory cluster, whatever the target', async () => {
    const api = archivedCluster();
    api.store.put(
      resources.etcdquorums,
      json({ ...api.store.list(resources.etcdquorums)[0], spec: { medium: 'Memory' } }),
    );
    for (const at of ['50', 'latest'])
      assert.match(
        (await runAs(api, restore, { ...demo, options: { at, yes: true } })).output,
        /in-memory.*spec.bootstrap.restore/s,
      );
    assert.deepEqual(api.store.list(resources.etcdrestores), []);
  });

  it('has its result in a restore test, which fails if it is damaged or differs', () => {
    for (const [result, text, stage] of [
      ['Equal', 'matches', 'Done'],
      ['NotCompared', 'was not compared', 'Done'],
      ['Damaged', 'is damaged', 'Failed'],
      ['Different', 'differs', 'Failed'],
    ]) {
      const proof = { request: 'r', result: 'Passed', time: minute(1), archive: { result, message: 'why' } };
      const snapshot = json({ metadata: demo, spec: { clusterRef: demo, destination: {} }, status: { proof } });
      const task = proofProgress(NAMESPACE, snapshot, 'r');
      assert.equal(task.stage, stage);
      assert.ok(task.says.endsWith(`The archive ${text}: why`));
      assert.ok(formatProof(snapshotInfo(snapshot), 0).endsWith(`archive ${text}`));
    }
  });

  it('is offered by recover, which clears the source of an earlier recovery', async () => {
    const uri = 'pvc://backups/team-a/demo_archive';
    const line = (source: string): string => `recovery: {${source}, clusterID: "c1", acceptDataLoss: true}`;
    const recoveryOptions = [
      { description: '', spec: line('survivor: demo-2'), survivor: 'demo-2' },
      { description: '', spec: line('source: {archive: {latest: true}}'), archive: uri },
    ];
    const source = { pvc: { claimName: 'old', subPath: 'x' }, archive: { revision: '5', clusterID: 'b0' } };
    const api = archivedCluster({
      spec: { recovery: { source, clusterID: 'c0', acceptDataLoss: true } },
      quorum: {
        phase: 'QuorumLost',
        survivors: [{ member: 'demo-2', revision: '190', source: 'status' }],
        archive: { uri, revision: '200', time: minute(27) },
        loss: { lastRevision: '201' },
        conditions: [{ type: 'Available', status: 'False', reason: 'QuorumLost' }],
        conditionDetails: [{ type: 'Available', recoveryOptions }],
      },
    });
    const { output } = await runAs(api, recover, { ...demo, options: { from: 'archive' } }, { answer: () => 'c1' });
    assert.match(output, /archive +200 or later +3 min ago +at worst revision 201,.*\n +demo-2 +member +190/);
    const written = await api.server.kube.get({ resource: resources.etcdclusters, namespace: NAMESPACE, ...demo });
    assert.deepEqual(written?.spec.recovery?.source, { archive: { latest: true } });
  });

  it('has advice that names the place where an unavailable target was set', () => {
    const advice = (subject: object): string =>
      JSON.stringify(
        remedyFor('ArchiveTargetUnavailable', { cluster: 'demo', serving: false, ...subject }, String).actions,
      );
    assert.match(advice({ isBootstrapRestore: true }), /spec.bootstrap.restore.source.archive/);
    assert.match(advice({}), /spec.recovery.source.archive/);
    assert.match(advice({ serving: true }), /etcd restore demo/);
  });

  it("has the archiver's log in logs and report", async () => {
    const api = archivedCluster();
    putArchiver(api);
    const kubectl = (args: string): string =>
      args.includes(`--container=${ARCHIVER_CONTAINER} `) ? `${minute(29)} stored\n` : '';
    assert.match((await runAs(api, logs, demo, { kubectl })).output, /archiver +info +stored/);
    assert.equal(api.store.list(resources.pods).filter(belongsTo('demo')).length, 1);
  });

  it('completes latest and earlier cluster IDs', async () => {
    const connection = { kube: archivedCluster({ quorum: RESTORED }).server.kube, namespace: NAMESPACE } as Connection;
    const after = (flag: string) =>
      complete(grammar(), ['restore', 'demo', flag, ''], async () => connection, new AbortController().signal);
    assert.match(await after('--at'), /^latest\t/);
    assert.match(await after('--cluster-id'), /^c0\tuntil /);
  });
});
