/**
 * Fingerprints and serializes simulated clusters. Two with the same fingerprint behave identically, even if their
 * member names differ.
 */
import { createHash } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import type { Simulation } from '../scenarios/simulation.ts';

/**
 * Counters, clocks and human-readable messages do not affect behaviour. Time-dependent rules are reached through the
 * move `turn 130000`.
 */
const IGNORED_KEYS = new Set([
  'now',
  'draws',
  'writes',
  'version#',
  'createdAt',
  'startedAt',
  'since',
  'at',
  'takenAt',
  'lastTime',
  'lastTransitionTime',
  'message',
  'decision',
  'database',
  'recordedSpec',
  'specChanges',
  'observedGeneration',
  'generation',
]);

/** Clocks whose presence matters. */
const FLAG_KEYS = new Set(['stoppedAt', 'fencedSince', 'writesBlockedAt']);

/** Matches the tokens, UIDs and etcd IDs that the simulation generates. */
const NAMES =
  /\baa[a-z]{3}\b|\b[0-9a-f]{6,8}\b|\b(?:pod|volume|member|quorum|claim|op|budget|restore|c)-\d+\b|"r-?\d+"/g;

const shortConfigCache = new Map<string, string>();
/**
 * Reduces a configuration file to its member list and a hash of the rest, which keeps the fingerprint's input small.
 */
const shortenConfig = (config: string): string => {
  const known = shortConfigCache.get(config);
  if (known !== undefined) return known;
  const fields = [...config.matchAll(/^(initial-cluster(?:-state)?): "(.*)"$/gm)].map(([, , value]) => value);
  const rest = config.replaceAll(NAMES, '').replaceAll(/^initial-cluster.*$/gm, '');
  const result = `${fields.join(' ')} ${createHash('sha1').update(rest).digest('base64').slice(0, 6)}`;
  if (shortConfigCache.size > 10_000) shortConfigCache.clear();
  shortConfigCache.set(config, result);
  return result;
};

const text = (sim: Simulation): string => {
  const revisions = new Set<bigint>();
  const plain = JSON.stringify(
    {
      ...sim,
      // Steps that keep failing take turns, which is no progress.
      setbacks: sim.setbacks.map((setback) => `${setback.rule} ${setback.do}`).toSorted(),
      view: sim.view === undefined ? undefined : { ...sim.view, quorum: { ...sim.view.quorum, version: 0 } },
      quorum: sim.quorum === undefined ? undefined : { ...sim.quorum, version: 0 },
      pods: sim.pods.map((pod) => ({
        ...pod,
        config: shortenConfig(pod.config),
        verified: pod.verified !== undefined && pod.verified === pod.container.id,
        container: {
          running: pod.container.running,
          started: pod.container.id !== undefined,
          // No rule distinguishes counts above three.
          restarts: Math.min(pod.container.restarts, 3),
          failures: Math.min(pod.container.failures, 3),
          code: pod.container.exit?.code,
        },
      })),
    },
    (key, value: unknown) => {
      if (IGNORED_KEYS.has(key)) return undefined;
      if (FLAG_KEYS.has(key)) return value === undefined ? undefined : true;
      // A status has its revisions as strings.
      if (typeof value !== 'bigint' && !(typeof value === 'string' && /revision/i.test(key))) return value;
      revisions.add(BigInt(value));
      return `r${value}`;
    },
  );
  const rank = new Map(
    [...revisions].toSorted((a, b) => (a < b ? -1 : 1)).map((value, i) => [`"r${value}"`, `"r#${i}"`]),
  );
  const canonical = new Map<string, string>();
  return plain.replace(NAMES, (name) => {
    const order = rank.get(name);
    if (order !== undefined) return order;
    const known = canonical.get(name) ?? `#${canonical.size}`;
    canonical.set(name, known);
    return known;
  });
};

export const fingerprintOf = (sim: Simulation, more = ''): string =>
  createHash('sha1').update(text(sim)).update(more).digest('base64').slice(0, 20);

export const pack = (sim: Simulation): Buffer => serialize(sim);
export const unpack = (packed: Buffer): Simulation => deserialize(packed) as Simulation;
