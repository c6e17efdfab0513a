/** A cluster in the harness that a client writes to, and to which a user applies manifests. */
import assert from 'node:assert/strict';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { ConditionType } from '../../../../api/conditions.ts';
import { IMAGE_CHECK_ROLE, LABELS, PLACEHOLDER_ROLE, ROLE_VOTER, SEED_ROLE } from '../../../../api/names.ts';
import { findCondition } from '../../../../functions/composing/conditions.ts';
import type { StoreLocation } from '../../../../runtime/core/store/location.ts';
import { locationName, readLocation } from '../../../../runtime/core/store/stores.ts';
import type { Stored } from '../../../../runtime/ports/kube.ts';
import { CLUSTERS, type ClusterName } from '../../../tools/bad-commits/clusters.ts';
import type { Patch } from '../../../tools/bad-commits/row.ts';
import { mergePatchBetween, type Shape, specBefore } from '../../../tools/bad-commits/table.ts';
import { createHarness, type Harness } from '../../support/harness.ts';
import { startCertManager } from './certificates.ts';
import { type PlatformChanges, startPlatform } from './platform.ts';
import { type Schedules, startSchedules } from './schedules.ts';
import { refusalOf } from './validation.ts';

/** The time between two writes. The second applies while nothing happens to the members, which saves CPU time. */
const STEP_MS = 5_000;
const QUIET_STEP_MS = 30_000;
/** etcd's file is never smaller than this. */
const BALLAST = 'x'.repeat(20_000);

export type Cluster = {
  readonly harness: Harness;
  readonly schedules: Schedules;
  readonly platform: PlatformChanges;
  readonly original: Patch;
  /** Applies this spec, and returns the API server's refusal if there is one. */
  apply(spec: Patch): string;
  /** Lets time pass, while the client writes. */
  run(ms: number): Promise<void>;
  until(goal: () => boolean, what: string, limitMs?: number): Promise<void>;
  /** The longest time for which writes have failed since the last call. */
  takeLongestGapMs(): number;
  condition(type: ConditionType): ReturnType<typeof findCondition>;
  memberPods(): readonly Stored<Pod>[];
  /** Whether the cluster has all its members, and each of them serves. */
  isWhole(): boolean;
  /** Whether the members match the spec. */
  isReady(): boolean;
  /** Whether everything else does too. */
  isSettled(): boolean;
};

const isServing = ({ metadata, status }: Stored<Pod>): boolean =>
  metadata.labels?.[LABELS.role] === ROLE_VOTER &&
  metadata.deletionTimestamp === undefined &&
  status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;

/** Puts a snapshot where the spec's `bootstrap` looks for it. */
const storeSource = ({ etcd }: Harness, name: ClusterName): void => {
  const spec = CLUSTERS[name];
  const source = 'bootstrap' in spec ? spec.bootstrap?.restore?.source : undefined;
  if (source === undefined) return;
  const [origin] = etcd.bootstrap(1);
  etcd.copyDisk(origin?.name ?? '', locationName(readLocation(source) as StoreLocation));
};

export const startCluster = (name: ClusterName, shape: Shape): Promise<Cluster> =>
  startClusterWith(specBefore(name, shape), (harness) => storeSource(harness, name));

/** `prepare` runs before the EtcdCluster is applied. */
export const startClusterWith = async (original: Patch, prepare: (harness: Harness) => void): Promise<Cluster> => {
  const cluster = createCluster(original);
  prepare(cluster.harness);
  cluster.harness.apply(original);
  await cluster.until(cluster.isSettled, 'the new cluster is ready');
  await cluster.harness.put('ballast', BALLAST);
  await cluster.run(QUIET_STEP_MS);
  return cluster;
};

/** The platform for a cluster with this spec, which the caller has yet to apply. */
export const createCluster = (original: Patch): Cluster => {
  const harness = createHarness();
  const platform: PlatformChanges = {};
  const runPlatform = startPlatform(harness, platform);
  const runCertManager = startCertManager(harness);
  const schedules = startSchedules(harness);
  let applied = original;
  let written: string | undefined;
  let writtenTo: string | undefined;
  let failingSince: number | undefined;
  let longestGapMs = 0;

  const memberPods = () =>
    harness.pods.filter(
      ({ metadata: { labels = {} } }) =>
        labels[LABELS.member] !== undefined &&
        ![IMAGE_CHECK_ROLE, PLACEHOLDER_ROLE, SEED_ROLE].includes(labels[LABELS.role] ?? ''),
    );

  /** Like a client of the Service, which reaches only members that serve. */
  const write = async (): Promise<void> => {
    const { etcd, kubelet, clock } = harness;
    failingSince ??= clock.elapsed();
    longestGapMs = Math.max(longestGapMs, clock.elapsed() - failingSince);
    const pod = memberPods().find(isServing);
    if (pod === undefined) return;
    const url = kubelet.clientURL(pod.metadata.name);
    const password = etcd.rootPassword(url);
    const none = new Uint8Array();
    const client = etcd.clients.dial({
      url,
      ...(url.startsWith('https:') && { tls: { ca: none, certificate: none, key: none } }),
      ...(password !== undefined && { auth: { username: 'root', password } }),
    });
    const read = await client.get('written').catch(() => 'failed' as const);
    if (read === 'failed') return;
    const { clusterId } = await client.status();
    // Only a restore changes the cluster's ID.
    if (harness.restores.length === 0 || clusterId === writtenTo)
      assert.equal(read && Buffer.from(read.value).toString(), written, 'the last acknowledged write is intact');
    if ((await client.put('written', String(clock.elapsed())).catch(() => 'failed')) === 'failed') return;
    [written, writtenTo, failingSince] = [String(clock.elapsed()), clusterId, undefined];
  };

  const step = async (limitMs = QUIET_STEP_MS): Promise<void> => {
    runPlatform();
    runCertManager();
    await schedules.work();
    await harness.advance(0);
    const isQuiet = isWhole() && condition('Progressing')?.status === 'False';
    await harness.advance(Math.min(limitMs, isQuiet ? QUIET_STEP_MS : STEP_MS));
    await write();
  };

  const condition: Cluster['condition'] = (type) => findCondition(harness.etcdCluster, type);
  const isWhole = () =>
    harness.quorum?.status?.operation === undefined &&
    memberPods().length === harness.size &&
    memberPods().every(isServing);

  const cluster: Cluster = {
    harness,
    schedules,
    platform,
    original,
    apply: (spec) => {
      const refusal = refusalOf(harness.etcdCluster, spec);
      if (refusal !== '') return refusal;
      harness.edit(mergePatchBetween(applied, spec));
      applied = spec;
      return '';
    },
    run: async (ms) => {
      const end = harness.clock.elapsed() + ms;
      while (harness.clock.elapsed() < end) await step(end - harness.clock.elapsed());
    },
    until: async (goal, what, limitMs = 900_000) => {
      const deadline = harness.clock.elapsed() + limitMs;
      do await step();
      while (!goal() && harness.clock.elapsed() < deadline);
      if (goal()) return;
      const conditions = (harness.etcdCluster?.status?.conditions ?? []).map(
        ({ type, status, reason, message = '' }) => `${type}=${status} ${reason} ${message}`,
      );
      assert.fail([`timed out waiting until ${what}`, ...conditions, ...harness.reconcileLog.slice(-2)].join('\n'));
    },
    takeLongestGapMs: () => {
      const gapMs = longestGapMs;
      [longestGapMs, failingSince] = [0, undefined];
      return gapMs;
    },
    condition,
    memberPods,
    isWhole,
    isReady: () =>
      harness.etcdCluster?.status?.observedGeneration === harness.etcdCluster?.metadata.generation &&
      condition('Ready')?.status === 'True',
    isSettled: () =>
      cluster.isReady() &&
      condition('Accepted')?.status === 'True' &&
      ['Stalled', 'Progressing'].every((type) => condition(type as ConditionType)?.status === 'False') &&
      (applied.backup === undefined || condition('BackupHealthy')?.status === 'True') &&
      isWhole(),
  };
  return cluster;
};
