/** Derives the course of one life from its seed. */
import assert from 'node:assert/strict';
import { OLDER_VERSION, VERSION } from '../../e2e/support/etcd-cluster.ts';
import { randomFrom } from '../../tools/random.ts';
import { EVENTS, type Event, FEATURES, type Feature } from './table.ts';

export type Cell = { readonly feature: Feature; readonly event: Event };
export type Profile = { readonly version: string; readonly replicas: 1 | 3 };
export type Schedule = Profile & { readonly seed: number; readonly cells: readonly Cell[] };

const features = Object.keys(FEATURES) as Feature[];
const events = Object.keys(EVENTS) as Event[];

/** This many consecutive seeds reach every cell exactly once. */
export const SEEDS_PER_TABLE = events.length;

export const cellName = ({ feature, event }: Cell): string => `${feature}+${event}`;

export const ALL_CELLS: readonly Cell[] = features.flatMap((feature) => events.map((event) => ({ feature, event })));

export const parseCell = (name: string): Cell =>
  ALL_CELLS.find((cell) => cellName(cell) === name) ?? assert.fail(`no such cell: ${name}`);

export const scheduleOf = (seed: number): Schedule => {
  const random = randomFrom(seed);
  // Shifted once per table, so that the next table meets each cell with another version or size.
  const profile = seed + Math.floor(seed / SEEDS_PER_TABLE);
  const cells = features
    .map((feature, row) => ({ feature, event: events[(row + seed) % events.length] as Event, order: random() }))
    .toSorted((a, b) => a.order - b.order)
    .map(({ feature, event }) => ({ feature, event }));
  return { seed, version: profile % 2 === 0 ? VERSION : OLDER_VERSION, replicas: profile % 4 < 2 ? 3 : 1, cells };
};
