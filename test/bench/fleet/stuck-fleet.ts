/** Measures what unschedulable clusters cost, and how much they delay the work on other clusters. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS } from '../../../api/names.ts';
import { startWatchCache } from '../../../runtime/adapters/kube/watch-cache.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type Fleet, startRuntime } from './context.ts';
import { STUCK_PREFIX } from './layout.ts';
import { createCluster, createNamespace, hasCondition, inNamespaces, isWhole, MEMBERS, populate } from './populate.ts';
import {
  loadBaseline,
  measureWindow,
  print,
  printUsage,
  saveBaseline,
  snapshotHeap,
  sum,
  waitUntilCalm,
} from './usage.ts';
import { secondsFrom } from './wait.ts';

const CPU_GOAL_PERCENT = 15;
const SLOWDOWN_GOAL = 2;
const WAVE_GOAL_S = 30;
const WAVE_PAUSE_MS = 30_000;
const ROUNDS = 3;
const TASKS = ['new cluster', 'repair'] as const;

type Timings = Record<(typeof TASKS)[number], number>;

/** Creates a cluster, and then deletes one of its Pods. */
const timeRound = async (fleet: Fleet): Promise<Timings> => {
  const { kube } = fleet;
  const namespace = `healthy-${fleet.clusters.list().length}`;
  await createNamespace(fleet, namespace);
  const voters = startWatchCache({ kube, resource: resources.pods, namespace, labelSelector: `${LABELS.role}=voter` });
  await createCluster(fleet, namespace, 'etcd');
  const created = performance.now();
  await fleet.waitFor('a new cluster', 1, () => Number(isWhole(fleet.clusters.get(namespace, 'etcd'))));
  const creation = secondsFrom(created);

  // Let the reconciles that follow a bootstrap finish, so that the repair starts from a settled cluster.
  await pause(2_000);
  const { name, uid } = voters.list()[0]?.metadata ?? assert.fail('a ready cluster has no voter');
  await kube.delete({ resource: resources.pods, namespace, name });
  const deleted = performance.now();
  await fleet.waitFor(
    'voters after a repair',
    MEMBERS,
    () => voters.list().filter((pod) => pod.metadata.uid !== uid && hasCondition(pod, 'Ready')).length,
  );
  const repair = secondsFrom(deleted);
  await voters.stop();
  return { 'new cluster': creation, repair };
};

const timeTasks = async (fleet: Fleet): Promise<Timings> => {
  const rounds: Timings[] = [];
  while (rounds.length < ROUNDS) rounds.push(await timeRound(fleet));
  const median = (task: keyof Timings): number =>
    rounds.map((round) => round[task]).toSorted((a, b) => a - b)[Math.floor(ROUNDS / 2)] ?? Number.NaN;
  return { 'new cluster': median('new cluster'), repair: median('repair') };
};

const timeDuringWave = async (fleet: Fleet): Promise<number> => {
  const times: number[] = [];
  while (times.length < ROUNDS) times.push((await pause(WAVE_PAUSE_MS).then(() => timeRound(fleet)))['new cluster']);
  return Math.max(...times);
};

const printWindow = async (fleet: Fleet, title: string, label: string): Promise<void> => {
  const usage = await measureWindow(fleet, label);
  printUsage(title, usage);
  const total = sum(Object.values(usage).map(({ cpuPercent }) => cpuPercent));
  print(`${title}: all three, share of one CPU`, total, '%', CPU_GOAL_PERCENT);
};

export const measureStuckFleet = async (fleet: Fleet, wanted: number): Promise<void> => {
  const size = Math.max(wanted, inNamespaces(STUCK_PREFIX, fleet.clusters.list()).length);
  let idle = await loadBaseline<Timings>(fleet);
  if (idle === undefined) {
    await startRuntime(fleet);
    // The first cluster also pays for the start of Crossplane's informers.
    await timeRound(fleet);
    idle = await timeTasks(fleet);
    await saveBaseline(fleet, idle);
  } else console.log('  the times on an idle system are from the first run with this fleet');
  for (const task of TASKS) print(`idle system: ${task}`, idle[task], 's');

  await populate(fleet, STUCK_PREFIX, size);
  await startRuntime(fleet);
  await pause(fleet.settings.stuckSeconds * 1_000);
  const title = `${size} stuck`;
  // Every cluster becomes Degraded after five minutes, which falls into the first window.
  const [wave] = await Promise.all([timeDuringWave(fleet), printWindow(fleet, title, `stuck-${size}`)]);
  print(`${title}: slowest new cluster while they turn Degraded`, wave, 's', WAVE_GOAL_S);
  await waitUntilCalm(fleet, size);
  await printWindow(fleet, `${title}, later`, `stuck-later-${size}`);

  const busy = await timeTasks(fleet);
  for (const task of TASKS) {
    print(`${title}: ${task}`, busy[task], 's');
    print(`${title}: ${task} against an idle system`, busy[task] / idle[task], 'times', SLOWDOWN_GOAL);
  }
  await snapshotHeap(fleet, `stuck-${size}`);
};
