/** Kills `etcd-migrate` at random moments and runs it again, for each source, while an application writes and watches. */
import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { type TestContext, test } from 'node:test';
import { GROUP } from '../../../api/names.ts';
import { ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { removeFinalizers } from '../../e2e/support/foreign-members.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { TAKEOVER_WAIT } from '../../e2e/support/takeover.ts';
import { openTerminal, type Terminal } from '../kubectl/terminal.ts';
import { startApplication } from '../takeover/application.ts';
import { etcdMigrate, identities, startAenix, startBitnami, startCozystack, startPlain } from './running.ts';
import { HEADLESS } from './sources.ts';

/** Writes come in bursts, so most runs are killed within a few of them and the others during a wait. */
const withKills = async (t: TestContext, terminal: Terminal, ...args: string[]): Promise<void> => {
  for (let kills = 0; ; kills++) {
    const afterMs = kills >= 40 ? undefined : randomInt(kills % 3 === 2 ? 500 * kills : 150);
    const { code, output } = await etcdMigrate(terminal, ['--skip-backup', ...args], afterMs);
    if (code === null) continue;
    assert.equal(code, 0, output);
    return t.diagnostic(`etcd-migrate ${args.join(' ')} was killed ${kills} times`);
  }
};

const configuration = async (ns: TestNamespace): Promise<unknown> => {
  const kinds = 'services,statefulsets,pods,pdb,secrets,configmaps,networkpolicies,certificates,issuers';
  const template =
    '{range .items[*]}{.kind} {.metadata.name} {.metadata.labels} {.metadata.annotations} {.metadata.ownerReferences[*].name} {.spec}{"\\n"}{end}';
  return (await ns.kubectl(['get', kinds, '-o', `jsonpath=${template}`])).split('\n');
};

const assertRestored = (ns: TestNamespace, before: unknown): Promise<void> =>
  eventually('every object is as it was', async () => assert.deepEqual(await configuration(ns), before));

test(
  'etcd.aenix.io with a separate client CA: adopted, undone and adopted again',
  inNamespace('migrate-aenix', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await using app = await startApplication(ns, 'mydb', await startAenix(ns, 'client-ca'), 'mydb');
    const [before, members] = [await configuration(ns), await identities(ns)];
    await withKills(t, terminal);
    await withKills(t, terminal, '--undo');
    await assertRestored(ns, before);
    const { code, output } = await etcdMigrate(terminal, ['--skip-backup', '-o', 'json']);
    assert.equal(code, 0, output);
    t.diagnostic(`an uninterrupted run took ${JSON.parse(output).clusters[0].seconds} s`);
    assert.deepEqual(await identities(ns), members);
    await app.verify(t, { clusterID: app.clusterID, members: /^mydb-\d$/ });
  }),
);

test(
  "etcd.aenix.io under its own name: adopted, undone, adopted again and replaced by a chart like Cozystack's",
  inNamespace('migrate-same', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await using app = await startApplication(ns, 'mydb', await startAenix(ns), 'mydb');
    const dropIn = ['--drop-in', `--namespace=${ns.namespace}`];
    await withKills(t, terminal, ...dropIn);
    await withKills(t, terminal, ...dropIn, '--undo');
    assert.notEqual((await ns.get(allKinds.services, 'mydb'))?.spec?.clusterIP ?? 'None', 'None');
    assert.equal((await ns.get(allKinds.poddisruptionbudgets, 'mydb'))?.metadata.ownerReferences?.length, 1);
    await withKills(t, terminal, ...dropIn);
    // The chart selects the old Pods by a label that their StatefulSet does not give them.
    await ns.kubectl(['set', 'selector', 'service', HEADLESS, `${GROUP}/cluster=mydb`]);
    await ns.kubectl(['delete', 'pod', 'mydb-1'], { timeoutMs: 120_000 });
    await ns.kubectl(['rollout', 'status', 'statefulset/mydb', '--timeout=300s'], { timeoutMs: 310_000 });
    await withKills(t, terminal, ...dropIn, '--mode=join');
    await ready(ns, 'mydb', TAKEOVER_WAIT);
    await app.verify(t, { clusterID: app.clusterID, members: /^mydb-\d-/ });
  }),
);

test(
  "Bitnami's chart: adopted, and then uninstalled",
  inNamespace('migrate-bitnami', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await using app = await startApplication(ns, 'mydb', await startBitnami(ns, terminal), 'mydb');
    const members = await identities(ns);
    await withKills(t, terminal);
    const before = (await configuration(ns)) as string[];
    await terminal.type('helm uninstall mydb', /\[StatefulSet\] mydb/);
    await assertRestored(
      ns,
      before.filter((line) => !line.includes('sh.helm.release')),
    );
    assert.deepEqual(await identities(ns), members);
    await app.verify(t, { clusterID: app.clusterID, members: /^mydb-\d$/ });
  }),
);

test(
  'a plain StatefulSet: refused by the operator, and then joined by a tenant',
  inNamespace('migrate-plain', async (ns, t) => {
    const terminal = await openTerminal(ns, t, 'edit');
    const tenant = ['--clusterrole=etcd-operator-tenant', `--serviceaccount=${ns.namespace}:edit`];
    await ns.kubectl(['create', 'rolebinding', 'tenant', ...tenant]);
    await using app = await startApplication(ns, 'mydb', await startPlain(ns, terminal), 'mydb');
    const before = await configuration(ns);
    await terminal.type(
      `etcd-migrate --apply -y --skip-backup --spec '{"options":{"quotaBackendBytes":5000000}}'`,
      /Refused .*exceeds the new members' quota/,
      2,
    );
    await assertRestored(ns, before);
    await withKills(t, terminal, '--mode=join');
    assert.equal(await ns.kubectl(['get', 'statefulsets', '-o', 'name']), '');
    assert.equal((await ns.list(allKinds.persistentvolumeclaims)).length, 6);
    await terminal.type('etcd-migrate --undo --apply -y', /cannot be undone/, 2);
    await app.verify(t, { clusterID: app.clusterID, members: /^mydb-new-\d-/ });
  }),
);

for (const isAdopted of [false, true]) {
  test(
    `cozystack/etcd-operator: members that it ${isAdopted ? 'adopted' : 'created'}`,
    inNamespace('migrate-go', async (ns, t) => {
      const terminal = await openTerminal(ns, t);
      const oldMembers = async (): Promise<string[]> =>
        (await ns.list(allKinds.etcdmembers))
          .filter(({ metadata }) => metadata.finalizers?.includes(`${GROUP}/member-cleanup`))
          .map(({ metadata }) => metadata.name);
      try {
        await using app = await startApplication(ns, 'mydb', await startCozystack(ns, isAdopted));
        await withKills(t, terminal);
        await ready(ns, 'mydb', TAKEOVER_WAIT);
        assert.deepEqual(await oldMembers(), []);
        assert.equal((await ns.list(allKinds.persistentvolumeclaims)).length, 6);
        await app.verify(t, { clusterID: app.clusterID, members: /^mydb-\d-/ });
      } finally {
        await removeFinalizers(ns, await oldMembers());
      }
    }),
  );
}
