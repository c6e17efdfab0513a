/**
 * Measures for how long writes stop during a restore in place and during a move to another namespace. Each run prints
 * what happened to the Pods between the last acknowledged write and the first new one.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { Pod } from 'kubernetes-types/core/v1.js';
import { addressURL, LABELS, PORTS } from '../../api/names.ts';
import { createWatchClient } from '../../runtime/adapters/etcd/watch-client.ts';
import { waitUntilArchived } from '../e2e/support/archive.ts';
import { ensureBucket } from '../e2e/support/bucket.ts';
import { put, type ReadyEndpoints, watchReadyEndpoints } from '../e2e/support/client.ts';
import { SLOW } from '../e2e/support/disaster.ts';
import { condition, edit, etcdCluster, getCluster, ready } from '../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/support/eventually.ts';
import { recordHistory } from '../e2e/support/history.ts';
import { allKinds, type TestNamespace } from '../e2e/support/namespace.ts';
import { restoreOf, takeSnapshot, waitForRestore } from '../e2e/support/snapshots.ts';
import { inPlace, median, RUNS } from './cluster.ts';
import type { Measurement } from './function.ts';

const NAME = 'demo';
const WRITE_EVERY_MS = 20;

const describePod = ({ metadata, spec, status }: Pod): string => {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const running = containers.findLast(({ state }) => state?.running !== undefined)?.name;
  const isReady = status?.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
  const state = running === undefined ? (spec?.nodeName && status?.phase) || 'created' : `runs ${running}`;
  return [state, isReady && 'ready', metadata?.labels?.[LABELS.role], metadata?.deletionTimestamp && 'terminating']
    .filter(Boolean)
    .join(', ');
};

/** Keeps a watch open on every member, as most applications do. A terminating etcd waits for such streams. */
const openWatches = async (endpoints: ReadyEndpoints, signal: AbortSignal): Promise<void> => {
  for (const { ip } of endpoints.members()) {
    const client = createWatchClient({ url: addressURL('http', ip, PORTS.client) });
    const start = await client.currentRevision();
    void client
      .watchAll({ ...start, revision: Number(start.revision) }, () => {}, signal)
      .catch(() => undefined)
      .finally(() => client.close());
  }
};

/** Returns the longest time in seconds for which neither namespace's cluster acknowledged a write. */
const measureOutage = async (namespaces: readonly TestNamespace[], change: () => Promise<unknown>): Promise<number> => {
  await using stack = new AsyncDisposableStack();
  const done = new AbortController();
  stack.defer(() => done.abort());
  const timeline: { readonly at: number; readonly text: string }[] = [];
  const targets: { readonly ns: TestNamespace; readonly endpoints: ReadyEndpoints }[] = [];
  for (const ns of namespaces) {
    const pods = await recordHistory(ns.kube, allKinds.pods, ns, ({ type, object }) => {
      const text = `${object.metadata.name}: ${type === 'DELETED' ? 'gone' : describePod(object)}`;
      if (timeline.every((entry) => entry.text !== text)) timeline.push({ at: performance.now(), text });
    });
    stack.use(pods);
    const endpoints = stack.use(await watchReadyEndpoints(ns, NAME));
    await openWatches(endpoints, done.signal);
    targets.push({ ns, endpoints });
  }
  let last = performance.now();
  let outage = { from: last, to: last };
  const acknowledge = (): void => {
    const now = performance.now();
    if (now - last > outage.to - outage.from) outage = { from: last, to: now };
    last = now;
  };
  let turn = 0;
  // A write that hangs on a member without quorum must not delay the next one.
  const writing = setInterval(() => {
    const open = targets.flatMap(({ ns, endpoints }) => endpoints.members().map((pod) => ({ ns, pod })));
    const { ns, pod } = open[turn++ % open.length] ?? {};
    if (ns !== undefined && pod !== undefined) put(ns, pod, 'bench', String(turn)).then(acknowledge, () => {});
  }, WRITE_EVERY_MS);
  stack.defer(() => clearInterval(writing));
  await change();
  const changedAt = performance.now();
  await eventually('a write succeeds again', async () => last > changedAt || notYet('none has'), SLOW);
  for (const { at, text } of timeline.filter(({ at }) => at > outage.from && at < outage.to))
    console.log(`  ${((at - outage.from) / 1_000).toFixed(1).padStart(5)} s  ${text}`);
  return (outage.to - outage.from) / 1_000;
};

const restoreInPlace = (replicas: number) => async (ns: TestNamespace) => {
  const bucket = await ensureBucket(ns.cluster, ns.namespace);
  await ns.apply(bucket.secret('s3'), etcdCluster(NAME, { replicas }));
  await ready(ns, NAME, SLOW);
  await takeSnapshot(ns, 'before', { s3: bucket.location });
  const clusterID = (await getCluster(ns, NAME)).status?.clusterID ?? '';
  return await measureOutage([ns], async () => {
    await ns.apply(restoreOf('back', clusterID, { snapshotRef: { name: 'before' } }));
    await waitForRestore(ns, 'back', 'Complete');
  });
};

const move = (from: TestNamespace): Promise<number> =>
  inPlace(async (to) => {
    const bucket = await ensureBucket(from.cluster, from.namespace);
    const backup = { schedule: '0 0 1 1 *', continuous: {}, destination: { s3: bucket.location } };
    await from.apply(bucket.secret('s3'), etcdCluster(NAME, { backup }));
    await ready(from, NAME, SLOW);
    await waitUntilArchived(from);
    const source = { s3: { ...bucket.location, key: `${from.namespace}/${NAME}_archive` }, archive: { closed: true } };
    return await measureOutage([from, to], async () => {
      await to.apply(bucket.secret('s3'), etcdCluster(NAME, { backup, bootstrap: { restore: { source } } }));
      await condition(() => getCluster(to, NAME), 'Degraded', { status: 'True', reason: 'ArchiveOpen' }, SLOW);
      // The second commit arrives at any moment of the target's wait.
      await pause(Math.random() * 30_000);
      await edit(from, NAME, { replicas: 0 });
      await ready(to, NAME, SLOW);
    });
  });

const CASES = {
  'restore in place, one member': restoreInPlace(1),
  'restore in place, three members': restoreInPlace(3),
  'move to another namespace': move,
};

export const benchOutages = async (): Promise<Measurement[]> => {
  const results: Measurement[] = [];
  for (const [name, once] of Object.entries(CASES)) {
    const seconds: number[] = [];
    for (let run = 1; run <= RUNS; run += 1) {
      console.log(`${name}, run ${run} of ${RUNS}`);
      seconds.push(await inPlace(once));
      console.log(`  ${seconds.at(-1)?.toFixed(1).padStart(5)} s  the first write`);
    }
    results.push({ what: `writes stop: ${name}`, value: median(seconds), unit: 's' });
  }
  return results;
};
