/**
 * Outages of Crossplane, the function and the API server. Clusters keep serving, and repairs depend on neither
 * Crossplane nor the function.
 */
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { functionName } from '../../../scripts/release/names.ts';
import { waitForAdmission } from '../../tools/cluster/admission.ts';
import { assertNoOutage, writer } from '../support/client.ts';
import {
  conditionOf,
  etcdCluster,
  getCluster,
  getQuorum,
  podOf,
  ready,
  readyEndpointPods,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster, leaderAndFollower } from '../support/identity.ts';
import { connected, inNamespace, onSameCluster, type TestNamespace } from '../support/namespace.ts';

const { cluster } = await connected();
const SYSTEM = 'crossplane-system';
const system = (...args: string[]): Promise<string> => cluster.kubectl(['-n', SYSTEM, ...args], { timeoutMs: 130_000 });

const withoutCrossplane = async (ns: TestNamespace, t: TestContext): Promise<void> => {
  const before = await assertSingleCluster(ns, 'demo', 3);
  await using writes = await writer(ns, 'demo');
  await system('scale', 'deployment/crossplane', '--replicas=0');
  try {
    await system('wait', 'pods', '-l', 'app=crossplane', '--for=delete', '--timeout=90s');
    const { follower } = await leaderAndFollower(ns, 'demo');
    const old = await podOf(ns, follower);
    await ns.kubectl(['delete', 'pod', old.metadata.name, '--wait=false']);
    await eventually('the recreated Pod is a ready endpoint', async () => {
      const now = await podOf(ns, follower);
      if (now.metadata.uid === old.metadata.uid) notYet('still the old Pod');
      const open = await readyEndpointPods(ns, 'demo');
      if (open.length !== 3) notYet(`ready endpoints: ${open.join(', ')}`);
    });
    assert.deepEqual(await assertSingleCluster(ns, 'demo', 3, { deadlineMs: 60_000 }), before);
  } finally {
    await system('scale', 'deployment/crossplane', '--replicas=1');
    await system('rollout', 'status', 'deployment/crossplane', '--timeout=120s');
  }
  await assertNoOutage(writes, t);
  await ns.kubectl(['patch', 'etcdcluster/demo', '--type=merge', '-p', '{"spec":{"progressDeadlineSeconds":700}}']);
  await eventually('the EtcdCluster is reconciled again', async () => {
    const quorum = await getQuorum(ns, 'demo');
    if (quorum.spec.progressDeadlineSeconds !== 700) notYet('the EtcdQuorum has the old deadline');
  });
};

const withoutFunction = async (ns: TestNamespace): Promise<void> => {
  const before = await assertSingleCluster(ns, 'demo', 3);
  const revision = (
    await cluster.kubectl([
      ...['get', 'functionrevisions', '-l', `pkg.crossplane.io/package=${functionName}`],
      ...['-o', 'jsonpath={range .items[?(@.spec.desiredState=="Active")]}{.metadata.name}{end}'],
    ])
  ).trim();
  assert.notEqual(revision, '', 'the active revision of the function');
  // Otherwise Crossplane's package manager would scale the function up again.
  await cluster.kubectl(['annotate', 'functionrevision', revision, 'crossplane.io/paused=true', '--overwrite']);
  const replicas = await system('get', `deployment/${revision}`, '-o', 'jsonpath={.spec.replicas}');
  try {
    await system('scale', `deployment/${revision}`, '--replicas=0');
    await system('wait', 'pods', '-l', `pkg.crossplane.io/revision=${revision}`, '--for=delete', '--timeout=60s');
    await ns.kubectl(['scale', 'etcdcluster/demo', '--replicas=5']);
    const { follower } = await leaderAndFollower(ns, 'demo');
    const old = await podOf(ns, follower);
    await ns.kubectl(['delete', 'pod', old.metadata.name, '--wait=false']);
    await eventually('the deleted Pod is recreated', async () => {
      if ((await podOf(ns, follower)).metadata.uid === old.metadata.uid) notYet('still the old Pod');
    });
    assert.deepEqual(await assertSingleCluster(ns, 'demo', 3, { deadlineMs: 60_000 }), before);
  } finally {
    await system('scale', `deployment/${revision}`, `--replicas=${replicas}`);
    await system('rollout', 'status', `deployment/${revision}`, '--timeout=120s');
    await cluster.kubectl(['annotate', 'functionrevision', revision, 'crossplane.io/paused-']);
  }
  await ready(ns, 'demo', { deadlineMs: 180_000 });
  assert.equal((await assertSingleCluster(ns, 'demo', 5)).clusterID, before.clusterID);
};

const withoutApiServer = async (ns: TestNamespace, t: TestContext): Promise<void> => {
  if (cluster.faults === undefined) return t.skip('needs the local cluster');
  const before = await assertSingleCluster(ns, 'demo', 5);
  await using writes = await writer(ns, 'demo');
  await cluster.faults.stopApiServer();
  try {
    const { acknowledged } = writes.stats();
    await eventually('ten seconds of writes have succeeded', () => {
      if (writes.stats().acknowledged < acknowledged + 100) notYet(`${writes.stats().acknowledged} so far`);
    });
  } finally {
    await cluster.faults.startApiServer();
  }
  const { follower } = await leaderAndFollower(ns, 'demo');
  const old = await podOf(ns, follower);
  await ns.kubectl(['delete', 'pod', old.metadata.name, '--wait=false']);
  await eventually('the deleted Pod is recreated', async () => {
    if ((await podOf(ns, follower)).metadata.uid === old.metadata.uid) notYet('still the old Pod');
  });
  await ready(ns, 'demo', { deadlineMs: 120_000 });
  // Kubelets may back off for a minute before they watch the API server again.
  assert.deepEqual(await assertSingleCluster(ns, 'demo', 5, { deadlineMs: 240_000 }), before);
  await assertNoOutage(writes, t);
  assert.notEqual(conditionOf(await getCluster(ns, 'demo'), 'Available')?.status, 'False');
  // The next test must be able to create a cluster.
  await waitForAdmission(cluster);
};

test(
  'a cluster serves and is repaired',
  inNamespace('no-control', async (ns, t) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo');
    const here = { ns, t };
    await onSameCluster(here, 'without Crossplane: a deleted Pod is recreated with the same identity', (own) =>
      withoutCrossplane(ns, own),
    );
    await onSameCluster(
      here,
      'without the function: a deleted Pod is recreated, and the cluster scales to five members once the function is back',
      () => withoutFunction(ns),
    );
    // This runs last, because kubelets are slow for a while afterwards.
    await onSameCluster(
      here,
      'without the API server: clients are unaffected for ten seconds, and the controller resumes afterwards',
      (own) => withoutApiServer(ns, own),
    );
  }),
);
