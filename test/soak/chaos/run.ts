/** One chaos run, from creating the cluster to the verdict. See docs/development/chaos-soak.md. */
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import {
  allKinds,
  createNamespace,
  dumpState,
  type TestNamespace,
  waitForNamespaceDeletion,
} from '../../e2e/support/namespace.ts';
import { connect, namedKubeconfig } from '../../tools/cluster/cluster.ts';
import { localFaults } from '../../tools/cluster/faults.ts';
import { installOperator } from '../../tools/cluster/install.ts';
import { nodeNames, provisioner } from '../../tools/cluster/layout.ts';
import { root } from '../../tools/runner/suites.ts';
import { CROSSPLANE_NAMESPACE, createActions, storageClassNames } from './actions.ts';
import { analyzeDirectory } from './analyze.ts';
import { startClients } from './clients.ts';
import { readMemberData, STABLE_MS, testSnapshots, waitUntilWhole } from './final-state.ts';
import { describeError, performActions } from './injector.ts';
import { append, now, readRecords } from './journal.ts';
import { copyPodLogs, recordRuntimeExits } from './pod-logs.ts';
import { FIRST_REVISION, type RunInfo, type RunOptions } from './records.ts';
import { describeAction } from './report.ts';
import { startSampler } from './sampler.ts';
import { chooseProfile, planActions } from './schedule.ts';
import { createSubject } from './subject.ts';

const MAX_ACTION_DELAY_MS = 30_000;

const waitForWatches = (directory: string, revision: number): Promise<void> =>
  eventually(`all watches have reached revision ${revision}`, () => {
    for (const node of nodeNames) {
      const last = readRecords(directory, `watch-${node}`).at(-1)?.revision;
      if (last === undefined || last < revision) notYet(`the one on ${node} is at ${last}`);
    }
  });

const record = async (
  ns: TestNamespace,
  options: RunOptions,
  directory: string,
  signal: AbortSignal,
): Promise<RunInfo> => {
  const errors: string[] = [];
  const onError = (error: unknown): void => void errors.push(describeError(error));
  const interrupted = once(signal, 'abort');
  const interruptible = <T>(work: Promise<T>): Promise<T> =>
    Promise.race([work, interrupted.then(() => Promise.reject(new Error('the run was interrupted')))]);

  using _logs = copyPodLogs([ns.namespace, systemNamespace, CROSSPLANE_NAMESPACE], directory);
  await using _exits = await recordRuntimeExits(ns.kube, directory);
  const subject = await interruptible(createSubject(ns, chooseProfile(options.seed)));
  await using sampler = await startSampler(subject, directory);
  const settings = { ...options, directory, ip: subject.ip, tls: subject.tls, clusterId: subject.clusterId };
  await using clients = await startClients({ ...settings, watchOnly: false }, onError);
  await interruptible(waitForWatches(directory, FIRST_REVISION));

  const from = now();
  const wallOffset = Date.now() - from;
  const actions = createActions(subject, sampler, clients);
  const timeUp = AbortSignal.timeout(options.minutes * 60_000);
  await performActions(planActions(options.seed, options.minutes), {
    prepare: (action) => actions[action.kind](action),
    onRecord: (action) => {
      append(directory, 'faults', action);
      console.log(describeAction(action, from));
    },
    onError,
    maxDelayMs: MAX_ACTION_DELAY_MS,
    signal: AbortSignal.any([signal, timeUp]),
  });

  console.log('all faults are undone; waiting for a whole cluster');
  const healed = now();
  const recoveryMs = await interruptible(waitUntilWhole(subject, sampler)).then(
    () => now() - healed - STABLE_MS,
    (error) => void onError(error),
  );
  const to = now();
  await Promise.all(nodeNames.map(clients.stop));
  try {
    signal.throwIfAborted();
    const data = await interruptible(readMemberData(subject));
    for (const member of data) append(directory, 'data', member);
    await using _watches = await startClients({ ...settings, watchOnly: true }, onError);
    await interruptible(waitForWatches(directory, Math.max(...data.map(({ revision }) => revision))));
    console.log('testing the snapshots');
    for (const snapshot of await interruptible(testSnapshots(subject))) append(directory, 'snapshots', snapshot);
  } catch (error) {
    onError(error);
  }
  return { ...options, namespace: ns.namespace, from, to, wallOffset, recoveryMs, errors };
};

/** @throws if the run fails, or if `KUBECONFIG` names another cluster than the local one */
export const runChaos = async (options: RunOptions, env: NodeJS.ProcessEnv = process.env): Promise<void> => {
  if (namedKubeconfig(env) !== undefined) {
    throw new Error('the chaos soak breaks nodes and runs only on the local test cluster; unset KUBECONFIG');
  }
  if (options.minutes < 1) throw new Error('the chaos soak needs at least one minute');
  await ensureBuilds([builds.linearizable]);
  await installOperator(await connect({ addons: ['s3'] }));
  const ns = await createNamespace('chaos');
  const directory = join(
    root,
    'build/chaos',
    `${new Date().toISOString().slice(0, 19).replaceAll(':', '')}-seed-${options.seed}`,
  );
  await mkdir(directory, { recursive: true });
  console.log(`recording namespace ${ns.namespace} in ${directory}`);

  const interruption = new AbortController();
  const interrupt = (): void => interruption.abort();
  process.on('SIGINT', interrupt).on('SIGTERM', interrupt);
  const classes = storageClassNames(ns.namespace);
  try {
    for (const name of classes) {
      await ns.kube.create(allKinds.storageclasses, {
        metadata: { name },
        provisioner,
        volumeBindingMode: 'WaitForFirstConsumer',
      });
    }
    append(directory, 'run', await record(ns, options, directory, interruption.signal));
  } finally {
    await localFaults.healAll();
    await writeFile(join(directory, 'final-state.txt'), await dumpState(ns));
    await ns.kube.delete({ resource: allKinds.namespaces, name: ns.namespace });
    for (const name of classes) await ns.kube.delete({ resource: allKinds.storageclasses, name });
    process.off('SIGINT', interrupt).off('SIGTERM', interrupt);
  }
  const failures = await analyzeDirectory(directory);
  // The waits that were interrupted would keep polling until their deadlines.
  if (interruption.signal.aborted) process.exit(1);
  if (failures.length > 0) throw new Error(`${failures[0]}; see ${join(directory, 'report.txt')}`);
  await waitForNamespaceDeletion(ns, 300_000);
};
