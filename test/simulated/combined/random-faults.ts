/**
 * Injects seeded random faults: reordered events, API server and etcd errors, delayed watches, controller crashes and
 * repeated scaling. Once the faults stop, the cluster must converge to the same state as without them.
 */
import assert from 'node:assert/strict';
import { EtcdError, type EtcdErrorReason } from '../../../runtime/ports/etcd.ts';
import { KubeError, type KubeErrorReason, resources } from '../../../runtime/ports/kube.ts';
import type { Cases } from '../../tools/cases.ts';
import { randomFrom } from '../../tools/random.ts';
import { assertInvariants, captureFinalState, type FinalState } from '../support/final-state.ts';
import { createHarness, type Harness, type Interceptor } from '../support/harness.ts';

const kubeErrors: readonly KubeErrorReason[] = ['Unavailable', 'Timeout', 'TooManyRequests', 'Conflict', 'Malformed'];
const etcdErrors: readonly EtcdErrorReason[] = ['Timeout', 'ServerTimeout', 'LeaderChanged', 'Unavailable'];

/** Fails this fraction of all calls. Half of the failed calls still take effect. */
const failRandomly =
  (random: () => number, fraction: number): Interceptor =>
  async (call, proceed) => {
    if (random() > fraction) return proceed();
    const lost = random() < 0.5;
    if (lost) await proceed();
    const one = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
    const what = `${call.what}: injected failure${lost ? ' after the call took effect' : ''}`;
    if (call.what.includes(' ')) throw new KubeError(lost ? 'Timeout' : one(kubeErrors), what);
    throw new EtcdError({
      reason: lost ? 'Timeout' : one(etcdErrors),
      operation: call.what,
      url: '',
      detail: what,
      mayHaveHappened: lost,
    });
  };

const oneOf = <T>(random: () => number, from: readonly T[]): T | undefined => from[Math.floor(random() * from.length)];

/** Injects one random fault, but never destroys the data of more members than the cluster can tolerate. */
const injectRandomFault = (
  harness: Harness,
  random: () => number,
  sizes: readonly number[],
  onVolumes: boolean,
): void => {
  const choice = random();
  if (choice < 0.25) harness.crash();
  else if (choice < 0.3) harness.crashFor(20_000);
  else if (choice < 0.45) harness.server.expireWatches();
  else if (choice < 0.55) harness.edit({ replicas: oneOf(random, sizes) ?? 3 });
  else {
    const pod = oneOf(random, harness.pods);
    const running = pod?.spec?.nodeName !== undefined && pod.metadata.deletionTimestamp === undefined;
    if (!running || !onVolumes) return;
    if (choice < 0.7) harness.remove(resources.pods, pod.metadata.name);
    else if (choice < 0.8 && pod.status?.phase === 'Running') harness.kubelet.evict(pod.metadata.name);
    else harness.kubelet.kill(pod.metadata.name);
  }
};

const runWithFaults = async (seed: number, spec: Record<string, unknown>, onVolumes: boolean): Promise<Harness> => {
  const random = randomFrom(seed);
  const harness = createHarness();
  harness.apply(spec);
  harness.intercept(failRandomly(random, 0.1));
  let written = false;
  for (let iteration = 0; iteration < 600; iteration += 1) {
    await harness.randomStep(random);
    if (random() < 0.01) harness.server.hold();
    if (random() < 0.05) harness.server.release();
    const bootstrapped = harness.quorum?.status?.clusterID !== undefined && harness.quorum.status.phase === 'Running';
    if (bootstrapped && !written) {
      await harness.put('canary', String(seed)).then(
        () => {
          written = true;
        },
        () => {},
      );
    }
    if (written && random() < 0.04) injectRandomFault(harness, random, [1, 2, 3, 4, 5], onVolumes);
  }
  harness.server.release();
  harness.intercept(undefined);
  harness.edit({ replicas: 3 });
  await harness.settled();
  if (written) assert.equal(await harness.read('canary'), String(seed), 'an acknowledged write was lost');
  harness.close();
  assertInvariants(harness);
  return harness;
};

const storages = {
  'on volumes': { spec: {}, onVolumes: true },
  'in memory': { spec: { storage: { medium: 'Memory', size: '64Mi' } }, onVolumes: false },
} as const;

export type StorageKind = keyof typeof storages;
export const STORAGE_KINDS = Object.keys(storages) as readonly StorageKind[];

const baselines = new Map<StorageKind, FinalState>();

/** The final state of a run without faults. */
const baselineState = async (storage: StorageKind): Promise<FinalState> => {
  const known = baselines.get(storage);
  if (known !== undefined) return known;
  const harness = createHarness();
  harness.apply(storages[storage].spec);
  await harness.settled();
  harness.close();
  const finalState = await captureFinalState(harness);
  baselines.set(storage, finalState);
  return finalState;
};

/** Rejects if the final state differs from that of a run without faults. */
export const checkRandomFaults = async (storage: StorageKind, seed: number): Promise<void> => {
  const { spec, onVolumes } = storages[storage];
  assert.deepEqual(await captureFinalState(await runWithFaults(seed, spec, onVolumes)), await baselineState(storage));
};

/** `npm run soak -- days` runs further seeds. */
export const cases: Cases = new Map(
  STORAGE_KINDS.flatMap((storage) =>
    [1, 2, 3].map((seed) => [`${storage}, seed ${seed}`, () => checkRandomFaults(storage, seed)] as const),
  ),
);
