import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../../test/simulated/scenarios/notation.ts';
import { known, unknown } from '../../cluster/fact.ts';
import { type ClusterState, classify } from '../../cluster/state.ts';
import type { Trust } from '../../cluster/trust.ts';
import { skippedPeerChecks } from './old-peers.ts';

type Setup = {
  readonly old: number | 'unrecorded';
  readonly peerAutoTLS?: boolean;
  /** The value in the spec when the takeover began. */
  readonly checked?: boolean;
  readonly inPod?: Trust['unchecked'];
};

const clusterState = ({ old, peerAutoTLS = false, checked = peerAutoTLS, inPod }: Setup): ClusterState => {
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
    oldMembers: known([{ name: 'mydb-0', ip: '10.0.0.9', etcd: unknown('no response') }]),
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => ({ ...pod, trust: { peer: 'ca', unchecked: inPod } })),
    })),
  });
};

describe('the peer checks that a new member skips', () => {
  const table: readonly (readonly [string, Setup, Trust['unchecked']])[] = [
    ['are the name check while there are old members', { old: 1 }, 'name'],
    ['are all checks with auto-TLS', { old: 1, peerAutoTLS: true }, 'everything'],
    ['are not extended by a later edit', { old: 1, peerAutoTLS: true, checked: false }, 'name'],
    ['remain when the setting is removed from the spec', { old: 1, inPod: 'everything' }, 'everything'],
    ['remain when the record is lost', { old: 'unrecorded', peerAutoTLS: true, inPod: 'everything' }, 'everything'],
    ['are none when the record is lost after the takeover', { old: 'unrecorded', peerAutoTLS: true }, undefined],
    ['are none once the old members have left', { old: 0, peerAutoTLS: true, inPod: 'everything' }, undefined],
  ];
  for (const [name, setup, expected] of table)
    it(name, () => assert.equal(skippedPeerChecks(clusterState(setup)), expected));
});
