/** Tests volumes that were restored into another namespace. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import { explain } from '../../../kubectl/commands/explain/command.ts';
import { recover } from '../../../kubectl/commands/recover/command.ts';
import { runAs } from '../../../kubectl/commands/user.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates } from '../certificates/tls-secrets.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { authOn, setRootPassword } from '../users/auth.crashes.ts';
import { recoverCopy, restoreNamespace, untilRecoveryOffered } from './copies.ts';

const setNamespaceAnnotation = (harness: Harness, name: string, namespace: string | undefined): void =>
  harness.change(resources.persistentvolumeclaims, name, ({ metadata: { annotations = {} } }) => {
    if (namespace === undefined) delete annotations[ANNOTATIONS.namespace];
    else annotations[ANNOTATIONS.namespace] = namespace;
  });

const restoreAsCopy = async (harness: Harness, withPods = false): Promise<void> => {
  await restoreNamespace(harness, { withPods });
  await untilRecoveryOffered(harness);
};

const recoverFrom = async (harness: Harness, survivor: string): Promise<void> => {
  await recoverCopy(harness, survivor);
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

for (const withPods of [false, true]) {
  it(
    `recovers a copy that was made before a new member had started, ${withPods ? 'with' : 'without'} its Pods`,
    withCluster({}, async (harness) => {
      harness.kubelet.makeUnschedulable(/^demo-3/);
      harness.edit({ replicas: 4 });
      await harness.until(({ volumes, pods }) => volumes.length + pods.length === 8, 'demo-3 has a Pod and a volume');
      await restoreNamespace(harness, { withPods, spec: { replicas: 3 } });
      await untilRecoveryOffered(harness);
      await recoverFrom(harness, 'demo-0');
    }),
  );
}

it(
  'offers each other volume in turn if etcd crashes on the chosen one, as it does on that of a removed member',
  withCluster({}, async (harness) => {
    const crash = 'panic: removed all voters\n\ngoroutine 124 [running]:\n\tgo.etcd.io/raft/v3/node.go:287 +0x245';
    for (const ordinal of [0, 1]) harness.kubelet.crashOnCopyOf(harness.podOf(ordinal).metadata.name, crash);
    await restoreAsCopy(harness);
    const whileWaiting = Array(20).fill(() => harness.advance(5_000));
    const confirm = () => runAs(harness, recover, { name: CLUSTER, options: { yes: true } }, { whileWaiting });
    for (const next of ['demo-1', 'demo-2']) {
      const { output, code } = await confirm();
      assert.equal(code, 3, output);
      const { status, reason, message = '' } = condition(harness, 'Stalled') ?? {};
      assert.deepEqual([status, reason], ['True', 'SeedingFailed']);
      assert.match(message, /survivor ended with 2: panic: removed all voters/);
      const { actions, consents } = JSON.parse(
        (await runAs(harness, explain, { name: CLUSTER }, { output: 'json' })).output,
      );
      assert.match(actions[0].purpose, /^check why the seed Pod/);
      assert.match(actions.at(-1).command, /etcd recover demo/);
      assert.equal(consents[0].survivor, next);
      const offer = (await runAs(harness, recover, { name: CLUSTER })).output;
      assert.match(offer, /^1\. Find out why the chosen data could not be used$.*^3\. .* choose other data$/ms);
    }
    await confirm();
    await harness.settled();
    await assertCanary(harness);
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
