/** Measures the cost of idle clusters with real members. */
import { setTimeout as pause } from 'node:timers/promises';
import { IDLE_SECONDS, SETTLED_SECONDS } from '../../functions/composing/cluster-state.ts';
import type { KubeObject, Stored } from '../../runtime/ports/kube.ts';
import { functionName, runtimeName } from '../../scripts/release/names.ts';
import { resourceVersions } from '../e2e/support/api-usage.ts';
import { etcdCluster, ready } from '../e2e/support/etcd-cluster.ts';
import { allKinds, type TestNamespace } from '../e2e/support/namespace.ts';
import { inPlace } from './cluster.ts';
import type { Measurement } from './function.ts';

const CLUSTERS = Number(process.env.ETCD_OPERATOR_BENCH_CLAIMS ?? 100);
const BATCH_SIZE = 10;
export const CLUSTER_RECONCILES =
  /^controller_runtime_reconcile_total\{controller="composite\/etcdclusters\..*\} (\S+)$/gm;

const components = [
  { what: 'the function', pods: new RegExp(`^${functionName}-`), budget: 0.5 },
  { what: 'Crossplane', pods: /^crossplane-(?!rbac)/, budget: 0.5 },
  { what: 'the controller', pods: new RegExp(`^${runtimeName}-`) },
] as const;

type Summary = { pods: { podRef: { name: string }; cpu?: { usageCoreNanoSeconds?: number } }[] };

/** The cumulative CPU time of each Pod, as reported by the kubelets. */
const readCpuSeconds = async ({ cluster, kube }: TestNamespace): Promise<Map<string, number>> => {
  const seconds = new Map<string, number>();
  for (const { metadata } of (await kube.list(allKinds.nodes)).items) {
    const path = `/api/v1/nodes/${metadata.name}/proxy/stats/summary?only_cpu_and_memory=true`;
    const { pods } = JSON.parse(await cluster.kubectl(['get', '--raw', path])) as Summary;
    for (const { podRef, cpu } of pods) seconds.set(podRef.name, (cpu?.usageCoreNanoSeconds ?? Number.NaN) / 1e9);
  }
  return seconds;
};

const sumOf = (seconds: ReadonlyMap<string, number>, pods: RegExp): number => {
  const found = [...seconds].filter(([name]) => pods.test(name));
  if (found.length === 0) throw new Error(`no kubelet reports a Pod whose name matches ${pods}`);
  return found.reduce((sum, [, used]) => sum + used, 0);
};

/** The number of EtcdCluster reconciles so far, from Crossplane's metrics. */
const countReconciles = async ({ cluster }: TestNamespace): Promise<number> => {
  const pods = ['get', 'pods', '--all-namespaces', '--selector=app=crossplane', '--output=json'];
  const { items } = JSON.parse(await cluster.kubectl(pods)) as { items: Stored<KubeObject>[] };
  const counts: number[] = [];
  for (const { metadata } of items) {
    const path = `/api/v1/namespaces/${metadata.namespace}/pods/${metadata.name}:8080/proxy/metrics`;
    const metrics = await cluster.kubectl(['get', '--raw', path]);
    counts.push(...Array.from(metrics.matchAll(CLUSTER_RECONCILES), ([, count]) => Number(count)));
  }
  if (counts.length === 0) throw new Error("Crossplane's metrics report no EtcdCluster reconciles");
  return counts.reduce((sum, count) => sum + count);
};

const takeSample = async (ns: TestNamespace) => {
  const [versions, seconds, computed] = await Promise.all([
    resourceVersions(ns),
    readCpuSeconds(ns),
    countReconciles(ns),
  ]);
  return { versions, seconds, computed };
};

const createClusters = async (ns: TestNamespace): Promise<void> => {
  const all = Array.from({ length: CLUSTERS }, (_, n) => `bench-${n}`);
  for (let from = 0; from < CLUSTERS; from += BATCH_SIZE) {
    const names = all.slice(from, from + BATCH_SIZE);
    await ns.apply(...names.map((name) => etcdCluster(name, { replicas: 1 })));
    for (const name of names) await ready(ns, name, { deadlineMs: 300_000 });
  }
};

const FEW = { clusters: 7, calmSeconds: 60, windowSeconds: 300 };

/** Both replicas of the controller beside a few clusters of three, for one period of the checks that repeat. */
export const benchFewIdle = (): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    const names = Array.from({ length: FEW.clusters }, (_, n) => `bench-${n}`);
    await ns.apply(...names.map((name) => etcdCluster(name)));
    for (const name of names) await ready(ns, name, { deadlineMs: 300_000 });
    await pause(FEW.calmSeconds * 1_000);
    const before = await readCpuSeconds(ns);
    await pause(FEW.windowSeconds * 1_000);
    const [standby = Number.NaN, leader = Number.NaN] = [...(await readCpuSeconds(ns))]
      .filter(([pod]) => pod.startsWith(`${runtimeName}-`))
      .map(([pod, seconds]) => ((seconds - (before.get(pod) ?? Number.NaN)) / FEW.windowSeconds) * 100)
      .toSorted((a, b) => a - b);
    return Object.entries({ leader, standby }).map(([replica, value]) => ({
      what: `${FEW.clusters} idle clusters: the controller's ${replica}, share of one CPU`,
      value,
      unit: '%',
    }));
  });

/** Each cluster has a single member, so that they fit on a small machine. */
export const benchSettled = (): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    await createClusters(ns);
    // Crossplane reconciles a new EtcdCluster a minute after it settles, and then once within the measured window. It may
    // exceed the function's TTL by up to 10%, so the window starts that much later.
    const calmMs = (2 * SETTLED_SECONDS + IDLE_SECONDS / 10) * 1_000;
    console.log(`${CLUSTERS} clusters are ready; results in ${calmMs / 60_000 + IDLE_SECONDS / 60} minutes`);
    await pause(calmMs);
    const before = await takeSample(ns);
    await pause(IDLE_SECONDS * 1_000);
    const after = await takeSample(ns);
    const names = new Set([...before.versions.keys(), ...after.versions.keys()]);
    // Events expire after an hour, so those from the bootstrap are gone by now.
    const hasExpired = (name: string): boolean => name.startsWith('Event ') && !after.versions.has(name);
    const written = [...names].filter(
      (name) => before.versions.get(name) !== after.versions.get(name) && !hasExpired(name),
    );
    if (written.length > 0) console.log(`written: ${written.join(', ')}`);
    return [
      ...components.map(({ what, pods, ...budget }) => ({
        what: `${CLUSTERS} idle clusters: ${what}, share of one CPU`,
        value: ((sumOf(after.seconds, pods) - sumOf(before.seconds, pods)) / IDLE_SECONDS) * 100,
        unit: '%',
        ...budget,
      })),
      {
        what: 'Crossplane reconciles per cluster in that time',
        value: (after.computed - before.computed) / CLUSTERS,
        unit: '',
      },
      { what: `objects written in ${IDLE_SECONDS / 60} minutes`, value: written.length, unit: '', budget: 0 },
    ];
  });
