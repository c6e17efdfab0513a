import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Event } from 'kubernetes-types/core/v1.js';
import { type Kube, KubeError, resources } from '../../../runtime/ports/kube.ts';
import type { CommandContext } from '../../cli/command.ts';
import { createFakeApi, NAMESPACE, NOW } from '../user.fixture.ts';
import { listClusters, loadClusterPage } from './command.ts';
import type { MetricsHistory } from './metrics.ts';

const PASSWORD = 'hunter2';

/** A single-member cluster with a snapshot from half an hour ago. */
const createKube = (overrides: { cluster?: object; status?: object; snapshotStatus?: object } = {}) => {
  const { store, server } = createFakeApi();
  const conditions = [{ type: 'Available', status: 'True', reason: 'QuorumHealthy', message: '' }];
  const metadata = (name: string, cluster = 'demo') => ({
    name,
    namespace: NAMESPACE,
    labels: { 'etcd-operator.cozystack.io/cluster': cluster },
  });
  const status = { phase: 'Running', members: '1/1', leader: 'demo-0', conditions, ...overrides.status };
  store.put(resources.etcdclusters, {
    metadata: { ...metadata('demo'), ...overrides.cluster },
    spec: { version: '3.6.16' },
    status,
  });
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
    status: {
      phase: 'Complete',
      completionTime: '2026-01-01T00:00:00Z',
      artifact: { sizeBytes: 1_000 },
      ...overrides.snapshotStatus,
    },
  });
  return server.kube;
};

const forbidden = (): never => {
  throw new KubeError('Forbidden', 'get pods/proxy: Forbidden');
};

const createContext = (kube: Kube, metrics: () => string = forbidden): CommandContext => {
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
      exec: () => assert.fail('kubectl is not needed'),
      ask: () => assert.fail('kubectl is not needed'),
    }),
  };
  return ctx as CommandContext;
};

describe('the data for the page', () => {
  it('reports the volume as the tighter limit if the quota is larger', async () => {
    const ctx = createContext(
      createKube(),
      () => 'etcd_mvcc_db_total_size_in_bytes 2000\netcd_server_quota_backend_bytes 2e9',
    );
    const { database } = await loadClusterPage(ctx, new Map(), NAMESPACE, 'demo');
    assert.deepEqual(
      [database.quotaBytes, database.volume?.limitBytes, database.limitedBy],
      [2e9, 344_870_912, 'volume'],
    );
  });

  it('shows the size that a volume has, and not the one that it has failed to grow to', async () => {
    const kube = createKube({ status: { smallestVolumeSize: '512Mi' } });
    const { database } = await loadClusterPage(createContext(kube), new Map(), NAMESPACE, 'demo');
    assert.equal(database.volume?.sizeBytes, 512 * 2 ** 20);
  });

  it('leaves the quota, the tighter limit and the reclaimable space unknown without metrics', async () => {
    const { database } = await loadClusterPage(createContext(createKube()), new Map(), NAMESPACE, 'demo');
    assert.deepEqual(Object.keys(database), ['sizes', 'volume']);
  });

  it('includes the largest prefixes once a restore test has measured them', async () => {
    const prefixes = [{ prefix: '/registry/pods/', sizeBytes: 600, keys: 3, writes: 9 }];
    const proof = { result: 'Passed', time: '2026-01-01T00:10:00Z', space: { sizeBytes: 600, prefixes } };
    const { space } = await loadClusterPage(
      createContext(createKube({ snapshotStatus: { proof } })),
      new Map(),
      NAMESPACE,
      'demo',
    );
    assert.deepEqual([space?.snapshot, space?.prefixes], ['nightly', prefixes]);
    assert.equal((await loadClusterPage(createContext(createKube()), new Map(), NAMESPACE, 'demo')).space, undefined);
  });

  it('names the GitOps tool only if a suggested action edits the EtcdCluster', async () => {
    const cluster = { annotations: { 'argocd.argoproj.io/tracking-id': 'shop:x' } };
    const status = { conditions: [{ type: 'Stalled', status: 'True', reason: 'TakeoverConsent', message: '' }] };
    const stalled = await loadClusterPage(createContext(createKube({ cluster, status })), new Map(), NAMESPACE, 'demo');
    assert.match(stalled.editRevertedBy ?? '', /Argo CD/);
    assert.equal(
      (await loadClusterPage(createContext(createKube({ cluster })), new Map(), NAMESPACE, 'demo')).editRevertedBy,
      undefined,
    );
  });

  it('combines the other commands’ models with snapshot sizes and sampled sizes', async () => {
    const ctx = createContext(
      createKube(),
      () => 'etcd_mvcc_db_total_size_in_bytes 2000\netcd_server_quota_backend_bytes 9000',
    );
    const histories = new Map<string, MetricsHistory>();
    const page = await loadClusterPage(ctx, histories, NAMESPACE, 'demo');
    assert.equal(page.status.state, 'Healthy');
    assert.deepEqual(page.database, {
      sizes: [
        { at: '2026-01-01T00:00:00Z', bytes: 1_000, snapshot: 'nightly' },
        { at: new Date(NOW).toISOString(), bytes: 2_000 },
      ],
      quotaBytes: 9_000,
      volume: { sizeBytes: 1024 ** 3, limitBytes: 344_870_912 },
      limitedBy: 'quota',
    });
    assert.deepEqual(
      page.backupActions.map(({ command }) => command),
      [`kubectl etcd snapshot prove nightly -n ${NAMESPACE}`],
    );
    assert.deepEqual(page.notShown, []);
    assert.doesNotMatch(JSON.stringify(page), new RegExp(PASSWORD));
    assert.equal((await loadClusterPage(ctx, histories, NAMESPACE, 'demo')).database.sizes.length, 3);
  });

  it('lists Pods that Kubernetes stopped, and suggests --pvc if the cluster has no backup destination', async () => {
    const kube = createKube();
    const stop = (name: string): Event => ({
      ...{ metadata: { name: `${name}.1` }, reason: 'Killing', message: 'Stopping container etcd' },
      ...{ involvedObject: { kind: 'Pod', name }, lastTimestamp: '2026-01-01T00:00:00Z' },
    });
    const list = (async (resource, options) => {
      if (resource.kind === 'EtcdSnapshot') return { items: [] };
      const isStopQuery = resource.kind === 'Event' && options?.fieldSelector?.includes('reason=Killing') === true;
      return isStopQuery ? { items: ['demo-0-x', 'demo-other-0-x'].map(stop) } : kube.list(resource, options);
    }) as Kube['list'];
    const { timeline, backupActions } = await loadClusterPage(
      createContext({ ...kube, list }),
      new Map(),
      NAMESPACE,
      'demo',
    );
    assert.equal(timeline.length, 1);
    assert.match(timeline[0]?.title ?? '', /\bdemo-0-x\b/);
    assert.deepEqual(
      backupActions.map(({ command }) => command),
      [`kubectl etcd snapshot take demo --pvc VOLUMECLAIM -n ${NAMESPACE}`],
    );
  });

  it('reports a missing permission once and still returns the rest', async () => {
    const { status, notShown, measures } = await loadClusterPage(
      createContext(createKube()),
      new Map(),
      NAMESPACE,
      'demo',
    );
    assert.equal(status.members?.[0]?.role, 'Leader');
    assert.deepEqual(measures, []);
    assert.match(notShown.map(({ why }) => why).join(), /^you lack permission to get pods\/proxy in namespace team-a$/);
  });

  it('falls back to the current namespace without cluster-wide list permission', async () => {
    const kube = createKube();
    assert.equal((await listClusters(createContext(kube))).namespace, undefined);
    const list: Kube['list'] = (resource, options) =>
      options?.namespace === undefined
        ? Promise.reject(new KubeError('Forbidden', 'list: Forbidden'))
        : kube.list(resource, options);
    const { namespace, items } = await listClusters(createContext({ ...kube, list }));
    assert.deepEqual([namespace, items.map(({ name }) => name)], [NAMESPACE, ['demo']]);
  });

  it('lists only the namespace that --namespace names', async () => {
    const ctx = createContext(createKube());
    const connect = async () => ({ ...(await ctx.connect()), isNamespaceExplicit: true });
    const { namespace, isRestricted } = await listClusters({ ...ctx, connect });
    assert.deepEqual([namespace, isRestricted], [NAMESPACE, undefined]);
  });

  it('lists clusters even if listing retained volumes times out', async () => {
    const kube = createKube();
    const list: Kube['list'] = (resource, options) =>
      resource.plural === 'persistentvolumeclaims'
        ? Promise.reject(new KubeError('Timeout', 'no response in 10000 ms'))
        : kube.list(resource, options);
    const { items, notShown } = await listClusters(createContext({ ...kube, list }));
    assert.deepEqual([items.length, notShown?.map(({ why }) => why)], [1, ['no response in 10000 ms']]);
  });
});
