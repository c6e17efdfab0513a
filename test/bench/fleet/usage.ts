/** Reads what the processes of a fleet use and do. */

import { appendFileSync, existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { loadavg } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { SETTLED_SECONDS } from '../../../functions/composing/cluster-state.ts';
import { printMeasurement } from '../print.ts';
import { readCpuSeconds, readMemory } from '../process.ts';
import { CLUSTER_RECONCILES } from '../settled.ts';
import type { Fleet } from './context.ts';
import { COMPONENTS, type Component, FLEET_PORTS, fetchLocal, fleetDaemon } from './layout.ts';
import { startCpuProfile, writeHeapSnapshot } from './profile.ts';
import { requirePid, secondsFrom } from './wait.ts';

type Counts = Record<string, number>;
type Sample = { readonly cpuSeconds: number; readonly memoryMiB: number; readonly peakMiB: number };
export type Usage = Record<Component, { readonly cpuPercent: number; readonly memoryMiB: number }>;

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export const sampleProcess = async ({ directory }: Fleet, name: Component): Promise<Sample> => {
  const pid = await requirePid(fleetDaemon(directory, name));
  const [cpuSeconds, memory] = await Promise.all([readCpuSeconds(pid), readMemory(pid)]);
  if (cpuSeconds === undefined || memory === undefined) throw new Error(`${name} has exited`);
  return { cpuSeconds, memoryMiB: memory.now, peakMiB: memory.peak };
};

const sumSeries = async (name: Component, series: RegExp): Promise<number> => {
  const text = await fetchLocal(FLEET_PORTS[name].metrics, '/metrics');
  return sum(Array.from(text.matchAll(series), ([, count]) => Number(count)));
};

export const countCompositions = (): Promise<number> => sumSeries('crossplane', CLUSTER_RECONCILES);

/** Crossplane recomposes a cluster a minute after its last change, and then hourly. */
export const waitUntilCalm = async ({ settings, check }: Fleet, size: number): Promise<void> => {
  const stepSeconds = 5;
  const steps = Math.ceil((SETTLED_SECONDS * 1.1) / stepSeconds);
  const counts: number[] = [];
  for (let waited = 0; waited < settings.calmSeconds; waited += stepSeconds) {
    await check();
    const count = await countCompositions();
    const earlier = counts.at(-steps);
    if (earlier !== undefined && count - earlier <= size / 20) return;
    counts.push(count);
    await pause(stepSeconds * 1_000);
  }
  console.log(`  Crossplane was not seen to be calm within ${settings.calmSeconds} s`);
};

/** The runtime's API requests since it started, under keys such as `get pods`. */
export const countRequests = async (): Promise<Counts> => {
  const text = await fetchLocal(FLEET_PORTS.runtime.metrics, '/metrics');
  const series = /^etcd_operator_kube_requests_total\{verb="(.*?)",resource="(.*?)".*\} (\S+)$/gm;
  const counts: Counts = {};
  for (const [, verb, resource, count] of text.matchAll(series))
    counts[`${verb} ${resource}`] = (counts[`${verb} ${resource}`] ?? 0) + Number(count);
  if (Object.keys(counts).length === 0) throw new Error("the runtime's metrics report no API requests");
  return counts;
};

const countActivity = async (): Promise<Record<string, Counts>> => ({
  reconciles: {
    runtime: await sumSeries('runtime', /^etcd_operator_passes_total\{.*\} (\S+)$/gm),
    crossplane: await countCompositions(),
  },
  'runtime to API server': await countRequests(),
  'runtime to members': JSON.parse(await fetchLocal(FLEET_PORTS.simulator, '/calls')),
});

export const printCounts = (title: string, counts: Counts, before: Counts = {}): void => {
  const grown = Object.entries(counts)
    .map(([name, count]) => ({ name, count: count - (before[name] ?? 0) }))
    .filter(({ count }) => count > 0)
    .toSorted((a, b) => b.count - a.count);
  if (grown.length > 0) console.log(`  ${title}: ${grown.map(({ name, count }) => `${name} ${count}`).join(', ')}`);
};

/** Runs `work` under the CPU profiler, if the settings ask for it. */
export const withProfiles = async <T>({ settings }: Fleet, label: string, work: () => Promise<T>): Promise<T> => {
  const stops: (() => Promise<void>)[] = [];
  for (const name of settings.profiles.includes('cpu') ? (['runtime', 'function'] as const) : [])
    stops.push(
      await startCpuProfile(FLEET_PORTS[name].inspector, join(settings.directory, `${label}-${name}.cpuprofile`)),
    );
  const result = await work();
  for (const stop of stops) await stop();
  return result;
};

/** Stops the runtime afterwards, because a snapshot inflates its memory and may cost it the Lease. */
export const snapshotHeap = async ({ settings, stop }: Fleet, label: string): Promise<void> => {
  if (!settings.profiles.includes('heap')) return;
  await writeHeapSnapshot(FLEET_PORTS.runtime.inspector, join(settings.directory, `${label}-runtime.heapsnapshot`));
  await stop('runtime');
};

/**
 * Measures the mean CPU usage during `work`, and the memory at its end. Returns undefined if the runtime was restarted
 * meanwhile, which resets its counters.
 */
export const measureUsage = async (
  fleet: Fleet,
  label: string,
  work: () => Promise<unknown>,
): Promise<Usage | undefined> => {
  const restarts = fleet.restarts();
  const activity = await countActivity();
  const usage = await withProfiles(fleet, label, async () => {
    const first = await Promise.all(
      COMPONENTS.map(async (name) => ({ name, before: await sampleProcess(fleet, name) })),
    );
    const start = performance.now();
    await work();
    const entries = first.map(async ({ name, before }) => {
      const { cpuSeconds, memoryMiB } = await sampleProcess(fleet, name);
      return [name, { cpuPercent: (100 * (cpuSeconds - before.cpuSeconds)) / secondsFrom(start), memoryMiB }];
    });
    return Object.fromEntries(await Promise.all(entries)) as Usage;
  });
  if (fleet.restarts() > restarts) return undefined;
  for (const [title, counts] of Object.entries(await countActivity())) printCounts(title, counts, activity[title]);
  console.log(`  load average: ${loadavg()[0]?.toFixed(1)}`);
  return usage;
};

/** @throws if the runtime was restarted during the window */
export const measureWindow = async (fleet: Fleet, label: string): Promise<Usage> => {
  const usage = await measureUsage(fleet, label, () => pause(fleet.settings.windowSeconds * 1_000));
  if (usage === undefined) throw new Error(`the runtime has exited during ${label}`);
  return usage;
};

const baselinePath = ({ directory, sources }: Fleet): string => join(directory, `baseline-${basename(sources)}.json`);

/** Stores a figure to compare with, because a kept fleet cannot shrink to measure it again. */
export const saveBaseline = (fleet: Fleet, baseline: object): Promise<void> =>
  writeFile(baselinePath(fleet), JSON.stringify(baseline));

export const loadBaseline = async <T>(fleet: Fleet): Promise<T | undefined> => {
  const file = baselinePath(fleet);
  return existsSync(file) ? JSON.parse(await readFile(file, 'utf8')) : undefined;
};

let measurementsFile: string | undefined;

/** Makes `print` append each figure to this file too. */
export const recordMeasurements = (file: string): void => {
  measurementsFile = file;
};

export const print = (what: string, value: number, unit: string, budget?: number): void => {
  const measurement = { what, value, unit, ...omitUndefined({ budget }) };
  printMeasurement(measurement);
  if (measurementsFile !== undefined) appendFileSync(measurementsFile, `${JSON.stringify(measurement)}\n`);
};

export const printUsage = (title: string, usage: Usage, runtimeGoal?: Usage['runtime']): void => {
  for (const name of COMPONENTS) {
    const goal = name === 'runtime' ? runtimeGoal : undefined;
    print(`${title}: ${name}, share of one CPU`, usage[name].cpuPercent, '%', goal?.cpuPercent);
    print(`${title}: ${name}, memory`, Math.round(usage[name].memoryMiB), 'MiB', goal?.memoryMiB);
  }
};
