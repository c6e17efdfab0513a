/** Runs the real controller against fakes, and checks what remains once it no longer manages the cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ReplicaSet } from 'kubernetes-types/apps/v1.js';
import { parseAllDocuments } from 'yaml';
import { API_VERSION } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { clientIdentity } from '../../../test/e2e/support/own-secrets.ts';
import {
  bootstrappedWithTls,
  ca,
  fullTls,
  longValidity,
  putCertificates,
  putTlsSecret,
} from '../../../test/simulated/certificates/tls-secrets.ts';
import { createHarness, type Harness } from '../../../test/simulated/support/harness.ts';
import { networkPolicies } from '../check/read-installation.ts';
import { NAMESPACE, runAs } from '../user.fixture.ts';
import { manifests } from './command.ts';

const withMembers = async (spec: Record<string, unknown> = {}): Promise<Harness> => {
  const harness = createHarness();
  harness.apply({ replicas: 3, ...spec });
  await harness.settled();
  return harness;
};

const printReplicaSets = async (harness: Harness): Promise<ReplicaSet[]> => {
  const { code, output: printed } = await runAs(harness, manifests, { name: 'demo' });
  assert.equal(code, 0, printed);
  const all = parseAllDocuments(printed).map((document) => document.toJS() as ReplicaSet);
  const [services, sets] = [all.slice(-5, -3), all.slice(-3)];
  assert.deepEqual(
    services.map(({ kind, metadata }) => `${kind} ${metadata?.name}`),
    ['Service demo', 'Service demo-client'],
  );
  return sets;
};

const uids = (objects: readonly { readonly metadata: { readonly uid: string } }[]) =>
  objects.map(({ metadata }) => metadata.uid);

describe('kubectl etcd manifests', () => {
  it('warns that EtcdUsers are no longer updated', async () => {
    const harness = await withMembers({ replicas: 1 });
    await harness.server.kube.create(resources.etcdusers, {
      apiVersion: API_VERSION,
      kind: 'EtcdUser',
      metadata: { name: 'app', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' }, permissions: [{ prefix: '/app/' }] },
    });
    assert.match((await runAs(harness, manifests, { name: 'demo' })).output, /^Warning: demo has 1 EtcdUser\./m);
  });

  it('prints the NetworkPolicy, so that the cluster stays closed', async () => {
    const harness = await withMembers({ replicas: 1 });
    const [policy] = parseAllDocuments((await runAs(harness, manifests, { name: 'demo' })).output);
    const { kind, metadata, spec } = policy?.toJS() ?? {};
    assert.deepEqual([kind, metadata.ownerReferences], ['NetworkPolicy', undefined]);
    assert.deepEqual(spec, harness.get(networkPolicies, 'demo-members')?.spec ?? assert.fail());
    harness.close();
  });

  it('prints one ReplicaSet for each member, which selects its Pod and would recreate it with the same configuration', async () => {
    const harness = await withMembers();
    const found = await printReplicaSets(harness);
    assert.equal(found.length, 3);
    for (const { spec } of found) {
      const { metadata, spec: pod } = spec?.template ?? {};
      const chosen = harness.pods.filter(({ metadata: { labels = {} } }) =>
        Object.entries(spec?.selector.matchLabels ?? {}).every(([key, value]) => labels[key] === value),
      );
      assert.equal(chosen.length, 1);
      assert.deepEqual(metadata?.labels, chosen[0]?.metadata.labels);
      assert.equal(pod?.hostname, chosen[0]?.spec?.hostname);
      assert.deepEqual(pod?.volumes, chosen[0]?.spec?.volumes);
      const config = metadata?.annotations?.['etcd-operator.cozystack.io/config'] ?? '';
      assert.match(config, /initial-cluster-state: "existing"/);
      assert.equal(pod?.nodeName, undefined);
    }
    harness.close();
  });

  it("mounts the Secrets named in the spec, because the operator's copies would not be renewed", async () => {
    const harness = createHarness();
    putCertificates(harness);
    putTlsSecret(harness, 'gateway', clientIdentity(ca, { ...longValidity, dnsNames: ['gateway'] }));
    const client = { ...fullTls.client, gatewayClientSecretRef: { name: 'gateway' } };
    harness.apply({ replicas: 3, tls: { ...fullTls, client } });
    await harness.settled();
    const [first] = await printReplicaSets(harness);
    const { spec, metadata } = first?.spec?.template ?? {};
    const secrets = spec?.volumes?.flatMap(({ secret }) => secret?.secretName ?? []);
    assert.deepEqual(secrets?.toSorted(), ['gateway', 'peer', 'server']);
    for (const ca of ['client-ca', 'peer-ca']) {
      assert.match(metadata?.annotations?.[`etcd-operator.cozystack.io/${ca}`] ?? '', /BEGIN CERTIFICATE/);
    }
    harness.close();
  });

  it('omits the user and group IDs only where the platform assigned others', async () => {
    const harness = await withMembers();
    const [assigned] = harness.pods;
    assert.ok(assigned?.spec);
    const securityContext = { runAsNonRoot: true, fsGroup: 1_000_680_000 };
    harness.store.put(resources.pods, { ...assigned, spec: { ...assigned.spec, securityContext } } as never);
    const found = (await printReplicaSets(harness)).map(({ spec }) => spec?.template?.spec?.securityContext);
    assert.deepEqual(
      found.map((context) => [context?.runAsNonRoot, context?.runAsUser, context?.fsGroup]),
      [
        [true, undefined, undefined],
        [true, 65532, 65532],
        [true, 65532, 65532],
      ],
    );
    harness.close();
  });

  it('refuses while a member does not serve, and if Pods have the only copy of the data', async () => {
    const harness = await withMembers();
    harness.kubelet.loseNode('node-2');
    await harness.advance(60_000);
    await assert.rejects(printReplicaSets(harness), /Every member of demo must be serving/);
    harness.close();
    const inMemory = await withMembers({ storage: { medium: 'Memory', size: '256Mi' } });
    await assert.rejects(printReplicaSets(inMemory), /it would be lost with the Pods/);
    inMemory.close();
  });
});

/** Recreates a deleted Pod, as the ReplicaSet controller would. */
const recreatePod = (harness: Harness, { metadata, spec }: ReplicaSet): void => {
  const name = `${metadata?.name}-again`;
  const template = spec?.template;
  harness.store.put(resources.pods, {
    metadata: { ...template?.metadata, name, namespace: harness.pods[0]?.metadata.namespace },
    spec: template?.spec,
  } as never);
};

const bootstrapped: Readonly<Record<string, (harness: Harness) => Promise<void>>> = {
  'without TLS': async (harness) => {
    harness.apply({ replicas: 3 });
    await harness.settled();
    await harness.put('canary', 'alive');
  },
  'with TLS': bootstrappedWithTls,
};

/** The user may pause between the steps, so the operator reconciles after each one. */
const detachCluster = async (harness: Harness): Promise<void> => {
  harness.remove(resources.etcdclusters, 'demo', 'Orphan');
  await harness.advance(60_000);
  harness.remove(resources.etcdquorums, 'demo', 'Orphan');
  await harness.advance(60_000);
  for (const name of ['demo-0', 'demo-1', 'demo-2']) {
    harness.remove(resources.etcdmembers, name);
    await harness.advance(60_000);
  }
};

describe('the steps of docs/guides/migrating-away.md', () => {
  for (const [how, bootstrap] of Object.entries(bootstrapped)) {
    it(`preserve Pods, volumes and Secrets, which a new EtcdCluster adopts, ${how}`, async () => {
      const harness = createHarness();
      await bootstrap(harness);
      const [first] = await printReplicaSets(harness);
      const kept = () => [harness.pods, harness.volumes, harness.store.list(resources.secrets, NAMESPACE)].map(uids);
      const before = kept();
      await detachCluster(harness);
      assert.deepEqual(harness.members, []);
      assert.deepEqual(kept(), before);

      harness.remove(resources.pods, harness.podOf(0).metadata.name);
      await harness.advance(60_000);
      assert.equal(harness.pods.length, 2, 'the operator repairs nothing');
      assert.ok(first);
      recreatePod(harness, first);
      await harness.advance(60_000);
      harness.apply(how === 'with TLS' ? { replicas: 3, tls: fullTls } : { replicas: 3 });
      await harness.settled();
      assert.deepEqual(uids(harness.volumes), before[1]);
      assert.equal(await harness.read('canary'), 'alive');
      assert.deepEqual(harness.violations, []);
      harness.close();
    });
  }
});
