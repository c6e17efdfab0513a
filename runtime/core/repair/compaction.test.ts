import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved, START } from '../../../test/simulated/scenarios/notation.ts';
import type { History } from '../cluster/history.ts';
import type { Observed } from '../cluster/observed.ts';
import { classify, isListed } from '../cluster/state.ts';
import { compactHistory } from './compaction.ts';
import { spaceExhausted } from './space.ts';

type Case = {
  /** MiB in use, of a quota of 100. */
  readonly inUse: number;
  readonly alarm?: string;
  readonly history?: Partial<History>;
  readonly observed?: Partial<Observed>;
};

/** The revision that a database at revision 1000 is compacted to, or else the reason of the hold. */
const decide = ({ inUse, alarm, history, observed }: Case, rule = compactHistory): bigint | string | undefined => {
  const s = classify({
    ...parseObserved(
      `formed c1\nwant 1\nlist 0-aaaaa=a1\n${alarm === undefined ? '' : `alarm ${alarm} a1`}
      slot 0 inc=aaaaa id=a1 phase=Voter | pod aaaaa running ready voter proven | answers c1/a1@1000 leader=a1 | space ${inUse}/${inUse}/100 | volume aaaaa id=a1`,
    ),
    history: { compacted: 200n, recentFrom: 900n, fullSince: alarm === 'NOSPACE' ? START : undefined, ...history },
    ...observed,
  });
  assert.ok(isListed(s));
  const step = rule.evaluate(s);
  return step?.do === 'Compact' ? step.revision : step && 'reason' in step ? step.reason : step?.do;
};

const FULL = { inUse: 99, alarm: 'NOSPACE' };

it('discards the older half of the history from 70% of the quota', () =>
  assert.deepEqual([decide({ inUse: 69 }), decide({ inUse: 70 })], [undefined, 600n]));

it('spares recent revisions until etcd rejects writes', () => {
  assert.equal(decide({ inUse: 95, history: { compacted: 880n } }), 900n);
  assert.equal(decide({ inUse: 95, history: { compacted: 900n } }), undefined);
  assert.equal(decide({ ...FULL, history: { compacted: 900n } }), 950n);
  assert.equal(decide({ ...FULL, inUse: 85, history: { compacted: 900n } }), undefined);
  assert.equal(decide({ ...FULL, history: { compacted: 999n } }), 1000n);
  assert.equal(decide({ ...FULL, history: { compacted: 1000n } }), undefined);
});

it('leaves the revisions alone while the members may differ', () =>
  assert.equal(decide({ inUse: 99, alarm: 'CORRUPT' }), undefined));

it('waits for a snapshot, and says so if that keeps writes blocked', () => {
  const snapshotting = { ...FULL, observed: { snapshotting: 'nightly' } };
  assert.deepEqual([decide(snapshotting), decide(snapshotting, spaceExhausted)], [undefined, 'DefragWaiting']);
  assert.equal(decide({ ...snapshotting, history: { compacted: 1000n } }, spaceExhausted), 'SpaceExhausted');
});

describe('with continuous backup', () => {
  const archived = (revision: number, status: object = { lagSeconds: 5 }): Partial<Observed> => ({
    archive: {
      location: { kind: 'pvc', claimName: 'backups' },
      status: { uri: 'pvc://backups/a', clusterID: 'c1', archivedRevision: String(revision), ...status },
    },
  });

  it('discards stored revisions first', () => {
    assert.equal(decide({ inUse: 70, observed: archived(990) }), 600n);
    assert.equal(decide({ ...FULL, observed: archived(300) }), 300n);
  });

  it('overtakes the archiver only when writes are at stake', () => {
    assert.equal(decide({ inUse: 84, observed: archived(200) }), undefined);
    assert.equal(decide({ inUse: 85, observed: archived(200) }), 600n);
  });

  it('gives a running archiver half a minute to catch up with a full database', () => {
    assert.equal(decide({ ...FULL, observed: archived(200) }), 'SpaceExhausted');
    assert.equal(decide({ ...FULL, observed: archived(200), history: { fullSince: START - 30_000 } }), 600n);
    assert.equal(decide({ ...FULL, observed: archived(200, {}) }), 600n);
  });

  it("ignores the archive of a cluster's earlier data", () =>
    assert.equal(decide({ inUse: 70, observed: archived(200, { clusterID: 'c0' }) }), 600n));
});
