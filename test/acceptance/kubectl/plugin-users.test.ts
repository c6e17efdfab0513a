/** Runs `kubectl etcd` with three RBAC roles against a cluster with mutual TLS and authentication. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { ready } from '../../e2e/support/etcd-cluster.ts';
import { inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { NO_ACTION_NEEDED } from './faults/context.ts';
import { createSecuredCluster } from './secured.ts';
import { assertMatchesTranscript, openTerminal, type Terminal } from './terminal.ts';

const asEditor = async ({ type }: Terminal): Promise<void> => {
  await type('kubectl etcd status demo', /3 of 3 members, one can fail without losing quorum/);
  await type('kubectl etcd ctl demo --write -- put /app/greeting hello', /^OK$/m);
  await type('kubectl etcd ctl demo -- get /app --prefix', /hello/);
  await type('kubectl etcd snapshot take demo first', /is complete/);
  await type('kubectl etcd snapshot prove first', /can be restored/);
  await type('kubectl etcd snapshot download first', /Checksum verified/);
  await type('kubectl etcd plan demo replicas=5', /demo-4 joins/);
  await type('kubectl etcd defrag demo now --all', /3 members defragmented/);
  await type('kubectl etcd replace demo-1', /add --yes/, 4);
  await type('kubectl etcd replace demo-1 --yes', /demo-1 was replaced/);
  await type('kubectl etcd lead demo-1', /demo-1 is the leader until/);
};

const asViewer = async ({ type }: Terminal): Promise<void> => {
  await type('kubectl etcd status demo', /3 of 3 members, one can fail without losing quorum/);
  await type('kubectl etcd explain demo', NO_ACTION_NEEDED);
  await type('kubectl etcd timeline demo', /ReplaceMember demo-1/);
  await type('kubectl etcd snapshot list demo', /first +complete.*passed/);
  await type('kubectl etcd space demo', /\/app\//);
  await type('kubectl etcd certs demo', /earliest certificate expiry is \S+ \(in /);
  await type('kubectl etcd plan demo replicas=5', /demo-4 joins/);
  await type('kubectl etcd report demo', /Not shown/);
  await type('kubectl etcd version', /you lack permission to list pods/);
  await type('kubectl etcd ctl demo -- get /app --prefix', /You lack permission to create pods/, 1);
  await type('kubectl etcd snapshot take demo second', /You lack permission to create etcdsnapshots/, 1);
  await type('kubectl etcd snapshot download first', /You lack permission to create pods/, 1);
  await type('kubectl etcd replace demo-1 --yes', /You lack permission to delete etcdmembers/, 1);
  await type('kubectl etcd restore demo first --yes', /You lack permission to create etcdrestores/, 1);
};

const asAdministrator = async ({ type }: Terminal, ns: TestNamespace): Promise<void> => {
  await type('kubectl etcd version', /runtime +v/);
  await type('kubectl etcd check', /installed correctly/);
  await type('kubectl etcd policy demo', /FIELD/);
  await type('kubectl etcd certs demo', /cert-manager/);
  await type('kubectl etcd ctl demo --write -- del /app/greeting', /^1$/m);
  await type('kubectl etcd restore demo first --yes', /demo is serving the restored data/);
  await ready(ns, 'demo', { deadlineMs: 240_000 });
  await type('kubectl etcd ctl demo -- get /app --prefix', /hello/);
  await type('kubectl etcd recover demo', /demo has quorum/);
  await type('kubectl etcd report demo', /Wrote \S+ \(\d+ files/);
};

test(
  'each role can do what it is permitted to, sees which permissions are missing, and sees no secrets',
  inNamespace('users', async (ns, t) => {
    const secrets = await createSecuredCluster(ns);
    for (const [role, work] of [
      ['edit', asEditor],
      ['view', asViewer],
      [undefined, asAdministrator],
    ] as const) {
      await ready(ns, 'demo');
      const terminal = await openTerminal(ns, t, role);
      await work(terminal, ns);
      const archives = await run(['find', terminal.directory, '-name', '*.tar.gz', '-exec', 'tar', '-xzOf', '{}', ';']);
      const shown = terminal.transcript() + archives;
      assert.deepEqual(
        secrets.filter((secret) => shown.includes(secret)),
        [],
      );
      await assertMatchesTranscript(`${role ?? 'admin'}.txt`, terminal);
    }
  }),
);
