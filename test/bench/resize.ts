/** Times the controller's part of scaling, and prints when it took each step. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS, ROLE_VOTER } from '../../api/names.ts';
import { startWatchCache } from '../../runtime/adapters/kube/watch-cache.ts';
import { isReady } from '../../runtime/controllers/observe/pods.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { systemNamespace } from '../../scripts/release/names.ts';
import { etcdCluster, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { assertSingleCluster } from '../e2e/identity.ts';
import { allKinds, type TestNamespace, useNamespace } from '../e2e/namespace.ts';
import { BETWEEN_CHANGES_MS, inPlace, RUNS, setReplicas, summarize } from './cluster.ts';
import type { Measurement } from './function.ts';

const NAME = 'bench';
/** Scaling down has no goal, because it mostly waits for clients to leave each member. */
const CHANGES = [
  { from: 3, to: 5, goal: 5 },
  { from: 5, to: 3, goal: undefined },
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

export const benchResize = (): Promise<Measurement[]> =>
  inPlace(async (ns) => {
    await ns.apply(etcdCluster(NAME));
    await ready(ns, NAME);
    const changes = CHANGES.map((change) => ({ ...change, seconds: [] as number[] }));
    for (let run = 0; run < RUNS; run += 1)
      for (const { to, seconds } of changes) seconds.push(await timeChange(ns, to));
    return changes.map(({ from, to, seconds, goal }) => summarize(`${from} → ${to}`, seconds, goal, 2));
  });
