/**
 * Tests the lifecycle of an EtcdCluster managed from Git. Each step is a commit, whose result is checked in Argo CD.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { etcdCluster, getCluster, OLDER_VERSION, podsOf, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, type Identity } from '../../e2e/support/identity.ts';
import {
  connected,
  type TestNamespace,
  useNamespace,
  waitForNamespaceDeletion,
  withDiagnostics,
} from '../../e2e/support/namespace.ts';
import { signalEtcd } from '../../e2e/support/volume.ts';
import { openRepository, type Repository } from './repository.ts';

/** A fixed name, so that you can watch the cluster: `kubectl get etcdclusters -n try-gitops --watch`. */
const NAMESPACE = 'try-gitops';

test('an EtcdCluster can be managed with commits alone, and Argo CD shows its health at each step', async (t) => {
  const ns = useNamespace(await connected(), NAMESPACE);
  await deleteNamespace(ns);
  await ns.kube.create(resources.namespaces, { metadata: { name: NAMESPACE } });
  const repository = await openRepository(ns, 'lifecycle');
  try {
    await withDiagnostics(
      ns,
      runLifecycle(ns, repository, (line) => t.diagnostic(line)),
    );
  } finally {
    await repository.remove();
    await deleteNamespace(ns);
  }
});

const deleteNamespace = async (ns: TestNamespace): Promise<void> => {
  await ns.kube.delete({ resource: resources.namespaces, name: ns.namespace });
  await waitForNamespaceDeletion(ns, 120_000);
};

/** The expected health in Argo CD, and the member count and version in the EtcdCluster's status. */
type ExpectedState = { readonly health: string; readonly summary: string };

const healthy = (members: number, version = VERSION): ExpectedState => ({
  health: 'Healthy',
  summary: `${members}/${members} ${version}`,
});

const runLifecycle = async (ns: TestNamespace, repository: Repository, log: (line: string) => void): Promise<void> => {
  const commit = (message: string, spec: Partial<EtcdClusterSpec>): Promise<string> =>
    repository.commit({ 'demo.yaml': stringify(etcdCluster('demo', spec)) }, message);
  let previous: ExpectedState = { health: 'Healthy', summary: 'absent' };

  /**
   * Commits a spec, waits for the expected state, and checks the intermediate health statuses. Returns the last health
   * message.
   */
  const step = async (message: string, spec: Partial<EtcdClusterSpec>, expected: ExpectedState): Promise<string> => {
    const startedAt = performance.now();
    await repository.synced(await commit(message, spec));
    const { healths, last } = await waitForState(ns, repository, expected);
    const shown = `${message}: ${healths.join(', ')}`;
    log(`${shown}, after ${((performance.now() - startedAt) / 1000).toFixed(1)} s`);
    // Argo CD may show the previous health until it has read the EtcdCluster again.
    const [first = '', ...others] = healths;
    assert.ok([previous.health, 'Progressing', expected.health].includes(first), shown);
    assert.ok(
      others.every((health) => ['Progressing', expected.health].includes(health)),
      shown,
    );
    if (previous.summary !== expected.summary) assert.ok(healths.includes('Progressing'), shown);
    previous = expected;
    return last;
  };

  await step('Create a cluster of one member', { replicas: 1, version: OLDER_VERSION }, healthy(1, OLDER_VERSION));
  await step('Scale up to three members', { version: OLDER_VERSION }, healthy(3, OLDER_VERSION));
  await step(`Upgrade it to ${VERSION}`, {}, healthy(3));
  const before = await assertSingleCluster(ns, 'demo', 3);

  const refusal = await repository.syncFailed(await commit('Request thirty members', { replicas: 30 }));
  assert.match(refusal, /spec\.replicas must be 0 to 9/);
  assert.equal((await repository.observed()).health, 'Healthy', 'the running cluster is unchanged');

  const unreachable = { ...healthy(3), health: 'Degraded' };
  const why = await step('Request an unsupported downgrade', { version: '3.4.0' }, unreachable);
  assert.match(why, /minor versions must be downgraded one at a time; set version to 3\.5\.x or stay at 3\.6\.x/);
  await step('Correct the version', {}, healthy(3));
  assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'the rejected commits did not change the cluster');

  await step('Pause it', { replicas: 0 }, { health: 'Suspended', summary: `0/0 ${VERSION}` });
  await step('Resume it', {}, healthy(3));
  const after = await assertSingleCluster(ns, 'demo', 3);
  assert.deepEqual(idsOf(after), idsOf(before), 'the same members are back');

  const hanging = (await podsOf(ns, 'demo')).slice(1);
  for (const { metadata } of hanging) await signalEtcd(metadata, 'SIGSTOP');
  const outage = await eventually('Argo CD shows the outage', async () => {
    const { health, message } = await repository.observed();
    // The Pods become unready one at a time, so the first report may be of a single member.
    assert.match(`${health}: ${message}`, /^Degraded: .*1 of 3 voters respond, 2 are needed/);
    return message;
  });
  log(`two of three members hang: ${outage}`);
  // The kubelet may have restarted one by now.
  for (const { metadata } of hanging) await signalEtcd(metadata, 'SIGCONT').catch(() => undefined);
  await waitForState(ns, repository, healthy(3));

  await repository.synced(await repository.commit({ 'demo.yaml': undefined }, 'Remove the manifest by mistake'));
  await waitForClusterDeletion(ns);
  await repository.synced(await repository.revert());
  await waitForState(ns, repository, healthy(3));
  assert.deepEqual(
    idsOf(await assertSingleCluster(ns, 'demo', 3)),
    idsOf(before),
    'reverting the commit recovers the cluster',
  );

  await step('Disable volume retention', { storage: { size: '1Gi', retainFor: '0h' } }, healthy(3));
  await repository.synced(await repository.commit({ 'demo.yaml': undefined }, 'Remove the cluster permanently'));
  await waitForClusterDeletion(ns);
  await eventually('its volumes are deleted', async () => {
    const left = await ns.list(resources.persistentvolumeclaims, '');
    if (left.length > 0) notYet(left.map(({ metadata }) => metadata.name).join(', '));
  });
};

const waitForClusterDeletion = (ns: TestNamespace): Promise<void> =>
  eventually(
    'the EtcdCluster is deleted',
    async () => {
      if ((await ns.get(resources.etcdclusters, 'demo')) !== undefined) notYet('it still exists');
    },
    { deadlineMs: 180_000 },
  );

const idsOf = ({ clusterID, members }: Identity): string[] => [clusterID, ...[...members.values()].toSorted()];

/** Waits for the expected state. Returns the sequence of health statuses that Argo CD showed, and the last message. */
const waitForState = async (
  ns: TestNamespace,
  repository: Repository,
  expected: ExpectedState,
): Promise<{ healths: string[]; last: string }> => {
  const healths: string[] = [];
  const last = await eventually(
    `Argo CD shows ${expected.health} for ${expected.summary}`,
    async () => {
      const { status } = await getCluster(ns, 'demo');
      const { health = 'none', message } = await repository.observed();
      if (health !== healths.at(-1)) healths.push(health);
      const is = `${status?.members} ${status?.version}`;
      return health === expected.health && is === expected.summary ? message : notYet(`${is}, ${healths.join(', ')}`);
    },
    { deadlineMs: 180_000 },
  );
  return { healths, last };
};
