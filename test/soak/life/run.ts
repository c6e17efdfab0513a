/** Takes one cluster through its whole life. */
import assert from 'node:assert/strict';
import { setTimeout as pause } from 'node:timers/promises';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { waitUntilArchived } from '../../e2e/support/archive.ts';
import { allKinds, createNamespace, withDiagnostics } from '../../e2e/support/namespace.ts';
import { assertLeavesNothing, assertRestorable, settle } from './checks.ts';
import { HAPPENINGS } from './events.ts';
import { createLife, type Life, sync, write } from './life.ts';
import { OPERATIONS, type Work } from './operations.ts';
import { type Cell, cellName, type Schedule } from './schedule.ts';
import { FEATURES } from './table.ts';

/** Most work takes between one and twenty seconds, so the event usually meets it halfway, and often right at its start. */
const MAX_HEAD_START_MS = 15_000;

const visit = async (life: Life, cell: Cell): Promise<void> => {
  const began = performance.now();
  await write(life);
  let work: Work | undefined;
  await HAPPENINGS[cell.event](life, async () => {
    // The guide allows a disaster to take the writes of the last second.
    await waitUntilArchived(life.ns);
    work = await OPERATIONS[cell.feature](life);
    await pause(life.random() ** 2 * MAX_HEAD_START_MS);
    return work;
  });
  // Before a detach, the work has already ended and been checked.
  const result = await settle(life, { event: cell.event, work: cell.event === 'detach' ? undefined : work });
  if (FEATURES[cell.feature].after[cell.event] === 'completes') assert.equal(result, 'completed');
  await assertRestorable(life);
  life.log(`${cellName(cell)}: ${result} after ${secondsSince(began)}`);
};

export const runLife = async (schedule: Schedule): Promise<void> => {
  const { seed, version, replicas, cells } = schedule;
  const log = (line: string): void => console.log(`seed ${seed}: ${line}`);
  const ns = await createNamespace(`life-${seed}`);
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(() => ns.kube.delete({ resource: allKinds.namespaces, name: ns.namespace }).then());
  const life = await createLife(ns, schedule, log, cleanup);
  log(`etcd ${version} with ${replicas} replicas in namespace ${ns.namespace}`);
  const stage = (name: string, body: Promise<unknown>): Promise<void> =>
    withDiagnostics(ns, body).catch((cause: Error) =>
      Promise.reject(new Error(`${name}: ${cause.message}`, { cause })),
    );
  await sync(life);
  await stage('creation', settle(life));
  for (const cell of cells) await stage(cellName(cell), visit(life, cell));
  await stage('deletion', assertLeavesNothing(life));
};
