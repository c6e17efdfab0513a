import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { plan } from '../plan.ts';
import { classify, majority } from './state.ts';

describe('majority', () => {
  for (const [voters, needed] of [
    [1, 1],
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
    [7, 4],
    [9, 5],
  ] as const) {
    it(`of ${voters} is ${needed}`, () => assert.equal(majority(voters), needed));
  }

  it('always overlaps with any other majority', () => {
    for (let voters = 1; voters < 20; voters += 1) assert.ok(2 * majority(voters) > voters);
  });
});

const voter = (ordinal: number, also = ''): string => {
  const x = 'abcdefghi'[ordinal] ?? 'z';
  const token = x.repeat(5);
  return `slot ${ordinal} inc=${token} id=${x}1 phase=Voter begun=${token} | pod ${token} running ready voter proven ${also} | answers c1/${x}1@9 leader=a1 | volume ${token} id=${x}1`;
};
const listOf = (size: number): string =>
  `list ${Array.from({ length: size }, (_, i) => `${i}-${'abcdefghi'[i]?.repeat(5)}=${'abcdefghi'[i]}1`).join(' ')}`;
const cluster = (size: number, more = ''): string =>
  ['formed c1', `want ${size}`, listOf(size), more, ...Array.from({ length: size }, (_, i) => voter(i))].join('\n');

describe('the PodDisruptionBudget', () => {
  for (const [voters, minAvailable] of [
    [2, 2],
    [3, 2],
    [4, 3],
    [5, 3],
    [7, 4],
    [9, 5],
  ] as const) {
    it(`keeps ${minAvailable} of ${voters} voters from being evicted`, () => {
      assert.deepEqual(plan(parseObserved(cluster(voters))).step, {
        do: 'SetBudget',
        minAvailable,
      });
      assert.equal(plan(parseObserved(cluster(voters, `budget ${minAvailable}`))).step.do, 'Settled');
    });
  }

  it('does not exist for a single voter, where it would block every drain', () => {
    assert.equal(plan(parseObserved(cluster(1))).step.do, 'Settled');
    assert.deepEqual(plan(parseObserved(cluster(1, 'budget 2'))).step, {
      do: 'SetBudget',
      minAvailable: undefined,
    });
  });

  it('is updated if it allows evictions without quorum', () => {
    const observed = parseObserved(cluster(3, 'budget 2'));
    assert.ok(observed.budget);
    const { step } = plan({ ...observed, budget: { ...observed.budget, outdated: true } });
    assert.deepEqual(step, { do: 'SetBudget', minAvailable: 2 });
  });

  it('cannot be satisfied by unverified voters alone while there is no quorum', () => {
    const raisedTo = (unverified: number, budget = 2) => {
      const slots = [0, 1, 2].map((i) =>
        voter(i, 'locked')
          .replace(/ \| answers [^|]*/, ' ')
          .replace('ready voter proven', i < unverified ? '' : 'voter proven'),
      );
      const observed = parseObserved(['formed c1', 'want 3', `budget ${budget}`, ...slots].join('\n'));
      Object.assign(observed.quorum?.status ?? {}, { voters: ['demo-0', 'demo-1', 'demo-2'] });
      const { step } = plan(observed);
      return step.do === 'SetBudget' ? step.minAvailable : step.do;
    };
    assert.deepEqual([raisedTo(1), raisedTo(2), raisedTo(2, 3), raisedTo(3)], ['Wait', 3, 'Wait', 'Wait']);
  });

  it('is lowered again with quorum, even if the cluster is suspended or waits for a learner', () => {
    const raised = cluster(3, 'budget 3');
    const suspended = parseObserved(raised);
    Object.assign(suspended.quorum?.spec ?? {}, { suspend: true });
    const learner = 'slot 3 inc=ddddd begun=ddddd | pod ddddd running | volume ddddd';
    const adding = parseObserved(
      `${raised.replace('want 3', 'want 5').replace('2-ccccc=c1', '$& 3-ddddd=d1/learner')}\n${learner}`,
    );
    Object.assign(adding.quorum?.status ?? {}, {
      operation: { kind: 'AddMember', target: 'demo-3', incarnation: 'ddddd' },
    });
    for (const observed of [parseObserved(raised), suspended, adding])
      assert.deepEqual(plan(observed).step, { do: 'SetBudget', minAvailable: 2 });
    assert.deepEqual(
      plan(adding).holds.map(({ rule }) => rule),
      ['continueChange'],
    );
  });

  it('makes up for a voter on a failed node until its Pod is no longer ready', () => {
    const budgetFor = (notation: string) => {
      const { step } = plan(parseObserved(notation));
      return step.do === 'SetBudget' ? step.minAvailable : step.do;
    };
    const unreachable = (size: number, budget: number) =>
      cluster(size, `budget ${budget}`).replace(/ \| answers c1\/b1[^|]*/, ' ');
    assert.equal(budgetFor(unreachable(3, 2)), 3);
    assert.equal(budgetFor(unreachable(5, 3)), 4);
    assert.equal(budgetFor(unreachable(3, 3).replace('pod bbbbb running ready', 'pod bbbbb running')), 2);
  });

  it('does not count a learner', () => {
    const learner = cluster(3).replace('2-ccccc=c1', '2-ccccc=c1/learner');
    const { step } = plan(parseObserved(learner));
    assert.deepEqual(step, { do: 'SetBudget', minAvailable: 2 });
  });
});

describe('classify', () => {
  it('prefers the cluster ID of the EtcdQuorum, then of the EtcdCluster, the members and the volumes', () => {
    const clusterID = (notation: string): string | undefined =>
      classify(parseObserved(`want 1\n${notation}`)).clusterID;
    const slot = 'slot 0 cluster=c3 | volume aaaaa cluster=c4';
    assert.equal(clusterID(`formed c1\nclaim cluster=c2\n${slot}`), 'c1');
    assert.equal(clusterID(`claim cluster=c2\n${slot}`), 'c2');
    assert.equal(clusterID(slot), 'c3');
    assert.equal(clusterID('slot 0 | volume aaaaa cluster=c4'), 'c4');
    assert.equal(clusterID('slot 0'), undefined);
  });

  it('takes the most frequent of conflicting cluster IDs, regardless of their order', () => {
    const of = (...ids: string[]): string | undefined =>
      classify(parseObserved(`want 3\n${ids.map((id, i) => `slot ${i} cluster=${id}`).join('\n')}`)).clusterID;
    assert.equal(of('c9', 'c1', 'c9'), 'c9');
    assert.equal(of('c9', 'c1'), 'c1');
    assert.equal(of('c1', 'c9'), 'c1');
  });

  it("ignores the leader that a member with another cluster's data reports", () => {
    const s = classify(
      parseObserved(
        cluster(3)
          .replace('answers c1/b1@9 leader=a1', 'answers c9/f1@9 leader=f1')
          .replace('answers c1/c1@9 leader=a1', 'answers c9/f2@9 leader=f1'),
      ),
    );
    assert.equal(s.leaderID, 'a1');
  });

  it('ignores the member list of another cluster', () => {
    const s = classify(parseObserved(cluster(1).replace('list', 'list of=c9')));
    assert.equal(s.observed.membership.known, false);
    assert.equal(s.slots[0]?.entry.known, false);
  });

  const incarnations: readonly [string, string, string | undefined][] = [
    [
      'the incarnation that the operation in progress creates',
      'formed c1\noperation AddMember demo-0 inc=zzzzz\nslot 0 inc=aaaaa | volume aaaaa',
      'zzzzz',
    ],
    [
      'before bootstrap, the one in the recorded attempt, not one of an earlier attempt',
      'attempt 2 0-bbbbb\nslot 0 inc=aaaaa',
      'bbbbb',
    ],
    ['the recorded one', 'formed c1\nslot 0 inc=aaaaa', 'aaaaa'],
    [
      'the one that etcd lists, if it does not list the recorded one',
      'formed c1\nlist 0-bbbbb=b1\nslot 0 inc=aaaaa',
      'bbbbb',
    ],
    ['the recorded one, if etcd lists none', 'formed c1\nlist of=c1\nslot 0 inc=aaaaa', 'aaaaa'],
    ['the one that etcd lists, if none is recorded yet', 'formed c1\nlist 0-bbbbb=b1\nslot 0 phase=Removed', 'bbbbb'],
    [
      'a learner that has not started and so has no name yet',
      'formed c1\nlist 0-bbbbb=b1/learner/unstarted\nslot 0',
      'bbbbb',
    ],
    ['none, if etcd lists two', 'formed c1\nlist 0-bbbbb=b1 0-ccccc=c1\nslot 0', undefined],
    [
      'without a quorum, the most recently started one, if its volume exists',
      'formed c1\nslot 0 inc=aaaaa begun=bbbbb | volume bbbbb',
      'bbbbb',
    ],
    [
      'without a quorum, the recorded incarnation, if no Pod or volume exists',
      'formed c1\nslot 0 inc=aaaaa begun=bbbbb',
      'aaaaa',
    ],
    ['without any record, the only one that has a volume', 'formed c1\nslot 0 | volume bbbbb', 'bbbbb'],
    ['none, if two have volumes and none is recorded', 'formed c1\nslot 0 | volume bbbbb | volume ccccc', undefined],
  ];
  for (const [what, notation, expected] of incarnations) {
    it(`resolves a slot to ${what}`, () => {
      assert.equal(classify(parseObserved(`want 1\n${notation}`)).slots[0]?.incarnation, expected);
    });
  }
});
