/**
 * Measures EtcdCluster latency on a real cluster: from the API request until watches show that the EtcdCluster is Ready
 * and the client Service lists all members. Images are already on the nodes.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { clientServiceName } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Resource } from '../../runtime/ports/kube.ts';
import {
  conditionOf,
  etcdCluster,
  inMemory,
  podOf,
  podsOf,
  ready,
  waitForCleanup,
} from '../e2e/support/etcd-cluster.ts';
import { recordHistory } from '../e2e/support/history.ts';
import { assertSingleCluster, fetchMemberList, leaderAndFollower, reachable } from '../e2e/support/identity.ts';
import {
  allKinds,
  connected,
  TEST_NAMESPACE_LABEL,
  type TestNamespace,
  useNamespace,
} from '../e2e/support/namespace.ts';
import type { Measurement } from './function.ts';

export const RUNS = Number(process.env.ETCD_OPERATOR_BENCH_RUNS ?? 5);
const TIMEOUT_MS = 300_000;
/**
 * Long enough for Crossplane's circuit-breaker budget to refill after a change. An open breaker would slow down later
 * runs.
 */
export const BETWEEN_CHANGES_MS = 30_000;

/** In seconds. Scaling down has no goal, because it mostly waits for clients to leave each member. */
const GOALS = { disk: 7.9, memory: 6.3, grow: 6.4, memoryPod: 5.3 } as const;

export const median = (values: readonly number[]): number => {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? Number.NaN)) / 2;
};

export const inPlace = async <T>(body: (ns: TestNamespace) => Promise<T>): Promise<T> => {
  const connection = await connected();
  const name = `${process.env.ETCD_OPERATOR_E2E_PREFIX ?? ''}bench-${randomBytes(3).toString('hex')}`;
  await connection.kube.create(allKinds.namespaces, {
    metadata: { name, labels: { [TEST_NAMESPACE_LABEL]: 'true', 'pod-security.kubernetes.io/enforce': 'restricted' } },
  });
  const ns = useNamespace(connection, name);
  try {
    return await body(ns);
  } finally {
    await connection.kube.delete({ resource: allKinds.namespaces, name });
  }
};

/**
 * Seconds from `change` until the updated EtcdCluster is Ready and the client Service has `spec.replicas` ready Pods.
 */
const timeUntilReady = async (ns: TestNamespace, name: string, change: () => Promise<number>): Promise<number> => {
  const { promise, resolve } = Promise.withResolvers<void>();
  let wanted = Number.POSITIVE_INFINITY;
  let observed: EtcdCluster | undefined;
  const open = new Map<string, number>();
  const check = (): void => {
    const current = observed?.status?.observedGeneration === observed?.metadata.generation;
    const isReady = observed !== undefined && current && conditionOf(observed, 'Ready')?.status === 'True';
    const pods = [...open.values()].reduce((sum, count) => sum + count, 0);
    if (isReady && observed?.spec.replicas === wanted && pods === wanted) resolve();
  };
  await using _clusters = await recordHistory<EtcdCluster>(
    ns.kube,
    allKinds.etcdclusters as Resource<EtcdCluster>,
    ns,
    ({ object }) => {
      if (object.metadata.name !== name) return;
      observed = object;
      check();
    },
  );
  await using _slices = await recordHistory(
    ns.kube,
    allKinds.endpointslices,
    { ...ns, labelSelector: `kubernetes.io/service-name=${clientServiceName(name)}` },
    ({ type, object }) => {
      const ready = (object.endpoints ?? []).filter(({ conditions }) => conditions?.ready === true).length;
      open.set(object.metadata.name, type === 'DELETED' ? 0 : ready);
      check();
    },
  );
  const startedAt = performance.now();
  wanted = await change();
  check();
  const timeout = new AbortController();
  const late = await Promise.race([
    promise.then(() => false),
    pause(TIMEOUT_MS, true, { signal: timeout.signal }).catch(() => true),
  ]);
  timeout.abort();
  if (late) throw new Error(`${name} was not ready after ${TIMEOUT_MS / 1000} s`);
  return (performance.now() - startedAt) / 1000;
};

const timeBootstrap = (storage: EtcdCluster['spec']['storage']): Promise<number> =>
  inPlace(async (ns) => {
    const wanted = etcdCluster('bench', storage === undefined ? {} : { storage });
    const seconds = await timeUntilReady(ns, 'bench', async () => {
      await ns.kube.create(allKinds.etcdclusters, {
        ...wanted,
        metadata: { ...wanted.metadata, namespace: ns.namespace },
      } as never);
      return 3;
    });
    await assertSingleCluster(ns, 'bench', 3);
    await ns.kube.delete({ resource: allKinds.etcdclusters, namespace: ns.namespace, name: 'bench' });
    // Wait for the deletion to finish, so that it does not slow down the next measurement.
    await waitForCleanup(ns, 'bench', { deadlineMs: 120_000 });
    return seconds;
  });

/** Prints each run with `decimals` places, and returns their median. */
export const summarize = (what: string, seconds: readonly number[], budget?: number, decimals = 1): Measurement => {
  console.log(`${what}: ${seconds.map((duration) => duration.toFixed(decimals)).join(', ')} s`);
  return {
    what: `${what}, median of ${seconds.length}`,
    value: median(seconds),
    unit: 's',
    ...omitUndefined({ budget }),
  };
};

const repeated = async (work: () => Promise<number>): Promise<number[]> => {
  const results: number[] = [];
  for (let run = 0; run < RUNS; run++) results.push(await work());
  return results;
};

export const benchBootstrap = async (): Promise<Measurement[]> => [
  summarize(
    'EtcdCluster applied → 3 voters ready, volumes',
    await repeated(() => timeBootstrap({ size: '1Gi' })),
    GOALS.disk,
  ),
  summarize(
    'EtcdCluster applied → 3 voters ready, memory',
    await repeated(() => timeBootstrap(inMemory)),
    GOALS.memory,
  ),
];

export const setReplicas = async (ns: TestNamespace, name: string, replicas: number): Promise<number> => {
  await ns.kube.mergePatch({ resource: allKinds.etcdclusters, namespace: ns.namespace, name }, { spec: { replicas } });
  return replicas;
};

/** Seconds from `change` until etcd's linearizable member list has `voters` voters and no learner. */
const untilListed = async (
  ns: TestNamespace,
  name: string,
  voters: number,
  change: () => Promise<unknown>,
  isRight: (names: readonly string[]) => boolean = () => true,
): Promise<number> => {
  const pods = reachable(await podsOf(ns, name));
  const startedAt = performance.now();
  await change();
  let listed = false;
  // Poll all members concurrently, because one that is being removed may not respond.
  const poll = async (pod: (typeof pods)[number]): Promise<number> => {
    while (!listed && performance.now() - startedAt < TIMEOUT_MS) {
      const members = await fetchMemberList(ns, pod, 500).catch(() => []);
      const right = members.length === voters && members.every(({ isLearner }) => !isLearner);
      if (right && isRight(members.map(({ name: memberName }) => memberName))) {
        listed = true;
        return (performance.now() - startedAt) / 1000;
      }
      await pause(20);
    }
    throw new Error(`etcd did not list ${voters} voters within ${TIMEOUT_MS / 1000} s`);
  };
  return Promise.any(pods.map(poll));
};

/** Seconds until a new voter has replaced a follower that lost its data or whose EtcdMember was deleted. */
const timeReplacement = (deleted: 'memory Pod' | 'EtcdMember'): Promise<number> =>
  inPlace(async (ns) => {
    await ns.apply(etcdCluster('bench', deleted === 'memory Pod' ? { storage: inMemory } : {}));
    await ready(ns, 'bench');
    // etcd also rejects membership changes until all members have been connected for five seconds.
    await pause(BETWEEN_CHANGES_MS);
    const { follower } = await leaderAndFollower(ns, 'bench');
    const { name } = (await podOf(ns, follower)).metadata;
    const gone = (names: readonly string[]): boolean => !names.includes(name) && !names.includes('');
    const { namespace } = ns;
    const target =
      deleted === 'memory Pod'
        ? { resource: allKinds.pods, namespace, name }
        : { resource: allKinds.etcdmembers, namespace, name: follower };
    return untilListed(ns, 'bench', 3, () => ns.kube.delete(target), gone);
  });

export const benchScale = async (): Promise<Measurement[]> => {
  const grown: number[] = [];
  const listed: number[] = [];
  const shrunk: number[] = [];
  await inPlace(async (ns) => {
    await ns.apply(etcdCluster('bench'));
    await ready(ns, 'bench');
    for (let run = 0; run < RUNS; run++) {
      await pause(BETWEEN_CHANGES_MS);
      grown.push(await timeUntilReady(ns, 'bench', () => setReplicas(ns, 'bench', 5)));
      await assertSingleCluster(ns, 'bench', 5);
      await pause(BETWEEN_CHANGES_MS);
      let again: Promise<number> | undefined;
      shrunk.push(
        await timeUntilReady(ns, 'bench', () => {
          again = untilListed(ns, 'bench', 3, () => setReplicas(ns, 'bench', 3));
          return Promise.resolve(3);
        }),
      );
      listed.push((await again) ?? Number.NaN);
      await assertSingleCluster(ns, 'bench', 3);
    }
  });
  const lost = await repeated(() => timeReplacement('memory Pod'));
  const replaced = await repeated(() => timeReplacement('EtcdMember'));
  return [
    summarize('scale 3 → 5', grown, GOALS.grow),
    summarize('scale 5 → 3, until etcd lists 3 voters', listed),
    summarize('scale 5 → 3, until the EtcdCluster is Ready', shrunk),
    summarize('memory Pod deleted → 3 voters', lost, GOALS.memoryPod),
    summarize('EtcdMember with a volume deleted → 3 voters', replaced),
  ];
};
