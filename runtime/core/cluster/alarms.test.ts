import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { findViolation } from '../invariants.ts';
import { clearSpaceAlarm } from '../repair/space.ts';
import { activeAlarms, compareHashes, hasHeadroom, isFragmented, isNearQuota, spaceOf } from './alarms.ts';
import type { ObservedMember } from './observed.ts';
import { type ClusterState, classify } from './state.ts';
import type { Step } from './steps.ts';

const slot = (ordinal: number, more: string): string => {
  const x = 'abc'[ordinal];
  const token = x?.repeat(5);
  return `slot ${ordinal} inc=${token} id=${x}1 phase=Voter begun=${token} | pod ${token} running ready voter proven | answers c1/${x}1@9 leader=a1${more} | volume ${token} id=${x}1`;
};
const clusterState = (lines: string, ...more: readonly [string, string, string]): ClusterState =>
  classify(
    parseObserved(
      [
        'formed c1',
        'want 3',
        'list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1',
        lines,
        ...more.map((text, i) => slot(i, text)),
      ].join('\n'),
    ),
  );

/** The same state, in which every member's status has these fields. */
const answering = (s: ClusterState, fields: object): ClusterState => {
  const changed = (member: ObservedMember): ObservedMember => ({
    ...member,
    pods: member.pods.map((pod) => ({
      ...pod,
      etcd: pod.etcd.known ? { known: true, value: { ...pod.etcd.value, ...fields } } : pod.etcd,
    })),
  });
  return classify({ ...s.observed, members: s.observed.members.map(changed) });
};

describe('alarms', () => {
  it('are parsed from the member status regardless of spacing, with hexadecimal member IDs', () => {
    const s = clusterState('', '', '', '');
    const errors = [
      'memberID:10501334649042878790 alarm:NOSPACE ',
      'memberID:161  alarm:CORRUPT',
      'alarm:CORRUPT ',
      'etcdserver: no leader',
      'memberID:7 alarm:NEWER ',
    ];
    assert.deepEqual(activeAlarms(answering(s, { errors })), [
      { memberId: '91bc3c398fb3c146', alarm: 'NOSPACE' },
      { memberId: 'a1', alarm: 'CORRUPT' },
      { memberId: '0', alarm: 'CORRUPT' },
    ]);
  });

  it('are ignored if they come from the data of another cluster', () => {
    const s = clusterState('alarm CORRUPT a1', '', '', '');
    assert.deepEqual(activeAlarms({ ...s, clusterID: 'another' }), []);
  });

  it('NOSPACE stays while etcd 3.5 also has a CORRUPT alarm, because clearing it would allow writes', () => {
    const room = ' | space 4/3/16';
    const stepOn = (version: string) => {
      const s = answering(clusterState('alarm CORRUPT b1\nalarm NOSPACE b1', room, room, room), { version });
      return clearSpaceAlarm.evaluate(s as Parameters<typeof clearSpaceAlarm.evaluate>[0])?.do;
    };
    assert.deepEqual([stepOn('3.5.35'), stepOn('3.6.16')], [undefined, 'Disarm']);
  });
});

describe('space', () => {
  it("is compared with the quota that the member reports, and with etcd's default if it reports none", () => {
    const [with3, without] = clusterState('', ' | space 15/3/16', '', '').occupied;
    assert.ok(with3 && without);
    assert.deepEqual(spaceOf(with3), { size: 15n << 20n, inUse: 3n << 20n, quota: 16n << 20n });
    assert.equal(spaceOf(without)?.quota, 2n << 30n);
  });

  for (const [size, inUse, headroom, fragmented, near] of [
    [79n, 79n, true, true, false],
    [80n, 75n, true, true, true],
    [90n, 10n, true, true, true],
    [91n, 85n, false, true, true],
    [91n, 86n, false, false, true],
  ] as const) {
    it(`of ${size} with ${inUse} in use and a quota of 100 ${headroom ? 'has' : 'has no'} headroom`, () => {
      const space = { size, inUse, quota: 100n };
      assert.deepEqual([hasHeadroom(space), isFragmented(space), isNearQuota(space)], [headroom, fragmented, near]);
    });
  }
});

describe('agreement', () => {
  it('needs more than half of all voters, not of those that reported a hash', () => {
    assert.equal(compareHashes(clusterState('', ' | hash 7/9/1', '', ''))?.majority.length, 0);
    assert.equal(compareHashes(clusterState('', ' | hash 7/9/1', ' | hash 7/9/1', ''))?.majority.length, 2);
  });

  it('counts a voter with another compact revision as incomparable, not as differing', () => {
    const found = compareHashes(clusterState('', ' | hash 7/9/1', ' | hash 7/9/1', ' | hash 8/9/3'));
    assert.deepEqual([found?.differing, found?.incomparable], [[], ['demo-2']]);
  });
});

describe('the invariants', () => {
  const disarm = (alarm: 'NOSPACE' | 'CORRUPT'): Step => ({
    do: 'Disarm',
    alarms: [{ memberId: 'b1', alarm }],
    reason: 'CorruptAlarm',
    why: '',
  });
  const agree = [' | hash 7/9/1', ' | hash 7/9/1', ' | hash 7/9/1'] as const;

  it('allow disarming CORRUPT only if every voter reports the same hash', () => {
    assert.equal(findViolation(clusterState('', ...agree), disarm('CORRUPT')), undefined);
    assert.match(
      findViolation(clusterState('', agree[0], agree[1], ' | hash 8/9/1'), disarm('CORRUPT')) ?? '',
      /differs/,
    );
    assert.match(findViolation(clusterState('', agree[0], agree[1], ''), disarm('CORRUPT')) ?? '', /not every voter/);
  });

  it('block disarming NOSPACE while a database is at its quota', () => {
    const full = clusterState('', ' | space 3/3/16', ' | space 3/3/16', ' | space 16/3/16');
    assert.match(findViolation(full, disarm('NOSPACE')) ?? '', /not every voter/);
  });

  it('block defragmenting the leader, and any member while another is unhealthy', () => {
    const healthy = clusterState('', '', '', '');
    const of = (s: ClusterState, ordinal: number): Step => {
      const pod = s.slots[ordinal]?.pod;
      assert.ok(pod);
      return {
        do: 'Defragment',
        target: `demo-${ordinal}`,
        pod,
        inUse: 0n,
        why: '',
        repair: { member: `demo-${ordinal}`, cause: 'SpaceFragmented' },
      };
    };
    assert.equal(findViolation(healthy, of(healthy, 1)), undefined);
    assert.match(findViolation(healthy, of(healthy, 0)) ?? '', /demo-0 is the leader/);
    const degraded = classify({
      ...healthy.observed,
      members: healthy.observed.members.map((member) =>
        member.ordinal === 2
          ? { ...member, pods: member.pods.map((pod) => ({ ...pod, etcd: { known: false, why: 'silent' } as const })) }
          : member,
      ),
    });
    assert.match(findViolation(degraded, of(degraded, 1)) ?? '', /1 of 3 voters are not healthy/);
  });
});
