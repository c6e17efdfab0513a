import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { ObservedForeign } from '../cluster/observed.ts';
import { classify } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { continueOldMemberRemoval } from './remove-members.ts';

const OLD = { id: 'f1', name: 'prod-bq7zk' };

/** The step for an unresponsive old member, `ms` after its removal began. */
const next = (pod: Partial<ObservedForeign>, isConfirmed: boolean, ms: number): Step => {
  const observed = parseObserved(
    'formed c1\nwant 1\nlist 0-aaaaa=a1\nslot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1',
  );
  const { quorum, membership } = observed;
  assert.ok(quorum !== undefined && membership.known);
  const entry = { ...OLD, peerURLs: [], clientURLs: [], isLearner: false };
  const s = classify({
    ...observed,
    quorum: {
      ...quorum,
      spec: { ...quorum.spec, takeover: isConfirmed ? { clusterID: 'c1' } : {} },
      status: {
        ...quorum.status,
        takingOver: { clusterID: 'c1', size: 1, since: new Date(0).toISOString(), oldMembers: [OLD] },
      },
    },
    membership: known({ ...membership.value, members: [...membership.value.members, entry] }),
    oldMembers: known([{ name: OLD.name, ip: '10.0.0.1', etcd: unknown('timeout') }]),
    foreign: [{ kind: 'Pod', name: OLD.name, slot: undefined, serving: false, ...pod }],
  });
  return continueOldMemberRemoval(s, { target: OLD.id, since: new Date(observed.now - ms).toISOString() });
};

describe('the Pod of an old member that is being removed', () => {
  it('is added back to the Service if the member stays, even while it is unresponsive', () => {
    assert.deepEqual(next({ leaving: true }, false, 0), { do: 'LabelOldMember', pod: OLD.name, leaves: false });
  });

  it('is removed from the Service first, subject to a timeout', () => {
    assert.deepEqual(next({ serving: true }, true, 1_000), { do: 'LabelOldMember', pod: OLD.name, leaves: true });
    assert.equal(next({ serving: true }, true, 120_000).do, 'RemoveMember');
  });
});
