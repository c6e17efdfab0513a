import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { kubeInProcess } from '../../../test/tools/fakes/fake-kube-in-process.ts';
import { fakeKubeStore, type Obj } from '../../../test/tools/fakes/fake-kube-store.ts';
import { known, unknown } from '../../core/cluster/fact.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import { KubeError, resources } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { observeUnknownMembers } from './unknown-members.ts';

const { signal } = new AbortController();
const NAME = 'demo-7-abcde';
const observed: Observed = {
  namespace: 'shop',
  cluster: 'demo',
  now: 0,
  namespaceTerminating: known(false),
  etcdCluster: unknown('not checked in this reconcile'),
  quorum: undefined,
  members: [],
  foreign: [],
  budget: undefined,
  membership: known({
    clusterId: 'c1',
    members: [
      { id: 'a1', name: '', peerURLs: [`http://${NAME}.demo.shop.svc:2380`], clientURLs: [], isLearner: true },
      { id: 'f1', name: '', peerURLs: ['http://elsewhere:2380'], clientURLs: [], isLearner: false },
    ],
  }),
};

const failProbe = async (reason?: EtcdErrorReason): Promise<never> => {
  throw new EtcdError({
    reason: reason ?? 'Unreachable',
    operation: 'metrics',
    url: '',
    detail: 'connection refused',
    mayHaveHappened: false,
  });
};

const search = (
  put: (store: ReturnType<typeof fakeKubeStore>) => void = () => {},
  {
    metrics = () => failProbe(),
    picture: input = observed,
  }: { metrics?: () => Promise<unknown>; picture?: Observed } = {},
) => {
  const store = fakeKubeStore();
  put(store);
  // There are no caches, so every object found was read from the API server.
  const ctx = { kube: kubeInProcess(store).kube, probe: { metrics } } as unknown as ControllerContext;
  return observeUnknownMembers(ctx, input, signal);
};

const object = (name: string, metadata: object = {}, more: object = {}): Obj =>
  ({ metadata: { name, namespace: 'shop', ...metadata }, ...more }) as unknown as Obj;

describe('the leftovers of an unknown member', () => {
  test('are empty if it has no objects and does not respond; a member with a foreign URL is skipped', async () => {
    const found = await search((store) => {
      store.put(resources.pods, object('demo-0-aaaaa'));
      store.put(
        resources.persistentvolumeclaims,
        object('demo-0-aaaaa', { annotations: { [ANNOTATIONS.memberID]: 'b1' } }),
      );
      store.put(
        resources.etcdmembers,
        object('demo-7', {}, { spec: {}, status: { incarnation: 'zzzzz', memberID: 'b7' } }),
      );
    });
    assert.deepEqual(found, [{ id: 'a1', traces: known([]), answers: false }]);
  });

  for (const [what, trace, put] of [
    ['its Pod', `Pod ${NAME}`, (store) => store.put(resources.pods, object(NAME))],
    [
      'a Pod with its hostname',
      'Pod by-hand',
      (store) => store.put(resources.pods, object('by-hand', {}, { spec: { hostname: NAME, containers: [] } })),
    ],
    [
      'its seed Pod',
      `Pod ${NAME}-seed`,
      (store) =>
        store.put(
          resources.pods,
          object(`${NAME}-seed`, { labels: { [LABELS.member]: 'demo-7', [LABELS.incarnation]: 'abcde' } }),
        ),
    ],
    [
      'its volume',
      `PersistentVolumeClaim ${NAME}`,
      (store) => store.put(resources.persistentvolumeclaims, object(NAME)),
    ],
    [
      'a volume annotated with its member ID',
      'PersistentVolumeClaim copy',
      (store) =>
        store.put(resources.persistentvolumeclaims, object('copy', { annotations: { [ANNOTATIONS.memberID]: 'a1' } })),
    ],
    [
      'its EtcdMember, before that has a status',
      'EtcdMember demo-7',
      (store) => store.put(resources.etcdmembers, object('demo-7', {}, { spec: {} })),
    ],
    [
      'another EtcdMember with its member ID',
      'EtcdMember demo-1',
      (store) => store.put(resources.etcdmembers, object('demo-1', {}, { spec: {}, status: { memberID: 'a1' } })),
    ],
  ] as [string, string, (store: ReturnType<typeof fakeKubeStore>) => void][]) {
    test(`include ${what}`, async () => {
      assert.deepEqual((await search(put))[0]?.traces, known([trace]));
    });
  }

  test('are found with one search, even if etcd lists many members that never existed', async () => {
    const members = Array.from({ length: 50 }, (_, i) => {
      const host = `demo-${i}-abcde.demo.shop.svc`;
      return { id: `a${i}`, name: '', peerURLs: [`http://${host}:2380`], clientURLs: [], isLearner: true };
    });
    let lists = 0;
    const list = async () => {
      lists += 1;
      return { items: [] };
    };
    const ctx = { kube: { list }, probe: { metrics: () => failProbe() } } as unknown as ControllerContext;
    const input = { ...observed, membership: known({ clusterId: 'c1', members }) };
    const found = await observeUnknownMembers(ctx, input, signal);
    assert.ok(found.length > 1 && found.every(({ traces }) => traces.known));
    assert.equal(lists, 3);
  });

  test('are unknown, rather than empty, while the API server does not respond', async () => {
    const ctx = {
      kube: { list: () => Promise.reject(new KubeError('Timeout', 'timed out')) },
      probe: { metrics: () => failProbe() },
    } as unknown as ControllerContext;
    const [found] = await observeUnknownMembers(ctx, observed, signal);
    assert.deepEqual(found?.traces, unknown('timed out'));
  });
});

describe('an unknown member', () => {
  for (const [what, metrics, answers] of [
    ['is reachable if its metrics port responds', async () => ({}), true],
    ['is reachable even if the response is malformed', () => failProbe('BrokenAnswer'), true],
    ['is unreachable if its name does not resolve', () => failProbe('Unreachable'), false],
    ['is unreachable if the request times out', () => failProbe('Timeout'), false],
  ] as [string, () => Promise<unknown>, boolean][]) {
    test(what, async () => assert.equal((await search(undefined, { metrics }))[0]?.answers, answers));
  }

  test('is not searched for during another membership change, which may be adding it', async () => {
    const operation = { id: 'o', kind: 'AddMember', since: '2030-01-01T00:00:00Z', step: 'begun' };
    const quorum = { uid: 'q', generation: 1, deleting: false, controllerUID: 'u', spec: {}, status: { operation } };
    const input = { ...observed, quorum: quorum as unknown as NonNullable<Observed['quorum']> };
    assert.deepEqual(await search(undefined, { picture: input }), []);
  });
});
