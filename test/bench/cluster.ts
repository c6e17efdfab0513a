/**
 * Measures EtcdCluster latency on a real cluster: from the API request until watches show that the EtcdCluster is Ready
 * and the client Service lists all members. Images are already on the nodes.
 */
import { randomBytes } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { clientServiceName } from '../../api/names.ts';
import type { Resource } from '../../runtime/ports/kube.ts';
import { conditionOf, etcdCluster, inMemory, nothingLeft, podOf, podsOf, ready } from '../e2e/etcd-cluster.ts';
import { follow } from '../e2e/history.ts';
import { leaderAndFollower, listOf, oneCluster, reachable } from '../e2e/identity.ts';
import { allKinds, connected, MARK, type Place, placeIn } from '../e2e/place.ts';
import type { Measurement } from './function.ts';

const RUNS = Number(process.env.ETCD_OPERATOR_BENCH_RUNS ?? 5);
const GIVE_UP_MS = 300_000;
/**
 * Long enough for Crossplane's circuit-breaker budget to refill after a change. An open breaker would slow down later
 * runs.
 */
const BETWEEN_CHANGES_MS = 30_000;

/** The best and worst times of cozystack/etcd-operator, measured side by side on the local cluster (docs/reference/benchmarks.md). */
const PEER = {
  disk: { best: 26.4, worst: 27.1 },
  memory: { best: 20.9, worst: 24.6 },
  grow: { best: 18.3, worst: 18.3 },
  shrink: { best: 0.3, worst: 0.3 },
  memoryPod: { best: 15.2, worst: 15.3 },
} as const;

const say = (line: string): void => {
  process.stdout.write(`${line}\n`);
};

export const median = (values: readonly number[]): number => {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = Math.floor(sorted.length / 2);
  const upper = sorted[middle] ?? Number.NaN;
  return sorted.length % 2 === 1 ? upper : (upper + (sorted[middle - 1] ?? Number.NaN)) / 2;
};

export const inPlace = async <T>(body: (place: Place) => Promise<T>): Promise<T> => {
  const connection = await connected();
  const name = `${process.env.ETCD_OPERATOR_E2E_PREFIX ?? ''}bench-${randomBytes(3).toString('hex')}`;
  await connection.kube.create(allKinds.namespaces, {
    metadata: { name, labels: { [MARK]: 'true', 'pod-security.kubernetes.io/enforce': 'restricted' } },
  });
  const place = placeIn(connection, name);
  try {
    return await body(place);
  } finally {
    await connection.kube.delete({ resource: allKinds.namespaces, name });
  }
};

/**
 * Seconds from `change` until the updated EtcdCluster is Ready and the client Service has `spec.replicas` ready Pods.
 */
const timed = async (place: Place, name: string, change: () => Promise<number>): Promise<number> => {
  const { promise, resolve } = Promise.withResolvers<void>();
  let wanted = Number.POSITIVE_INFINITY;
  let observed: EtcdCluster | undefined;
  const open = new Map<string, number>();
  const look = (): void => {
    const current = observed?.status?.observedGeneration === observed?.metadata.generation;
    const isReady = observed !== undefined && current && conditionOf(observed, 'Ready')?.status === 'True';
    const pods = [...open.values()].reduce((sum, count) => sum + count, 0);
    if (isReady && observed?.spec.replicas === wanted && pods === wanted) resolve();
  };
  await using _claims = await follow<EtcdCluster>(
    place.kube,
    allKinds.etcdclusters as Resource<EtcdCluster>,
    place,
    ({ object }) => {
      if (object.metadata.name !== name) return;
      observed = object;
      look();
    },
  );
  await using _slices = await follow(
    place.kube,
    allKinds.endpointslices,
    { ...place, labelSelector: `kubernetes.io/service-name=${clientServiceName(name)}` },
    ({ type, object }) => {
      const ready = (object.endpoints ?? []).filter(({ conditions }) => conditions?.ready === true).length;
      open.set(object.metadata.name, type === 'DELETED' ? 0 : ready);
      look();
    },
  );
  const began = performance.now();
  wanted = await change();
  look();
  const timeout = new AbortController();
  const late = await Promise.race([
    promise.then(() => false),
    pause(GIVE_UP_MS, true, { signal: timeout.signal }).catch(() => true),
  ]);
  timeout.abort();
  if (late) throw new Error(`${name} was not ready after ${GIVE_UP_MS / 1000} s`);
  return (performance.now() - began) / 1000;
};

const bringUp = (storage: EtcdCluster['spec']['storage']): Promise<number> =>
  inPlace(async (place) => {
    const wanted = etcdCluster('bench', storage === undefined ? {} : { storage });
    const seconds = await timed(place, 'bench', async () => {
      await place.kube.create(allKinds.etcdclusters, {
        ...wanted,
        metadata: { ...wanted.metadata, namespace: place.namespace },
      } as never);
      return 3;
    });
    await oneCluster(place, 'bench', 3);
    await place.kube.delete({ resource: allKinds.etcdclusters, namespace: place.namespace, name: 'bench' });
    // Wait for the deletion to finish, so that it does not slow down the next measurement.
    await nothingLeft(place, 'bench', { deadlineMs: 120_000 });
    return seconds;
  });

const compared = (
  what: string,
  seconds: readonly number[],
  peer: { readonly best: number; readonly worst: number },
  ratio: number,
): Measurement[] => {
  const middle = median(seconds);
  say(
    `${what}: ${seconds.map((one) => one.toFixed(1)).join(', ')} s; median ${middle.toFixed(1)} s, ` +
      `${(middle / peer.best).toFixed(2)} to ${(middle / peer.worst).toFixed(2)} × the peer's ` +
      `${peer.best === peer.worst ? peer.best : `${peer.best}–${peer.worst}`} s`,
  );
  return [
    { what: `${what}, median of ${seconds.length}`, value: middle, unit: 's' },
    // Use the peer's best time, because its worst time would overstate our advantage.
    { what: `${what}, ratio to the peer`, value: middle / peer.best, unit: '×', budget: ratio },
  ];
};

const repeated = async (work: () => Promise<number>): Promise<number[]> => {
  const results: number[] = [];
  for (let run = 0; run < RUNS; run++) results.push(await work());
  return results;
};

export const benchBootstrap = async (): Promise<Measurement[]> => [
  ...compared(
    'EtcdCluster applied → 3 voters ready, volumes',
    await repeated(() => bringUp({ size: '1Gi' })),
    PEER.disk,
    0.3,
  ),
  ...compared(
    'EtcdCluster applied → 3 voters ready, memory',
    await repeated(() => bringUp(inMemory)),
    PEER.memory,
    0.3,
  ),
];

const setReplicas = async (place: Place, name: string, replicas: number): Promise<number> => {
  await place.kube.mergePatch(
    { resource: allKinds.etcdclusters, namespace: place.namespace, name },
    { spec: { replicas } },
  );
  return replicas;
};

/** Seconds from `change` until etcd's linearizable member list has `voters` voters and no learner. */
const untilListed = async (
  place: Place,
  name: string,
  voters: number,
  change: () => Promise<unknown>,
  isRight: (names: readonly string[]) => boolean = () => true,
): Promise<number> => {
  const pods = reachable(await podsOf(place, name));
  const began = performance.now();
  await change();
  let listed = false;
  // Poll all members concurrently, because one that is being removed may not respond.
  const asked = async (pod: (typeof pods)[number]): Promise<number> => {
    while (!listed && performance.now() - began < GIVE_UP_MS) {
      const members = await listOf(place, pod, 500).catch(() => []);
      const right = members.length === voters && members.every(({ isLearner }) => !isLearner);
      if (right && isRight(members.map(({ name: one }) => one))) {
        listed = true;
        return (performance.now() - began) / 1000;
      }
      await pause(20);
    }
    throw new Error(`etcd did not list ${voters} voters within ${GIVE_UP_MS / 1000} s`);
  };
  return Promise.any(pods.map(asked));
};

/** Seconds until a new voter has replaced a follower that lost its data or whose EtcdMember was deleted. */
const replacement = (deleted: 'memory Pod' | 'EtcdMember'): Promise<number> =>
  inPlace(async (place) => {
    await place.apply(etcdCluster('bench', deleted === 'memory Pod' ? { storage: inMemory } : {}));
    await ready(place, 'bench');
    // etcd also rejects membership changes until all members have been connected for five seconds.
    await pause(BETWEEN_CHANGES_MS);
    const { follower } = await leaderAndFollower(place, 'bench');
    const { name } = (await podOf(place, follower)).metadata;
    const gone = (names: readonly string[]): boolean => !names.includes(name) && !names.includes('');
    const { namespace } = place;
    const doomed =
      deleted === 'memory Pod'
        ? { resource: allKinds.pods, namespace, name }
        : { resource: allKinds.etcdmembers, namespace, name: follower };
    return untilListed(place, 'bench', 3, () => place.kube.delete(doomed), gone);
  });

export const benchScale = async (): Promise<Measurement[]> => {
  const grown: number[] = [];
  const listed: number[] = [];
  const shrunk: number[] = [];
  await inPlace(async (place) => {
    await place.apply(etcdCluster('bench'));
    await ready(place, 'bench');
    for (let run = 0; run < RUNS; run++) {
      await pause(BETWEEN_CHANGES_MS);
      grown.push(await timed(place, 'bench', () => setReplicas(place, 'bench', 5)));
      await oneCluster(place, 'bench', 5);
      await pause(BETWEEN_CHANGES_MS);
      let again: Promise<number> | undefined;
      shrunk.push(
        await timed(place, 'bench', () => {
          again = untilListed(place, 'bench', 3, () => setReplicas(place, 'bench', 3));
          return Promise.resolve(3);
        }),
      );
      listed.push((await again) ?? Number.NaN);
      await oneCluster(place, 'bench', 3);
    }
  });
  const lost = await repeated(() => replacement('memory Pod'));
  const replaced = await repeated(() => replacement('EtcdMember'));
  return [
    ...compared('scale 3 → 5', grown, PEER.grow, 0.35),
    ...compared('scale 5 → 3, until etcd lists 3 voters', listed, PEER.shrink, 1),
    { what: 'scale 5 → 3, until the EtcdCluster is Ready', value: median(shrunk), unit: 's' },
    ...compared('memory Pod deleted → 3 voters', lost, PEER.memoryPod, 0.35),
    { what: `EtcdMember with a volume deleted → 3 voters, median of ${RUNS}`, value: median(replaced), unit: 's' },
  ];
};
