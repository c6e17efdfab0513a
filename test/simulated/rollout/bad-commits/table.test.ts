/** Runs the table of bad commits in the harness. */

import { describe } from 'node:test';
import {
  assertNames,
  BAD_COMMITS,
  type BadCommit,
  describeShape,
  SHAPES,
  type Shape,
} from '../../../tools/bad-commits/table.ts';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';

import { type Cluster, startCluster } from './cluster.ts';
import { runRow } from './run-row.ts';

/** A row that has passed leaves its cluster as it found it, so the next one can do without a bootstrap. */
let previous: { readonly key: string; readonly cluster: Cluster; readonly rows: number } | undefined;
/** The fakes keep every write, and get slower with their number. */
const MAX_ROWS_PER_CLUSTER = 10;

/** The revert of these is not complete. A volume, for example, keeps asking for the larger size. */
const leavesTraces = ({ wayBack, keeps, field, ends }: BadCommit): boolean =>
  wayBack !== undefined || keeps !== undefined || (field === 'storage.size' && ends.is !== 'refused');

const run = async (bad: BadCommit, shape: Shape): Promise<void> => {
  const { on = 'plain' } = bad;
  const key = `${on}, ${describeShape(shape)}`;
  const reused = previous?.key === key && previous.rows < MAX_ROWS_PER_CLUSTER ? previous : undefined;
  if (reused === undefined) previous?.cluster.harness.close();
  previous = undefined;
  const cluster = reused?.cluster ?? (await startCluster(on, shape));
  try {
    const message = await runRow(cluster, bad, shape);
    if (!leavesTraces(bad)) previous = { key, cluster, rows: (reused?.rows ?? 0) + 1 };
    // This comes last, so that a poor message hides no other failure.
    if (message !== undefined) assertNames(message, bad, shape);
  } finally {
    if (previous === undefined) cluster.harness.close();
  }
};

const byCluster = BAD_COMMITS.toSorted((a, b) => (a.on ?? '').localeCompare(b.on ?? ''));

const toCase = (bad: BadCommit, shape: Shape) =>
  [`${bad.name}, with ${describeShape(shape)}`, () => run(bad, shape)] as const;

const cases: Cases = new Map(
  SHAPES.flatMap((shape, nth) =>
    byCluster.filter(({ found }) => nth === 0 || found !== undefined).map((bad) => toCase(bad, shape)),
  ),
);

describe('a bad commit', () => testEach(cases));
