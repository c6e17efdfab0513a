/**
 * Upgrades the operator from the previous release as the changelog says, while clients write to ten clusters, and then
 * rolls it back. Two more clusters are paused and deleted during the upgrade.
 */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { certificateSecretName, generatedPeerSecretName, LABELS, networkPolicyName } from '../../../api/names.ts';
import type { InstallationCheck } from '../../../kubectl/commands/check/model.ts';
import { condition, edit, etcdCluster, getCluster, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, onSameCluster, type TestNamespace } from '../../e2e/support/namespace.ts';
import { createCa, serverIdentity, tlsSecret } from '../../e2e/support/own-secrets.ts';
import { readClientTls, type SecureTraffic, secureTraffic } from '../../e2e/support/secure-traffic.ts';
import { down } from '../../tools/cluster/lifecycle.ts';
import { openTerminal, type Terminal } from '../kubectl/terminal.ts';
import {
  freshCluster,
  helm,
  installChart,
  onlyLocal,
  publishEarlierRelease,
  publishThisCommit,
  RELEASE_BEFORE,
  runningImages,
  timeout,
} from '../support/releases.ts';
import { createTenClusters } from '../support/ten-clusters.ts';

/** Long enough for the new controller to start a rollout, if it were going to. */
const OBSERVATION_MS = 30_000;
/** These protect their clients but not their peers. */
const RESTARTING = ['own-secrets', 'passwords'];
const STOPPED = ['deleted', 'paused'];

/** Changes whenever a member restarts, because it then gets a new Pod or a new container. */
const listMemberContainers = async (ns: TestNamespace, names: readonly string[]): Promise<string[]> =>
  (await ns.list(allKinds.pods, `${LABELS.member},${LABELS.cluster} in (${names})`)).map(({ metadata, status }) => {
    const { containerID, restartCount } = status?.containerStatuses?.[0] ?? {};
    return `${metadata.name} ${metadata.uid} ${containerID} ${restartCount} ${status?.phase}`;
  });

/**
 * Crossplane may not call the new function for up to an hour. Pausing and resuming forces a call, and `Synced` shows
 * when it has happened.
 */
async function forceRender(ns: TestNamespace, names: readonly string[]): Promise<void> {
  for (const [suffix, status] of [
    ['=true', 'False'],
    ['-', 'True'],
  ] as const) {
    await ns.kubectl(['annotate', 'etcdclusters', '--all', `crossplane.io/paused${suffix}`]);
    for (const name of names) await condition(() => getCluster(ns, name), 'Synced', { status }, timeout);
  }
}

async function startWriter(ns: TestNamespace, name: string): Promise<SecureTraffic> {
  const { spec, status } = await getCluster(ns, name);
  // Managed TLS issues no certificate for applications without an EtcdUser.
  const certificate = spec.tls?.managed
    ? certificateSecretName(name, 'operator-client')
    : status?.connection?.secretName;
  const way = spec.tls === undefined ? undefined : await readClientTls(ns, name, certificate);
  return secureTraffic(ns, name, {
    transports: async () => [way],
    everyMs: 500,
    fresh: false,
    prefix: 'written',
    timeoutMs: 30_000,
  });
}

const expectOutput = async (terminal: Terminal, line: string, expected: RegExp): Promise<void> =>
  assert.match((await terminal.run(line)).output, expected, line);

const withServerCertificate = (name: string) => etcdCluster(name, { tls: { client: { serverSecretRef: { name } } } });

/** Leaves volumes with one key, whose members have never used peer TLS. */
async function createStoppedClusters(ns: TestNamespace, terminal: Terminal): Promise<void> {
  const ca = createCa('stopped');
  for (const name of STOPPED) {
    const secret = tlsSecret(name, serverIdentity(ca, { cluster: name, namespace: ns.namespace }), ca.certificate);
    await ns.apply(secret, withServerCertificate(name));
  }
  for (const name of STOPPED) {
    await ready(ns, name, timeout);
    await expectOutput(terminal, `kubectl etcd ctl ${name} --write -- put key before`, /OK/);
  }
  await edit(ns, 'paused', { replicas: 0 });
  await ns.kubectl(['delete', 'etcdcluster', 'deleted']);
  await eventually(
    'they have stopped',
    async () => assert.deepEqual(await listMemberContainers(ns, STOPPED), []),
    timeout,
  );
}

const untilPeersUseTls = async (ns: TestNamespace, name: string): Promise<void> => {
  const hasSwitched = async (): Promise<void> => {
    const pods = await podsOf(ns, name);
    assert.equal(pods.length, 3);
    for (const pod of pods) assert.match(JSON.stringify(pod.metadata.annotations), /peer-transport-security/);
  };
  await eventually(`${name} uses peer TLS`, hasSwitched, timeout);
  await ready(ns, name, timeout);
  assert.ok(await ns.get(allKinds.secrets, generatedPeerSecretName(name)));
};

after(() => (onlyLocal.skip === false ? down() : undefined));

test(`upgrading from ${RELEASE_BEFORE} and rolling back loses no write and no client`, onlyLocal, async (t) => {
  const ns = await freshCluster('cert-manager', 's3');
  const [older, newer] = [await publishEarlierRelease(RELEASE_BEFORE), await publishThisCommit()];
  await installChart(ns.cluster, older);
  const olderImages = await runningImages(ns);
  const terminal = await openTerminal(ns, t);
  const names = await createTenClusters(ns);
  await createStoppedClusters(ns, terminal);

  await onSameCluster({ ns, t }, 'kubectl etcd check names what will change, and its edits are accepted', async () => {
    const { output } = await terminal.run('kubectl etcd check -o json');
    const checks = (JSON.parse(output) as InstallationCheck).groups.flatMap((group) => group.checks);
    const namedBy = (check: string): string[] =>
      checks.filter(({ name }) => name === check).map(({ says }) => /^default\/(\S+)/.exec(says)?.[1] ?? says);
    assert.deepEqual(namedBy('restart'), [...RESTARTING, 'paused']);
    assert.deepEqual(
      namedBy('network'),
      'backed-up in-memory older own-secrets paused plain restored tuned'.split(' '),
    );
    for (const { says, todo = '' } of checks)
      if (/^default\/(plain|passwords) /.test(says))
        await expectOutput(terminal, todo.slice(todo.indexOf('kubectl')), /patched/);
    for (const name of ['plain', 'passwords']) await ready(ns, name, timeout);
  });

  await using open = new AsyncDisposableStack();
  const writers = new Map<string, SecureTraffic>();
  for (const name of names) writers.set(name, open.use(await startWriter(ns, name)));

  await onSameCluster({ ns, t }, 'the upgrade restarts only those clusters', async () => {
    const others = names.filter((name) => !RESTARTING.includes(name));
    const before = await listMemberContainers(ns, others);
    await installChart(ns.cluster, newer);
    assert.ok((await runningImages(ns)).every((image) => !olderImages.includes(image)));
    await forceRender(ns, names);
    for (const name of RESTARTING) await untilPeersUseTls(ns, name);
    for (const name of others) await ready(ns, name, timeout);
    assert.deepEqual(await listMemberContainers(ns, others), before);
    const admitted = (name: string): Promise<string> =>
      ns.kubectl(['get', 'networkpolicy', networkPolicyName(name), '-o', 'jsonpath={.spec.ingress}']);
    assert.notEqual(await admitted('plain'), await admitted('older'));
    await expectOutput(terminal, 'kubectl etcd check | grep -c "default/.* after the upgrade"', /^0$/m);
  });

  await onSameCluster({ ns, t }, 'the paused and the deleted cluster come back with their data', async () => {
    await edit(ns, 'paused', { replicas: 3 });
    await ns.apply(withServerCertificate('deleted'));
    for (const name of STOPPED) {
      await untilPeersUseTls(ns, name);
      await expectOutput(terminal, `kubectl etcd ctl ${name} -- get key`, /before/);
    }
  });

  await onSameCluster({ ns, t }, 'the rollback restarts no member', async () => {
    const before = await listMemberContainers(ns, names);
    await helm(ns.cluster, 'rollback', 'etcd-operator');
    assert.deepEqual(await runningImages(ns), olderImages);
    await forceRender(ns, names);
    await pause(OBSERVATION_MS);
    assert.deepEqual(await listMemberContainers(ns, names), before);
    t.diagnostic(await ns.kubectl(['get', 'etcdclusters']));
  });

  for (const [name, writer] of writers) {
    const { acknowledged, failed, lost, longestGapMs, lastError } = await writer.stop();
    t.diagnostic(
      `${name}: ${acknowledged} writes, ${failed} failed, ${lost.length} lost, longest gap ${longestGapMs} ms`,
    );
    assert.deepEqual({ failed, lost }, { failed: 0, lost: [] }, `${name}: ${lastError}`);
  }
});
