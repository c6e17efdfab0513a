/** Two real kube-apiservers share one cluster. The namespace that one of them deletes comes back by the runbook. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { addressURL, PORTS } from '../../../api/names.ts';
import { type ApiServer, startDedicatedServer } from '../../contract/api/apiserver.ts';
import { waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { etcdCluster, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { issuedBy, issuers } from '../../e2e/support/issuers.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { authSpec, keySecret, rootSecret } from '../../e2e/support/secured-cluster.ts';
import { takeSnapshot } from '../../e2e/support/snapshots.ts';
import { openTerminal } from '../kubectl/terminal.ts';

const LONG = { deadlineMs: 600_000 };
const OBJECTS = 1_000;
const SHOP = '/api/v1/namespaces/shop';
const OTHERS = '/api/v1/namespaces/default/configmaps';

const create = async (server: ApiServer, path: string, metadata: object): Promise<string> => {
  const { code, body } = await server.request('POST', path, { metadata });
  assert.equal(code, 201, JSON.stringify(body));
  return body.metadata.uid;
};

const uidsIn = async (server: ApiServer): Promise<string[]> =>
  (await server.request('GET', `${SHOP}/configmaps`)).body.items
    .map(({ metadata }: { metadata: { uid: string } }) => metadata.uid)
    .toSorted();

test(
  'a deleted namespace comes back with its UIDs, and the other control plane notices nothing',
  inNamespace('restore-keys', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, 'restore-keys');
    await ns.apply(bucket.secret('s3'));
    await ns.apply(
      etcdCluster('demo', { backup: { schedule: '0 2 * * *', continuous: {}, destination: { s3: bucket.location } } }),
    );
    const { status } = await ready(ns, 'demo', LONG);
    const members = await podsOf(ns, 'demo');
    const etcd = members.map((pod) => addressURL('http', pod.status?.podIP ?? '', PORTS.client));
    const start = (prefix: string) =>
      startDedicatedServer(undefined, ['--authorization-mode=AlwaysAllow', `--etcd-prefix=${prefix}`], etcd.join());
    await using ours = await start('/registry');
    await using other = await start('/other');
    const flags = ['--controllers=namespace,garbagecollector', '--leader-elect=false', '--secure-port=0'];
    const controllers = spawn(ours.binary('kube-controller-manager'), [`--kubeconfig=${ours.kubeconfig}`, ...flags], {
      stdio: 'ignore',
    });
    t.after(() => controllers.kill('SIGKILL'));

    await create(ours, '/api/v1/namespaces', { name: 'shop' });
    // Each object owns the next, which sorts before it, so the garbage collector deletes any that returns too early.
    for (let left = OBJECTS, ownerReferences: object[] = []; left > 0; left -= 1) {
      const name = `object-${String(left).padStart(4, '0')}`;
      const uid = await create(ours, `${SHOP}/configmaps`, { name, ownerReferences });
      ownerReferences = [{ apiVersion: 'v1', kind: 'ConfigMap', name, uid }];
    }
    const before = await uidsIn(ours);
    await waitUntilArchived(ns);
    await pause(2_000);
    const target = new Date().toISOString();
    await pause(2_000);
    await ours.request('DELETE', SHOP);
    await eventually(
      'the namespace is gone',
      async () => assert.equal((await ours.request('GET', SHOP)).code, 404),
      LONG,
    );
    await waitUntilArchived(ns);

    const watch = spawn(other.binary('kubectl'), [
      `--kubeconfig=${other.kubeconfig}`,
      'get',
      '--raw',
      `${OTHERS}?watch`,
    ]);
    t.after(() => watch.kill('SIGKILL'));
    let watched = '';
    watch.stdout.on('data', (chunk) => (watched += chunk));
    const written: string[] = [];
    let [isDone, longestMs] = [false, 0];
    const writing = (async () => {
      for (; !isDone; await pause(25)) {
        const sentAt = performance.now();
        written.push(await create(other, OTHERS, { generateName: 'w-' }));
        longestMs = Math.max(longestMs, performance.now() - sentAt);
      }
    })();
    const terminal = await openTerminal(ns, t);
    const selection = '--prefix /registry/ --containing /shop/ --key /registry/namespaces/shop';
    await terminal.type('kubectl etcd history demo /registry/namespaces/shop', /restore demo --at \d+ --prefix/);
    await terminal.type(`kubectl etcd restore demo --at ${target} ${selection} --yes`, /Done: 1,001 keys created/);
    await pause(10_000);
    isDone = true;
    await writing;
    t.diagnostic(`the other server acknowledged ${written.length} writes, the slowest in ${Math.round(longestMs)} ms`);

    assert.equal((await ours.request('GET', SHOP)).body.status.phase, 'Active');
    assert.deepEqual(await uidsIn(ours), before);
    await eventually('the watch has seen every write', () => assert.ok(written.every((uid) => watched.includes(uid))));
    assert.deepEqual([watch.exitCode, watched.includes('"ERROR"')], [null, false]);
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uidsOf(members));
    assert.equal((await ready(ns, 'demo')).status?.clusterID, status?.clusterID);
    assert.deepEqual(
      (await ns.list(allKinds.jobs)).filter(({ metadata }) => metadata.name.endsWith('-keys')),
      [],
    );
  }),
);

test(
  'with TLS and authentication, keys come back from an encrypted snapshot, and only for a tenant',
  inNamespace('restore-keys-secured', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, 'restore-keys-secured');
    await ns.apply(...issuers('company'), rootSecret('first'), keySecret('keys'), bucket.secret('s3'));
    await ns.apply(
      etcdCluster('demo', { replicas: 1, tls: issuedBy('company', 'company'), auth: authSpec, networkPolicy: {} }),
    );
    await ready(ns, 'demo', LONG);
    const terminal = await openTerminal(ns, t);
    await terminal.type("kubectl etcd ctl demo --write -- put '/app/$(HOME)' kept", /OK/);
    await takeSnapshot(ns, 'nightly', { s3: bucket.location, encryption: { keySecretRef: { name: 'keys' } } });
    await terminal.type("kubectl etcd ctl demo --write -- put '/app/$(HOME)' spoilt", /OK/);
    const command = "kubectl etcd restore demo nightly --key '/app/$(HOME)' --exact";
    await (await openTerminal(ns, t, 'view')).type(`${command} --yes`, /lack permission to create etcdrestores/, 1);
    await terminal.type(command, /1 reverted.*Nothing was changed/s, 4);
    await terminal.type(`${command} --yes`, /Done: 0 keys created, 1 reverted/);
    await terminal.type('kubectl etcd ctl demo -- get --prefix /app/', /kept/);
  }),
);
