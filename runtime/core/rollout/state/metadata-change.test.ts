import type { Listed } from '../../cluster/state.ts';
import { failure, lastSlot, type Member, PASSED, type Setup, soakOf, table } from '../rollout.fixture.ts';
import { needsPodWithPrevious, returnsToPrevious } from './metadata-change.ts';

const GOLD = { tier: 'gold' };
const LABELLED: Member = { labels: GOLD };
const changed = (metadataTrial: object, last: Member = {}): Setup => ({
  update: 'none',
  labels: GOLD,
  metadataTrial,
  last,
});
const [FAILED, SUSPECTED] = [{ failure: failure('Evicted') }, { suspicion: failure('Evicted') }];

table('the state of a change of labels', ({ metadataChange }) => metadataChange?.state, {
  'Pending at first': [changed({}), 'Pending'],
  'Soaking once a Pod has them': [changed({ soak: soakOf(2, 29) }, LABELLED), 'Soaking'],
  'Pending once that Pod is being deleted': [
    changed({ soak: soakOf(2, 29) }, { ...LABELLED, pod: { deleting: true } }),
    'Pending',
  ],
  'Promoted after 30 seconds': [changed({ soak: soakOf(2, 30) }, LABELLED), 'Promoted'],
  'Promoted from then on': [changed(PASSED), 'Promoted'],
  'Comparing after a suspicion': [changed(SUSPECTED), 'Comparing'],
  'RolledBack after a failure': [changed(FAILED), 'RolledBack'],
  'Pending after another edit': [changed({ ...FAILED, restartHash: 'earlier' }), 'Pending'],
  'none for deleted EtcdMembers': [
    { update: 'none', labels: GOLD, members: [{ member: { deleting: true } }] },
    undefined,
  ],
});

const returning = ({ metadataChange, slots }: Listed) =>
  slots.map((slot) => metadataChange && returnsToPrevious(metadataChange, slot));

table('the members that return to the previous labels', returning, {
  'the failed one in a comparison': [changed(SUSPECTED), [false, false, true]],
  'all after a failure': [changed(FAILED), [true, true, true]],
});

const STUCK: Member = { ...LABELLED, is: 'creating' };

table(
  'a Pod has to be recreated with the previous labels',
  (s) => needsPodWithPrevious(s.metadataChange, lastSlot(s)),
  {
    'if it does not start with the new ones': [changed(SUSPECTED, STUCK), true],
    'not if it has the previous ones': [changed(SUSPECTED, { is: 'creating' }), false],
    'not for a failure that a patch repairs': [changed({ suspicion: failure('NotReady') }, STUCK), false],
    'not if it has served': [changed(SUSPECTED, { ...LABELLED, is: 'unready' }), false],
    'not if it is about to': [changed(SUSPECTED, { ...LABELLED, pod: { verifiedContainer: undefined } }), false],
  },
);
