import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import { type ClusterState, classify } from '../cluster/state.ts';
import type { Trust } from '../cluster/trust.ts';
import { uncheckedInPeers } from './old-peers.ts';

type StepContext = {
  readonly old: number | 'unrecorded';
  readonly peerAutoTLS?: boolean;
  /** What the claim said when the takeover began. */
  readonly checked?: boolean;
  readonly inPod?: Trust['unchecked'];
};

const clusterState = ({ old, peerAutoTLS = false, checked = peerAutoTLS, inPod }: StepContext): ClusterState => {
  const observed = parseObserved(
    'formed c1\nwant 1\nslot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running',
  );
  assert.ok(observed.quorum);
  const { spec, status } = observed.quorum;
  const record =
    old === 'unrecorded'
      ? {}
      : {
          takingOver: {
            clusterID: 'c1',
            since: '',
            size: 1,
            peerAutoTLS: checked,
            oldMembers: Array(old).fill({ id: 'b1', name: 'mydb-0' }),
          },
        };
  return classify({
    ...observed,
    quorum: { ...observed.quorum, spec: { ...spec, takeover: { peerAutoTLS } }, status: { ...status, ...record } },
    oldMembers: known([{ name: 'mydb-0', ip: '10.0.0.9', etcd: unknown('no answer') }]),
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => ({ ...pod, trust: { peer: 'ca', unchecked: inPod } })),
    })),
  });
};

describe('what a new member does not check in its peers', () => {
  const table: readonly (readonly [string, StepContext, Trust['unchecked']])[] = [
    ['is the name beside old members', { old: 1 }, 'name'],
    ['is everything beside auto-TLS', { old: 1, peerAutoTLS: true }, 'everything'],
    ['is not more after a later edit', { old: 1, peerAutoTLS: true, checked: false }, 'name'],
    ['stays when the claim no longer says it', { old: 1, inPod: 'everything' }, 'everything'],
    ['stays when the record is lost', { old: 'unrecorded', peerAutoTLS: true, inPod: 'everything' }, 'everything'],
    ['is nothing when the record is lost after the end', { old: 'unrecorded', peerAutoTLS: true }, undefined],
    ['is nothing once the old members have left', { old: 0, peerAutoTLS: true, inPod: 'everything' }, undefined],
  ];
  for (const [name, setup, expected] of table)
    it(name, () => assert.equal(uncheckedInPeers(clusterState(setup)), expected));
});
