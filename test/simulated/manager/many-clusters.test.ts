import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { createNamedSecrets } from '../../../runtime/adapters/kube/named-secrets.ts';
import { startWatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { readTlsSecret } from '../../../runtime/adapters/tls-secret.ts';
import { createEtcdClientFactory } from '../../../runtime/controllers/certificates/client-factory.ts';
import { type ControllerContext, clusterKey, kinds, SELECTORS } from '../../../runtime/controllers/context.ts';
import { createFreePagesProbe } from '../../../runtime/controllers/defragmentation/free-pages.ts';
import { createDataHashProbe } from '../../../runtime/controllers/hash-check/data-hashes.ts';
import { createProcessState } from '../../../runtime/controllers/process-state.ts';
import { createReconciler } from '../../../runtime/controllers/reconcile.ts';
import { scheduleKind } from '../../../runtime/controllers/snapshots/schedules.ts';
import { fixedHash, restartHash, templateHash } from '../../../runtime/controllers/template-hash.ts';
import { DEFAULT_INSTALLATION } from '../../../runtime/core/store/installation.ts';
import type { EtcdClients, EtcdMembership } from '../../../runtime/ports/etcd.ts';
import { type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';
import { kubeInProcess } from '../../tools/fakes/fake-kube-in-process.ts';
import type { JsonObject } from '../../tools/fakes/fake-kube-schema.ts';
import { fakeKubeStore, type Obj } from '../../tools/fakes/fake-kube-store.ts';
import { CLUSTER, createHarness, NAMESPACE } from '../support/harness.ts';

const CLUSTERS = 500;

/** The controller bootstraps one cluster, whose objects are then copied 500 times under different names. */
test('reconciling 500 steady-state clusters writes nothing', async (t) => {
  const harness = createHarness();
  harness.apply({});
  await harness.settled();
  harness.close();
  const all: readonly Resource[] = [
    resources.etcdclusters,
    resources.etcdquorums,
    resources.etcdmembers,
    resources.pods,
    resources.persistentvolumeclaims,
    resources.poddisruptionbudgets,
  ];
  const templates = all.flatMap((resource) =>
    harness.store.list(resource, NAMESPACE).map((object) => ({ resource, text: JSON.stringify(object) })),
  );
  const responses = new Map<string, string>();
  const text = (value: unknown): string =>
    JSON.stringify(value, (_, part: unknown) => (typeof part === 'bigint' ? `bigint ${part}` : part));
  for (const { status } of harness.pods) {
    const client = harness.etcd.clients.dial({ url: `http://${status?.podIP}:2379` });
    responses.set(status?.podIP?.split('.').at(-1) ?? '', text(await client.status()));
  }
  const membership = JSON.stringify(await harness.membership());

  let uid = '';
  const store = fakeKubeStore({
    garbageCollection: false,
    ownedUpdates: false,
    generateUid: () => uid,
    now: harness.clock.now,
  });
  store.put(resources.namespaces, { metadata: { name: NAMESPACE } });
  for (const node of harness.store.list(resources.nodes, undefined)) {
    uid = node.metadata.name;
    store.put(resources.nodes, node);
  }
  const renamed = (from: string, n: number): string =>
    from
      .replaceAll(new RegExp(`\\b${CLUSTER}\\b`, 'g'), `c${n}`)
      // The copies are new objects.
      .replaceAll(/"observedGeneration":\d+/g, '"observedGeneration":1')
      .replaceAll('00000000-0000-', `${String(n).padStart(8, '0')}-0000-`)
      .replaceAll('10.64.0.', `10.${100 + (n >> 8)}.${n & 255}.`);
  for (let n = 0; n < CLUSTERS; n += 1) {
    const hashes = new Map<string, { readonly template: string; readonly restart: string; readonly fixed: string }>();
    for (const template of templates) {
      const object = JSON.parse(renamed(template.text, n)) as Obj;
      uid = object.metadata.uid;
      const { annotations, labels } = object.metadata as {
        annotations?: Record<string, string>;
        labels?: Record<string, string>;
      };
      if (object.kind === 'EtcdQuorum') {
        const { servedSettings } = object.status as { servedSettings: { pod: object } };
        const spec = { ...servedSettings, template: { spec: servedSettings.pod } } as never;
        Object.assign(servedSettings, { restartHash: restartHash(spec), fixedHash: fixedHash(spec) });
      }
      if (object.kind === 'EtcdMember') {
        const { spec } = object as unknown as { spec: Parameters<typeof templateHash>[0] };
        hashes.set(object.metadata.name, {
          template: templateHash(spec),
          restart: restartHash(spec),
          fixed: fixedHash(spec),
        });
      }
      if (object.kind === 'Pod' && annotations !== undefined) {
        const { template: hash = '', restart = '', fixed = '' } = hashes.get(labels?.[LABELS.member] ?? '') ?? {};
        annotations[ANNOTATIONS.template] = hash;
        annotations[ANNOTATIONS.restart] = restart;
        annotations[ANNOTATIONS.fixed] = fixed;
      }
      store.put(template.resource, object as unknown as JsonObject);
    }
  }
  const before = store.version;

  const { kube } = kubeInProcess(store);
  const etcd = {
    at: ({ url }: { url: string }) => {
      const [, high = '', low = '', last = ''] = /10\.(\d+)\.(\d+)\.(\d+)/.exec(url) ?? [];
      const n = (Number(high) - 100) * 256 + Number(low);
      return {
        status: async () =>
          JSON.parse(responses.get(last) ?? '', (_, part: unknown) =>
            typeof part === 'string' && part.startsWith('bigint ') ? BigInt(part.slice(7)) : part,
          ) as unknown,
        memberList: async () => JSON.parse(renamed(membership, n)) as EtcdMembership,
      };
    },
  } as unknown as EtcdClients;
  const byLabel = ({ metadata }: Stored<KubeObject>): string =>
    clusterKey({ namespace: NAMESPACE, name: metadata.labels?.[LABELS.cluster] ?? '' });
  const watch = <T extends KubeObject>(resource: Resource<T>, labelSelector?: string) =>
    startWatchCache<T>({
      kube,
      resource,
      index: byLabel,
      clock: harness.clock,
      ...omitUndefined({ labelSelector }),
    });

  globalThis.gc?.();
  const heap = process.memoryUsage().heapUsed;
  const caches = {
    members: watch(kinds.members),
    quorums: watch(kinds.quorums),
    pods: watch(resources.pods, SELECTORS.pods),
    volumes: watch(resources.persistentvolumeclaims, SELECTORS.volumes),
    foreignPods: watch(resources.pods, SELECTORS.foreign),
    foreignVolumes: watch(resources.persistentvolumeclaims, SELECTORS.foreign),
    retainedVolumes: watch(resources.persistentvolumeclaims, SELECTORS.retained),
    budgets: watch(resources.poddisruptionbudgets),
    nodes: watch(resources.nodes),
    restores: watch(resources.etcdrestores),
    defrags: watch(resources.etcddefrags),
    snapshots: watch(resources.etcdsnapshots),
    schedules: watch(scheduleKind),
    users: watch(resources.etcdusers),
  };
  const watches = Object.values(caches) as readonly { synced: Promise<void>; stop(): Promise<void> }[];
  await Promise.all(watches.map(({ synced }) => synced));
  const noop = (): void => {};
  const secrets = createNamedSecrets({ kube });
  const ctx: ControllerContext = {
    kube,
    caches,
    etcd,
    probe: harness.etcd.probe,
    peers: { isNameMissing: () => assert.fail('no takeover'), greet: () => assert.fail('no takeover') },
    handshake: () => assert.fail('a steady-state cluster needs no TLS handshake'),
    agentImage: undefined,
    installation: DEFAULT_INSTALLATION,
    secrets,
    clientFactory: createEtcdClientFactory({ secrets, etcd, read: readTlsSecret }),
    clock: harness.clock,
    recordEvent: noop,
    log: { debug: noop, info: noop, warn: noop, error: noop },
    generateToken: () => assert.fail('a steady-state cluster needs no new tokens'),
    state: createProcessState(),
    alarmProbes: [createFreePagesProbe(harness.clock.elapsed), createDataHashProbe(harness.clock.elapsed)],
  };
  const reconciler = createReconciler(ctx, () => 60_000);
  const round = async (): Promise<number> => {
    const startedAt = performance.now();
    for (let n = 0; n < CLUSTERS; n += 1) {
      const { decision } = await reconciler.run({ namespace: NAMESPACE, name: `c${n}` }, new AbortController().signal);
      assert.equal(decision.step.do, 'Settled', JSON.stringify(decision.step));
    }
    return performance.now() - startedAt;
  };
  const first = await round();
  const later = Math.min(await round(), await round());
  globalThis.gc?.();
  const grown = (process.memoryUsage().heapUsed - heap) / 2 ** 20;
  t.diagnostic(`${CLUSTERS} clusters: first round ${first.toFixed(0)} ms, later rounds ${later.toFixed(0)} ms`);
  t.diagnostic(
    `${(later / CLUSTERS).toFixed(2)} ms per reconcile; caches and reconciler state: ${grown.toFixed(0)} MiB`,
  );
  assert.equal(store.version, before, 'nothing was written');
  await Promise.all(watches.map((cache) => cache.stop()));
});
