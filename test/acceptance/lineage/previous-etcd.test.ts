/** Applies the next chart in the wrong order, and runs the commands that `kubectl etcd explain` prints. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createDocsRunner } from '../../e2e/support/docs-runner.ts';
import { condition, etcdCluster, getCluster, OLDER_VERSION, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { TAKEOVER_WAIT } from '../../e2e/support/takeover.ts';
import { waitForSuggestion } from '../kubectl/advice.ts';
import { openTerminal, type Terminal } from '../kubectl/terminal.ts';
import { etcdMigrate, startPlain, startWithPeerTls } from '../migration/running.ts';
import { HEADLESS } from '../migration/sources.ts';

const until = (ns: TestNamespace, name: string, type: string, wanted: Parameters<typeof condition>[2]) =>
  condition(() => getCluster(ns, name), type, wanted, TAKEOVER_WAIT);

const followAdvice = async (terminal: Terminal, cluster: string, start: string): Promise<void> => {
  const { output } = await terminal.run(`kubectl etcd explain ${cluster}`);
  console.log(output);
  const command = output.split('\n').find((line) => line.trim().startsWith(start)) ?? assert.fail(output);
  await terminal.type(command.trim(), /./);
};

test(
  'a cluster that waits beside the volumes of a previous etcd gets their data',
  inNamespace('previous', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await startPlain(ns, terminal);
    await eventually('etcd accepts a write', () =>
      ns.kubectl(['exec', 'mydb-0', '--', 'etcdctl', 'put', 'key', 'kept']),
    );
    await ns.kubectl(['label', 'pvc', '--all', 'app.kubernetes.io/name=etcd']);
    await ns.kubectl(['delete', 'statefulset,service,pdb', '--all', '--cascade=foreground'], { timeoutMs: 300_000 });

    await ns.apply(etcdCluster('mydb', { replicas: 1, version: OLDER_VERSION }));
    const { message } = await until(ns, 'mydb', 'Stalled', { status: 'True', reason: 'VolumesExist' });
    assert.match(message ?? '', /data-mydb-0, data-mydb-1, data-mydb-2/);
    assert.deepEqual(await podsOf(ns, 'mydb'), []);
    await using reader = await createDocsRunner(ns);
    const names = { OWNER: '1001', VOLUME: 'data-mydb-0' };
    await reader.follow('guides/existing-data.md', 'Volumes of a previous etcd', { names });
    await followAdvice(terminal, 'mydb', 'kubectl patch');
    await ready(ns, 'mydb', TAKEOVER_WAIT);
    await until(ns, 'mydb', 'Degraded', { status: 'False' });
    await terminal.type('kubectl etcd ctl mydb -- get key', /kept/);
  }),
);

test(
  'adopted members get their DNS names back after a chart has changed their Service and peer Certificate',
  inNamespace('unselected', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await startWithPeerTls(ns);
    assert.equal((await etcdMigrate(terminal, ['mydb', '--skip-backup'])).code, 0);
    const waitUntilIssued = (revision: number) =>
      ns.kubectl(['wait', 'certificate/peer', `--for=jsonpath={.status.revision}=${revision}`, '--timeout=60s']);
    await ns.kubectl(['patch', 'certificate/peer', '--type=json', '-p', '[{"op":"remove","path":"/spec/dnsNames/1"}]']);
    await waitUntilIssued(2);
    await ns.kubectl(['set', 'selector', 'service', HEADLESS, 'app=next']);
    await until(ns, 'mydb-new', 'Degraded', { status: 'True', reason: 'OldMemberDown' });
    const { command } = await waitForSuggestion(terminal, 'mydb-new', 'addPeerName');
    await followAdvice(terminal, 'mydb-new', 'kubectl set selector');
    await terminal.type(command.replace('PEER_CERTIFICATE', 'peer'), /patched/);
    await waitUntilIssued(3);
    await until(ns, 'mydb-new', 'Degraded', { status: 'False' });
    await ns.kubectl(['delete', 'pod', 'mydb-1'], { timeoutMs: 120_000 });
    await ns.kubectl(['rollout', 'status', 'statefulset/mydb', '--timeout=300s'], { timeoutMs: 310_000 });
    await ready(ns, 'mydb-new', TAKEOVER_WAIT);
  }),
);
