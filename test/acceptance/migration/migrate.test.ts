/** Adopts an etcd.aenix.io cluster under load, then repairs and upgrades it. ETCD_OPERATOR_TAKEOVER_MB sets the data size. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { getCluster, ready, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { TAKEOVER_WAIT, waitForOldMembers } from '../../e2e/support/takeover.ts';
import { openTerminal } from '../kubectl/terminal.ts';
import { startApplication } from '../takeover/application.ts';
import { etcdctl, etcdMigrate, identities, startAenix } from './running.ts';
import { HEADLESS, PODS } from './sources.ts';

const NAME = 'mydb-new';

test(
  'one command adopts an etcd.aenix.io cluster, which then survives faults and an upgrade',
  inNamespace('migrate', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    const transport = await startAenix(ns);
    const bucket = await ensureBucket(ns.cluster, ns.namespace);
    await ns.apply(bucket.secret('s3'));
    await using app = await startApplication(ns, 'mydb', transport, 'mydb');
    const before = await identities(ns);
    const note = (what: string): void => console.log(`${what}: ${JSON.stringify(app.sofar())}`);

    const backup = [
      `--backup-s3-endpoint=${bucket.location.endpoint}`,
      `--backup-s3-bucket=${bucket.location.bucket}`,
      '--backup-s3-force-path-style',
      '--backup-s3-credentials-secret=s3',
    ];
    const { code, output } = await etcdMigrate(terminal, backup);
    console.log(output);
    assert.equal(code, 0);
    assert.match(output, /^Time +[\d.]+ s, of which [\d.]+ s for the snapshot/m);
    await ready(ns, NAME, TAKEOVER_WAIT);
    assert.deepEqual(await identities(ns), before);
    assert.equal((await getCluster(ns, NAME)).status?.clusterID, app.clusterID);
    assert.equal((await ns.list(allKinds.etcdsnapshots))[0]?.status?.phase, 'Complete');
    assert.deepEqual(
      (await ns.list(allKinds.poddisruptionbudgets)).map(({ metadata }) => metadata.name),
      [NAME],
    );
    assert.equal(app.sofar().failed, 0);
    note('adopted');

    await ns.kubectl(['delete', 'pod', 'mydb-1']);
    await eventually('the Pod serves again', async () => assert.equal(app.endpoints().length, 3), TAKEOVER_WAIT);
    await ready(ns, NAME, TAKEOVER_WAIT);
    assert.equal((await ns.get(allKinds.etcdquorums, NAME))?.status?.takingOver?.inPlace, true);
    note('a deleted Pod is back');

    await ns.kubectl(['delete', 'pvc/data-mydb-1', 'pod/mydb-1', '--wait=false']);
    await waitForOldMembers(ns, NAME, 0);
    await ready(ns, NAME, TAKEOVER_WAIT);
    note('a destroyed volume is repaired');

    await ns.kube.mergePatch(
      { resource: allKinds.etcdclusters, namespace: ns.namespace, name: NAME },
      { spec: { version: VERSION } },
    );
    await eventually(
      'the cluster is upgraded',
      async () => assert.equal((await getCluster(ns, NAME)).status?.version, VERSION),
      TAKEOVER_WAIT,
    );
    await ready(ns, NAME, TAKEOVER_WAIT);
    assert.equal((await etcdMigrate(terminal, [])).code, 0);
    assert.equal(await ns.get(resources.statefulsets, 'mydb'), undefined);
    for (const host of ['mydb', ...PODS.map((pod) => `${pod}.${HEADLESS}.${ns.namespace}.svc`)])
      assert.match(await etcdctl(ns, host, 'auth', 'status'), /Authentication Status: true/);
    await app.verify(t, { clusterID: app.clusterID, members: /^mydb-new-\d-/ });
  }),
);
