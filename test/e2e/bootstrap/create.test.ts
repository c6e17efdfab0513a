/** The basic use case: an EtcdCluster results in a working cluster that the standard commands display correctly. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { clientServiceName, LABELS, PORTS } from '../../../api/names.ts';
import { etcdctl } from '../support/client.ts';
import { etcdCluster, getCluster, podsOf, ready, readyEndpointPods, volumesOf } from '../support/etcd-cluster.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../support/namespace.ts';

/** Checks the output of the commands that users inspect a cluster with. */
const assertCommandOutput = async (ns: TestNamespace): Promise<void> => {
  const pods = (await podsOf(ns, 'demo')).map(({ metadata }) => metadata.name).toSorted();

  const tree = await ns.cluster.crossplane(['resource', 'trace', '-n', ns.namespace, 'etcdcluster/demo']);
  const rows = tree.split('\n').map((row) => row.replace(/^[\s│├└─]*/, ''));
  const row = (start: string): string =>
    rows.find((line) => line.startsWith(start)) ?? assert.fail(`no line ${start} in\n${tree}`);
  assert.match(row('NAME'), /SYNCED\s+READY/);
  for (const name of ['EtcdCluster/demo', 'EtcdQuorum/demo', 'EtcdMember/demo-0', 'EtcdMember/demo-2']) {
    assert.match(row(name), /True\s+True/, tree);
  }
  for (const pod of pods) {
    const member = pod.slice(0, pod.lastIndexOf('-'));
    const at = rows.findIndex((line) => line.startsWith(`EtcdMember/${member}`));
    const below = rows.slice(at + 1, at + 3).map((line) => line.split(/\s+/)[0]);
    assert.deepEqual(below.toSorted(), [`PersistentVolumeClaim/${pod}`, `Pod/${pod}`], tree);
  }
  assert.ok(
    rows.some((line) => line.startsWith('PodDisruptionBudget/demo')),
    tree,
  );
  assert.ok(
    rows.some((line) => line.startsWith('Service/demo-client')),
    tree,
  );

  const [head = '', line = ''] = (await ns.kubectl(['get', 'etcdcluster'])).split('\n');
  assert.deepEqual(head.trim().split(/\s+/), [
    ...['NAME', 'MEMBERS', 'VERSION', 'LEADER', 'PHASE', 'BACKUP', 'LAST', 'BACKUP', 'USED', 'EXPOSED'],
    ...['SYNCED', 'READY', 'COMPOSITION', 'AGE'],
  ]);
  assert.match(line, /^demo\s+3\/3\s+3\.6\.16\s+demo-[012]\s+Running\s+0%\s+Unknown\s+True\s+True\s/);
  assert.match(await ns.kubectl(['get', 'etcd', 'demo', '--no-headers']), /^demo\s/, 'the short name works');

  await ns.kubectl(['scale', 'etcdcluster/demo', '--replicas=3']);
  const scale = JSON.parse(
    await ns.kubectl([
      ...[
        'get',
        '--raw',
        `/apis/etcd-operator.cozystack.io/v1alpha2/namespaces/${ns.namespace}/etcdclusters/demo/scale`,
      ],
    ]),
  ) as { status: { replicas: number; selector: string } };
  assert.equal(scale.status.replicas, 3);
  const selected = await ns.list(allKinds.pods, scale.status.selector);
  assert.deepEqual(selected.map(({ metadata }) => metadata.name).toSorted(), pods);
  // The descriptions of all fields are checked in test/contract/api/definitions.test.ts.
  assert.match(await ns.kubectl(['explain', 'etcdcluster.spec.version']), /DESCRIPTION:\s+(?!<empty>)\S/);
};

describe('an EtcdCluster', () => {
  test(
    'starts three members under the restricted Pod Security Standard and serves clients through its Service',
    inNamespace('first', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      const found = await ready(ns, 'demo');
      const { clusterID } = await assertSingleCluster(ns, 'demo', 3);

      assert.match(await etcdctl(ns, 'demo', 'put', 'greeting', 'hello'), /^OK/);
      assert.deepEqual((await etcdctl(ns, 'demo', 'get', 'greeting')).trim().split('\n'), ['greeting', 'hello']);

      const pods = await podsOf(ns, 'demo');
      assert.deepEqual(
        await readyEndpointPods(ns, 'demo'),
        pods.map(({ metadata }) => metadata.name).toSorted(),
        'the voters are the endpoints of the client Service',
      );
      for (const { metadata, spec } of pods) {
        assert.equal(metadata.labels?.[LABELS.role], 'voter');
        assert.equal(metadata.ownerReferences?.find(({ controller }) => controller)?.uid, found.metadata.uid);
        assert.equal(spec?.automountServiceAccountToken, false);
        assert.equal(spec?.containers[0]?.securityContext?.readOnlyRootFilesystem, true);
      }
      assert.equal(new Set(pods.map(({ spec }) => spec?.nodeName)).size, 3, 'each member runs on its own node');
      for (const { metadata, spec } of await volumesOf(ns, 'demo')) {
        assert.equal(metadata.ownerReferences, undefined, 'only the controller may delete a volume');
        assert.equal(spec?.resources?.requests?.storage, '1Gi');
      }

      const budget = await ns.get(allKinds.poddisruptionbudgets, 'demo');
      assert.equal(budget?.spec?.minAvailable, 2);
      assert.equal(budget?.spec?.unhealthyPodEvictionPolicy, 'IfHealthyBudget');
      assert.deepEqual(budget?.spec?.selector?.matchExpressions?.[0]?.values, ['voter', 'unverified', 'diverted']);

      const service = await ns.get(allKinds.services, clientServiceName('demo'));
      assert.deepEqual(
        service?.spec?.ports?.map(({ port }) => port),
        [PORTS.client],
      );
      assert.equal((await getCluster(ns, 'demo')).status?.clusterID, clusterID);

      await onSameCluster(
        { ns, t },
        'crossplane resource trace shows READY and SYNCED for all objects, and the Pod and volume below each member',
        () => assertCommandOutput(ns),
      );
    }),
  );
});
