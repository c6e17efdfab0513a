import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ClusterState } from './cluster/state.ts';
import type { Step } from './cluster/steps.ts';
import { waitForTargets } from './departures.ts';
import { listDeparture } from './step-traits.ts';

const NOW = 1_000_000;
const pod = { name: 'demo-0-aaaaa', uid: 'uid-0' };

type Variation = {
  readonly alarm?: true;
  readonly cause?: 'NodeLost';
  /** The ordinal of a member that gets no clients. */
  readonly diverted?: number;
};

/** demo-0 and demo-1 have been in the Service for long, and demo-2 has just returned to it. */
const clusterState = ({ alarm, cause, diverted }: Variation): ClusterState => {
  const errors = alarm === true ? ['memberID:1 alarm:NOSPACE '] : [];
  const occupied = [0, 1, 2].map((ordinal) => ({
    serving: true,
    member: { name: `demo-${ordinal}` },
    pod: {
      uid: `uid-${ordinal}`,
      readySince: 0,
      openedAt: ordinal === 2 ? NOW : 0,
      diverted: ordinal === diverted || undefined,
      etcd: { known: true, value: { clusterId: 'a1', errors } },
    },
  }));
  const quorum = { spec: { minReadySeconds: 60 }, status: { operation: { cause } } };
  return { observed: { now: NOW }, clusterID: 'a1', quorum, occupied } as unknown as ClusterState;
};

const restart = { do: 'DeletePods', reason: 'RollingOut', pods: [pod] };
const replacement = { do: 'BeginOperation', kind: 'ReplaceMember', target: 'demo-0' };
const removal = { do: 'RemoveMember', target: 'demo-0' };

const CASES: readonly (readonly [string, boolean, object, Variation?])[] = [
  ['a restart', true, restart],
  ['a restart of the member that has just returned', false, { ...restart, pods: [{ uid: 'uid-2' }] }],
  ['a restart of a member that has left the Service', false, restart, { diverted: 0 }],
  ['a restart while the newest member is out of the Service', false, restart, { diverted: 2 }],
  ['a restart during an alarm', false, restart, { alarm: true }],
  ['a restart during an alarm that would leave only the new target', true, restart, { alarm: true, diverted: 1 }],
  ['a pause', false, { ...restart, reason: 'Paused' }],
  ['the choice of a canary', true, { do: 'RecordTrial', starts: 'demo-0' }],
  ['a leadership transfer before a restart', true, { do: 'MoveLeader', restarts: pod }],
  ['any other leadership transfer', false, { do: 'MoveLeader' }],
  ['the diversion of a slow member', true, { do: 'DivertClients', pods: [pod], away: true }],
  ['the end of a diversion', false, { do: 'DivertClients', pods: [pod], away: false }],
  ['a long defragmentation', true, { do: 'Defragment', pod, inUse: 1n << 30n }],
  ['a short defragmentation', false, { do: 'DefragmentAsked', pod, inUse: 1n << 20n }],
  ['a move', true, replacement],
  ['a move that follows another operation', true, { do: 'EndOperation', next: replacement }],
  ['a repair', false, { ...replacement, cause: 'NodeLost' }],
  ['a removal', true, removal],
  ['the removal in a repair', false, removal, { cause: 'NodeLost' }],
  ['the removal of an old member in a takeover', true, { do: 'BeginOperation', kind: 'RemoveOldMember', target: 'b2' }],
  ['the cutover of a restore', false, { do: 'BeginCutOver' }],
];

for (const [what, waits, step, variation = {}] of CASES) {
  test(`${what} ${waits ? 'waits' : 'does not wait'} for a new target`, () => {
    const s = clusterState(variation);
    const leaving = listDeparture(s, step as Step);
    assert.equal(leaving !== undefined && waitForTargets(s, leaving) !== undefined, waits);
  });
}
