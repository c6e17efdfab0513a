/**
 * Takes over four kinds of clusters while an application writes and watches. ETCD_OPERATOR_TAKEOVER_MB sets the data
 * size. The limit on the longest write gap requires an otherwise idle machine.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  OLDER_VERSION,
  podsOf,
  ready,
  readyEndpointPods,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { removeFinalizers } from '../../e2e/support/foreign-members.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import {
  applyCozystackCluster,
  discoveredClusterID,
  edit,
  routeToNewMembers,
  startPredecessor,
  TAKEOVER_WAIT,
  waitForOldMembers,
} from '../../e2e/support/takeover.ts';
import { BUSY_MACHINE } from '../../tools/runner/exceptions.ts';
import { type Application, isBusy, startApplication } from './application.ts';
import { startExternalMembers } from './external-members.ts';
import { AS_ROOT, aenixCluster, applySecrets, bitnamiCluster, HEADLESS, SHORT_LOG } from './old-clusters.ts';

const storage = { size: '4Gi' };

const assertPeersVerified = async (ns: TestNamespace): Promise<void> => {
  for (const { metadata } of await podsOf(ns, 'prod'))
    assert.equal(metadata.annotations?.[ANNOTATIONS.unchecked], undefined);
};

const takeOver = async (
  ns: TestNamespace,
  t: TestContext,
  app: Application,
  moveClients?: () => Promise<unknown>,
): Promise<void> => {
  const clusterID = await discoveredClusterID(ns, 'prod');
  let startedAt = performance.now();
  const logPhase = (what: string): void => {
    t.diagnostic(`${what} after ${secondsSince(startedAt)}; longest gap so far ${app.sofar().longestGapMs} ms`);
    startedAt = performance.now();
  };
  logPhase('the checks passed');
  await edit(ns, 'prod', { clusterID, keepOldMembers: true });
  await condition(() => getCluster(ns, 'prod'), 'Ready', { status: 'True' }, TAKEOVER_WAIT);
  logPhase('new members have joined');
  await moveClients?.();
  await edit(ns, 'prod', { keepOldMembers: null });
  await waitForOldMembers(ns, 'prod', 0);
  logPhase('old members have been removed');
  await ns.kubectl(['delete', 'statefulset', 'mydb', '--ignore-not-found']);
  await eventually('all members verify their peers', () => assertPeersVerified(ns), TAKEOVER_WAIT);
  await ready(ns, 'prod', TAKEOVER_WAIT);
  logPhase('the cluster is ready');
  const { failed, longestGapMs } = await app.verify(t, { clusterID, members: /^prod-\d-/ });
  const skip = isBusy && BUSY_MACHINE;
  await t.test('at most one write fails, and the longest gap is under a second', { skip }, () => {
    assert.ok(failed <= 1 && longestGapMs < 1_000, `${failed} failed, and the longest gap was ${longestGapMs} ms`);
  });
};

/** Keeps the DNS names of the old Pods working, as described in docs/guides/takeover.md. */
const keepOldPodNames = async (ns: TestNamespace): Promise<void> => {
  const address = (await ns.get(allKinds.services, 'prod-client'))?.spec?.clusterIP;
  await ns.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'mydb-names', labels: { 'kubernetes.io/service-name': HEADLESS } },
    addressType: 'IPv4',
    ports: [{ port: 2379 }],
    endpoints: [0, 1, 2].map((i) => ({ hostname: `mydb-${i}`, addresses: [address] })),
  } as KubeObject);
  const pod = (await podsOf(ns, 'prod'))[0]?.metadata.name ?? '';
  const files = [
    `--cacert=/etc/etcd/peer-ca.crt`,
    '--cert=/etc/etcd/tls/peer/tls.crt',
    '--key=/etc/etcd/tls/peer/tls.key',
  ];
  for (const i of [0, 1, 2]) {
    const url = `https://mydb-${i}.${HEADLESS}.${ns.namespace}.svc.cluster.local:2379`;
    const get = ['etcdctl', `--endpoints=${url}`, ...files, '--user=root:secret', 'get', 'fill/0', '--keys-only'];
    assert.match(await eventually(`${url} responds`, () => ns.kubectl(['exec', pod, '--', ...get])), /fill/);
  }
};

describe('a cluster is taken over', () => {
  test(
    'from cozystack/etcd-operator, once its predecessor has stopped',
    inNamespace('from-go', async (ns, t) => {
      const names = await applyCozystackCluster(ns, etcdCluster('prod', { storage }));
      try {
        await using app = await startApplication(ns, 'prod', undefined);
        await ns.kubectl(['annotate', 'etcdcluster', 'prod', 'crossplane.io/paused-']);
        const stalledWith = (reason: 'ForeignMembers' | 'TakeoverBlocked') =>
          condition(() => getCluster(ns, 'prod'), 'Stalled', { status: 'True', reason }, TAKEOVER_WAIT);
        await stalledWith('ForeignMembers');
        await startPredecessor(ns);
        await edit(ns, 'prod', {});
        const { message = '' } = await stalledWith('TakeoverBlocked');
        assert.match(message, /older etcd operator is still running in namespace .*scale its Deployment to zero/);
        await ns.kubectl(['delete', 'lease', '1b04a718.etcd.aenix.io']);
        await takeOver(ns, t, app);
      } finally {
        await removeFinalizers(ns, names);
      }
    }),
  );

  test(
    'from etcd.aenix.io, with auto-TLS and certificate authentication for root',
    inNamespace('from-aenix', async (ns, t) => {
      const spec = await aenixCluster(ns);
      await using app = await startApplication(ns, 'mydb', AS_ROOT);
      await ns.apply(etcdCluster('prod', { ...spec, storage }));
      await takeOver(ns, t, app, () => routeToNewMembers(ns, 'mydb-client'));
      assert.equal((await getCluster(ns, 'prod')).status?.authEnabled, true);
    }),
  );

  test(
    'from a Bitnami-style StatefulSet, taking a snapshot first and keeping the DNS names of its Pods',
    inNamespace('from-bitnami', async (ns, t) => {
      const spec = await bitnamiCluster(ns);
      const bucket = await ensureBucket(ns.cluster, ns.namespace);
      await using app = await startApplication(ns, 'mydb', AS_ROOT);
      const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
      await ns.apply(bucket.secret('s3'), etcdCluster('prod', { ...spec, storage, backup }));
      await takeOver(ns, t, app, () => routeToNewMembers(ns, 'mydb-client'));
      const first = (await ns.list(allKinds.etcdsnapshots)).find(({ metadata }) =>
        metadata.name.startsWith('prod-takeover-'),
      );
      assert.equal(first?.status?.etcdVersion, OLDER_VERSION, 'the snapshot was taken from an old member');
      await keepOldPodNames(ns);
    }),
  );

  test(
    'from three processes outside of Kubernetes',
    inNamespace('from-outside', async (ns, t) => {
      await applySecrets(ns);
      await using _ = await startExternalMembers(ns, OLDER_VERSION, 3, SHORT_LOG);
      await using app = await startApplication(ns, 'mydb', AS_ROOT);
      await ns.apply(
        etcdCluster('prod', {
          storage,
          tls: { client: { serverSecretRef: { name: 'server' } } },
          takeover: { service: 'mydb' },
        }),
      );
      await takeOver(ns, t, app, async () => {
        await routeToNewMembers(ns, 'mydb-client');
        await eventually('the Service routes to the new members', async () =>
          assert.equal((await readyEndpointPods(ns, 'mydb')).filter((name) => name.startsWith('prod-')).length, 3),
        );
        await ns.kubectl(['delete', 'endpointslice', 'mydb-client']);
      });
    }),
  );
});
