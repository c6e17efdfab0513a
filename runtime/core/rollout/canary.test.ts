import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runCommand } from '../../../test/simulated/scenarios/runner.ts';
import { observe, reconcile } from '../../../test/simulated/scenarios/simulate.ts';
import { emptySimulation } from '../../../test/simulated/scenarios/simulation.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';
import type { Step } from '../cluster/steps.ts';
import { beforeUpdate, chooseCanaries } from './canary.ts';
import {
  lastSlot,
  MEMORY,
  type Member,
  NODE_DOWN,
  OUT_OF_MEMORY,
  operation,
  PASSED,
  PEER_TLS,
  type Setup,
  SLOW,
  table,
  UPDATED,
} from './rollout.fixture.ts';
import type { Canary } from './state/rollout.ts';

it('gives an untried revision to one member at a time when all run, but none serves', () => {
  const sim = emptySimulation();
  const run = (...commands: string[]) => {
    for (const command of commands) runCommand(sim, command);
  };
  const reconcileOnReadyNodes = (times: number) => {
    for (let count = 0; count < times; count++) {
      const observed = observe(sim);
      const members = observed.members.map((member) => ({
        ...member,
        pods: member.pods.map((pod) => ({ ...pod, ready: false, host: { is: 'ready' } as const })),
      }));
      reconcile(sim, undefined, { ...observed, members });
    }
  };
  run('claim replicas=3', 'run', 'cut demo-0', 'cut demo-1', 'cut demo-2');
  for (let minute = 0; minute < 3; minute++) {
    run('turn 60000');
    reconcileOnReadyNodes(2);
  }

  run('claim snapshotCount=5000');
  reconcileOnReadyNodes(5);
  assert.deepEqual(sim.quorum?.status.trial?.members, [{ name: 'demo-0', was: 'Down' }]);

  run('gone demo-0', 'gone demo-1', 'gone demo-2');
  reconcileOnReadyNodes(1);
  assert.deepEqual(
    observe(sim).members.map(({ restartHash, pods }) => pods.map((pod) => pod.restartHash === restartHash)),
    [[true], [false], [false]],
  );
});

const trialOf = (step: Step | undefined) => (step?.do === 'RecordTrial' ? step.trial : step && assert.fail(step.do));
const canariesOf = (step: Step | undefined) =>
  trialOf(step)
    ?.members.map(({ name, was }) => `${name} ${was}`)
    .join(', ');
const chosen = (was: Canary['was'], name = 'demo-2') => ({ members: [{ name, was }] });

table('the canary that is recorded before a restart', (s) => canariesOf(beforeUpdate(s, lastSlot(s))), {
  'is the member': [{}, 'demo-2 Serving'],
  'may need the change to serve': [{ last: { is: 'unready' } }, 'demo-2 Failing'],
  'is no member that keeps the current revision': [{ last: { is: 'podless' } }, undefined],
  'is the second member, until the end of the soak is on record': [
    { update: PEER_TLS, members: [UPDATED, {}, {}] },
    'demo-2 Serving',
  ],
  'is no member that has its data in memory': [{ last: { isInMemory: true } }, undefined],
  'is that member during an alarm, when no stand-in can join': [
    { last: { isInMemory: true }, alarm: 'NOSPACE a1' },
    'demo-2 Serving',
  ],
  'is no member that moves to memory': [{ update: MEMORY }, undefined],
});

const SECOND_OF_TWO: Setup = { members: [UPDATED, SLOW], trial: PASSED };

table('the reason for that record', (s) => (beforeUpdate(s, lastSlot(s)) as { why: string }).why, {
  'names the first member': [{}, 'demo-2 gets the new settings first'],
  'names the second of two': [SECOND_OF_TWO, 'demo-1 gets the new settings next'],
});

table('the problems before a change', (s) => trialOf(beforeUpdate(s, lastSlot(s)))?.problemsBefore, {
  'are left out if there are none': [{}, undefined],
  'are recorded with the first canary': [{ last: SLOW }, ['MemberSlow']],
  'are not recorded later, when the change may be their cause': [SECOND_OF_TWO, undefined],
});

const CRASHING: Member = { is: 'crashing' };
const LONG_DOWN: Member = { is: 'silent', downFor: 60 };
const EARLIER: Member = { is: 'crashing', runs: 'earlier' };
const ofEarlier = (trial: object) => ({ ...trial, restartHash: 'earlier' });

table('among members that are down, the canary', (s) => canariesOf(chooseCanaries.evaluate(s)), {
  'is one that cannot start': [{ last: CRASHING }, 'demo-2 Failing'],
  'is recorded once': [{ last: CRASHING, trial: chosen('Failing') }, undefined],
  'is recorded anew if its failure lasts': [{ last: CRASHING, trial: chosen('Down') }, 'demo-2 Failing'],
  'is none in a paused cluster': [{ last: CRASHING, spec: { replicas: 0 } }, undefined],
  'is one that was killed for its memory': [
    { last: { is: 'crashing', container: { restarts: 1, lastExit: OUT_OF_MEMORY } } },
    'demo-2 Failing',
  ],
  'is one that has begun to crash': [{ last: { is: 'crashing', container: { restarts: 1 } } }, 'demo-2 Down'],
  'is one that has been down for a minute': [{ last: LONG_DOWN }, 'demo-2 Down'],
  'is none that has been down for less': [{ last: { ...LONG_DOWN, downFor: 59 } }, undefined],
  'is none that has exited once': [{ last: { ...LONG_DOWN, container: { state: 'terminated' } } }, undefined],
  'is none whose node is down': [{ last: { ...LONG_DOWN, pod: NODE_DOWN } }, undefined],
  'is none that serves again': [{ last: { downFor: 60 } }, undefined],
  'is no learner': [{ last: { ...LONG_DOWN, role: 'learner' } }, undefined],
  'is none that has the update': [{ last: { ...LONG_DOWN, ...UPDATED }, trial: chosen('Failing') }, undefined],

  'is one with an earlier update, if the current revision had failed on it': [
    { last: EARLIER, trial: ofEarlier(chosen('Failing')) },
    'demo-2 Failing',
  ],
  'is none with an earlier update that had served before': [
    { last: EARLIER, trial: ofEarlier(chosen('Serving')) },
    undefined,
  ],
  'is none with an earlier update, if another had failed': [
    { last: EARLIER, trial: ofEarlier(chosen('Failing', 'demo-0')) },
    undefined,
  ],

  'waits until the previous one has been restarted': [
    { members: [{}, LONG_DOWN, LONG_DOWN], trial: chosen('Down') },
    undefined,
  ],
  'waits until a Pod with the update runs': [{ members: [{}, LONG_DOWN, { is: 'creating', ...UPDATED }] }, undefined],
  'does not wait until that Pod serves': [
    { members: [{}, LONG_DOWN, { is: 'unready', ...UPDATED }], trial: chosen('Down') },
    'demo-2 Down, demo-1 Down',
  ],

  'joins one that has the update': [
    { members: [CRASHING, {}, UPDATED], trial: chosen('Serving') },
    'demo-2 Serving, demo-0 Failing',
  ],
  'replaces one that has not been restarted yet': [
    { members: [CRASHING, {}, { is: 'unready' }], trial: chosen('Serving') },
    'demo-0 Failing',
  ],
  'is dropped once it has come back by itself': [{ trial: chosen('Down') }, ''],
  'stays while it is down': [{ last: { is: 'unready' }, trial: chosen('Down') }, undefined],
  'stays once the update has repaired it': [{ last: UPDATED, trial: chosen('Down') }, undefined],
});

const JOINS = 'demo-2 Joining';
const LEARNER: Member = { is: 'podless', role: 'learner' };
const NO_NODE = { observed: { places: [{ node: 'n1', available: false }] } };
const LOST_ONE = { pastChanges: [{ kind: 'ReplaceMember', target: 'demo-2', outcome: 'completed' }] };
const LEFT = { trial: chosen('Serving', 'demo-4') };

const joining = (setup: Setup = {}, status: object = {}): Setup => ({
  last: LEARNER,
  status: { ...operation('AddMember'), ...status } as ObservedQuorum['status'],
  ...setup,
});

table('a member that is being added', (s) => canariesOf(chooseCanaries.evaluate(s)), {
  'is the canary': [joining(), JOINS],
  'is not confused with another that has no Pod': [joining({ status: operation('AddMember', 'demo-4') }), undefined],
  'keeps the Pod that it has': [joining({ last: { ...LEARNER, is: 'creating' } }), undefined],
  'is no second canary': [joining({ members: [{}, UPDATED, LEARNER] }), undefined],
  'is the canary beside one that is still down with the current revision': [
    joining({ members: [{}, { is: 'unready' }, LEARNER], trial: chosen('Down', 'demo-1') }),
    `demo-1 Down, ${JOINS}`,
  ],
  'gets no version that cannot be configured': [joining({ update: { version: '3.4.30' } }), undefined],
  'is not the first with peer TLS': [joining({ update: PEER_TLS }), undefined],
  'is the first with peer TLS in memory': [joining({ update: { ...PEER_TLS, ...MEMORY } }), JOINS],
  'is the canary if all have peer TLS': [joining({ current: PEER_TLS }), JOINS],
  'is the canary as a stand-in': [joining(NO_NODE, { ...LOST_ONE, surge: {} }), JOINS],
  'is the canary instead of a stand-in if a node can take it': [joining({}, { surge: { noRoom: 'quota' } }), JOINS],
  'is none instead of a stand-in if no node can': [joining(NO_NODE, { surge: { noRoom: 'nodes' } }), undefined],
  'is none in place of a lost member': [joining(LEFT, LOST_ONE), undefined],
  'is none in place of a member that was lost during an alarm': [
    joining({ alarm: 'NOSPACE a1', trial: chosen('Serving', 'demo-1') }, LOST_ONE),
    undefined,
  ],
  'succeeds the canary that has left during an alarm': [joining({ ...LEFT, alarm: 'NOSPACE a1' }, LOST_ONE), JOINS],
});
