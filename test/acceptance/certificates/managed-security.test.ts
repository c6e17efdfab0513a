/** `spec.tls.managed` and the generated root password, which must never need a manual step. */
import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import {
  API_VERSION,
  generatedRootSecretName,
  LABELS,
  managedCAName,
  managedCASecretName,
} from '../../../api/names.ts';
import { ensureBucket, readExample } from '../../e2e/support/bucket.ts';
import { fillLog, put } from '../../e2e/support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../../e2e/support/disaster.ts';
import { createDocsRunner } from '../../e2e/support/docs-runner.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  ready,
  waitForCleanup,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { applyPolicy } from '../../e2e/support/policy.ts';
import { openTerminal } from '../kubectl/terminal.ts';

const secretEntry = async (ns: TestNamespace, name: string, key: string): Promise<string> =>
  atob((await ns.get(allKinds.secrets, name))?.data?.[key] ?? assert.fail(`Secret ${name} has no ${key}`));

const isBackedUp = (ns: TestNamespace, name: string) =>
  condition(() => getCluster(ns, name), 'BackupHealthy', { status: 'True' }, SLOW);

describe('managed TLS and a generated root password', { concurrency: true }, () => {
  test(
    'a used cluster of one gets TLS and two more members in one edit',
    inNamespace('promoted', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo', SLOW);
      const only = await anyMember(ns);
      await fillLog((key) => put(ns, only, key, 'data'));
      await edit(ns, 'demo', { replicas: 3, tls: { managed: true } });
      await ready(ns, 'demo', SLOW);
      const terminal = await openTerminal(ns, t);
      await terminal.type('kubectl etcd ctl demo -- member list', /^(.*started, .*https:.*:2380, .*\n){3}/m);
      await terminal.type('kubectl etcd ctl demo -- get filled/0 --print-value-only', /^data$/m);
    }),
  );

  test(
    'examples/production.yaml survives an undelete, the renewal of its CAs and a rebuild',
    inNamespace('production', async (ns, t) => {
      const input = await readExample(ns, 'production.yaml');
      const terminal = await openTerminal(ns, t);
      const runApplication = async (): Promise<void> => {
        await ns.kubectl(['delete', 'job', 'app', '--ignore-not-found']);
        await ns.kubectl(['apply', '-f', '-'], { input });
        await ready(ns, 'prod', SLOW);
        await ns.kubectl(['wait', 'job/app', '--for=condition=Complete', '--timeout=5m'], { timeoutMs: 310_000 });
      };
      const assertData = () => terminal.type('kubectl etcd ctl prod -- get precious --print-value-only', /^data$/m);
      const credentials = () =>
        Promise.all([
          secretEntry(ns, generatedRootSecretName('prod'), 'password'),
          secretEntry(ns, managedCASecretName('prod', 'client'), 'tls.crt'),
        ]);

      await runApplication();
      await terminal.type('kubectl etcd ctl prod --write -- put precious data', /OK/);
      await isBackedUp(ns, 'prod');
      await condition(() => getCluster(ns, 'prod'), 'Exposed', { status: 'False' });
      await terminal.type('kubectl etcd status prod', /need mutual TLS and authentication/);
      const first = await credentials();

      await ns.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']);
      await waitForCleanup(ns, 'prod', SLOW);
      await runApplication();
      await assertData();
      assert.deepEqual(await credentials(), first);

      // This is how cert-manager starts a renewal that is due.
      const issuing = { type: 'Issuing', status: 'True', reason: 'ManuallyTriggered' };
      const patch = JSON.stringify([{ op: 'add', path: '/status/conditions/-', value: issuing }]);
      for (const role of ['client', 'peer'] as const)
        await ns.kubectl([
          'patch',
          'certificate',
          managedCAName('prod', role),
          '--subresource=status',
          '--type=json',
          '-p',
          patch,
        ]);
      await ns.kubectl(['delete', 'secret', generatedRootSecretName('prod')]);
      await eventually(
        'the cluster and its user trust only the new CAs',
        async () => {
          const [password, ca] = await credentials();
          assert.notEqual(ca, first[1]);
          assert.notEqual(password, first[0]);
          assert.equal(await secretEntry(ns, 'prod-root-in-use', 'password'), password);
          assert.equal(await secretEntry(ns, 'app-etcd', 'ca.crt'), ca);
          const peerCA = await secretEntry(ns, managedCASecretName('prod', 'peer'), 'tls.crt');
          assert.equal(await secretEntry(ns, 'prod-peer-in-use', 'ca.crt'), peerCA);
          const { caChange } = (await getQuorum(ns, 'prod')).status ?? {};
          if (caChange !== undefined) notYet(caChange.phase);
        },
        { deadlineMs: 900_000 },
      );
      await runApplication();
      await isBackedUp(ns, 'prod');

      await loseNamespace(ns);
      await runApplication();
      await assertData();
      await isBackedUp(ns, 'prod');
    }),
  );

  test(
    'the production policy secures a cluster that names only a version and a bucket, and leaves no key behind',
    inNamespace('production-policy', async (ns, t) => {
      t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace]));
      const { defaults, limits } = parse(await readExample(ns, 'policies/production.yaml')).spec;
      await applyPolicy(ns, { defaults, limits });
      const { location, secret } = await ensureBucket(ns.cluster, 'etcd');
      const { spec: example } = parseAllDocuments(await readExample(ns, 'production.yaml'))[0]?.toJS() ?? {};
      const spec = { version: example.version, backup: { destination: { s3: location } } };
      await ns.apply(secret('s3'), { ...etcdCluster('demo'), spec } as never);
      await ready(ns, 'demo', SLOW);
      await isBackedUp(ns, 'demo');
      const { spec: quorum, status } = await getQuorum(ns, 'demo');
      assert.deepEqual(
        [quorum.tls?.client?.mutual, quorum.tls?.peer?.source, status?.authEnabled],
        [true, 'CertManager', true],
      );
      assert.ok((await getCluster(ns, 'demo')).status?.backups?.archive);

      await ns.kubectl(['delete', 'etcdcluster', 'demo', '--wait=false']);
      await waitForCleanup(ns, 'demo', SLOW);
      await ns.kubectl(['delete', 'pvc', '--all']);
      await eventually('only the Secret for the bucket is left', async () =>
        assert.equal(await ns.kubectl(['get', 'secrets,issuers', '-o', 'name']), 'secret/s3\n'),
      );
    }),
  );

  test(
    'a cluster keeps its Secrets while it is detached, and leaves no key behind once it is reattached and deleted',
    inNamespace('detached', async (ns) => {
      await using reader = await createDocsRunner(ns);
      const { location, secret } = await ensureBucket(ns.cluster, 'etcd');
      const backup = { continuous: {}, schedule: '0 3 * * *', destination: { s3: location } };
      const demo = etcdCluster('demo', { replicas: 1, tls: { managed: true }, auth: { enabled: true }, backup });
      const spec = { clusterRef: { name: 'demo' }, permissions: [{ prefix: '/app/' }] };
      const user = { apiVersion: API_VERSION, kind: 'EtcdUser', metadata: { name: 'app' }, spec };
      const userReady = 'kubectl wait etcduser/app --for=condition=Ready --timeout=5m';
      const names = (kinds: string) => ns.kubectl(['get', kinds, '-o', 'name']);
      await writeFile(join(reader.directory, 'claim.yaml'), JSON.stringify(demo));
      await ns.apply(secret('s3'), demo, user);
      await ready(ns, 'demo', SLOW);
      await reader.run(userReady);
      await isBackedUp(ns, 'demo');
      const kept = () => Promise.all([names('secrets,certificates,issuers'), secretEntry(ns, 'app-etcd', 'password')]);
      const before = await kept();

      await reader.follow('guides/migrating-away.md', 'Detach a cluster');
      await reader.run('kubectl delete etcduser app --cascade=orphan');
      await eventually(
        'the archivers are gone',
        async () => assert.doesNotMatch(await names('pods'), /archiver/),
        SLOW,
      );
      await ns.kubectl(['delete', 'pods', '-l', LABELS.member]);
      await reader.run('kubectl wait replicaset/demo-0 --for=jsonpath={.status.readyReplicas}=1 --timeout=5m');
      assert.deepEqual(await kept(), before);

      await ns.apply(user);
      await reader.follow('guides/migrating-away.md', 'Reattach a cluster');
      await ready(ns, 'demo', SLOW);
      await reader.run(userReady);
      assert.deepEqual(await kept(), before);

      await ns.kubectl(['delete', 'etcdcluster/demo', 'etcduser/app', '--wait=false']);
      await waitForCleanup(ns, 'demo', SLOW);
      await ns.kubectl(['delete', 'pvc', '--all']);
      await eventually('only the Secret for the bucket is left', async () =>
        assert.equal(await names('secrets,certificates,issuers'), 'secret/s3\n'),
      );
    }),
  );

  test(
    'a cluster without TLS is rebuilt from a snapshot, and then enables managed TLS',
    inNamespace('generated-password', async (ns, t) => {
      const { location, secret } = await ensureBucket(ns.cluster, 'etcd');
      const terminal = await openTerminal(ns, t);
      const backup = { ifExists: 'Restore', destination: { s3: location } } as const;
      const files = [
        secret('s3'),
        etcdCluster('demo', { replicas: 1, auth: { enabled: true, allowPlaintext: true }, backup }),
      ];
      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);
      await terminal.type('kubectl etcd ctl demo --write -- put precious data', /OK/);
      await terminal.type('kubectl etcd snapshot take demo', /stored/i);
      await loseNamespace(ns);
      await ns.apply(...files);
      await ready(ns, 'demo', SLOW);

      await edit(ns, 'demo', { tls: { managed: true }, auth: { allowPlaintext: null } });
      await condition(() => getCluster(ns, 'demo'), 'Exposed', { status: 'False' }, SLOW);
      await ready(ns, 'demo', SLOW);
      await terminal.type('kubectl etcd ctl demo -- get precious --print-value-only', /^data$/m);
    }),
  );
});
