import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { isOutlier, type Slowness } from '../../../api/slowness.ts';
import { addLatencies, type Latencies, updateSlowness } from './latency.ts';

const WINDOW_MS = 10_000;
type Figures = { fsync?: (number | 'none')[]; commit?: number[]; distance?: number[]; leaderless?: number };

/** Feeds windows of mean latencies in milliseconds, and keeps each member's verdict as its status would. */
const watch = (size = 3, probesIn = (_member: number, _window: number) => true) => {
  const zero = () => ({ seconds: 0, count: 0 });
  const members = Array.from({ length: size }, (_, n) => ({
    name: `m${n}`,
    memberID: `a${n}`,
    container: `c${n}`,
    hasLeader: true,
    fsync: zero(),
    commit: zero(),
    peers: new Map(Array.from({ length: size }, (_, other) => [`a${other}`, zero()])),
  }));
  const add = ({ seconds, count }: ReturnType<typeof zero>, ms: number) => ({
    seconds: seconds + (10 * ms) / 1_000,
    count: count + 10,
  });
  let now = 0;
  let latencies: Latencies = addLatencies({ since: 0, trends: {} }, structuredClone(members), 0);
  let verdicts: (Slowness | undefined)[] = members.map(() => undefined);
  const update = () => {
    verdicts = verdicts.map((recorded, n) => updateSlowness(recorded, latencies, `m${n}`, now));
    return verdicts.map(
      (verdict) => verdict && `${verdict.cause} ${verdict.milliseconds}${isOutlier(verdict) ? '' : ' shared'}`,
    );
  };
  return {
    members,
    restartController: () => {
      latencies = { since: now, trends: {} };
    },
    idle: (ms: number) => {
      now += ms;
      return update();
    },
    run: (windows: number, { fsync = [], commit = [], distance = [], leaderless }: Figures = {}) => {
      for (let window = 0; window < windows; window++) {
        for (const [n, member] of members.entries()) {
          const ms = fsync[n] ?? 2;
          if (ms !== 'none') member.fsync = add(member.fsync, ms);
          member.commit = add(member.commit, commit[n] ?? 5);
          member.hasLeader = n !== leaderless;
          if (!probesIn(n, now / WINDOW_MS)) continue;
          for (const [other, [id, totals]] of [...member.peers].entries())
            member.peers.set(id, add(totals, Math.max(distance[n] ?? 1, distance[other] ?? 1)));
        }
        now += WINDOW_MS;
        latencies = addLatencies(latencies, structuredClone(members), now);
        update();
      }
      return update();
    },
  };
};

const NONE = [undefined, undefined, undefined];
const SLOW_DISK = { fsync: [200] };

describe('a member is slow', () => {
  it('if it is far away, although each member probes its links every 30 seconds from its own start', () => {
    const cluster = watch(3, (member, window) => window % 3 === member);
    const far = { distance: [1, 1, 150] };
    assert.deepEqual(cluster.run(8, far), NONE);
    assert.deepEqual(cluster.run(1, far), [undefined, undefined, 'Network 150']);
    assert.deepEqual(cluster.run(9), NONE);
  });

  for (const [title, figures, expected] of [
    ['if its fsync is', SLOW_DISK, ['Fsync 200', undefined, undefined]],
    ['if only its commits are', { commit: [5, 300] }, [undefined, 'Commit 300', undefined]],
    ['if both others find it far away', { distance: [1, 1, 150] }, [undefined, undefined, 'Network 150']],
    ['if it completes no fsync', { fsync: ['none'] }, ['Hung 10000', undefined, undefined]],
    ['with the others', { fsync: [120, 130, 140] }, ['Fsync 120 shared', 'Fsync 130 shared', 'Fsync 140 shared']],
    ['with one other', { fsync: [200, 200] }, ['Fsync 200 shared', 'Fsync 200 shared', undefined]],
  ] as [string, Figures, unknown][])
    it(`${title}, from the third window on`, () => {
      const cluster = watch();
      assert.deepEqual(cluster.run(2, figures), NONE);
      assert.deepEqual(cluster.run(1, figures), expected);
    });

  it('beside another one of five, and both can be avoided', () => {
    assert.deepEqual(watch(5).run(3, { fsync: [90, 80] }), ['Fsync 90', 'Fsync 80', ...NONE]);
  });
});

describe('no member is slow', () => {
  for (const [title, figures] of [
    ['if it is fast enough in absolute terms', { fsync: [40, 1, 1] }],
    ['if all disks are equally mediocre', { fsync: [70, 60, 80] }],
    ['if it is cut off and therefore does not write', { fsync: ['none'], leaderless: 0 }],
    ['if nobody writes', { fsync: ['none', 'none', 'none'] }],
  ] as [string, Figures][])
    it(title, () => assert.deepEqual(watch().run(10, figures), NONE));

  it('because of spikes', () => {
    const cluster = watch();
    for (let round = 0; round < 10; round++)
      assert.deepEqual([cluster.run(2, SLOW_DISK), cluster.run(1)], [NONE, NONE]);
  });

  it('because one member claims that another is far away', () => {
    const cluster = watch();
    for (let round = 0; round < 5; round++) {
      cluster.members[0]?.peers.set('a1', { seconds: 1_000 * 10 ** round, count: 10 * round });
      assert.deepEqual(cluster.run(1), NONE);
    }
  });
});

describe('a verdict', () => {
  const windowsUntilClear = (cluster: ReturnType<typeof watch>): number => {
    for (let windows = 1; ; windows++) if (cluster.run(1)[0] === undefined) return windows;
  };

  it('keeps its figures, and stands while the member is barely better', () => {
    const cluster = watch();
    cluster.run(3, SLOW_DISK);
    assert.equal(cluster.run(5, { fsync: [500] })[0], 'Fsync 200');
    assert.equal(cluster.run(50, { fsync: [45] })[0], 'Fsync 200');
  });

  it('lasts longer with each relapse', () => {
    const cluster = watch();
    const episode = () => cluster.run(3, SLOW_DISK) && windowsUntilClear(cluster);
    assert.deepEqual([episode(), episode(), episode()], [3, 8, 32]);
  });

  it('changes when the others become slow too', () => {
    const cluster = watch();
    cluster.run(3, SLOW_DISK);
    assert.equal(cluster.run(3, { fsync: [200, 200, 200] })[0], 'Fsync 200 shared');
  });

  it('survives a restart of the controller, but not ten minutes without writes', () => {
    const cluster = watch();
    cluster.run(3, SLOW_DISK);
    cluster.restartController();
    assert.equal(cluster.idle(590_000)[0], 'Fsync 200');
    assert.deepEqual(cluster.idle(10_000), NONE);
  });
});
