import assert from 'node:assert/strict';
import { test } from 'node:test';
import { known } from './observed.ts';
import { buildOverview } from './overview.ts';
import { overviewText } from './status-text.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');
const HOUR_AGO = '2026-01-01T11:00:00Z';
const page = { width: 200, colour: false };

const cluster = (name: string, status: object = {}, spec: object = { backup: {} }) => ({
  metadata: { name, namespace: 'a' },
  spec,
  status: {
    version: '3.6.16',
    database: { sizeBytes: 79, quotaBytes: 100, used: '79%' },
    ...('backup' in spec && { backups: { lastSuccessfulTime: HOUR_AGO } }),
    conditions: [{ type: 'Exposed', status: 'False' }],
    ...status,
  },
});

const CLUSTERS = [
  cluster('fine'),
  cluster('full', { database: { sizeBytes: 95, quotaBytes: 100, used: '95%' } }),
  cluster('new', { backups: {} }),
  cluster('old', { version: '3.6.9-3.6.16' }),
  cluster('open', { conditions: [{ type: 'Exposed', status: 'True' }] }),
  cluster('scheduled', {}, {}),
  cluster('unsaved', {}, {}),
];

const SCHEDULE = {
  metadata: { namespace: 'a' },
  spec: { clusterRef: { name: 'scheduled' } },
  status: { lastSuccessfulTime: HOUR_AGO, archive: { archivedUntil: '2026-01-01T11:59:50Z' } },
};

const list = (schedules: object) => buildOverview(CLUSTERS as never, NOW, 'a', undefined, schedules as never);

const risksOf = (schedules: object) =>
  Object.fromEntries(list(schedules).items.flatMap(({ name, risks }) => risks.map((risk) => [name, risk])));

test('names every cluster that is unprotected, out of date or about to fill up', () => {
  const expected = { full: 'NearlyFull', new: 'NoBackup', old: 'OldVersion', open: 'Exposed', unsaved: 'NoBackup' };
  assert.deepEqual(risksOf(known([SCHEDULE])), expected);
  const text = overviewText(page as never, list(known([SCHEDULE])));
  assert.match(text, /^old .* 3\.6\.9-3\.6\.16 \(behind\) +79% +\S+ \S+ ago +no /m);
  assert.match(text, /^scheduled .* 10 s ago /m);
  assert.match(text, /^new .* none yet /m);
  assert.match(text, /^At risk: 1 nearly full, 2 without a backup, 1 exposed, 1 behind the newest version here\.$/m);
});

test('does not claim that a cluster has no backup if the schedules cannot be listed', () => {
  const unknown = { known: false, missing: { what: 'schedules', why: 'no permission' } };
  assert.equal(risksOf(unknown).unsaved, undefined);
  assert.match(overviewText(page as never, list(unknown)), /^unsaved .* 79% +\? +no /m);
});
