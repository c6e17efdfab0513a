/**
 * Real Patroni and a real kube-apiserver share a cluster, using the unmodified examples and the settings in
 * docs/guides/applications.md. For the other recipes, etcdctl stands in for the application.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { edit, getQuorum, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuers } from '../../e2e/support/issuers.ts';
import { connected, onSameCluster, type TestNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { examplePath, readSettings } from './applications/recipes.ts';
import {
  deployApiServer,
  deployEtcdctl,
  deployPatroni,
  guestKubectl,
  sql,
  waitForRollout,
} from './applications/workloads.ts';

const CLUSTER = 'shared';
const LONG = { deadlineMs: 600_000, everyMs: 2_000 };
const LEADER_KEY = '/db/patroni/main/leader';
const CONFIG_MAP_KEY = '/control-plane/registry/configmaps/default/first';

/** `keys` are examples of what the application writes. `files` are those of the Secret that its chart mounts. */
const OTHER_RECIPES = [
  { heading: 'APISIX', namespace: 'apisix', keys: ['/apisix/main/routes/1'] },
  { heading: 'Milvus', namespace: 'milvus', keys: ['/milvus/main/meta/session/id', '/milvus/main/kv/gid/timestamp'] },
  { heading: 'Vitess', namespace: 'vitess', keys: ['/vitess/global/keyspaces/a/Keyspace', '/vitess/zone1/SrvVSchema'] },
  { heading: 'vcluster', namespace: 'vcluster', keys: ['/registry/pods/default/a', '/vcluster/mappings/a'] },
  {
    heading: 'Cilium',
    namespace: 'etcd',
    keys: ['cilium/.initlock/a', 'cilium/.heartbeat', 'cilium/state/nodes/v1/a'],
    files: ['etcd-client-ca.crt', 'etcd-client.crt', 'etcd-client.key'],
  },
];

/** Applies the example of an EtcdUser, and returns the name of its Secret once the user is ready. */
const createUser = async (ns: TestNamespace, name: string): Promise<string> => {
  await ns.kubectl(['apply', '-f', examplePath(name)]);
  await ns.kubectl(['wait', `etcduser/${name}`, '--for=condition=Ready', '--timeout=110s']);
  return ns.kubectl(['get', `etcduser/${name}`, '-o', 'jsonpath={.status.secretName}']);
};

const secretData = async (ns: TestNamespace, name: string): Promise<Record<string, string>> =>
  JSON.parse(await ns.kubectl(['get', 'secret', name, '-o', 'jsonpath={.data}']));

/** Repeats `step` until `change` has finished, and once more afterwards. Fails as soon as either fails. */
const during = async (change: Promise<void>, step: () => Promise<void>): Promise<void> => {
  let finished = false;
  const repeat = async (): Promise<void> => {
    while (!finished) {
      await step();
      await pause(2_000);
    }
    await step();
  };
  const finish = (): void => {
    finished = true;
  };
  await Promise.all([change.finally(finish), repeat()]);
};

test('applications share a cluster', async (t) => {
  const connection = await connected();
  const etcd = useNamespace(connection, 'etcd');
  const db = useNamespace(connection, 'db');
  const controlPlane = useNamespace(connection, 'control-plane');
  const namespaces = ['db', 'control-plane', ...OTHER_RECIPES.map(({ namespace }) => namespace)];
  const existing = await etcd.kubectl(['get', 'namespaces', ...namespaces, '--ignore-not-found', '-o', 'name']);
  assert.equal(existing, '', 'the test deletes the namespaces of the examples, so they must not exist yet');
  t.after(() => etcd.kubectl(['delete', 'namespaces', ...namespaces, '--ignore-not-found', '--wait=false']));
  const step = (what: string, body: () => Promise<void>): Promise<void> => onSameCluster({ ns: etcd, t }, what, body);

  await etcd.kubectl(['apply', '-f', examplePath('cluster')]);
  await ready(etcd, CLUSTER, LONG);
  const asPatroni = await deployEtcdctl(db, await createUser(db, 'patroni'));
  const asApiServer = await deployEtcdctl(controlPlane, await createUser(controlPlane, 'kube-apiserver'));
  await Promise.all([deployPatroni(db), deployApiServer(controlPlane)]);
  await sql(db, 'create table writes (id serial)');
  await guestKubectl(controlPlane, 'create', 'configmap', 'first');
  // Patroni demotes a primary by restarting PostgreSQL.
  const postgresStart = (): Promise<string> => sql(db, 'select pg_postmaster_start_time()');
  const started = await postgresStart();

  let writes = 0;
  const bothWrite = async (): Promise<void> => {
    writes += 1;
    await sql(db, 'insert into writes default values');
    assert.equal(await postgresStart(), started);
    // As with any client of kube-apiserver, a request can fail while etcd changes its leader.
    await eventually('kube-apiserver accepts a write', () =>
      guestKubectl(controlPlane, 'annotate', '--overwrite', 'configmap/first', `writes=${writes}`),
    );
  };

  /** PostgreSQL outlives a lost connection to etcd for some seconds, so this makes Patroni itself write. */
  const patroniWrites = async (): Promise<void> => {
    const patronictl = ['/patroni/bin/python3', '/patroni/bin/patronictl', '-c', '/config/patroni.yml'];
    const change = ['edit-config', '--force', `--pg=work_mem=${1_000 + writes}kB`];
    await db.kubectl(['exec', 'deployment/patroni', '--', ...patronictl, ...change]);
    await eventually('Patroni applies the setting from etcd', async () =>
      assert.equal(await sql(db, "select setting from pg_settings where name = 'work_mem'"), `${1_000 + writes}`),
    );
    assert.equal(await postgresStart(), started);
  };

  await step("each has its keys in etcd, and cannot read or write the other's", async () => {
    assert.equal(await asPatroni('get', LEADER_KEY, '--print-value-only'), 'main-0\n');
    assert.match(await asApiServer('get', CONFIG_MAP_KEY, '--keys-only'), /first/);
    for (const [etcdctl, key] of [
      [asPatroni, CONFIG_MAP_KEY],
      [asApiServer, LEADER_KEY],
    ] as const) {
      await assert.rejects(etcdctl('get', key), /permission denied/);
      await assert.rejects(etcdctl('get', '/', '--prefix'), /permission denied/);
      await assert.rejects(etcdctl('put', key, 'value'), /permission denied/);
    }
  });

  await step('both continue through a rollout', async () => {
    const before = uidsOf(await podsOf(etcd, CLUSTER));
    const rollOut = async (): Promise<void> => {
      await etcd.kubectl(['annotate', 'etcdcluster', CLUSTER, 'etcd-operator.cozystack.io/restarted-at=once']);
      const replaced = async (): Promise<void> =>
        assert.equal(uidsOf(await podsOf(etcd, CLUSTER)).filter((uid) => !before.includes(uid)).length, 3);
      await eventually('all members have restarted', replaced, LONG);
      await ready(etcd, CLUSTER, LONG);
    };
    await during(rollOut(), bothWrite);
    await patroniWrites();
  });

  await step('both continue through a CA rotation, if kube-apiserver restarts when ca.crt changes', async () => {
    const deliveredCa = async (): Promise<string | undefined> =>
      (await secretData(controlPlane, 'kube-apiserver-etcd'))['ca.crt'];
    const oldCa = await deliveredCa();
    let loadedCa = oldCa;
    const restartOnNewCa = async (): Promise<void> => {
      const ca = await deliveredCa();
      if (ca === loadedCa) return;
      loadedCa = ca;
      await controlPlane.kubectl(['rollout', 'restart', 'deployment/kube-apiserver']);
      await waitForRollout(controlPlane, 'kube-apiserver');
    };
    const rotate = async (): Promise<void> => {
      const caChange = async (): Promise<unknown> => (await getQuorum(etcd, CLUSTER)).status?.caChange;
      const issuer = { name: 'next' };
      await etcd.apply(...issuers(issuer.name));
      await etcd.kubectl(['wait', `issuer/${issuer.name}`, '--for=condition=Ready', '--timeout=110s']);
      const certManager = { serverIssuerRef: issuer, operatorClientIssuerRef: issuer };
      await edit(etcd, CLUSTER, { tls: { client: { certManager } } });
      await eventually('the CA rotation has started', async () => (await caChange()) ?? notYet('no phase'), LONG);
      await eventually('the CA rotation has finished', async () => assert.equal(await caChange(), undefined), LONG);
      await ready(etcd, CLUSTER, LONG);
    };
    const rotation = rotate();
    await Promise.all([during(rotation, bothWrite), during(rotation, restartOnNewCa)]);
    await patroniWrites();
    const newCa = (await secretData(etcd, 'next-ca'))['tls.crt'];
    await eventually('the Secret has only the new CA', async () => assert.equal(await deliveredCa(), newCa));
  });

  for (const { heading, namespace, keys, files = [] } of OTHER_RECIPES) {
    await step(`the Secret for ${heading} has the files of its recipe, and gives access to its keys`, async () => {
      const ns = useNamespace(connection, namespace);
      const secretName = await createUser(ns, heading.toLowerCase());
      const settings = JSON.stringify(await readSettings(heading));
      const named = [...files, ...(settings.match(/(?<=\/etc\/etcd\/|"key":")[\w.]+/g) ?? [])];
      const data = await secretData(ns, secretName);
      assert.notDeepEqual(named, []);
      for (const key of named) assert.ok(data[key], `${secretName} has ${key}`);
      const etcdctl = await deployEtcdctl(ns, secretName);
      for (const key of keys) {
        await etcdctl('put', key, 'value');
        assert.equal(await etcdctl('get', key, '--print-value-only'), 'value\n');
      }
      await assert.rejects(etcdctl('get', LEADER_KEY), /permission denied/);
    });
  }
});
