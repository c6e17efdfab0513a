/** Compares scaling with the previous release in one run. It replaces the local cluster. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { startWatchCache } from '../../runtime/adapters/kube/watch-cache.ts';
import { isReady } from '../../runtime/controllers/observe/pods.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { systemNamespace } from '../../scripts/release/names.ts';
import {
  freshCluster,
  installChart,
  onlyLocal,
  publishEarlierRelease,
  publishThisCommit,
  runningImages,
} from '../acceptance/releases.ts';
import { etcdCluster, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { assertSingleCluster } from '../e2e/identity.ts';
import { allKinds, type TestNamespace, useNamespace } from '../e2e/namespace.ts';
import { BETWEEN_CHANGES_MS, median, RUNS, setReplicas } from './cluster.ts';
import type { Measurement } from './function.ts';

const NAME = 'bench';
/** `was` is the previous release's time on the machine for which the goal was set. */
const CHANGES = [
  { from: 3, to: 5, goal: 5, was: 6.7 },
  { from: 5, to: 3, goal: 0.6, was: 1.2 },
] as const;

/** The controller's steps, each with the seconds since the given time. */
const readSteps = async (ns: TestNamespace, since: number): Promise<string[]> => {
  const system = useNamespace(ns, systemNamespace);
  const pods = await system.list(allKinds.pods);
  const logs = await Promise.all(pods.map(({ metadata }) => system.kubectl(['logs', metadata.name])));
  return logs
    .flatMap((log) => log.split('\n'))
    .filter((line) => line.includes('"step":'))
    .map((line) => JSON.parse(line) as { time: string; step: string; why?: string })
    .filter(({ time }) => Date.parse(time) >= since)
    .map(({ time, step, why }) => `${((Date.parse(time) - since) / 1_000).toFixed(2)} ${why ?? step}`);
};

/** Pods suffice to tell when etcd has changed, because one is labelled after its promotion and deleted after its removal. */
const timeChange = async (ns: TestNamespace, replicas: number): Promise<number> => {
  const { kube, namespace } = ns;
  const voters = startWatchCache({
    kube,
    resource: resources.pods,
    namespace,
    labelSelector: `${LABELS.role}=${ROLE_VOTER}`,
  });
  await pause(BETWEEN_CHANGES_MS);
  const start = Date.now();
  await setReplicas(ns, NAME, replicas);
  const count = (): number =>
    voters.list().filter((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined).length;
  await eventually(`${replicas} voters are ready`, async () => assert.ok(count() === replicas), { everyMs: 20 });
  const seconds = (Date.now() - start) / 1_000;
  await voters.stop();
  await ready(ns, NAME);
  await assertSingleCluster(ns, NAME, replicas);
  console.log(`  to ${replicas} in ${seconds.toFixed(2)} s: ${(await readSteps(ns, start)).join(', ')}`);
  return seconds;
};

/** Returns the median time of each change. */
const timeRelease = async (ns: TestNamespace, chart: readonly string[]): Promise<number[]> => {
  await installChart(ns.cluster, chart);
  console.log((await runningImages(ns))[0]);
  await ns.apply(etcdCluster(NAME));
  await ready(ns, NAME);
  const changes = CHANGES.map(({ to }) => ({ to, seconds: [] as number[] }));
  for (let run = 0; run < RUNS; run += 1) for (const { to, seconds } of changes) seconds.push(await timeChange(ns, to));
  return changes.map(({ seconds }) => median(seconds));
};

/** The release that the goals were set against. */
const BASELINE = 'cf96cb24';

export const benchResize = async (): Promise<Measurement[]> => {
  assert.equal(onlyLocal.skip, false, 'the resize benchmark runs only on the local cluster');
  const ns = await freshCluster();
  const before = await timeRelease(ns, await publishEarlierRelease(BASELINE));
  const after = await timeRelease(ns, await publishThisCommit());
  return CHANGES.flatMap(({ from, to, goal, was }, index) => {
    const [old = Number.NaN, value = Number.NaN] = [before[index], after[index]];
    return [
      { what: `${from} → ${to}, ${BASELINE}`, value: old, unit: 's' },
      { what: `${from} → ${to}, this commit`, value, unit: 's', budget: goal },
      { what: `${from} → ${to}, ratio`, value: value / old, unit: '×', budget: goal / was },
    ];
  });
};
