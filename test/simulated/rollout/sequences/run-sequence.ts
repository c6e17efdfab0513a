/** Plays a sequence of commits and events, and checks what has to be true after any of them. */

import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster, EtcdClusterSpec } from '../../../../api/generated/etcdcluster.gen.ts';
import { ANNOTATIONS, IMAGE_CHECK_ROLE, LABELS, ROLE_VOTER } from '../../../../api/names.ts';
import type { Stored } from '../../../../runtime/ports/kube.ts';
import { INJECT } from '../../../tools/bad-commits/members.ts';
import { type Shape, specBefore } from '../../../tools/bad-commits/table.ts';
import { INSTANT_PLATFORM } from '../../../tools/fakes/fake-platform.ts';
import { type Cluster, startClusterWith } from '../bad-commits/cluster.ts';
import { isHarmed } from '../bad-commits/platform.ts';
import { ACTIONS, type Action, commit, type World } from './actions.ts';
import { type Manifest, MISTAKES } from './edits.ts';

/** An action, its variant, and the seconds until the next one. */
export type Move = readonly [Action, number, number];
export type Sequence = { readonly shape: Shape; readonly version: string; readonly moves: readonly Move[] };

/** After the last action. The slowest verdict is that on a Pod which never responds, after its ten minutes to start. */
const LIMIT_MS = 20 * 60_000;
/** A rollout, its rollback or repetition, and the stand-ins or image checks that it needs. */
const PODS_PER_MEMBER_AND_MOVE = 4;
const MAX_RESTORE_GAP_MS = 120_000;
const MAX_RECONCILES_AT_ONCE = 300;

const FREQUENT: readonly Action[] = ['mistake', 'mistake', 'mistake', 'revert', 'option', 'upgrade', 'losePod'];
/** A canary starts within seconds, and the other members follow it from 30 seconds on. */
const PAUSES = [0, 2, 10, 25, 38, 42, 46, 50, 70, 200];

export const sequences: fc.Arbitrary<Sequence> = fc.record({
  shape: fc.record({ replicas: fc.constantFrom(3, 3, 5, 1), isInMemory: fc.constantFrom(false, false, false, true) }),
  version: fc.constantFrom('3.6.16', '3.5.35'),
  moves: fc.array(
    fc.tuple(
      fc.constantFrom(...FREQUENT, ...(Object.keys(ACTIONS) as Action[])),
      fc.nat(10 * MISTAKES.length),
      fc.constantFrom(...PAUSES),
    ),
    { minLength: 1, maxLength: 7, size: 'max' },
  ),
});

const minorOf = ({ spec }: Pod): number => Number(/:v3\.(\d+)/.exec(spec?.containers[0]?.image ?? '')?.[1]);
const hasPeerTls = ({ metadata }: Pod): boolean =>
  metadata?.annotations?.[ANNOTATIONS.config]?.includes('peer-transport-security') === true;

/**
 * Only the spec can bring a lost Pod back once the platform has turned against the current revision, or its record was
 * deleted with the EtcdQuorum during a rollout. A mistake in the spec then leaves no revision that works.
 */
const hasNoWayBack = ({ cluster, hasLostRecord }: World): boolean =>
  hasLostRecord || Object.keys(cluster.platform).length > 0;

/** Collects the violations that show in the Pods as they come and go. */
const watchPods = (world: World): { readonly problems: Set<string>; created: number } => {
  const { cluster } = world;
  const seen = { problems: new Set<string>(), created: 0 };
  const servedWithTls = new Set<string>();
  let migratedTo = 0;
  cluster.harness.store.onChange(({ type, object }) => {
    if (object.kind !== 'Pod' || type === 'DELETED') return;
    const pod = object as Pod;
    const { name = '', labels = {}, annotations = {} } = pod.metadata ?? {};
    if (type === 'ADDED') seen.created += 1;
    if (labels[LABELS.role] === IMAGE_CHECK_ROLE || annotations[ANNOTATIONS.config] === undefined) return;
    if (type === 'ADDED' && servedWithTls.has(name) && !hasPeerTls(pod))
      seen.problems.add('a member returns to plaintext');
    if (type === 'ADDED' && minorOf(pod) < migratedTo)
      seen.problems.add('a member returns to a version that cannot read its data');
    if (labels[LABELS.role] === ROLE_VOTER && hasPeerTls(pod)) servedWithTls.add(name);
    if (cluster.isWhole()) migratedTo = Math.max(migratedTo, Math.min(...cluster.memberPods().map(minorOf)));
    // An annotation that has passed in place harms every Pod that is lost before the first of them has failed.
    const harmed = cluster
      .memberPods()
      .filter((other) => isHarmed(other) && !other.metadata.deletionTimestamp && !other.metadata.annotations?.[INJECT]);
    if (harmed.length > 1 && !hasNoWayBack(world)) seen.problems.add('a mistake harms two members at once');
  });
  return seen;
};

/** The parts of the spec that this Pod does not have. */
const missingFrom = (pod: Pod, { version, options, resources, podMetadata, tls }: EtcdClusterSpec): string[] => {
  const { labels, annotations } = pod.metadata ?? {};
  const [etcd] = pod.spec?.containers ?? [];
  const count = options?.snapshotCount;
  const has = {
    version: etcd?.image?.includes(`:v${version}`),
    options: count === undefined || annotations?.[ANNOTATIONS.config]?.includes(`snapshot-count: ${count}`),
    resources: resources?.requests?.cpu === undefined || etcd?.resources?.requests?.cpu === resources.requests.cpu,
    podMetadata: labels?.team === podMetadata?.labels?.team,
    tls: tls === undefined || hasPeerTls(pod),
  };
  return Object.entries(has).flatMap(([field, isThere]) => (isThere ? [] : field));
};

/** `kubectl wait` and Flux pass a commit as soon as its generation is Ready for a moment. */
const watchReadiness = ({ cluster }: World, problems: Set<string>): void => {
  let passed = cluster.harness.etcdCluster?.metadata.generation;
  cluster.harness.store.onChange(({ object }) => {
    if (object.kind !== 'EtcdCluster') return;
    const { metadata, spec, status } = object as unknown as Stored<EtcdCluster>;
    const ready = status?.conditions?.find(({ type }) => type === 'Ready');
    if (ready?.status !== 'True' || ready.observedGeneration !== metadata.generation || passed === metadata.generation)
      return;
    passed = metadata.generation;
    const pods = cluster.memberPods().filter((pod) => pod.metadata.deletionTimestamp === undefined);
    const missing = [
      ...pods.flatMap((pod) => missingFrom(pod, spec)),
      ...(pods.length > (spec.replicas ?? 3) ? ['replicas'] : []),
    ];
    for (const field of missing) problems.add(`a generation is Ready before spec.${field} has taken effect`);
  });
};

/** Stops a controller that reconciles without a pause, because time would never advance. */
const watchForLoops = ({ harness }: Cluster, problems: Set<string>): void =>
  harness.intercept((_, proceed) => {
    const [from, to] = [-MAX_RECONCILES_AT_ONCE, -1].map((at) =>
      Number.parseInt(harness.reconcileLog.at(at) ?? '', 10),
    );
    if (from === to && !Number.isNaN(from)) {
      problems.add(`the controller loops: ${harness.reconcileLog.at(-1)}`);
      harness.crashFor(Number.MAX_SAFE_INTEGER);
    }
    return proceed();
  });

const endFaults = (world: World): void => {
  const { crossplane, kubelet } = world.cluster.harness;
  crossplane.start();
  if (world.lostNode !== undefined) kubelet.restoreNode(world.lostNode);
  commit(world, { ...world.manifest, isPaused: false });
};

const servesDespiteMistake = async (world: World): Promise<void> => {
  const { cluster, manifest } = world;
  // The API server may have refused the commit that ends a pause, because of its mistake.
  const isPaused = cluster.harness.etcdCluster?.spec.replicas === 0;
  if (manifest.mistake === undefined || isPaused || hasNoWayBack(world)) return;
  await cluster.run(20_000);
  const isReported = (): boolean => cluster.condition('Stalled')?.status === 'True' || cluster.isSettled();
  // The stand-in of an in-memory rollout stays for as long as the rollout is held back.
  const serve = (): boolean =>
    cluster.isWhole() || (cluster.harness.quorum?.status?.readyMembers ?? 0) > cluster.harness.size;
  const isCalm = (): boolean => serve() && !cluster.memberPods().some(isHarmed) && isReported();
  await cluster.until(isCalm, 'all members serve, and the mistake is reported', LIMIT_MS);
};

const lastSteps = ({ harness }: Cluster): string[] =>
  harness.reconcileLog.filter((line) => !line.includes(': idle ')).slice(-30);

export const firstManifest = ({ shape: { replicas, isInMemory }, version }: Sequence): Manifest => ({
  // The only member of an in-memory cluster is never restarted.
  good: { ...specBefore('plain', { isInMemory, replicas: isInMemory ? Math.max(3, replicas) : replicas }), version },
  isInMemory,
});

export const runSequence = async (sequence: Sequence): Promise<void> => {
  const { moves } = sequence;
  const manifest = firstManifest(sequence);
  const cluster = await startClusterWith(manifest.good, () => undefined);
  const { harness } = cluster;
  const world: World = {
    cluster,
    manifest,
    lostNode: undefined,
    hasLostRecord: false,
  };
  // Without a delay, no commit could arrive while a member restarts.
  harness.slowDown({ ...INSTANT_PLATFORM, attachMs: 4_000 });
  const pods = watchPods(world);
  watchForLoops(cluster, pods.problems);
  watchReadiness(world, pods.problems);
  try {
    for (const [action, variant, seconds] of moves) {
      ACTIONS[action](world, variant);
      await harness.advance(0);
      await cluster.run(seconds * 1_000);
    }
    endFaults(world);
    await servesDespiteMistake(world);
    // A restore stops all members for some seconds. Only a mistake that it gives to its member makes that minutes.
    const isOnlyRestore =
      moves.every(([action]) => action === 'restore' || action === 'mistake') && manifest.good.replicas !== 1;
    if (isOnlyRestore) assert.ok(cluster.takeLongestGapMs() <= MAX_RESTORE_GAP_MS, 'writes stop for minutes');
    ACTIONS.revert(world, 0);
    await cluster.until(cluster.isSettled, 'the cluster is Ready with a good spec', LIMIT_MS);
    assert.ok(pods.created <= (moves.length + 1) * 5 * PODS_PER_MEMBER_AND_MOVE, `${pods.created} Pods were created`);
    assert.deepEqual([...pods.problems, ...harness.violations], []);
  } catch (error) {
    if (error instanceof Error)
      error.message = [...pods.problems, error.message, 'Last steps:', ...lastSteps(cluster)].join('\n');
    throw error;
  } finally {
    harness.close();
  }
};

/** Throws with the shortest failing sequence that fast-check finds. */
export const checkSequences = (seed: number, numRuns: number): Promise<void> =>
  fc.assert(
    fc.property(sequences, (sequence) => runSequence(sequence)),
    {
      seed,
      numRuns,
      noDefaultPlugins: true,
      plugins: [fc.unbiased(), fc.defaultReporter({ includeErrorInReport: true })],
    },
  );
