/**
 * Compares the working tree with an earlier commit. Figures from different machines, or from different hours on one
 * machine, say little about the code, so the two take turns on the same cluster or fleet.
 */
import { median } from './cluster.ts';
import type { Measurement } from './function.ts';

export type Comparison = {
  readonly against: string;
  /** How often each side is measured. */
  readonly turns: number;
};

/** Runs a benchmark with the operator of a commit, or of the working tree if that is undefined. */
export type Turn = (commit: string | undefined) => Promise<readonly Measurement[]>;

export const readComparison = (env: NodeJS.ProcessEnv = process.env): Comparison | undefined => {
  const { ETCD_OPERATOR_BENCH_AGAINST: against = '', ETCD_OPERATOR_BENCH_TURNS: turns = '2' } = env;
  if (against === '') return undefined;
  // Builds are cached by this name, so it must not be one that can move.
  if (!/^[0-9a-f]{7,40}$/.test(against))
    throw new Error(`ETCD_OPERATOR_BENCH_AGAINST: "${against}" is not a commit hash; see git rev-parse --short`);
  if (!/^[1-9]\d*$/.test(turns)) throw new Error(`ETCD_OPERATOR_BENCH_TURNS: "${turns}" is not a positive integer`);
  return { against, turns: Number(turns) };
};

/**
 * The earlier commit begins, so that it never meets objects which only a later one can create. The order is then
 * reversed in every second round, so that a machine which gets steadily slower or faster favours neither side.
 */
const orderOfTurns = ({ against, turns }: Comparison): (string | undefined)[] =>
  Array.from({ length: turns }, (_, round) => (round % 2 === 0 ? [against, undefined] : [undefined, against])).flat();

const medianOf = (measurements: readonly Measurement[]): number => median(measurements.map(({ value }) => value));

/** Returns the medians of the working tree, each with that of the earlier commit. */
export const compareInTurns = async (
  comparison: Comparison,
  turn: Turn,
  log: (line: string) => void = console.log,
): Promise<Measurement[]> => {
  const earlier: Measurement[] = [];
  const current: Measurement[] = [];
  for (const commit of orderOfTurns(comparison)) {
    log(`-- ${commit ?? 'working tree'}`);
    (commit === undefined ? current : earlier).push(...(await turn(commit)));
  }
  log(`-- working tree against ${comparison.against}, medians of ${comparison.turns}`);
  const earlierByName = Map.groupBy(earlier, ({ what }) => what);
  return [...Map.groupBy(current, ({ what }) => what)].map(([what, values]) => {
    const before = earlierByName.get(what);
    return { ...(values[0] as Measurement), value: medianOf(values), ...(before && { before: medianOf(before) }) };
  });
};
