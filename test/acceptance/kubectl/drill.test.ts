/** `kubectl etcd drill` on the local cluster: what it reports, and that it leaves nothing behind. */
import assert from 'node:assert/strict';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { DrillReport } from '../../../kubectl/commands/drill/report.ts';
import { faultProxy } from '../../contract/support/s3-fault-proxy.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { admitOnlyDigests } from '../../e2e/support/digests-only.ts';
import { SLOW } from '../../e2e/support/disaster.ts';
import { etcdCluster } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { connected, inNamespace, type TestNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { hostAddress } from '../../tools/cluster/layout.ts';
import { restrict, unrestrict } from '../../tools/cluster/restricted/profile.ts';
import {
  poolAffinity,
  pullSecretName,
  restrictedNamespace,
  tolerations,
} from '../../tools/cluster/restricted/settings.ts';
import { openTerminal } from './terminal.ts';

const connection = await connected();
const bucket = await ensureBucket(connection.cluster, 'drills');

const drill = async (ns: TestNamespace, t: TestContext, spec: Partial<EtcdClusterSpec>, line = 'DRILL') => {
  const terminal = await openTerminal(ns, t);
  await ns.apply(bucket.secret('s3'));
  const manifest = etcdCluster('mine', { backup: { destination: { s3: bucket.location } }, ...spec });
  await writeFile(join(terminal.directory, 'mine.json'), JSON.stringify(manifest));
  const { output } = await terminal.run(
    `${line.replace('DRILL', 'kubectl-etcd drill -f mine.json -o json')} >report.json; echo "code $?"`,
    900_000,
  );
  const { output: json } = await terminal.run('cat report.json');
  console.log(output, json.replace(/\s+/g, ' '));
  const report: DrillReport = JSON.parse(json);
  const [name = assert.fail(output)] = /etcd-drill-\w+/.exec(output) ?? [];
  assert.match(output, report.passed ? /code 0/ : /code 2/);
  assert.doesNotMatch(json, new RegExp(`${name}|${ns.namespace}|${bucket.name}|http`));
  await eventually(
    'nothing of the drill is left in Kubernetes',
    async () =>
      assert.doesNotMatch(
        await ns.kubectl(['get', 'ns,pods,pvc,secrets,etcdsnapshots,jobs', '-o', 'name']),
        new RegExp(name),
      ),
    SLOW,
  );
  const store = bucket.open();
  const stored = (await Array.fromAsync(store.list(''))).filter(({ key }) => key.includes(name));
  store.close();
  return {
    failures: report.steps.flatMap(({ name, failure }) => (failure ? `${name}: ${failure}` : [])),
    report,
    stored,
  };
};

const assertPassed = ({ failures, report, stored }: Awaited<ReturnType<typeof drill>>): void => {
  assert.deepEqual([failures, stored, report.steps.length], [[], [], 7]);
  assert.ok(report.fsync);
};

test(
  "passes with the README's manifest in a namespace that admits only images with a digest",
  inNamespace('drill', async (ns, t) => {
    const readme = await readFile(join(import.meta.dirname, '../../../README.md'), 'utf8');
    const { spec }: EtcdCluster = parse(/^```yaml\n(.*?)^```/ms.exec(readme)?.[1] ?? '');
    await admitOnlyDigests(ns, t, spec.version);
    assertPassed(await drill(ns, t, { ...spec, backup: { ...spec.backup, destination: { s3: bucket.location } } }));
  }),
);

describe('fails with the cause', { concurrency: true }, () => {
  test(
    'on a bucket that refuses deletes',
    inNamespace('drill-bucket', async (ns, t) => {
      await using proxy = await faultProxy(connection.cluster.s3?.hostEndpoint ?? '', hostAddress);
      proxy.rule = ({ operation }) =>
        operation === 'DeleteObject' ? { respondWith: 403, code: 'AccessDenied' } : undefined;
      const s3 = { ...bucket.location, endpoint: `http://${hostAddress}:${proxy.port}` };
      const { failures } = await drill(ns, t, { backup: { destination: { s3 } } });
      assert.deepEqual(failures, ['back up and test the backup: StoreAccessDenied', 'clean up: StoreAccessDenied']);
    }),
  );

  test(
    'on a StorageClass that never binds',
    inNamespace('drill-storage', async (ns, t) => {
      const storageClass = { apiVersion: 'storage.k8s.io/v1', kind: 'StorageClass', metadata: { name: ns.namespace } };
      await ns.kubectl(['apply', '-f', '-'], {
        input: JSON.stringify({ ...storageClass, provisioner: 'example.org/none' }),
      });
      t.after(() => ns.kubectl(['delete', 'storageclass', ns.namespace]));
      const { failures } = await drill(ns, t, { storage: { storageClassName: ns.namespace } });
      assert.deepEqual(failures, ['create a cluster: VolumeNotProvisioned']);
    }),
  );

  test(
    'and cleans up when it is interrupted',
    inNamespace('drill-interrupted', async (ns, t) => {
      const interrupted = `(DRILL --same-namespace 2>log & until grep -q leader log; do sleep 0.2; done; kill $!; wait $!; code=$?; cat log >&2; exit $code)`;
      const { failures, stored } = await drill(ns, t, {}, interrupted);
      assert.deepEqual([failures, stored], [['kill the leader: Interrupted'], []]);
    }),
  );
});

test('passes under the restricted profile', async (t) => {
  await restrict();
  t.after(unrestrict);
  const spec = {
    resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { cpu: '1', memory: '512Mi' } },
    imagePullSecrets: [{ name: pullSecretName }],
    tolerations,
    affinity: poolAffinity,
    helperPods: { proofVolume: { minSize: '1Gi' } },
  };
  assertPassed(await drill(useNamespace(connection, restrictedNamespace), t, spec, 'DRILL --same-namespace'));
});
