/** Runs `kubectl etcd` as a user who has only the `view` role in one namespace. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import type { InstallationCheck } from '../../../kubectl/commands/check/model.ts';
import type { ClusterPolicies } from '../../../kubectl/commands/policy/model.ts';
import type { ClusterReport } from '../../../kubectl/commands/report/model.ts';
import { CommandFailed, run } from '../../../scripts/lib/command.ts';
import { etcdCluster } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { inNamespace, type TestNamespace } from '../support/namespace.ts';

const pluginEntry = join(import.meta.dirname, '../../../kubectl/main.ts');

const asViewer =
  ({ cluster, namespace }: TestNamespace, cwd: string) =>
  async <R>(...args: readonly string[]): Promise<R> => {
    const argv = [process.execPath, pluginEntry, ...args, '-o', 'json', '-n', namespace, '--as=viewer'];
    return JSON.parse(await run(argv, { env: cluster.env, cwd })) as R;
  };

test(
  'a user with only the view role gets partial output and the names of the missing permissions',
  inNamespace('viewer', async (ns, t) => {
    const directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
    t.after(() => rm(directory, { recursive: true }));
    await ns.kubectl(['create', 'rolebinding', 'viewer', '--clusterrole=view', '--user=viewer']);
    // With no members, the EtcdCluster has a status within seconds.
    await ns.apply(etcdCluster('demo', { replicas: 0 }));
    const runPlugin = asViewer(ns, directory);
    await eventually('the policies are reported', async () => {
      const policies = await runPlugin<ClusterPolicies>('policy', 'demo').catch((error: unknown) => {
        // The operator has not evaluated the policies yet.
        if (error instanceof CommandFailed && error.exitCode === 1) return notYet(error.message);
        throw error;
      });
      assert.deepEqual(
        policies.notShown.map(({ why }) => why),
        ['you lack permission to list etcdpolicies'],
      );
      assert.equal(policies.fields.find(({ field }) => field === 'version')?.value, etcdCluster('demo').spec.version);
    });
    // This user cannot read most of what is checked, so the command must not report success.
    await assert.rejects(
      runPlugin<InstallationCheck>('check'),
      (error) => error instanceof CommandFailed && error.exitCode === 1,
    );
    const report = await runPlugin<ClusterReport>('report', 'demo');
    assert.equal((await readdir(directory)).length, 1);
    assert.ok(report.files.includes('objects/etcdclusters.yaml'));
    assert.ok(report.notShown.some(({ what }) => what === 'logs/operator.log'));
  }),
);
