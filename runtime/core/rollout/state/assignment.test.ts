import { failure, type Member, operation, PASSED, type Setup, SIDECAR, table, UPDATED } from '../rollout.fixture.ts';
import type { Canary } from './rollout.ts';

const NO_POD: Member = { is: 'podless' };
const chosen = (was: Canary['was']) => ({ trial: { members: [{ name: 'demo-2', was }] } });
const promoted = (...members: Member[]): Setup => ({ members: [UPDATED, ...members], trial: PASSED });
const beside = (other: Member): Setup => promoted({ ...UPDATED, ...other }, NO_POD);
const rejected = (which: 'current' | 'update') => ({
  observed: { rejected: { [which]: { reason: 'PodRefused', message: '' } } },
});

table(
  "the revisions of the members' next Pods",
  ({ slots }) => slots.map(({ member }) => member.restartHash).join(' '),
  {
    'a lost Pod returns with the current one': [{ last: NO_POD }, 'update update current'],
    'a canary starts with the update': [{ last: NO_POD, ...chosen('Serving') }, 'update update update'],
    'so does a Pod that is being deleted': [
      { last: { is: 'creating', pod: { deleting: true } } },
      'update update update',
    ],
    'a Pod that does not run keeps its revision': [
      { members: [{}, { is: 'creating' }, { is: 'creating', ...UPDATED }] },
      'update current update',
    ],
    'unless it was chosen because it is down': [
      { last: { is: 'crashing' }, ...chosen('Down') },
      'update update update',
    ],
    'or because it cannot start': [{ last: { is: 'crashing' }, ...chosen('Failing') }, 'update update update'],
    'a rejected current revision counts only without a Pod': [
      { members: [{}, { is: 'creating' }, NO_POD], ...rejected('current') },
      'update current update',
    ],
    'recovered data gets the update': [{ last: NO_POD, status: operation('RecoverQuorum') }, 'update update update'],

    'after the promotion, one lost Pod at a time gets the update': [promoted(NO_POD, NO_POD), 'update update current'],
    'every new member does': [promoted({ is: 'empty' }, NO_POD, { is: 'empty' }), 'update update update update'],
    'a member that is down with the current one does not delay that': [
      promoted({ is: 'creating' }, NO_POD),
      'update current update',
    ],
    'nor does one that has only lost its quorum': [beside({ is: 'unready' }), 'update update update'],
    'one that has exited with the update does': [
      beside({ is: 'silent', container: { state: 'terminated' } }),
      'update update current',
    ],
    'so does one that has not served since its start': [
      beside({ is: 'unready', container: { id: 'next' } }),
      'update update current',
    ],
    'and one whose sidecar is not ready': [
      beside({ is: 'unready', pod: { unreadyOther: SIDECAR } }),
      'update update current',
    ],

    'a blocked update stays where it runs': [{ last: UPDATED, ...rejected('update') }, 'current current update'],
    'a comparison takes it from the failed member, and from those that are down': [
      { members: [{}, UPDATED, UPDATED, { ...UPDATED, is: 'crashing' }], trial: { suspicion: failure('Restarted') } },
      'current update current current',
    ],
  },
);

table(
  'an EtcdMember that Crossplane has not updated yet',
  ({ slots }) => slots.at(-1)?.member.spec.template.metadata.labels,
  {
    'gets the served labels for its next Pod': [
      { labels: { tier: 'gold' }, last: { member: { restartHash: 'current' } } },
      {},
    ],
  },
);
