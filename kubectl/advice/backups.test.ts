/** What `explain`, `status` and a finished `restore` say about backups that are missing, suspended or of another cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LABELS, SEED_ROLE } from '../../api/names.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { archivedCluster, json, minute } from '../commands/archive.fixture.ts';
import { explain } from '../commands/explain/command.ts';
import { restore } from '../commands/restore/command.ts';
import { status } from '../commands/status/command.ts';
import { type FakeApi, NAMESPACE, runAs } from '../commands/user.fixture.ts';

const demo = { name: 'demo' };
const metadata = { ...demo, namespace: NAMESPACE };
const condition = (type: string, value: string, reason: string) => ({ type, status: value, reason, message: 'why' });
const SERVING = [condition('Available', 'True', 'QuorumAvailable')];
const explained = async (api: FakeApi): Promise<string> => (await runAs(api, explain, demo)).output;

const starting = (reason: string, spec: object, backupSearch?: object): FakeApi => {
  const api = archivedCluster();
  const conditions = [condition('Available', 'False', 'Bootstrapping'), condition('Ready', 'False', reason)];
  api.store.put(resources.etcdquorums, json({ metadata, spec, status: { conditions, backupSearch } }));
  return api;
};

const withFailedRestore = (reason: string): FakeApi => {
  const api = archivedCluster({ quorum: { conditions: SERVING } });
  const ended = { phase: 'Failed', completionTime: minute(29), conditions: [condition('Ready', 'False', reason)] };
  api.store.put(resources.etcdrestores, json({ metadata, spec: { clusterRef: demo, source: {} }, status: ended }));
  return api;
};

describe('advice about backups', () => {
  it('does not let failed restores hide the way out of a quorum loss, and ignores copies of old ones', async () => {
    const api = starting('QuorumLost', {});
    const lost = ['Available', 'Ready'].map((type) => condition(type, 'False', 'VolumeCopied'));
    const status = { phase: 'QuorumLost', conditions: [...lost, condition('Stalled', 'True', 'VolumeCopied')] };
    api.store.put(resources.etcdquorums, json({ metadata, spec: {}, status }));
    for (const [name, reason] of ['a', 'b', 'c', 'd', 'e', 'copy'].map((suffix) => [
      suffix,
      suffix === 'copy' ? 'Recreated' : 'RestoreFailed',
    ])) {
      const ended = {
        phase: 'Failed',
        completionTime: minute(29),
        conditions: [condition('Ready', 'False', `${reason}`)],
      };
      const spec = { clusterRef: demo, source: {}, keys: { confirm: {} } };
      api.store.put(resources.etcdrestores, json({ metadata: { ...metadata, name }, spec, status: ended }));
    }
    const output = await explained(api);
    assert.match(output, /kubectl etcd recover demo/);
    assert.match(output, /EtcdRestore "a"/);
    assert.doesNotMatch(output, /EtcdRestore "copy"/);
  });

  it('does not suggest waiting for a seed Pod that cannot start', async () => {
    const adviceFor = (status: object): Promise<string> => {
      const api = starting('SeedingFailed', { backup: {} });
      const labels = { [LABELS.role]: SEED_ROLE };
      api.store.put(resources.pods, json({ metadata: { ...metadata, name: 'demo-backup-search', labels }, status }));
      return explained(api);
    };
    const unschedulable = await adviceFor({ conditions: [condition('PodScheduled', 'False', 'Unschedulable')] });
    assert.match(unschedulable, /describe pod demo-backup-search.*nodeSelector/s);
    assert.doesNotMatch(unschedulable, /resolve automatically/);
    for (const reason of ['ImagePullBackOff', 'RegistryUnavailable', 'CreateContainerConfigError']) {
      const waiting = await adviceFor({ containerStatuses: [{ state: { waiting: { reason } } }] });
      assert.match(waiting, /describe pod demo-backup-search/);
      assert.doesNotMatch(waiting, /resolve automatically/);
    }
    assert.match(await adviceFor({ phase: 'Failed' }), /resolve automatically/);
  });

  it('leads to the other data, whether the cluster waits, runs or is paused', async () => {
    for (const reason of ['BackupExists', 'ArchiveOpen']) {
      const apis = ['Running', 'Paused'].map((phase) => {
        const api = archivedCluster({ quorum: { phase, conditions: SERVING } });
        const conditions = [condition('BackupHealthy', 'False', reason)];
        api.store.put(resources.etcdclusters, json({ metadata, spec: {}, status: { conditions } }));
        return api;
      });
      for (const api of [...apis, starting(reason, { backup: {} })]) {
        const output = await explained(api);
        assert.match(output, /kubectl etcd restore demo\n.*disaster-recovery/s);
        assert.doesNotMatch(output, /No action is needed/);
      }
    }
  });

  it('names the destination, not spec.bootstrap, for an automatic restore', async () => {
    const found = { source: { clusterID: 'b2' } };
    for (const reason of ['StoreUnreachable', 'SnapshotKeyMissing', 'ArchiveDamaged', 'ArchiveTargetUnavailable']) {
      for (const spec of [{ backup: {} }, { backup: {}, restore: {} }]) {
        const output = await explained(starting(reason, spec, found));
        assert.match(output, /correct spec.backup.destination/);
        assert.doesNotMatch(output.split('What you can do')[1] ?? '', /spec.bootstrap/);
      }
    }
    assert.match(await explained(starting('StoreUnreachable', { backup: {} })), /spec.backup.destination/);
    assert.match(
      await explained(starting('StoreUnreachable', { backup: {}, restore: {} }, {})),
      /spec.bootstrap.restore.source/,
    );
  });

  it("offers to reset root's password only for restored data", async () => {
    const reason = 'AuthCredentialsRejected';
    for (const api of [
      starting(reason, { restore: {} }),
      starting(reason, { backup: {} }, { source: {} }),
      withFailedRestore(reason),
    ])
      assert.match(await explained(api), /spec.auth.resetRootPasswordOnRestore: true/);
    assert.doesNotMatch(await explained(starting(reason, {})), /resetRootPassword/);
  });

  it('does not call suspended backups fine', async () => {
    const output = await explained(
      archivedCluster({ spec: { backup: { suspend: true } }, quorum: { conditions: SERVING } }),
    );
    assert.match(output, /remove spec.backup.suspend/);
    assert.doesNotMatch(output, /No action is needed/);
  });

  it('suggests a new snapshot first after a restore found no data', async () => {
    assert.match(
      await explained(withFailedRestore('ArchiveTargetUnavailable')),
      /snapshot take demo\n.*etcd restore demo\n/s,
    );
  });

  it('offers a point-in-time restore for a full database', async () => {
    const quorum = { conditions: [...SERVING, condition('Stalled', 'True', 'SpaceExhausted')] };
    const output = await explained(archivedCluster({ quorum }));
    assert.match(output, /restore demo --at REVISION.*\n +kubectl etcd history demo/);
    assert.doesNotMatch(output, /no other way/);
    assert.doesNotMatch(await explained(archivedCluster({ quorum, schedule: { continuous: undefined } })), /--at/);
  });

  it('shows in status that the archive is closed, or has lost data', async () => {
    const api = archivedCluster({ archive: { finalRevision: '200', lastLossTime: minute(20) } });
    assert.match(
      (await runAs(api, status, demo)).output,
      /closed at revision 200\n +stored backups were found missing 10 min ago/,
    );
  });

  it('offers neither an undo nor a deletion unless the archive has the replaced data', async () => {
    for (const [suspend, revision, isSafe] of [
      [true, '201', false],
      [false, '201', false],
      [false, '200', true],
    ] as const) {
      const api = archivedCluster({ schedule: { suspend } });
      const done = { phase: 'Complete', before: { revision } };
      const complete = () =>
        api.store.put(resources.etcdrestores, json({ ...api.store.list(resources.etcdrestores)[0], status: done }));
      const { output } = await runAs(
        api,
        restore,
        { ...demo, options: { at: '150', yes: true } },
        { whileWaiting: [complete] },
      );
      assert.deepEqual(
        [/--cluster-id c1/, /delete etcdrestore/, /may be the only copy/].map((pattern) => pattern.test(output)),
        [isSafe, isSafe, !isSafe],
      );
    }
  });
});
