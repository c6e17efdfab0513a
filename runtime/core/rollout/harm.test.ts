import { couldServe, findHarms, lingeringProblems } from './harm.ts';
import {
  ago,
  lastSlot,
  type Member,
  NODE_DOWN,
  OUT_OF_MEMORY,
  rolloutOf,
  SLOW,
  soakOf,
  table,
} from './rollout.fixture.ts';

const watched = (seconds: number) => ({ trial: { soak: soakOf(2, seconds) } });
const resized = (seconds: number) => ({
  resources: { requested: {}, actual: {}, requestedAt: ago(seconds), isInfeasible: false },
});
const evicted = (pod: Member['pod'] = {}): Member => ({ is: 'silent', pod: { phase: 'Failed', ...pod } });

table(
  'the harms of a member',
  (s) =>
    findHarms(s, lastSlot(s), rolloutOf(s).trial).map(({ reason, isUncertain }) =>
      isUncertain ? `maybe ${reason}` : reason,
    ),
  {
    'none while it serves': [watched(120), []],
    'an eviction': [{ last: evicted() }, ['Evicted']],
    'an eviction without quorum': [{ last: evicted(), hasQuorum: false }, ['Evicted']],
    'none without a Pod': [{ last: { is: 'podless' } }, []],
    'none while its Pod is being deleted': [{ last: evicted({ deleting: true }) }, []],
    'none while its node is down': [{ last: evicted(NODE_DOWN) }, []],
    'none once it has been removed': [{ last: { ...evicted(), role: 'removed' } }, []],

    'an exit during the soak': [
      { ...watched(5), last: { is: 'silent', container: { state: 'terminated' } } },
      ['Restarted'],
    ],
    'a restart during the soak': [{ ...watched(5), last: { container: { id: 'next' } } }, ['Restarted']],
    'a kill during the soak': [
      { ...watched(5), last: { container: { id: 'next', lastExit: OUT_OF_MEMORY } } },
      ['OutOfMemory'],
    ],
    'a kill that may be old': [{ last: { container: { lastExit: OUT_OF_MEMORY } } }, ['maybe OutOfMemory']],

    'ten minutes without becoming ready': [{ last: { is: 'unready', downFor: 600 } }, ['NotReady']],
    'ten minutes without responding': [{ last: { is: 'silent', downFor: 600 } }, ['NotAnswering']],
    'none before that': [{ last: { is: 'unready', downFor: 599 } }, []],
    'none if etcd itself is ready': [{ last: { is: 'unready', downFor: 600, container: { ready: true } } }, []],
    'none for a learner, which cannot be ready': [{ last: { is: 'unready', downFor: 600, role: 'learner' } }, []],

    'a soak that is overdue': [{ ...watched(120), last: { is: 'unready' } }, ['NotReady']],
    'none before the soak is overdue': [{ ...watched(119), last: { is: 'unready' } }, []],
    'none after it has passed': [{ trial: { soak: { ...soakOf(2, 120), passed: true } }, last: { is: 'unready' } }, []],
    'a resize after which it does not serve': [{ last: { is: 'unready', pod: resized(120) } }, ['NotReady']],
    'none for a resize during an outage': [{ last: { is: 'unready', pod: resized(120) }, hasQuorum: false }, []],

    'its own alarm': [{ alarm: 'NOSPACE c1' }, ['SpaceExhausted']],
    "not another member's alarm": [{ alarm: 'NOSPACE a1' }, []],
    'not an alarm from before the change': [{ alarm: 'NOSPACE c1', trial: { problemsBefore: ['SpaceExhausted'] } }, []],
    slowness: [{ last: SLOW }, ['MemberSlow']],
    'not slowness from before the change': [{ last: SLOW, trial: { problemsBefore: ['MemberSlow'] } }, []],
  },
);

table('a member could serve', (s) => couldServe(s, lastSlot(s)), {
  'as a voter': [{}, true],
  'not as a learner': [{ last: { role: 'learner' } }, false],
  'not without the quorum of three': [{ hasQuorum: false }, false],
  'if it is the one of two that does not respond': [
    { members: [{ is: 'unready' }, { is: 'silent' }], hasQuorum: false },
    true,
  ],
  'not if the other of two does not respond': [
    { members: [{ is: 'silent' }, { is: 'unready' }], hasQuorum: false },
    false,
  ],
});

table('a change inherits', lingeringProblems, {
  'nothing from a healthy cluster': [{}, []],
  'alarms and slowness': [{ last: SLOW, alarm: 'CORRUPT a1' }, ['CorruptAlarm', 'MemberSlow']],
});
