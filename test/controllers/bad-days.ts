/**
 * Injects seeded random faults: reordered events, API server and etcd errors, delayed watches, controller crashes and
 * repeated scaling. Once the faults stop, the cluster must converge to the same state as without them.
 */
import assert from 'node:assert/strict';
import { EtcdError, type EtcdErrorReason } from '../../runtime/ports/etcd.ts';
import { KubeError, type KubeErrorReason, resources } from '../../runtime/ports/kube.ts';
import type { Cases } from '../apart.ts';
import { randomFrom } from '../random.ts';
import { assertSound, type Ending, endingOf } from './ending.ts';
import { type Between, openStage, type Stage } from './stage.ts';

const kubeFaults: readonly KubeErrorReason[] = ['Unavailable', 'Timeout', 'TooManyRequests', 'Conflict', 'Malformed'];
const etcdFaults: readonly EtcdErrorReason[] = ['Timeout', 'ServerTimeout', 'LeaderChanged', 'Unavailable'];

/** Fails this fraction of all calls. Half of the failed calls still take effect. */
const failing =
  (random: () => number, share: number): Between =>
  async (call, happen) => {
    if (random() > share) return happen();
    const lost = random() < 0.5;
    if (lost) await happen();
    const one = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
    const what = `${call.what}: injected failure${lost ? ' after the call took effect' : ''}`;
    if (call.what.includes(' ')) throw new KubeError(lost ? 'Timeout' : one(kubeFaults), what);
    throw new EtcdError({
      reason: lost ? 'Timeout' : one(etcdFaults),
      operation: call.what,
      url: '',
      detail: what,
      mayHaveHappened: lost,
    });
  };

const oneOf = <T>(random: () => number, from: readonly T[]): T | undefined => from[Math.floor(random() * from.length)];

/** Injects one random fault, but never destroys the data of more members than the cluster can tolerate. */
const misfortune = (stage: Stage, random: () => number, sizes: readonly number[], onVolumes: boolean): void => {
  const choice = random();
  if (choice < 0.25) stage.die();
  else if (choice < 0.3) stage.away(20_000);
  else if (choice < 0.45) stage.server.expireWatches();
  else if (choice < 0.55) stage.edit({ replicas: oneOf(random, sizes) ?? 3 });
  else {
    const pod = oneOf(random, stage.pods);
    const running = pod?.spec?.nodeName !== undefined && pod.metadata.deletionTimestamp === undefined;
    if (!running || !onVolumes) return;
    if (choice < 0.7) stage.remove(resources.pods, pod.metadata.name);
    else if (choice < 0.8 && pod.status?.phase === 'Running') stage.kubelet.evict(pod.metadata.name);
    else stage.kubelet.kill(pod.metadata.name);
  }
};

const badDay = async (seed: number, spec: Record<string, unknown>, onVolumes: boolean): Promise<Stage> => {
  const random = randomFrom(seed);
  const stage = openStage();
  stage.apply(spec);
  stage.between(failing(random, 0.1));
  let written = false;
  for (let thing = 0; thing < 600; thing += 1) {
    await stage.oneThing(random);
    if (random() < 0.01) stage.server.hold();
    if (random() < 0.05) stage.server.release();
    const bootstrapped = stage.quorum?.status?.clusterID !== undefined && stage.quorum.status.phase === 'Running';
    if (bootstrapped && !written) {
      await stage.put('canary', String(seed)).then(
        () => {
          written = true;
        },
        () => {},
      );
    }
    if (written && random() < 0.04) misfortune(stage, random, [1, 2, 3, 4, 5], onVolumes);
  }
  stage.server.release();
  stage.between(undefined);
  stage.edit({ replicas: 3 });
  await stage.settled();
  if (written) assert.equal(await stage.read('canary'), String(seed), 'an acknowledged write was lost');
  stage.close();
  assertSound(stage);
  return stage;
};

const wheres = {
  'on volumes': { spec: {}, onVolumes: true },
  'in memory': { spec: { storage: { medium: 'Memory', size: '64Mi' } }, onVolumes: false },
} as const;

export type Where = keyof typeof wheres;
export const WHERES = Object.keys(wheres) as readonly Where[];

const quietEndings = new Map<Where, Ending>();

/** The final state of a run without faults. */
const quietEnding = async (where: Where): Promise<Ending> => {
  const known = quietEndings.get(where);
  if (known !== undefined) return known;
  const stage = openStage();
  stage.apply(wheres[where].spec);
  await stage.settled();
  stage.close();
  const ending = await endingOf(stage);
  quietEndings.set(where, ending);
  return ending;
};

/** Rejects if the final state differs from that of a run without faults. */
export const playBadDay = async (where: Where, seed: number): Promise<void> => {
  const { spec, onVolumes } = wheres[where];
  assert.deepEqual(await endingOf(await badDay(seed, spec, onVolumes)), await quietEnding(where));
};

/** `npm run soak -- days` runs further seeds. */
export const cases: Cases = new Map(
  WHERES.flatMap((where) =>
    [1, 2, 3].map((seed) => [`${where}, seed ${seed}`, () => playBadDay(where, seed)] as const),
  ),
);
