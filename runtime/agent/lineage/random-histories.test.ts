/** The invariant of all restores, over random lives of a cluster. `npm run soak -- properties` tries other seeds. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../../test/tools/property.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { type Cluster, type Destination, openDestination, type Row, revisionOf } from './histories.fixture.ts';

const ORDINARY = ['write', 'write', 'write', 'flush', 'base', 'snapshot', 'restore', 'pause', 'disaster'] as const;
const FAULTS = ['copy', 'rollBack', 'corrupt', 'loseObject', 'shortListing'] as const;
type Action = (typeof ORDINARY | typeof FAULTS)[number];

const text = (rows: readonly Row[]): string => rows.map(({ key, value }) => `${key}=${value}`).join();

const unlessRefused = <T>(attempt: Promise<T>): Promise<T | undefined> =>
  attempt.catch((error: unknown) => {
    if (error instanceof Unrestorable || error instanceof StoreError) return undefined;
    throw error;
  });

const createLife = (d: Destination, isContinuous: boolean, outcomes: Map<string, number>) => {
  let cluster = d.create();
  /** Every state that the cluster has had. Those of its copies are not among them. */
  const states = new Set(['']);
  /** The objects of the current history in the order of their writing, each with the state that it shows. */
  let stored: { readonly key: string; readonly state: string; readonly isLog: boolean }[] = [];
  let highest = 1;
  let hasFault = false;
  let hasDiverged = false;

  const note = (key: string, isLog: boolean): void => void stored.push({ key, state: text(cluster.rows), isLog });
  const isArchiving = (): boolean => isContinuous && !hasDiverged;
  const flush = async (): Promise<void> => (isArchiving() ? note(await d.flush(cluster), true) : undefined);
  const base = async (): Promise<void> => {
    await flush();
    if (isArchiving()) note(await d.base(cluster), true);
  };
  const snapshot = async (): Promise<void> => note(await d.snapshot(cluster), false);
  const start = async (next: Cluster): Promise<void> => {
    assert.ok(next.first > highest || highest === 1, `revision ${next.first} is used again`);
    [cluster, stored, hasDiverged, highest] = [next, [], false, next.first];
    if (isContinuous)
      await d
        .claimOf(cluster)
        .acquire()
        .then(() => d.heartbeat(cluster));
    await base();
    await snapshot();
  };
  const check = (rows: readonly Row[] | undefined, candidates: typeof stored, kind: string): void => {
    const outcome = `${kind} ${rows === undefined ? 'refused' : 'restored'}`;
    outcomes.set(outcome, (outcomes.get(outcome) ?? 0) + 1);
    if (rows === undefined) {
      assert.ok(hasFault, `${kind} was refused without a cause`);
      return;
    }
    assert.ok(states.has(text(rows)), `${kind} returned a state that never was: ${text(rows)}`);
    // An object that has left no trace cannot be missed.
    const newest = candidates.findLast(
      ({ key }) => d.objects.has(key) && (!key.endsWith('.db') || d.objects.has(`${key}.manifest.json`)),
    );
    const later = newest === undefined ? [] : candidates.slice(candidates.indexOf(newest));
    assert.ok(newest === undefined || later.some(({ state }) => state === text(rows)), `${kind} returned older data`);
  };
  const disaster = async (listingEndsAfter = Number.POSITIVE_INFINITY): Promise<void> => {
    const { uid, clusterID } = d.create();
    Object.assign(d.state, { now: d.state.now + 600_000, listingEndsAfter });
    if (isContinuous)
      check(
        await unlessRefused(d.restore(undefined)),
        stored.filter(({ isLog }) => isLog),
        'latest',
      );
    const report = await unlessRefused(d.search({ ifExists: 'Restore', uid }));
    const rows = report?.source === undefined ? undefined : await unlessRefused(d.restore(report.source));
    d.state.listingEndsAfter = Number.POSITIVE_INFINITY;
    assert.ok(
      report === undefined || (report.reason ?? report.source) !== undefined || d.objects.size === 1,
      'it starts empty',
    );
    check(rows, stored, 'search');
    if (rows === undefined || report === undefined) return;
    const first = Number(report.source?.revision ?? 0) + Number(report.bump);
    await start({
      uid,
      clusterID,
      first,
      rows,
      ancestry: report.parents === undefined ? {} : { parents: report.parents },
    });
  };
  const earlierRows = (choice: number): readonly Row[] => cluster.rows.slice(0, choice % (cluster.rows.length + 1));

  const actions: Record<Action, (choice: number) => Promise<unknown> | undefined> = {
    write: () => {
      d.write(cluster);
      states.add(text(cluster.rows));
      highest = Math.max(highest, revisionOf(cluster));
      return undefined;
    },
    flush,
    base,
    snapshot,
    disaster: () => disaster(),
    shortListing: (choice) => disaster(choice % 8),
    restore: (choice) => {
      const parents = [...(cluster.ancestry.parents ?? []), { clusterID: cluster.clusterID }];
      return start(
        d.create({ uid: cluster.uid, first: highest + 1e9, rows: earlierRows(choice), ancestry: { parents } }),
      );
    },
    pause: async (choice) => {
      if (!isArchiving()) return;
      await flush();
      await d.mark(cluster, 'closed');
      const paused = d.archiveOf(cluster);
      if (choice % 2 === 0) await disaster();
      // The original resumes only if it has no successor.
      if (paused.clusterID !== cluster.clusterID) return;
      for (const marker of await paused.listMarkers('closed')) await d.store.remove(paused.markerKey(marker));
    },
    copy: async (choice) => {
      if (!isArchiving()) return;
      await d.claimOf(cluster).acquire();
      const copy = d.create({ ...cluster, uid: `copy-${d.state.now}`, rows: earlierRows(choice) });
      for (let writes = 0; writes <= choice % 5; writes += 1) d.write(copy);
      await assert.rejects(d.claimOf(copy).acquire(), /has the same cluster ID/);
      await d.snapshot(copy);
    },
    rollBack: async (choice) => {
      const rows = earlierRows(choice);
      if ((cluster.rows[rows.length]?.revision ?? 0) <= cluster.first) return;
      cluster.rows = rows;
      if (isContinuous && revisionOf(cluster) < (cluster.archived ?? 0)) {
        hasDiverged = true;
        await d.mark(cluster, 'diverged');
      }
    },
    corrupt: async (choice) => {
      const memberID = (d.state.now / 1_000).toString(16);
      const corrupt = { ...cluster, rows: cluster.rows.map((row) => ({ ...row, value: 'x' })) };
      await flush();
      await (isArchiving() && choice % 2 === 0 ? d.base(corrupt, memberID) : d.snapshot(corrupt, memberID));
      cluster.ancestry = {
        ...cluster.ancestry,
        corruptMembers: [...(cluster.ancestry.corruptMembers ?? []), memberID],
      };
      await (isContinuous ? d.heartbeat(cluster) : snapshot());
    },
    loseObject: (choice) => {
      // Nothing can make up for the loss of the only record that data is wrong.
      const isVerdict = (key: string): boolean =>
        /diverged|writers|rejected/.test(key) || /"corruptMembers": \[\s*"/.test(String(d.objects.get(key)?.bytes));
      const keys = [...d.objects.keys()].filter((key) => !isVerdict(key) && !key.includes('/starts/'));
      d.objects.delete(keys[keys.length - 1 - (choice % keys.length)] ?? '');
      return undefined;
    },
  };
  return {
    start: async () => {
      await d.search({ ifExists: 'Restore', uid: cluster.uid });
      await start(cluster);
    },
    act: (action: Action, choice: number) => {
      hasFault ||= FAULTS.some((fault) => fault === action);
      return actions[action](choice);
    },
  };
};

test('a restore returns a state that the cluster really had, and the newest one, or it is refused', async (t) => {
  const outcomes = new Map<string, number>();
  const action = fc.oneof({ weight: 4, arbitrary: fc.constantFrom(...ORDINARY) }, fc.constantFrom(...FAULTS));
  const steps = fc.array(fc.tuple(action, fc.nat(40)), { maxLength: 25, size: 'max' });
  await fc.assert(
    fc.property(fc.boolean(), steps, async (isContinuous, all) => {
      await using d = await openDestination();
      const life = createLife(d, isContinuous, outcomes);
      await life.start();
      for (const [name, choice] of all) await life.act(name, choice);
      await life.act('disaster', 0);
    }),
    { numRuns: Number(process.env.PROPERTY_RUNS ?? 150) },
  );
  t.diagnostic(JSON.stringify(Object.fromEntries(outcomes)));
  assert.equal(outcomes.size, 4, 'both kinds of restore were both done and refused');
});
