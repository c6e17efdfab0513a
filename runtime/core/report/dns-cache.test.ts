/** The states that a DNS cache of 30 s causes, none of which is a failure. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved, START } from '../../../test/simulated/scenarios/notation.ts';
import { plan } from '../plan.ts';
import { quorumStatus } from './report.ts';

const REJECTED = 'exit=1 said="cannot fetch cluster info from peer urls"';

const voter = (ordinal: number, x: string, pod = 'ready voter proven', leader = ' leader=a1'): string =>
  `slot ${ordinal} inc=${x.repeat(5)} id=${x}1 phase=Voter begun=${x.repeat(5)} | pod ${x.repeat(5)} running ${pod} | answers c1/${x}1@9${leader} | volume ${x.repeat(5)} id=${x}1`;

/** The phase with the conditions Available and Degraded. */
const summarize = (...lines: string[]): string => {
  const { phase, conditions = [] } = quorumStatus(plan(parseObserved(lines.join('\n'))))?.status ?? {};
  const [available, degraded] = ['Available', 'Degraded'].map((name) => conditions.find(({ type }) => type === name));
  return `${phase} Available=${available?.status} Degraded=${degraded?.status === 'True' ? degraded.reason : 'False'}`;
};

describe('a member that joins behind a DNS cache', () => {
  const growing = ['formed c1', 'want 3', 'operation AddMember demo-1 inc=bbbbb', voter(0, 'a')];
  const learner = (pod: string, phase = 'Provisioning'): string =>
    summarize(
      ...growing,
      'list 0-aaaaa=a1 1-bbbbb=b1/learner/unstarted',
      `slot 1 inc=bbbbb phase=${phase} begun=bbbbb | pod bbbbb joining crashed ${REJECTED} ${pod} | volume bbbbb`,
    );
  const fine = 'Growing Available=True Degraded=False';

  it('is not a problem until the cache must have expired', () => {
    assert.equal(learner('scheduled=16 restarts=2'), fine);
    assert.equal(learner('scheduled=65 restarts=3'), fine);
    assert.equal(learner('scheduled=80 restarts=4'), 'Growing Available=True Degraded=CrashLooping');
  });

  it('gets the same time with a shorter back-off and after a slow image pull', () => {
    assert.equal(learner('scheduled=35 restarts=6'), fine);
    assert.equal(learner('scheduled=170 restarts=2'), fine);
  });

  it('has not lost data if it has never started, whatever phase its slot had', () => {
    assert.equal(learner('scheduled=16 restarts=2', 'Restarting'), fine);
  });

  it('is neither empty nor an outage between its promotion and its first readiness probe', () => {
    const promoted = voter(1, 'b', `voter proven restarts=3 runs=2 ${REJECTED}`).replace('Voter', 'Learner');
    assert.equal(summarize(...growing, 'list 0-aaaaa=a1 1-bbbbb=b1', promoted), fine);
  });

  it('is not reported as empty when it becomes unready later', () => {
    const later = (pod: string): string =>
      summarize(
        'formed c1\nwant 3\nbudget 2\nlist 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1',
        voter(0, 'a'),
        voter(1, 'b'),
        `slot 2 inc=ccccc id=c1 phase=Voter begun=ccccc | volume ccccc id=c1 | pod ccccc restarts=3 ${REJECTED} ${pod}`,
      );
    const degraded = 'Degraded Available=True Degraded=';
    assert.equal(later('running voter proven runs=900 | answers c1/c1@9'), `${degraded}Starting`);
    assert.equal(later('running runs=20'), `${degraded}Starting`);
    assert.equal(later('running runs=0'), `${degraded}VolumeEmpty`);
    assert.equal(later('crashed'), `${degraded}VolumeEmpty`);
  });
});

describe('members that restart with new addresses behind a DNS cache', () => {
  it('keep the former leader running until all of them follow the new one', () => {
    const next = (leaderOfThird: string): string => {
      const { step } = plan(
        parseObserved(
          [
            'formed c1\nwant 3\nbudget 2\nlist 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1',
            voter(0, 'a', 'ready voter proven outdated', ' leader=b1'),
            voter(1, 'b', undefined, ' leader=b1'),
            voter(2, 'c', undefined, ` leader=${leaderOfThird}`),
          ].join('\n'),
        ),
      );
      return step.do === 'Wait' ? step.message : step.do;
    };
    assert.equal(next('a1'), 'demo-2 does not follow the current leader yet');
    assert.equal(next('b1'), 'DeletePods');
  });

  it('get more time to find each other before a recovery is offered', () => {
    const mayReturn = (seconds: number, pod: string): boolean => {
      const silent = (line: string): string => line.replace(/ \| answers \S+/, '');
      const slots = [voter(0, 'a', pod, ''), silent(voter(1, 'b', pod, '')), silent(voter(2, 'c', pod, ''))];
      const observed = parseObserved(['formed c1\nwant 3\nlist unknown', ...slots].join('\n'));
      assert.ok(observed.quorum !== undefined);
      const loss = { since: new Date(START - seconds * 1_000).toISOString() };
      const { step } = plan({
        ...observed,
        quorum: { ...observed.quorum, status: { ...observed.quorum.status, loss } },
      });
      assert.ok(step.do === 'Wait' && step.reason === 'QuorumLost');
      return step.details?.quorumMayReturn === true;
    };
    assert.equal(mayReturn(90, ''), true);
    assert.equal(mayReturn(120, ''), false);
    assert.equal(mayReturn(90, 'voter proven'), false);
  });
});
