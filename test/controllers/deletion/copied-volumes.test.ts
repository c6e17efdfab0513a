/**
 * Tests volumes that were restored into another namespace. The harness has only one namespace, so a copy is simulated
 * by changing the volumes' namespace annotation.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import { recover } from '../../../kubectl/commands/recover/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../fakes/fake-kube-store.ts';
import { assertCanary, withCluster } from '../canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../harness.ts';
import { authOn, setRootPassword } from '../security/auth-scenarios.ts';
import { condition } from '../security/tls-scenarios.ts';
import { fullTls, putCertificates } from '../security/tls-secrets.ts';

const setNamespaceAnnotation = (harness: Harness, name: string, namespace: string | undefined): void =>
  harness.change(resources.persistentvolumeclaims, name, ({ metadata: { annotations = {} } }) => {
    if (namespace === undefined) delete annotations[ANNOTATIONS.namespace];
    else annotations[ANNOTATIONS.namespace] = namespace;
  });

/**
 * Leaves only what a backup tool would restore: the volumes, the EtcdCluster without UID and status, and optionally the
 * Pods.
 */
const restoreAsCopy = async (harness: Harness, withPods = false): Promise<void> => {
  const { etcdCluster, pods, volumes, members } = harness;
  harness.crashFor(10_000);
  for (const { metadata } of volumes) setNamespaceAnnotation(harness, metadata.name, 'production');
  const gone = [
    ...pods.map((pod) => [resources.pods, pod] as const),
    ...members.map((member) => [resources.etcdmembers, member] as const),
    ...[resources.etcdquorums, resources.poddisruptionbudgets, resources.etcdclusters].map(
      (resource) => [resource, { metadata: { name: CLUSTER } }] as const,
    ),
  ];
  for (const [resource, { metadata }] of gone)
    harness.store.forceRemove({ resource, namespace: NAMESPACE, name: metadata.name });
  await harness.advance(1_000);
  for (const { metadata, spec } of withPods ? pods : []) {
    const { name, namespace, labels, annotations } = metadata;
    const pod = { metadata: { name, namespace, labels, annotations }, spec: { ...spec, nodeName: undefined } };
    harness.store.create(resources.pods, JSON.parse(JSON.stringify(pod)) as Obj, 'backup');
  }
  harness.apply(JSON.parse(JSON.stringify({ ...etcdCluster?.spec, crossplane: undefined })));
  await harness.until((now) => /recovery: \{/.test(condition(now, 'Stalled')?.message ?? ''), 'a recovery is offered');
  assert.equal(condition(harness, 'Stalled')?.reason, 'VolumeCopied');
};

const recoverFrom = async (harness: Harness, survivor: string): Promise<void> => {
  const clusterID = harness.quorum?.status?.clusterID;
  harness.edit({ recovery: { survivor, clusterID, acceptDataLoss: true } });
  await harness.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the copy has its own cluster ID');
  await harness.settled();
  await assertCanary(harness);
  assert.deepEqual(
    harness.volumes.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.namespace]),
    Array(harness.size).fill(NAMESPACE),
  );
};

for (const replicas of [1, 3]) {
  it(
    `starts no member on the copied volumes of a ${replicas}-member cluster, and assigns a new cluster ID on request`,
    withCluster({ replicas }, async (harness) => {
      const starts = harness.kubelet.starts.length;
      await restoreAsCopy(harness);
      await harness.advance(600_000);
      assert.equal(harness.kubelet.starts.length, starts);
      assert.match(condition(harness, 'Available')?.message ?? '', /copied from namespace production/);
      const { output } = await runAs(harness, recover, { name: CLUSTER });
      assert.match(output, /recovery: \{survivor: demo-0, clusterID: "\w+", acceptDataLoss: true\}/);
      assert.match(output, /Give the copy its own cluster ID/);
      assert.doesNotMatch(output, /Bring the other members back|after revision/);
      await recoverFrom(harness, `demo-${replicas - 1}`);
    }),
  );
}

it(
  'stops Pods that were restored with the volumes',
  withCluster({}, async (harness) => {
    await restoreAsCopy(harness, true);
    assert.deepEqual(harness.pods, []);
    await recoverFrom(harness, 'demo-0');
  }),
);

it(
  'passes the root password to the seed Pod of a copy that has authentication enabled',
  withCluster(
    { replicas: 1, tls: fullTls },
    async (harness) => {
      setRootPassword(harness, 'secret');
      harness.edit(authOn);
      await harness.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      await restoreAsCopy(harness);
      const withPassword: string[] = [];
      harness.store.setAdmission((object) => {
        if (JSON.stringify(object).includes('ETCD_PASSWORD')) withPassword.push(object.metadata.name);
      });
      await recoverFrom(harness, 'demo-0');
      assert.match(withPassword.join(), /^demo-0-\w+-seed$/);
    },
    putCertificates,
  ),
);

it(
  'adds the namespace annotation to volumes from an older operator version without restarting members',
  withCluster({}, async (harness) => {
    const starts = harness.kubelet.starts.length;
    for (const { metadata } of harness.volumes) setNamespaceAnnotation(harness, metadata.name, undefined);
    await harness.advance(5_000);
    assert.ok(harness.volumes.every(({ metadata }) => metadata.annotations?.[ANNOTATIONS.namespace] === NAMESPACE));
    assert.equal(harness.kubelet.starts.length, starts);
  }),
);

it(
  'keeps a serving member whose namespace annotation was changed, and lets it be replaced once its Pod is gone',
  withCluster({}, async (harness) => {
    const { name, uid } = harness.podOf(1).metadata;
    setNamespaceAnnotation(harness, name, 'production');
    await harness.advance(60_000);
    assert.equal(harness.podOf(1).metadata.uid, uid);
    harness.remove(resources.pods, name);
    await harness.until((now) => condition(now, 'Degraded')?.reason === 'VolumeCopied', 'the copy is reported');
    assert.match(condition(harness, 'Degraded')?.message ?? '', /delete EtcdMember demo-1 to replace it/);
    harness.remove(resources.etcdmembers, 'demo-1');
    await harness.settled();
    await assertCanary(harness);
  }),
);
