/** Runs the real controller against fakes, and checks what remains once it no longer manages the cluster. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ReplicaSet } from 'kubernetes-types/apps/v1.js';
import { parseAllDocuments } from 'yaml';
import { resources } from '../../../runtime/ports/kube.ts';
import { openStage, type Stage } from '../../../test/controllers/stage.ts';
import { bootstrappedWithTls, both } from '../../../test/controllers/tls-secrets.ts';
import { runAs } from '../user.fixture.ts';
import { manifests } from './command.ts';

const withMembers = async (spec: Record<string, unknown> = {}): Promise<Stage> => {
  const stage = openStage();
  stage.apply({ replicas: 3, ...spec });
  await stage.settled();
  return stage;
};

const printed = async (stage: Stage): Promise<ReplicaSet[]> => {
  const { code, said } = await runAs(stage, manifests, { name: 'demo' });
  assert.equal(code, 0, said);
  const all = parseAllDocuments(said).map((document) => document.toJS() as ReplicaSet);
  const [services, sets] = [all.slice(0, -3), all.slice(-3)];
  assert.deepEqual(
    services.map(({ kind, metadata }) => `${kind} ${metadata?.name}`),
    ['Service demo', 'Service demo-client'],
  );
  return sets;
};

const uids = (objects: readonly { readonly metadata: { readonly uid: string } }[]) =>
  objects.map(({ metadata }) => metadata.uid);

describe('kubectl etcd manifests', () => {
  it('prints one ReplicaSet for each member, which selects its Pod and would recreate it with the same configuration', async () => {
    const stage = await withMembers();
    const found = await printed(stage);
    assert.equal(found.length, 3);
    for (const { spec } of found) {
      const { metadata, spec: pod } = spec?.template ?? {};
      const chosen = stage.pods.filter(({ metadata: { labels = {} } }) =>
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
    stage.close();
  });

  it("mounts the Secrets named in the spec, because the operator's copies would not be renewed", async () => {
    const stage = openStage();
    await bootstrappedWithTls(stage);
    const [first] = await printed(stage);
    const { spec, metadata } = first?.spec?.template ?? {};
    const secrets = spec?.volumes?.flatMap(({ secret }) => secret?.secretName ?? []);
    assert.deepEqual(secrets?.toSorted(), ['peer', 'server']);
    for (const ca of ['client-ca', 'peer-ca']) {
      assert.match(metadata?.annotations?.[`etcd-operator.cozystack.io/${ca}`] ?? '', /BEGIN CERTIFICATE/);
    }
    stage.close();
  });

  it('refuses while a member does not serve, and if Pods have the only copy of the data', async () => {
    const stage = await withMembers();
    stage.kubelet.loseNode('node-2');
    await stage.pass(60_000);
    await assert.rejects(printed(stage), /Every member of demo must be serving/);
    stage.close();
    const inMemory = await withMembers({ storage: { medium: 'Memory', size: '256Mi' } });
    await assert.rejects(printed(inMemory), /it would be lost with the Pods/);
    inMemory.close();
  });
});

/** Recreates a deleted Pod, as the ReplicaSet controller would. */
const makeAgain = (stage: Stage, { metadata, spec }: ReplicaSet): void => {
  const name = `${metadata?.name}-again`;
  const template = spec?.template;
  stage.store.put(resources.pods, {
    metadata: { ...template?.metadata, name, namespace: stage.pods[0]?.metadata.namespace },
    spec: template?.spec,
  } as never);
};

const bootstrapped: Readonly<Record<string, (stage: Stage) => Promise<void>>> = {
  'without TLS': async (stage) => {
    stage.apply({ replicas: 3 });
    await stage.settled();
    await stage.put('canary', 'alive');
  },
  'with TLS': bootstrappedWithTls,
};

/** The user may pause between the steps, so the operator reconciles after each one. */
const leave = async (stage: Stage): Promise<void> => {
  stage.remove(resources.etcdclusters, 'demo', 'Orphan');
  await stage.pass(60_000);
  stage.remove(resources.etcdquorums, 'demo');
  await stage.pass(60_000);
  for (const name of ['demo-0', 'demo-1', 'demo-2']) {
    stage.remove(resources.etcdmembers, name);
    await stage.pass(60_000);
  }
};

describe('the steps of docs/guides/migrating-away.md', () => {
  for (const [how, form] of Object.entries(bootstrapped)) {
    it(`preserve Pods and volumes, which a new EtcdCluster adopts, ${how}`, async () => {
      const stage = openStage();
      await form(stage);
      const [first] = await printed(stage);
      const before = [uids(stage.pods), uids(stage.volumes)];
      await leave(stage);
      assert.deepEqual(stage.members, []);
      assert.deepEqual([uids(stage.pods), uids(stage.volumes)], before);

      stage.remove(resources.pods, stage.podOf(0).metadata.name);
      await stage.pass(60_000);
      assert.equal(stage.pods.length, 2, 'the operator repairs nothing');
      assert.ok(first);
      makeAgain(stage, first);
      await stage.pass(60_000);
      stage.apply(how === 'with TLS' ? { replicas: 3, tls: both } : { replicas: 3 });
      await stage.settled();
      assert.deepEqual(uids(stage.volumes), before[1]);
      assert.equal(await stage.read('canary'), 'alive');
      assert.deepEqual(stage.wrongs, []);
      stage.close();
    });
  }
});
