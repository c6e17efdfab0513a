/** Computes the chart of the database size. Coordinates are percentages of the plot area, measured from its top left corner. */
import { formatBytes } from '../../../api/util/bytes.ts';
import type { ClusterPage } from './model.ts';

export type Point = { readonly x: number; readonly y: number; readonly isSnapshot: boolean };
export type Tick = { readonly position: number; readonly label: string };

export type Chart = {
  readonly points: readonly Point[];
  readonly sizeTicks: readonly Tick[];
  readonly timeTicks: readonly Tick[];
  /** The tighter of the quota and the volume's limit. Absent if it is unknown or far above the data. */
  readonly limit?: Tick;
};

/** More labels would overlap on a phone. */
const MAX_TICKS = 4;
/** The limit is drawn once the database has reached this share of it. Any earlier, it would flatten the curve. */
const NEAR_LIMIT = 0.5;

const [SECOND, MINUTE, HOUR, DAY] = [1_000, 60_000, 3_600_000, 86_400_000];
const TIME_STEPS = [
  ...[1, 2, 5, 10, 15, 30].flatMap((count) => [count * SECOND, count * MINUTE]),
  ...[1, 2, 3, 6, 12].map((count) => count * HOUR),
  ...[1, 2, 4, 7, 14].map((count) => count * DAY),
].toSorted((a, b) => a - b);
const MONTHS = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

/** In UTC. Midnight is labelled with its date. */
const timeLabel = (time: number, step: number): string => {
  const date = new Date(time);
  if (time % DAY === 0) return `${MONTHS[date.getUTCMonth()]} ${date.getUTCDate()}`;
  return date.toISOString().slice(11, step < MINUTE ? 19 : 16);
};

const multiplesBetween = (from: number, to: number, step: number): number[] => {
  const first = Math.ceil(from / step);
  return Array.from({ length: Math.floor(to / step) - first + 1 }, (_, index) => (first + index) * step);
};

const tighterLimit = ({ quotaBytes, volume, limitedBy }: ClusterPage['database']): [string, number] | undefined => {
  if (volume !== undefined && limitedBy !== 'quota') return ['Volume limit', volume.limitBytes];
  return quotaBytes === undefined ? undefined : ['Quota', quotaBytes];
};

/** Undefined until there are sizes from two different times. The size axis always starts at zero. */
export const buildChart = (database: ClusterPage['database']): Chart | undefined => {
  const { sizes } = database;
  const [from, to] = [Date.parse(sizes[0]?.at ?? ''), Date.parse(sizes.at(-1)?.at ?? '')];
  if (!(to > from)) return undefined;
  const largest = Math.max(...sizes.map((size) => size.bytes));
  const [limitName, limitBytes = Number.POSITIVE_INFINITY] = tighterLimit(database) ?? [];
  const isNearLimit = largest >= limitBytes * NEAR_LIMIT;
  const highest = Math.max(largest, isNearLimit ? limitBytes : 0, 1_024);
  // Powers of two give round labels in binary units.
  const sizeStep = 2 ** Math.ceil(Math.log2(highest / MAX_TICKS));
  const top = Math.ceil(highest / sizeStep) * sizeStep;
  const span = to - from;
  const timeStep = TIME_STEPS.find((step) => span / step < MAX_TICKS) ?? (Math.floor(span / MAX_TICKS / DAY) + 1) * DAY;
  const toX = (time: number): number => ((time - from) / span) * 100;
  const toY = (size: number): number => 100 - (size / top) * 100;
  return {
    points: sizes.map((size) => ({
      x: toX(Date.parse(size.at)),
      y: toY(size.bytes),
      isSnapshot: size.snapshot !== undefined,
    })),
    sizeTicks: multiplesBetween(0, top, sizeStep).map((size) => ({
      position: toY(size),
      label: size === 0 ? '0' : formatBytes(size),
    })),
    timeTicks: multiplesBetween(from, to, timeStep).map((time) => ({
      position: toX(time),
      label: timeLabel(time, timeStep),
    })),
    ...(isNearLimit ? { limit: { position: toY(limitBytes), label: `${limitName} ${formatBytes(limitBytes)}` } } : {}),
  };
};
