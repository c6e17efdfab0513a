import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from 'kubernetes-types/core/v1.js';
import { type Kube, KubeError, resources } from '../../../runtime/ports/kube.ts';
import type { CommandContext } from '../../cli/command.ts';
import { NAMESPACE, NOW, openPlace } from '../user.fixture.ts';
import { lookAt, overview } from './command.ts';
import type { Memory } from './metrics.ts';

const PASSWORD = 'geheim';

/** A cluster of one member, and a snapshot that was taken half an hour ago. */
const place = () => {
  const { store, server } = openPlace();
  const conditions = [{ type: 'Available', status: 'True', reason: 'QuorumHealthy', message: '' }];
  const metadata = (name: string, cluster = 'demo') => ({
    name,
    namespace: NAMESPACE,
    labels: { 'etcd-operator.cozystack.io/cluster': cluster },
  });
  const status = { phase: 'Running', members: '1/1', leader: 'demo-0', conditions };
  store.put(resources.etcdclusters, { metadata: metadata('demo'), spec: { version: '3.6.16' }, status });
  store.put(resources.etcdquorums, { metadata: metadata('demo'), spec: { version: '3.6.16' }, status });
  store.put(resources.secrets, { metadata: metadata('demo-root'), data: { password: PASSWORD } });
  store.put(resources.etcdmembers, {
    metadata: metadata('demo-0'),
    spec: { clusterName: 'demo', volumeClaimTemplate: { spec: { resources: { requests: { storage: '1Gi' } } } } },
    status: { podName: 'demo-0-x', isVoter: true, conditions: [{ type: 'Ready', status: 'True', reason: 'Serving' }] },
  });
  store.put(resources.pods, {
    metadata: metadata('demo-0-x'),
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  });
  store.put(resources.etcdsnapshots, {
    metadata: metadata('nightly'),
    spec: { clusterRef: { name: 'demo' }, destination: {} },
    status: { phase: 'Complete', completionTime: '2026-01-01T00:00:00Z', artifact: { sizeBytes: 1_000 } },
  });
  return server.kube;
};

const forbidden = (): never => {
  throw new KubeError('Forbidden', 'get pods/proxy: Forbidden');
};

const person = (kube: Kube, metrics: () => string = forbidden): CommandContext => {
  const ctx: Partial<CommandContext> = {
    signal: new AbortController().signal,
    now: () => NOW,
    connect: async () => ({
      ...{ kube, namespace: NAMESPACE, deadlineMs: undefined },
      metrics: async () => metrics(),
      kubectl: (words, namespace) => `kubectl ${words} -n ${namespace}`,
      run: () => assert.fail('kubectl is not needed'),
      read: () => assert.fail('kubectl is not needed'),
      stream: () => assert.fail('kubectl is not needed'),
      ask: () => assert.fail('kubectl is not needed'),
    }),
  };
  return ctx as CommandContext;
};

describe('what the page gets', () => {
  it('has the size that the volume holds, if the quota is larger', async () => {
    const ctx = person(place(), () => 'etcd_mvcc_db_total_size_in_bytes 2000\netcd_server_quota_backend_bytes 2e9');
    const { database } = await lookAt(ctx, new Map(), NAMESPACE, 'demo');
    assert.deepEqual([database.quotaBytes, database.volumeLimitBytes], [2e9, 344_870_912]);
  });

  it('is what the other commands answer, and the sizes of the database from before and from now', async () => {
    const ctx = person(place(), () => 'etcd_mvcc_db_total_size_in_bytes 2000\netcd_server_quota_backend_bytes 9000');
    const memories = new Map<string, Memory>();
    const page = await lookAt(ctx, memories, NAMESPACE, 'demo');
    assert.equal(page.status.state, 'Healthy');
    assert.deepEqual(page.database, {
      sizes: [
        { at: '2026-01-01T00:00:00Z', bytes: 1_000, snapshot: 'nightly' },
        { at: new Date(NOW).toISOString(), bytes: 2_000 },
      ],
      quotaBytes: 9_000,
    });
    assert.deepEqual(
      page.backupActions.map(({ command }) => command),
      [`kubectl etcd snapshot prove nightly -n ${NAMESPACE}`],
    );
    assert.deepEqual(page.notShown, []);
    assert.doesNotMatch(JSON.stringify(page), new RegExp(PASSWORD));
    assert.equal((await lookAt(ctx, memories, NAMESPACE, 'demo')).database.sizes.length, 3);
  });

  it('tells that Kubernetes stopped a member, and asks for a volume if the claim names no store for snapshots', async () => {
    const kube = place();
    const stop = (name: string): Event => ({
      ...{ metadata: { name: `${name}.1` }, reason: 'Killing', message: 'Stopping container etcd' },
      ...{ involvedObject: { kind: 'Pod', name }, lastTimestamp: '2026-01-01T00:00:00Z' },
    });
    const list = (async (resource, options) => {
      if (resource.kind === 'EtcdSnapshot') return { items: [] };
      const isAsked = resource.kind === 'Event' && options?.fieldSelector?.includes('reason=Killing') === true;
      return isAsked ? { items: ['demo-0-x', 'demo-other-0-x'].map(stop) } : kube.list(resource, options);
    }) as Kube['list'];
    const { timeline, backupActions } = await lookAt(person({ ...kube, list }), new Map(), NAMESPACE, 'demo');
    assert.deepEqual(
      timeline.entries.map(({ what }) => what),
      ['Kubernetes stopped Pod demo-0-x'],
    );
    assert.deepEqual(
      backupActions.map(({ command }) => command),
      [`kubectl etcd snapshot take demo --pvc VOLUMECLAIM -n ${NAMESPACE}`],
    );
  });

  it('names a right that is missing once, and has the rest', async () => {
    const { status, notShown, measures } = await lookAt(person(place()), new Map(), NAMESPACE, 'demo');
    assert.equal(status.members?.[0]?.role, 'Leader');
    assert.deepEqual(measures, []);
    assert.match(notShown.map(({ why }) => why).join(), /^you lack the right to get pods\/proxy in namespace team-a$/);
  });

  it('has the clusters of one namespace for a person who may not see all', async () => {
    const kube = place();
    assert.equal((await overview(person(kube))).namespace, undefined);
    const list: Kube['list'] = (resource, options) =>
      options?.namespace === undefined
        ? Promise.reject(new KubeError('Forbidden', 'list: Forbidden'))
        : kube.list(resource, options);
    const { namespace, items } = await overview(person({ ...kube, list }));
    assert.deepEqual([namespace, items.map(({ name }) => name)], [NAMESPACE, ['demo']]);
  });

  it('has all clusters although the volumes of deleted ones cannot be listed in time', async () => {
    const kube = place();
    const list: Kube['list'] = (resource, options) =>
      resource.plural === 'persistentvolumeclaims'
        ? Promise.reject(new KubeError('Timeout', 'no answer in 10000 ms'))
        : kube.list(resource, options);
    const { items, notShown } = await overview(person({ ...kube, list }));
    assert.deepEqual([items.length, notShown?.map(({ why }) => why)], [1, ['no answer in 10000 ms']]);
  });
});
