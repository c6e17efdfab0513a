import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseReport, type Termination } from './agent-report.ts';
import { parseKeysReport } from './key-restore/job.ts';
import { readSearchReport } from './lineage/search.ts';
import { readSeedReport } from './restore/seeding.ts';
import { parseProofReport, parseSnapshotReport } from './snapshots/reports.ts';

const TIME = '2030-01-01T00:00:00.000Z';
const SHA256 = 'a'.repeat(64);

const manifest = {
  format: 1,
  snapshotUID: 'u1',
  snapshot: 'nightly',
  namespace: 'shop',
  cluster: 'demo',
  clusterUID: 'u2',
  clusterID: 'c1',
  member: 'demo-0',
  memberID: 'e1',
  etcdVersion: '3.6.16',
  revision: '7',
  sizeBytes: '9',
  sha256: SHA256,
  takenAt: TIME,
};
const stored = {
  done: true,
  uri: 's3://b/two  spaces/k.db',
  key: 'two  spaces/k.db',
  manifest,
  retention: {
    removed: ['old'],
    count: 1,
    sizeBytes: 9,
    oldest: TIME,
    noncurrentBytes: 9,
    unreadable: 1,
    error: 'denied',
  },
  otherHistory: { clusterID: 'c2', revision: '3', time: TIME },
};
const passed = {
  done: true,
  etcdVersion: '3.6.16',
  revision: '7',
  keys: '3',
  hash: 1,
  compared: ['sha256'],
  remark: 'no hash',
  space: { sizeBytes: 9, prefixes: [{ prefix: '/app/', sizeBytes: 9, keys: 3, writes: 4 }] },
  archive: { result: 'Damaged', message: 'altered', revision: '7', damaged: ['1-7.log'] },
};
const keys = {
  clusterID: 'c1',
  revision: '7',
  sourceRevision: '3',
  sourceTime: TIME,
  created: 1,
  reverted: 0,
  deleted: 0,
  unchanged: 2,
  changedMeanwhile: 0,
  leaseExpired: 0,
  sizeBytes: 9,
  sample: [{ outcome: 'created', key: '/app/a' }],
};
const failed = { done: false, reason: 'StoreFull', message: 'no space' };
const found = {
  reason: 'BackupExists',
  message: 'found one',
  bump: '9',
  source: { path: '/k.db', clusterID: 'c1', revision: '7' },
  parents: [{ clusterID: 'c1', revision: '7' }],
};
const seeded = {
  revision: '7',
  sha256: SHA256,
  snapshotBytes: 9,
  takenAt: TIME,
  clusterID: 'c1',
  keys: '3',
  version: '3.6.16',
  hash: '1 at revision 7',
  warning: 'older than requested',
};

const ended = (report: unknown): Termination => ({ exitCode: 0, message: JSON.stringify(report) });

const JOBS = {
  snapshot: parseSnapshotReport,
  'restore test': (end: Termination) => parseProofReport('compare', end),
  'restore of keys': parseKeysReport,
};

const search = ({ message = '' }: Termination) => parseReport(message, readSearchReport).report;
const seed = ({ message = '' }: Termination) => parseReport(message, readSeedReport).report;

const REPORTS: readonly (readonly [parse: (end: Termination) => unknown, report: object])[] = [
  [JOBS.snapshot, stored],
  [JOBS['restore test'], passed],
  [JOBS['restore of keys'], { done: true, keys }],
  [JOBS['restore of keys'], { ...failed, keys }],
  ...Object.values(JOBS).map((parse) => [parse, failed] as const),
  [search, found],
];

/** Copies of the value, in each of which one string has control characters. */
const withEscapes = (value: unknown): unknown[] => {
  if (typeof value === 'string') return [`${value}\u001b[2J\u0007\u009b`, value.replace(/^./, '$&\u001b')];
  if (Array.isArray(value))
    return value.flatMap((item, at) => withEscapes(item).map((escaped) => value.with(at, escaped)));
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([name, field]) =>
    withEscapes(field).map((escaped) => ({ ...value, [name]: escaped })),
  );
};

const stringsOf = (value: unknown): string[] =>
  typeof value === 'object' && value !== null ? Object.values(value).flatMap(stringsOf) : [String(value)];

describe("an agent's report", () => {
  it('keeps every field that it declares, and no other', () => {
    for (const [parse, report] of REPORTS) assert.deepEqual(parse(ended({ ...report, other: 1 })), report);
  });

  it('passes on no control characters, whichever field has them', () => {
    for (const [parse, report] of [...REPORTS, [seed, seeded] as const]) {
      for (const altered of withEscapes(report))
        assert.doesNotMatch(stringsOf(parse(ended(altered))).join(), /\p{Cc}/u, JSON.stringify(altered));
    }
  });

  it('keeps a stored snapshot although the result of its retention is invalid', () => {
    const { retention: _, ...rest } = stored;
    assert.deepEqual(parseSnapshotReport(ended({ ...stored, retention: { count: 'one' } })), rest);
  });

  it('names a nested field that is invalid', () => {
    assert.partialDeepStrictEqual(parseSnapshotReport(ended({ ...stored, manifest: { ...manifest, sha256: 'a' } })), {
      done: false,
      message: "the agent's report has a missing or invalid manifest.sha256",
    });
  });

  for (const [job, parse] of Object.entries(JOBS)) {
    it(`of a ${job} is told apart from a log, and from none`, () => {
      const failure = (end: Termination): string => {
        const report = parse(end);
        return report.done ? assert.fail('it is no failure') : report.message;
      };
      assert.match(failure({ exitCode: 0, message: '{"done":true,"uri":"s3:' }), /report is invalid/);
      assert.match(failure({ exitCode: 1, message: '{"done":false}' }), /missing or invalid reason$/);
      assert.match(failure({ exitCode: 1, message: 'starting\nout of\u001b memory\n' }), /starting out of memory$/);
      assert.match(failure({ exitCode: 137, reason: 'OOMKilled' }), /without a message \(OOMKilled, exit code 137\)$/);
    });
  }
});
