/**
 * Measures how much of Crossplane's circuit-breaker budget each kind of change uses, and whether repeated changes open
 * the breaker.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { isReady } from '../../runtime/controllers/observe/pods.ts';
import { watchBreaker } from '../e2e/support/api-usage.ts';
import {
  edit,
  etcdCluster,
  inMemory,
  OLDER_VERSION,
  podsOf,
  ready,
  uidsOf,
  VERSION,
} from '../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/support/eventually.ts';
import type { TestNamespace } from '../e2e/support/namespace.ts';
import { inPlace, median } from './cluster.ts';
import type { Measurement } from './function.ts';

type Spec = Partial<EtcdClusterSpec>;

const timeout = { deadlineMs: 180_000 };
/** The last writes of a change happen after the EtcdCluster is Ready. */
const LAST_WRITES_MS = 7_000;
const CHANGES = 10;
const EVERY_MS = 30_000;

const measureTokens = async (ns: TestNamespace, change: () => Promise<unknown>): Promise<number> => {
  await using breaker = await watchBreaker(ns);
  await change();
  await ready(ns, 'bench', timeout);
  await pause(LAST_WRITES_MS);
  return breaker.tokens();
};

const measureCreation = (spec: Spec): Promise<number> =>
  inPlace((ns) => measureTokens(ns, () => ns.apply(etcdCluster('bench', spec))));

/** Uses a new cluster per change, because consecutive changes could open the breaker, which would hide writes. */
const change = (from: Spec, to: Spec): Promise<number> =>
  inPlace(async (ns) => {
    await measureTokens(ns, () => ns.apply(etcdCluster('bench', from)));
    return measureTokens(ns, () => edit(ns, 'bench', to));
  });

const tokens = (what: string, value: number): Measurement => ({ what, value, unit: 'tokens' });

const measureResizes = async (ns: TestNamespace): Promise<Measurement[]> => {
  await using breaker = await watchBreaker(ns);
  const created = await measureTokens(ns, () => ns.apply(etcdCluster('bench')));
  // The budget refills at one token per second.
  await pause(created * 1_000);
  const grown: number[] = [];
  const shrunk: number[] = [];
  for (let count = 0; count < CHANGES; count++) {
    const [replicas, costs] = count % 2 === 0 ? [5, grown] : [3, shrunk];
    const [cost] = await Promise.all([measureTokens(ns, () => edit(ns, 'bench', { replicas })), pause(EVERY_MS)]);
    costs.push(cost);
  }
  return [
    tokens('new cluster of 3', created),
    { ...tokens(`3 → 5, median of ${grown.length}`, median(grown)), budget: 15 },
    { ...tokens(`5 → 3, median of ${shrunk.length}`, median(shrunk)), budget: 15 },
    { ...tokens('ten resizes in five minutes: minimum remaining', breaker.least()), atLeast: 1 },
    { what: 'ten resizes in five minutes: breakers opened', value: Number(breaker.opened()), unit: '', budget: 0 },
  ];
};

/** Reverts the change once it has reached all members, or as soon as the first one serves with it. */
const measureRevert = (when: 'rollout' | 'canary'): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    await pause((await measureTokens(ns, () => ns.apply(etcdCluster('bench', { replicas: 5 })))) * 1_000);
    await using breaker = await watchBreaker(ns);
    const before = uidsOf(await podsOf(ns, 'bench'));
    await edit(ns, 'bench', { options: { snapshotCount: 20_000 } });
    // Reads Pods rather than the status, so that earlier commits can be measured too.
    const canary = async () =>
      (await podsOf(ns, 'bench')).find((pod) => !before.includes(pod.metadata.uid) && isReady(pod)) ??
      notYet('no new Pod is ready');
    await (when === 'rollout' ? ready(ns, 'bench', timeout) : eventually('the canary serves', canary, timeout));
    await measureTokens(ns, () => edit(ns, 'bench', { options: null }));
    const what = `option change, 5 members, reverted after the ${when}`;
    return [
      tokens(what, breaker.tokens()),
      { ...tokens(`${what}: minimum remaining`, breaker.least()), atLeast: 1 },
      { what: `${what}: breakers opened`, value: Number(breaker.opened()), unit: '', budget: 0 },
    ];
  });

export const benchBreaker = async (): Promise<Measurement[]> => [
  ...(await inPlace(measureResizes)),
  { ...tokens('new cluster of 9', await measureCreation({ replicas: 9, storage: inMemory })), budget: 80 },
  tokens('label change, 3 members', await change({}, { additionalMetadata: { labels: { team: 'a' } } })),
  tokens('option change, 3 members', await change({}, { options: { snapshotCount: 20_000 } })),
  tokens('upgrade, 3 members', await change({ version: OLDER_VERSION }, { version: VERSION })),
  ...(await measureRevert('rollout')),
  ...(await measureRevert('canary')),
];
