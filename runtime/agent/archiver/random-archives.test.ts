/**
 * The promises of continuous backup, over random lives of one history and its real archivers. `random-histories.test.ts`
 * covers lives with several cluster IDs. `npm run soak -- properties` tries other seeds.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ArchiveTarget, ArchiveWindow } from '../../../api/backup/archive.ts';
import { fc } from '../../../test/tools/property.ts';
import { KeyUnusable } from '../../adapters/encryption-keys.ts';
import { formatTime } from '../../core/archive/windows.ts';
import { combineReports } from '../../core/lineage/two-stores.ts';
import { LOCATION, type Row, revisionOf } from '../lineage/histories.fixture.ts';
import { readBackups } from '../lineage/read-backups.ts';
import { search } from '../lineage/search.ts';
import { Unrestorable } from '../restore/unrestorable.ts';
import { type Lab, openLab, type Site } from './archiver.fixture.ts';

const KEY_CHANGES = ['rotateKey', 'replaceKey', 'dropOldKeys', 'deleteSecret', 'putKeysBack'] as const;
const EVENTS = ['write', 'wait', 'compact', 'rollBack', 'outage', ...KEY_CHANGES] as const;
/** Each of these takes a few events that happen while no archiver runs. */
const ABSENCES = ['restart', 'kill', 'pause', 'resumeWithoutArchiver'] as const;

type Event = readonly [name: (typeof EVENTS)[number], choice: number];
type Step = Event | readonly [name: (typeof ABSENCES)[number], meanwhile: readonly Event[]];

const text = (rows: readonly Row[]): string => rows.map(({ key }) => key).join();

const unlessRefused = <T>(attempt: Promise<T>): Promise<T | undefined> =>
  attempt.catch((error: unknown) => {
    if (error instanceof Unrestorable || error instanceof KeyUnusable) return undefined;
    throw error;
  });

const createLife = (lab: Lab, sites: readonly Site[], reached: Set<string>) => {
  const { clock, etcd, secret } = lab;
  const { state } = etcd;
  /** Every state that the cluster has had, and since when. */
  const timeline = [{ since: 0, state: '' }];
  const pauses: { readonly time: number; readonly isProven: boolean }[] = [];
  let allKeys: readonly number[] = secret.entries;
  let hasRolledBack = false;
  let hasLostKey = false;

  const record = (): void => void timeline.push({ since: clock.now(), state: text(state.rows) });
  const newKey = (): number => {
    allKeys = [allKeys.length + 1, ...allKeys];
    return allKeys.length;
  };
  const setSecret = (entries: readonly number[]): void => {
    secret.entries = entries;
    hasLostKey ||= entries.length < allKeys.length;
  };
  const write = async (): Promise<void> => {
    etcd.write();
    record();
    await clock.advance(10);
  };

  const events: Record<Event[0], (choice: number) => unknown> = {
    write,
    wait: (choice) => clock.advance([300, 1_500, 12_000, 45_000][choice % 4] ?? 0),
    compact: () => Object.assign(state, { compacted: revisionOf(state) }),
    // Clients write before an archiver sees the member again, so the revision may well be as high as before.
    rollBack: async (choice) => {
      if (state.rows.length === 0) return;
      etcd.stop();
      state.rows = state.rows.slice(0, -1 - (choice % 2));
      state.compacted = Math.min(state.compacted, revisionOf(state));
      hasRolledBack = true;
      record();
      for (let writes = 0; writes < choice % 5; writes += 1) await write();
      state.isRunning = true;
    },
    outage: (choice) => {
      const site = sites[choice % sites.length];
      if (site !== undefined) site.isDown = !site.isDown;
    },
    rotateKey: () => setSecret([newKey(), ...secret.entries]),
    replaceKey: () => setSecret([newKey(), ...secret.entries.slice(1)]),
    dropOldKeys: () => setSecret(secret.entries.slice(0, 1)),
    deleteSecret: () => setSecret([]),
    putKeysBack: (choice) => setSecret(choice % 2 === 0 ? allKeys : allKeys.toReversed()),
  };
  const happen = async (some: readonly Event[]): Promise<void> => {
    for (const [name, choice] of some) await events[name](choice);
  };
  const start = async (): Promise<void> => {
    for (const site of sites) site.start();
    await clock.advance(1_200);
  };
  const stop = (kill = false): Promise<unknown> => Promise.all(sites.map((site) => site.stop(kill)));
  /** As the controller does, this gives up after a while. */
  const waitForAll = async (isDone: (site: Site) => boolean): Promise<boolean> => {
    for (let waited = 0; waited < 4_000 && !sites.every(isDone); waited += 100) await clock.advance(100);
    return sites.every(isDone);
  };

  const pause = async (meanwhile: readonly Event[], withArchiver: boolean): Promise<void> => {
    state.isBlocked = true;
    const isClosed = await waitForAll((site) => site.report()?.archive?.finalRevision !== undefined);
    etcd.stop();
    await stop();
    await clock.advance(600_000);
    const time = clock.now();
    await happen(meanwhile.filter(([name]) => name !== 'write' && name !== 'rollBack'));
    await clock.advance(600_000);
    state.isRunning = true;
    for (const site of withArchiver ? sites : []) site.start();
    if (withArchiver) await waitForAll((site) => site.report()?.archive?.lagMs !== undefined);
    state.isBlocked = false;
    await write();
    if (withArchiver) {
      pauses.push({ time, isProven: isClosed && sites.every(({ isDown }) => !isDown) });
      await clock.advance(1_200);
    } else {
      // The archive still looks closed.
      await clock.advance(60_000);
      pauses.push({ time: clock.now() - 30_000, isProven: false });
      await start();
    }
  };

  const restore = async (site: Site, target: ArchiveTarget): Promise<string | undefined> => {
    const rows = await unlessRefused(site.restore(target));
    if (rows === undefined) return undefined;
    const isReal = timeline.some((moment) => moment.state === text(rows));
    assert.ok(isReal, `${JSON.stringify(target)} returned a state that never was: ${text(rows)}`);
    return text(rows);
  };

  const checkWindows = async (site: Site, windows: readonly ArchiveWindow[]): Promise<void> => {
    for (const { fromRevision, toRevision } of windows) {
      for (let revision = Number(fromRevision); revision <= Number(toRevision); revision += 1) {
        const restored = await restore(site, { revision: String(revision) });
        assert.notEqual(restored, undefined, `revision ${revision} is offered, but refused`);
      }
    }
  };

  const checkTimes = async (site: Site, windows: readonly ArchiveWindow[]): Promise<void> => {
    for (const { time, isProven } of pauses) {
      const restored = await restore(site, { time: formatTime(time) });
      if (hasRolledBack) continue;
      reached.add(`a time in a pause is ${restored === undefined ? 'refused' : 'restored'}`);
      const isOffered = windows.some(({ from, to }) => Date.parse(from) <= time && time <= Date.parse(to));
      if (restored === undefined) assert.ok(!isProven || !isOffered || hasLostKey, 'a time in a pause is refused');
      else assert.equal(restored, timeline.findLast(({ since }) => since <= time)?.state);
    }
  };

  const checkSite = async (site: Site): Promise<void> => {
    const keyIDs = secret.entries.length === 0 && secret.isUsed ? [] : lab.readKeys()?.ids;
    const [history] = (await readBackups(site.store, LOCATION, 'archive', keyIDs)).histories;
    const listed = (history?.missingKeys ?? history)?.windows ?? [];
    await checkWindows(site, listed);
    await checkTimes(site, listed);
    await restore(site, { latest: true });
    if (site.isDown || keyIDs?.length === 0) return;
    const { archive, problems = [] } = site.report() ?? {};
    if (problems.some(({ reason }) => reason === 'ArchiveDiverged')) {
      reached.add('a rollback is noticed');
      assert.ok(hasRolledBack, 'it has diverged without a cause');
      return;
    }
    assert.deepEqual(archive?.windows, listed);
    assert.deepEqual(archive?.missingKeyIDs, history?.missingKeys?.ids);
    if (archive?.missingKeyIDs !== undefined) reached.add('a key is missing');
    assert.ok(hasLostKey || archive?.missingKeyIDs === undefined, 'a key is missing without a cause');
    assert.equal(await restore(site, { latest: true }), text(state.rows), 'the current data is not protected');
  };

  /** The cluster is lost, and its successor has all keys. */
  const checkRebuild = async (): Promise<void> => {
    await stop(true);
    setSecret(allKeys);
    await clock.advance(600_000);
    const reports = [];
    for (const { store } of sites) {
      const tools = { store, keys: lab.readKeys(), work: lab.directory, sleep: clock.advance };
      reports.push(await search({ location: LOCATION, uid: 'new', ifExists: 'Restore' }, tools));
    }
    const { source } = reports.reduce(combineReports);
    const site = sites[source?.second === true ? 1 : 0];
    const restored =
      source?.clusterID === undefined || site === undefined ? undefined : await restore(site, { latest: true });
    if (source?.second === true) reached.add('the second store is ahead');
    if (hasRolledBack) return;
    const highest = Math.max(
      0,
      ...reports.flatMap(({ parents = [] }) => parents.map(({ revision }) => Number(revision))),
    );
    if (source?.clusterID !== undefined) assert.equal(restored, text(state.rows.slice(0, highest - 1)));
  };

  return {
    start,
    happen,
    act: async (step: Step): Promise<void> => {
      const [name, meanwhile] = step;
      if (typeof meanwhile === 'number') return happen([step as Event]);
      if (name === 'pause' || name === 'resumeWithoutArchiver') return pause(meanwhile, name === 'pause');
      await stop(name === 'kill');
      await happen(meanwhile);
      await start();
    },
    check: async (): Promise<void> => {
      await clock.advance(15_000);
      for (const site of sites) await checkSite(site);
      await checkRebuild();
    },
  };
};

type Life = {
  readonly writesBefore: number;
  readonly steps: readonly Step[];
  readonly stores: number;
  readonly isEncrypted: boolean;
  readonly keepForMs: number;
};

const live = async (settings: Partial<Life>, reached = new Set<string>()): Promise<void> => {
  const { writesBefore = 1, steps = [], stores = 1, isEncrypted = true, keepForMs = 86_400_000 } = settings;
  await using lab = await openLab(keepForMs, isEncrypted);
  const life = createLife(lab, Array.from({ length: stores }, lab.addStore), reached);
  await life.happen(Array.from({ length: writesBefore }, () => ['write', 0]));
  await life.start();
  for (const step of steps) await life.act(step);
  await life.check();
};

const WRITE: Event = ['write', 0];
const WAIT: Event = ['wait', 2];
const ROLL_BACK: Event = ['rollBack', 2];

const EXAMPLES: Readonly<Record<string, readonly Step[]>> = {
  'a pause right after a write': [WRITE, ['pause', []]],
  'a key that is overwritten': [WRITE, WAIT, ['replaceKey', 0], WAIT, WRITE],
  'a key that is overwritten by one that is lost in turn': [
    ['replaceKey', 0],
    WAIT,
    ['putKeysBack', 1],
    ['dropOldKeys', 0],
    WRITE,
  ],
  'a rollback while the key of the log is missing': [
    ['restart', [['replaceKey', 0], ROLL_BACK, WRITE]],
    ['putKeysBack', 0],
  ],
  'a rollback after the key of the log was lost': [['replaceKey', 0], WAIT, ['restart', [ROLL_BACK]]],
};

for (const [name, steps] of Object.entries(EXAMPLES)) test(`the archive survives ${name}`, () => live({ steps }));

test('a rebuild uses the second store if the first has missed writes', async () => {
  const reached = new Set<string>();
  await live({ stores: 2, steps: [['outage', 0], WRITE] }, reached);
  assert.ok(reached.has('the second store is ahead'));
});

test('a rollback is noticed after encryption was turned on or off', async () => {
  for (const isEncrypted of [false, true]) {
    await using lab = await openLab(86_400_000, isEncrypted);
    const site = lab.addStore();
    const life = createLife(lab, [site], new Set());
    await life.happen([WRITE]);
    await life.start();
    await site.stop();
    lab.secret.isUsed = !isEncrypted;
    await life.start();
    await life.act(['restart', [ROLL_BACK]]);
    assert.equal(site.report()?.problems[0]?.reason, 'ArchiveDiverged');
    await site.stop();
  }
});

test('whatever is offered as restorable restores, and only to a state that the cluster had', async (t) => {
  const reached = new Set<string>();
  const eventOf = (...names: readonly Event[0][]) => fc.tuple(fc.constantFrom(...names), fc.nat(19));
  const event = eventOf('write', 'wait', ...EVENTS);
  const unobserved = fc.array(fc.oneof(event, eventOf('rollBack')), { maxLength: 3 });
  const absence = fc.tuple(fc.constantFrom('restart' as const, ...ABSENCES), unobserved);
  const lives = fc.record({
    // Short lives, because the corner cases are in logs with few revisions or none.
    writesBefore: fc.constantFrom(0, 1, 1, 2),
    steps: fc.array(fc.oneof(event, absence), { minLength: 1, maxLength: 5 }),
    stores: fc.integer({ min: 1, max: 2 }),
    isEncrypted: fc.constantFrom(true, true, false),
    keepForMs: fc.constantFrom(30_000, 86_400_000, 86_400_000),
  });
  await fc.assert(
    fc.property(lives, (life) => live(life, reached)),
    { numRuns: Number(process.env.PROPERTY_RUNS ?? 50) },
  );
  t.diagnostic([...reached].join('; '));
  for (const outcome of [
    'a rollback is noticed',
    'a key is missing',
    'a time in a pause is restored',
    'a time in a pause is refused',
  ])
    assert.ok(reached.has(outcome), `in no life ${outcome}`);
});
