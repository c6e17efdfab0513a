/** Measures healthy clusters: their steady state, kubectl commands, a restart of the runtime and the loss of a zone. */
import { setTimeout as pause } from 'node:timers/promises';
import { buildDirectory, builds } from '../../../scripts/lib/builds.ts';
import { openTerminal, readCommands, secondsFor } from '../commands.ts';
import { type Fleet, startRuntime } from './context.ts';
import { COMPONENTS, FLEET_PORTS, fetchLocal, kubeconfigPath } from './layout.ts';
import { isWhole, MEMBERS, populate } from './populate.ts';
import {
  countCompositions,
  countRequests,
  loadBaseline,
  measureUsage,
  measureWindow,
  print,
  printCounts,
  printUsage,
  sampleProcess,
  saveBaseline,
  snapshotHeap,
  sum,
  type Usage,
  waitUntilCalm,
  withProfiles,
} from './usage.ts';
import { secondsFrom } from './wait.ts';

const RUNTIME_GOAL: Usage['runtime'] = { cpuPercent: 15, memoryMiB: 400 };
const RESTART_GOAL_SECONDS = 60;
/** The longest time for which writes are counted after a restart, and for which a reported outage is measured. */
const AFTERMATH_SECONDS = 60;

const waitAftermath = async ({ settings, check }: Fleet): Promise<void> => {
  await pause(Math.min(AFTERMATH_SECONDS, settings.windowSeconds) * 1_000);
  await check();
};

const command = (path: string): Promise<string> => fetchLocal(FLEET_PORTS.simulator, path, 'POST');

const isWrite = (request: string): boolean => !/^(get|list|watch) | (leases|etcdpolicies)/.test(request);

const waitUntilChecked = (fleet: Fleet, size: number): Promise<void> =>
  fleet.waitFor('checked clusters', size, async () => Number(await fetchLocal(FLEET_PORTS.simulator, '/checked')));

const startWarmRuntime = async (fleet: Fleet, size: number): Promise<void> => {
  await fleet.stop('runtime');
  await command('/forget-checks');
  await startRuntime(fleet);
  await waitUntilChecked(fleet, size);
};

const measureSteadyState = async (fleet: Fleet, size: number): Promise<void> => {
  await startWarmRuntime(fleet, size);
  await waitUntilCalm(fleet, size);
  const usage = await measureWindow(fleet, `steady-${size}`);
  printUsage(`${size} settled`, usage, RUNTIME_GOAL);
  const base = await loadBaseline<Usage['runtime'] & { size: number }>(fleet);
  if (base === undefined || base.size === size) await saveBaseline(fleet, { size, ...usage.runtime });
  else {
    const title = `${size} against ${base.size} settled: runtime`;
    print(`${title} CPU`, usage.runtime.cpuPercent / base.cpuPercent, 'times', size / base.size);
    print(`${title} memory`, usage.runtime.memoryMiB / base.memoryMiB, 'times', size / base.size);
  }
  await snapshotHeap(fleet, `steady-${size}`);
};

/** The cluster is one of those with TLS and a backup. */
const measureCommands = async (fleet: Fleet, size: number): Promise<void> => {
  const [namespace, name] = ['fleet-0', 'etcd1'];
  await startWarmRuntime(fleet, size);
  await waitUntilCalm(fleet, size);
  const env = {
    KUBECONFIG: kubeconfigPath(fleet.directory),
    HOME: fleet.directory,
    PATH: buildDirectory(builds.kubernetes),
  };
  await using terminal = await openTerminal(env, namespace);
  const record = (what: string, seconds: number): void => print(`${size} settled: ${what}`, seconds, 's');
  for (const line of readCommands(name)) record(line, await terminal.timeRead(line));
  const scale = async (replicas: number): Promise<void> => {
    await terminal.kubectl(`scale etcdcluster ${name} --replicas=${replicas}`);
    await terminal.kubectl(`wait etcdcluster ${name} --for=jsonpath={.status.readyMembers}=${replicas} --timeout=10m`);
  };
  const follower = (): string =>
    `${name}-${fleet.clusters.get(namespace, name)?.status?.leader === `${name}-0` ? 1 : 0}`;
  const operations = {
    lead: () => terminal.kubectl(`etcd lead ${follower()}`),
    replace: () => terminal.kubectl(`etcd replace ${follower()} --yes`),
    scaling: () => scale(MEMBERS + 1).then(() => scale(MEMBERS)),
    defrag: () => terminal.kubectl(`etcd defrag ${name} --all`),
    'snapshot take': () => terminal.kubectl(`etcd snapshot take ${name}`),
  };
  for (const [what, run] of Object.entries(operations)) record(what, await secondsFor(run));
};

const measureRestart = async (fleet: Fleet, size: number): Promise<void> => {
  const title = `${size} after a restart`;
  await fleet.stop('runtime');
  await command('/forget-checks');
  const restarts = fleet.restarts();
  const start = performance.now();
  await startRuntime(fleet);
  print(`${title}: runtime ready`, secondsFrom(start), 's');
  await withProfiles(fleet, `restart-${size}`, async () => {
    await waitUntilChecked(fleet, size);
    print(`${title}: every cluster checked`, secondsFrom(start), 's', RESTART_GOAL_SECONDS);
    print(`${title}: runtime, CPU time until then`, (await sampleProcess(fleet, 'runtime')).cpuSeconds, 's');
  });
  await waitAftermath(fleet);
  print(`${title}: further restarts of the runtime`, fleet.restarts() - restarts, '', 0);
  const writes = Object.entries(await countRequests()).filter(([request]) => isWrite(request));
  print(`${title}: writes to settled clusters`, sum(writes.map(([, count]) => count)), '', 0);
  printCounts('writes', Object.fromEntries(writes));
  const { peakMiB } = await sampleProcess(fleet, 'runtime');
  print(`${title}: runtime, peak memory`, Math.round(peakMiB), 'MiB');
};

/** What the fleet has done so far. Unlike times, these depend little on what else the machine does. */
const countWork = async (fleet: Fleet) => ({
  compositions: await countCompositions(),
  restarts: fleet.restarts(),
  writes: sum(Object.entries(await countRequests()).map(([request, count]) => (isWrite(request) ? count : 0))),
  cpuSeconds: sum(await Promise.all(COMPONENTS.map(async (name) => (await sampleProcess(fleet, name)).cpuSeconds))),
});

const measureZoneLoss = async (fleet: Fleet, size: number): Promise<void> => {
  const timeChange = async (path: string, title: string, state: string, matches: typeof isWhole): Promise<void> => {
    const before = await countWork(fleet);
    const start = performance.now();
    await command(path);
    for (const cache of [fleet.quorums, fleet.clusters]) {
      const what = `all ${cache.resource.kind}s ${state}`;
      await fleet.waitFor(what, size, () => cache.list().filter(matches).length);
      print(`${title}: ${what}`, secondsFrom(start), 's');
    }
    const after = await countWork(fleet);
    print(`${title}: compositions until then`, after.compositions - before.compositions, '');
    print(`${title}: restarts of the runtime until then`, after.restarts - before.restarts, '');
    if (after.restarts > before.restarts) return;
    print(`${title}: runtime's writes until then`, after.writes - before.writes, '');
    print(`${title}: CPU time of all three until then`, after.cpuSeconds - before.cpuSeconds, 's');
  };
  await startWarmRuntime(fleet, size);
  await waitUntilCalm(fleet, size);
  const lost = `${size} lose a zone`;
  const usage = await measureUsage(fleet, `zone-${size}`, async () => {
    await timeChange('/lose-zone', lost, 'report it', (object) => object?.status?.readyMembers === MEMBERS - 1);
    await waitAftermath(fleet);
  });
  if (usage !== undefined) printUsage(lost, usage);
  await measureUsage(fleet, `zone-back-${size}`, () =>
    timeChange('/restore-zone', `${size} regain the zone`, 'whole', isWhole),
  );
};

export const measureSettledFleet = async (fleet: Fleet, size: number): Promise<void> => {
  const { parts } = fleet.settings;
  // An interrupted run may have left a kept fleet without the zone.
  await command('/restore-zone');
  if (fleet.clusters.list().length > size) {
    console.log(`  skipping ${size} clusters, because the kept fleet is larger; ratios use the earlier figures`);
    return;
  }
  await populate(fleet, 'fleet', size);
  if (parts.includes('steady')) await measureSteadyState(fleet, size);
  if (parts.includes('commands')) await measureCommands(fleet, size);
  if (parts.includes('restart')) await measureRestart(fleet, size);
  if (parts.includes('zone')) await measureZoneLoss(fleet, size);
};
