/**
 * Takes over four kinds of clusters while an application writes and watches. ETCD_OPERATOR_TAKEOVER_MB sets the data
 * size. The limit on the longest write gap requires an otherwise idle machine.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { ANNOTATIONS } from '../../api/names.ts';
import type { KubeObject } from '../../runtime/ports/kube.ts';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { bucketIn } from '../e2e/bucket.ts';
import { clusterIn, condition, etcdCluster, OLDER_VERSION, openPods, podsOf, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { letGo } from '../e2e/foreign-members.ts';
import { allKinds, inNamespace, type Place } from '../e2e/place.ts';
import { claimOfGoOperator, edit, foundID, leadToNewMembers, oldMembersLeft, PATIENCE } from '../e2e/takeover.ts';
import { type Application, application, isBusy } from './takeover/application.ts';
import { machines } from './takeover/machines.ts';
import { AS_ROOT, aenixCluster, applySecrets, bitnamiCluster, HEADLESS, SHORT_LOG } from './takeover/shapes.ts';

const storage = { size: '4Gi' };

const checkPeersAgain = async (place: Place): Promise<void> => {
  for (const { metadata } of await podsOf(place, 'prod'))
    assert.equal(metadata.annotations?.[ANNOTATIONS.unchecked], undefined);
};

const takeOver = async (
  place: Place,
  t: TestContext,
  app: Application,
  moveClients?: () => Promise<unknown>,
): Promise<void> => {
  const clusterID = await foundID(place, 'prod');
  let began = performance.now();
  const tell = (what: string): void => {
    t.diagnostic(`${what} after ${secondsSince(began)}; longest gap so far ${app.sofar().longestGapMs} ms`);
    began = performance.now();
  };
  tell('the checks passed');
  await edit(place, 'prod', { clusterID, keepOldMembers: true });
  await condition(() => clusterIn(place, 'prod'), 'Ready', { status: 'True' }, PATIENCE);
  tell('new members have joined');
  await moveClients?.();
  await edit(place, 'prod', { keepOldMembers: null });
  await oldMembersLeft(place, 'prod', 0);
  tell('old members have been removed');
  await place.kubectl(['delete', 'statefulset', 'mydb', '--ignore-not-found']);
  await eventually('all members verify their peers', () => checkPeersAgain(place), PATIENCE);
  await ready(place, 'prod', PATIENCE);
  tell('the cluster is ready');
  const { failed, longestGapMs } = await app.verify(t, { clusterID, members: /^prod-\d-/ });
  const skip = isBusy && 'the machine is too busy for reliable timings';
  await t.test('at most one write fails, and the longest gap is under a second', { skip }, () => {
    assert.ok(failed <= 1 && longestGapMs < 1_000, `${failed} failed, and the longest gap was ${longestGapMs} ms`);
  });
};

/** Keeps the DNS names of the old Pods working, as described in docs/guides/migration.md. */
const keepNamesOfPods = async (place: Place): Promise<void> => {
  const address = (await place.get(allKinds.services, 'prod-client'))?.spec?.clusterIP;
  await place.apply({
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name: 'mydb-names', labels: { 'kubernetes.io/service-name': HEADLESS } },
    addressType: 'IPv4',
    ports: [{ port: 2379 }],
    endpoints: [0, 1, 2].map((i) => ({ hostname: `mydb-${i}`, addresses: [address] })),
  } as KubeObject);
  const pod = (await podsOf(place, 'prod'))[0]?.metadata.name ?? '';
  const files = [
    `--cacert=/etc/etcd/peer-ca.crt`,
    '--cert=/etc/etcd/tls/peer/tls.crt',
    '--key=/etc/etcd/tls/peer/tls.key',
  ];
  for (const i of [0, 1, 2]) {
    const url = `https://mydb-${i}.${HEADLESS}.${place.namespace}.svc.cluster.local:2379`;
    const get = ['etcdctl', `--endpoints=${url}`, ...files, '--user=root:secret', 'get', 'fill/0', '--keys-only'];
    assert.match(await eventually(`${url} responds`, () => place.kubectl(['exec', pod, '--', ...get])), /fill/);
  }
};

describe('a cluster is taken over', () => {
  test(
    'from cozystack/etcd-operator',
    inNamespace('from-go', async (place, t) => {
      const names = await claimOfGoOperator(place, etcdCluster('prod', { storage }));
      try {
        await using app = await application(place, 'prod', undefined);
        await place.kubectl(['annotate', 'etcdcluster', 'prod', 'crossplane.io/paused-']);
        await edit(place, 'prod', {});
        await takeOver(place, t, app);
      } finally {
        await letGo(place, names);
      }
    }),
  );

  test(
    'from etcd.aenix.io, with auto-TLS and certificate authentication for root',
    inNamespace('from-aenix', async (place, t) => {
      const spec = await aenixCluster(place);
      await using app = await application(place, 'mydb', AS_ROOT);
      await place.apply(etcdCluster('prod', { ...spec, storage }));
      await takeOver(place, t, app, () => leadToNewMembers(place, 'mydb-client'));
      assert.equal((await clusterIn(place, 'prod')).status?.authEnabled, true);
    }),
  );

  test(
    'from a Bitnami-style StatefulSet, taking a snapshot first and keeping the DNS names of its Pods',
    inNamespace('from-bitnami', async (place, t) => {
      const spec = await bitnamiCluster(place);
      const bucket = await bucketIn(place.cluster, place.namespace);
      await using app = await application(place, 'mydb', AS_ROOT);
      const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
      await place.apply(bucket.secret('s3'), etcdCluster('prod', { ...spec, storage, backup }));
      await takeOver(place, t, app, () => leadToNewMembers(place, 'mydb-client'));
      const first = (await place.list(allKinds.etcdsnapshots)).find(({ metadata }) =>
        metadata.name.startsWith('prod-takeover-'),
      );
      assert.equal(first?.status?.etcdVersion, OLDER_VERSION, 'the snapshot was taken from an old member');
      await keepNamesOfPods(place);
    }),
  );

  test(
    'from three processes outside of Kubernetes',
    inNamespace('from-outside', async (place, t) => {
      await applySecrets(place);
      await using _ = await machines(place, OLDER_VERSION, 3, SHORT_LOG);
      await using app = await application(place, 'mydb', AS_ROOT);
      await place.apply(
        etcdCluster('prod', {
          storage,
          tls: { client: { serverSecretRef: { name: 'server' } } },
          takeover: { service: 'mydb' },
        }),
      );
      await takeOver(place, t, app, async () => {
        await leadToNewMembers(place, 'mydb-client');
        await eventually('the Service routes to the new members', async () =>
          assert.equal((await openPods(place, 'mydb')).filter((name) => name.startsWith('prod-')).length, 3),
        );
        await place.kubectl(['delete', 'endpointslice', 'mydb-client']);
      });
    }),
  );
});
