/** Continuous backup on a ReadWriteOnce volume. test/acceptance/archiver/continuous-backup.test.ts covers S3 and disasters. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { History } from '../../../api/backup/archive.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { run } from '../../../scripts/lib/command.ts';
import { waitUntilArchived } from '../support/archive.ts';
import { put, read } from '../support/client.ts';
import { condition, etcdCluster, getCluster, podsOf, ready } from '../support/etcd-cluster.ts';
import { pluginEntry } from '../support/forecast.ts';
import { recordHistory } from '../support/history.ts';
import { reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace } from '../support/namespace.ts';
import { restoreOf, waitForProof, waitForRestore } from '../support/snapshots.ts';

const SLOW_WAIT = { deadlineMs: 300_000 };
const { cluster } = await connected();

test(
  'a write is found in the history of the archive, and undone by a restore',
  { skip: !cluster.local && 'needs to reach the Pods of the local cluster' },
  inNamespace('continuous', async (ns, t) => {
    const volume = {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { name: 'backups' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } },
    };
    const backup = { schedule: '0 0 1 1 *', continuous: {}, destination: { pvc: { claimName: 'backups' } } };
    await ns.apply(volume, etcdCluster('demo', { replicas: 1, backup }));
    await ready(ns, 'demo', SLOW_WAIT);
    await condition(() => getCluster(ns, 'demo'), 'BackupHealthy', { status: 'True' }, SLOW_WAIT);
    const { clusterID = '', backups } = (await getCluster(ns, 'demo')).status ?? {};
    assert.equal(backups?.archive?.uri, `pvc://backups/${ns.namespace}/demo_archive`);

    const member = async () => reachable(await podsOf(ns, 'demo'))[0] ?? assert.fail('no member has an address');
    for (const value of ['good', 'mistake']) await put(ns, await member(), '/app/key', value);
    await waitUntilArchived(ns);

    const snapshot = (await ns.list(allKinds.etcdsnapshots))[0]?.metadata.name ?? '';
    await ns.kubectl(['annotate', 'etcdsnapshot', snapshot, `${ANNOTATIONS.prove}=once`]);
    const command = [process.execPath, pluginEntry, '-n', ns.namespace, 'history', 'demo', '/app/', '-o', 'json'];
    const { entries } = JSON.parse(await run(command, { env: cluster.env })) as History;
    assert.deepEqual(
      entries.map(({ revision }) => revision),
      ['2', '3'],
    );
    const proof = await waitForProof(ns, snapshot, 'once');
    assert.deepEqual([proof.result, proof.archive?.result], ['Passed', 'Equal'], JSON.stringify(proof));

    await using pods = await recordHistory(ns.kube, allKinds.pods, { namespace: ns.namespace });
    await ns.apply(restoreOf('back', clusterID, { archive: { revision: '2' } }));
    const { verified, servedAt = '' } = await waitForRestore(ns, 'back', 'Complete');
    assert.match(verified?.hash ?? '', /at revision 2$/);
    assert.equal(await read(ns, await member(), '/app/key'), 'good');
    const { windows } = await waitUntilArchived(ns);
    assert.equal(windows.length, 1, 'the restored cluster is archived too');
    const containers = pods.events.flatMap(({ object }) => object.status?.containerStatuses ?? []);
    const killed = containers.filter(
      ({ name, state }) =>
        name === 'archiver' && state?.terminated?.exitCode === 137 && state.terminated.reason === 'Error',
    );
    assert.deepEqual(killed, [], 'the old archiver exits on SIGTERM, because the new one waits for the volume');
    t.diagnostic(`its window began ${Date.parse(windows[0]?.from ?? '') - Date.parse(servedAt)} ms after the restore`);
  }),
);
