/**
 * Tests volumes that were restored into another namespace. The harness has only one namespace, so a copy is simulated
 * by changing the volumes' namespace annotation.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ANNOTATIONS } from '../../api/names.ts';
import { recover } from '../../kubectl/commands/recover/command.ts';
import { runAs } from '../../kubectl/commands/user.fixture.ts';
import { resources } from '../../runtime/ports/kube.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { authOn, password } from './auth-scenarios.ts';
import { canaryLives, withCluster } from './canary.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';
import { condition } from './tls-scenarios.ts';
import { both, bringCertificates } from './tls-secrets.ts';

const noteOn = (stage: Stage, name: string, namespace: string | undefined): void =>
  stage.change(resources.persistentvolumeclaims, name, ({ metadata: { annotations = {} } }) => {
    if (namespace === undefined) delete annotations[ANNOTATIONS.namespace];
    else annotations[ANNOTATIONS.namespace] = namespace;
  });

/**
 * Leaves only what a backup tool would restore: the volumes, the EtcdCluster without UID and status, and optionally the
 * Pods.
 */
const restoreAsCopy = async (stage: Stage, withPods = false): Promise<void> => {
  const { etcdCluster, pods, volumes, members } = stage;
  stage.away(10_000);
  for (const { metadata } of volumes) noteOn(stage, metadata.name, 'production');
  const gone = [
    ...pods.map((pod) => [resources.pods, pod] as const),
    ...members.map((member) => [resources.etcdmembers, member] as const),
    ...[resources.etcdquorums, resources.poddisruptionbudgets, resources.etcdclusters].map(
      (resource) => [resource, { metadata: { name: CLUSTER } }] as const,
    ),
  ];
  for (const [resource, { metadata }] of gone)
    stage.store.vanish({ resource, namespace: NAMESPACE, name: metadata.name });
  await stage.pass(1_000);
  for (const { metadata, spec } of withPods ? pods : []) {
    const { name, namespace, labels, annotations } = metadata;
    const pod = { metadata: { name, namespace, labels, annotations }, spec: { ...spec, nodeName: undefined } };
    stage.store.create(resources.pods, JSON.parse(JSON.stringify(pod)) as Obj, 'backup');
  }
  stage.apply(JSON.parse(JSON.stringify({ ...etcdCluster?.spec, crossplane: undefined })));
  await stage.until((now) => /recovery: \{/.test(condition(now, 'Stalled')?.message ?? ''), 'a recovery is offered');
  assert.equal(condition(stage, 'Stalled')?.reason, 'VolumeCopied');
};

const recoverFrom = async (stage: Stage, survivor: string): Promise<void> => {
  const clusterID = stage.quorum?.status?.clusterID;
  stage.edit({ recovery: { survivor, clusterID, acceptDataLoss: true } });
  await stage.until(({ quorum }) => quorum?.status?.clusterID !== clusterID, 'the copy has its own cluster ID');
  await stage.settled();
  await canaryLives(stage);
  assert.deepEqual(
    stage.volumes.map(({ metadata }) => metadata.annotations?.[ANNOTATIONS.namespace]),
    Array(stage.size).fill(NAMESPACE),
  );
};

for (const replicas of [1, 3]) {
  it(
    `starts no member on the copied volumes of a ${replicas}-member cluster, and assigns a new cluster ID on request`,
    withCluster({ replicas }, async (stage) => {
      const starts = stage.kubelet.starts.length;
      await restoreAsCopy(stage);
      await stage.pass(600_000);
      assert.equal(stage.kubelet.starts.length, starts);
      assert.match(condition(stage, 'Available')?.message ?? '', /copied from namespace production/);
      const { said } = await runAs(stage, recover, { name: CLUSTER });
      assert.match(said, /recovery: \{survivor: demo-0, clusterID: "\w+", acceptDataLoss: true\}/);
      assert.match(said, /Give the copy its own cluster ID/);
      assert.doesNotMatch(said, /Bring the other members back|after revision/);
      await recoverFrom(stage, `demo-${replicas - 1}`);
    }),
  );
}

it(
  'stops Pods that were restored with the volumes',
  withCluster({}, async (stage) => {
    await restoreAsCopy(stage, true);
    assert.deepEqual(stage.pods, []);
    await recoverFrom(stage, 'demo-0');
  }),
);

it(
  'passes the root password to the seed Pod of a copy that has authentication enabled',
  withCluster(
    { replicas: 1, tls: both },
    async (stage) => {
      password(stage, 'secret');
      stage.edit(authOn);
      await stage.until(({ quorum }) => quorum?.status?.authEnabled === true, 'authentication is enabled');
      await restoreAsCopy(stage);
      const withPassword: string[] = [];
      stage.store.admitBy((object) => {
        if (JSON.stringify(object).includes('ETCD_PASSWORD')) withPassword.push(object.metadata.name);
      });
      await recoverFrom(stage, 'demo-0');
      assert.match(withPassword.join(), /^demo-0-\w+-seed$/);
    },
    bringCertificates,
  ),
);

it(
  'adds the namespace annotation to volumes from an older operator version without restarting members',
  withCluster({}, async (stage) => {
    const starts = stage.kubelet.starts.length;
    for (const { metadata } of stage.volumes) noteOn(stage, metadata.name, undefined);
    await stage.pass(5_000);
    assert.ok(stage.volumes.every(({ metadata }) => metadata.annotations?.[ANNOTATIONS.namespace] === NAMESPACE));
    assert.equal(stage.kubelet.starts.length, starts);
  }),
);

it(
  'keeps a serving member whose namespace annotation was changed, and lets it be replaced once its Pod is gone',
  withCluster({}, async (stage) => {
    const { name, uid } = stage.podOf(1).metadata;
    noteOn(stage, name, 'production');
    await stage.pass(60_000);
    assert.equal(stage.podOf(1).metadata.uid, uid);
    stage.remove(resources.pods, name);
    await stage.until((now) => condition(now, 'Degraded')?.reason === 'VolumeCopied', 'the copy is reported');
    assert.match(condition(stage, 'Degraded')?.message ?? '', /delete EtcdMember demo-1 to replace it/);
    stage.remove(resources.etcdmembers, 'demo-1');
    await stage.settled();
    await canaryLives(stage);
  }),
);
