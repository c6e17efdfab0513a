import type { Step } from '../cluster/steps.ts';
import { revertFailedChange, tryAgain } from './rollback.ts';
import {
  failure,
  limits,
  type Member,
  OUT_OF_MEMORY,
  PASSED,
  PEER_TLS,
  rolloutOf,
  type Setup,
  SLOW,
  soakOf,
  summarize,
  table,
  UPDATED,
} from './rollout.fixture.ts';

const SUSPECTS = /^RecordTrial: demo-2 returns to the previous settings/;
const CRASHING: Member = { is: 'crashing', ...UPDATED };
const EVICTED: Member = { is: 'silent', pod: { phase: 'Failed' } };
const ONCE_KILLED: Member = { ...UPDATED, container: { lastExit: OUT_OF_MEMORY } };
const unpullable = (age: number): Member => ({
  ...UPDATED,
  is: 'creating',
  container: { waitingReason: 'ErrImagePull' },
  pod: { failingSince: Date.parse(soakOf(2, age).since) },
});
const NEXT_IMAGE = { update: { etcd: { image: 'next' } } };

table('the update revision is suspected', (s) => summarize(revertFailedChange.evaluate(s)), {
  'if a member crashes with it': [{ last: CRASHING }, SUSPECTS],
  'not if a member crashes without it': [{ last: { is: 'crashing' } }, undefined],
  'not if the member had crashed before': [
    { last: CRASHING, trial: { members: [{ name: 'demo-2', was: 'Failing' }] } },
    undefined,
  ],
  'not once there is no way back': [{ update: PEER_TLS, members: [{}, UPDATED, CRASHING] }, undefined],
  'if its image cannot be pulled': [{ ...NEXT_IMAGE, last: unpullable(90) }, SUSPECTS],
  'not after one failed pull': [{ ...NEXT_IMAGE, last: unpullable(5) }, undefined],
  'not for an image that it has not changed': [{ last: unpullable(90) }, undefined],
  'for any kill with a lower memory limit': [{ update: limits({ memory: '1Gi' }), last: ONCE_KILLED }, SUSPECTS],
  'not for a kill that may be older than a resize': [{ last: ONCE_KILLED }, undefined],
});

const GOLD = { tier: 'gold' };
const labelled = (member: Member): Member => ({ ...member, labels: GOLD });
const relabelled = (member: Member): Member => labelled({ ...member, pod: { ...member.pod, wasRelabelled: true } });
const newLabels = (metadataTrial: object, setup: Setup): Setup => ({
  update: 'none',
  labels: GOLD,
  metadataTrial,
  ...setup,
});
const SOAK = { soak: soakOf(2, 5) };
const RESTARTED: Member = { container: { id: 'next' } };
const CANNOT_START = labelled(EVICTED);

table('new labels are suspected', (s) => summarize(revertFailedChange.evaluate(s)), {
  'if the first Pod with them restarts': [newLabels(SOAK, { last: relabelled(RESTARTED) }), SUSPECTS],
  'not if that Pod is slow': [newLabels(SOAK, { last: relabelled(SLOW) }), undefined],
  'not if another Pod fails meanwhile': [newLabels(SOAK, { members: [{}, EVICTED, relabelled({})] }), undefined],
  'if a Pod that was created with them does not start': [newLabels(PASSED, { last: CANNOT_START }), SUSPECTS],
  'also during a rollout': [newLabels(PASSED, { last: CANNOT_START, update: {} }), SUSPECTS],
  'not for a failure that they cannot cause': [newLabels(PASSED, { last: labelled({ is: 'crashing' }) }), undefined],
  'not if a Pod fails that lacks them': [newLabels(PASSED, { last: EVICTED }), undefined],
  'not if a Pod fails that had served with them': [newLabels(PASSED, { last: relabelled(EVICTED) }), undefined],
  'not if that Pod has the update revision too': [
    newLabels(PASSED, { last: { ...CANNOT_START, ...UPDATED }, update: {}, trial: { failure: failure('Evicted') } }),
    undefined,
  ],
});

const comparing = (reason: string, setup: Setup = {}, more: object = {}): Setup => ({
  ...setup,
  trial: { suspicion: failure(reason, more), ...setup.trial },
});
const [WAITS, BLAMES, EXCUSES] = [/^Wait RollingOut/, /^RecordTrial RolloutFailed/, /may not have caused/];
const BOTH = { withBothRevisions: true };
const served = (seconds: number) => ({ trial: { soak: soakOf(2, seconds) } });
const RETRY = { requests: ['retry' as const] };

table('a comparison', (s) => summarize(revertFailedChange.evaluate(s)), {
  'waits until the member has the previous settings': [comparing('CrashLooping', { last: CRASHING }), WAITS],
  'waits even if it serves with the update meanwhile': [comparing('CrashLooping', { last: UPDATED }), WAITS],
  'waits until the member serves': [comparing('CrashLooping', { last: { is: 'creating' } }), WAITS],
  'then blames the change': [comparing('CrashLooping'), BLAMES],
  'ends at once for a stand-in that has left': [comparing('CrashLooping', {}, { member: 'demo-3' }), BLAMES],
  'records that the previous settings fail too': [
    comparing('CrashLooping', { last: { is: 'crashing' } }),
    /also fails with CrashLooping/,
  ],
  'records that once': [comparing('CrashLooping', { last: { is: 'crashing' } }, BOTH), WAITS],
  'then excuses the change': [comparing('CrashLooping', {}, BOTH), EXCUSES],
  'watches the member for a failure that comes late': [comparing('Restarted', served(29)), WAITS],
  'then gives the change a second attempt': [comparing('Restarted', served(30)), EXCUSES],
  'blames it the second time': [
    comparing('Restarted', { trial: { ...served(30).trial, earlierFailures: ['Restarted'] } }),
    BLAMES,
  ],
  'blames it at the fourth failure of any kind': [
    comparing('CrashLooping', { trial: { earlierFailures: ['a', 'b', 'c'] } }, BOTH),
    BLAMES,
  ],
  'does not take another failure for the same': [comparing('CrashLooping', { last: EVICTED }), WAITS],
  'waits for slowness to pass': [comparing('MemberSlow', { ...served(30), last: SLOW }), WAITS],
});

const FAILED = { failure: failure('CrashLooping') };

table('a change that has failed', (s) => summarize(revertFailedChange.evaluate(s)), {
  'is not judged again': [{ trial: FAILED, last: CRASHING }, undefined],
  'is retried on request': [{ trial: FAILED, last: { member: RETRY } }, /a retry was requested/],
  'is not retried for a request to a member that is down': [
    { trial: FAILED, last: { is: 'silent', member: RETRY } },
    undefined,
  ],
});

const attemptsAfter = (more: object) => (s: Parameters<typeof rolloutOf>[0]) =>
  (tryAgain(rolloutOf(s), failure('ImagePullFailed', more), '') as Extract<Step, { do: 'RecordTrial' }>).trial
    ?.earlierFailures;

table('the failure of a member', attemptsAfter({}), { 'counts as an attempt': [{}, ['ImagePullFailed']] });
table('the failure of an image check', attemptsAfter({ inImageCheck: true }), { 'is no attempt': [{}, undefined] });
