import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ClusterState, Slot } from '../cluster/state.ts';
import {
  deleteStoppedOutdatedPods,
  downgradeUnderWay,
  hasOutdatedTrust,
  isMigrating,
  isPreparedFor,
  isRolloutOver,
  mayNeedRollout,
  nextToRoll,
  repairsOutage,
  rolloutRefusal,
  runningVersions,
} from './restarts.ts';
import {
  all,
  certificate,
  clientTls,
  failure,
  lastSlot,
  MEMORY,
  type Member,
  operation,
  PASSED,
  PEER_TLS,
  quota,
  rolloutOf,
  type Setup,
  SIDECAR,
  summarize,
  table,
  UPDATED,
} from './rollout.fixture.ts';
import { isOutdated } from './state/revision.ts';

const OLD = 'quay.io/coreos/etcd:v3.6.16';
const NEW = 'quay.io/coreos/etcd:v3.6.17';

/** Takes the template that the Pod runs and the current template of its EtcdMember. */
const slot = (ordinal: number, runs: string, desired: string, deleting = false): Slot =>
  ({
    memberID: `${ordinal}`,
    member: {
      name: `demo-${ordinal}`,
      ordinal,
      templateHash: desired,
      restartHash: desired,
      spec: { version: desired, template: { metadata: {}, spec: { containers: [{ name: 'etcd', image: desired }] } } },
    },
    pod: { name: `demo-${ordinal}-aaaaa`, templateHash: runs, restartHash: runs, deleting },
  }) as unknown as Slot;

const clusterState = (leader: number, ...occupied: readonly Slot[]): ClusterState =>
  ({
    observed: { members: occupied.map(({ member }) => member) },
    occupied,
    leaderID: `${leader}`,
  }) as unknown as ClusterState;

const next = (s: ClusterState): string | undefined => nextToRoll(s)?.member.name;

describe('the next member of a rollout', () => {
  test('is a follower, from the highest ordinal down', () => {
    assert.equal(next(clusterState(2, slot(0, OLD, NEW), slot(1, OLD, NEW), slot(2, OLD, NEW))), 'demo-1');
    assert.equal(next(clusterState(2, slot(0, OLD, NEW), slot(1, NEW, NEW), slot(2, OLD, NEW))), 'demo-0');
  });

  test('is the leader when all others are up to date', () => {
    assert.equal(next(clusterState(2, slot(0, NEW, NEW), slot(1, NEW, NEW), slot(2, OLD, NEW))), 'demo-2');
  });

  test('is none until Crossplane has updated all EtcdMembers, so that the order is deterministic', () => {
    for (const leader of [0, 1]) {
      assert.equal(next(clusterState(leader, slot(0, OLD, NEW), slot(1, OLD, OLD), slot(2, OLD, OLD))), undefined);
    }
  });

  test('is never one whose Pod is already terminating, and none if all are up to date', () => {
    assert.equal(next(clusterState(0, slot(0, NEW, NEW), slot(1, OLD, NEW, true), slot(2, NEW, NEW))), undefined);
    assert.equal(next(clusterState(0, slot(0, NEW, NEW), slot(1, NEW, NEW), slot(2, NEW, NEW))), undefined);
  });
});

describe('a Pod', () => {
  const hashes = (pod: object, member: object): Slot => ({ pod, member }) as unknown as Slot;
  const member = { templateHash: 'new', restartHash: 'new' };

  test('is outdated if a field differs that requires a new Pod', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: 'old', deleting: false }, member)), true);
  });

  test('is not outdated if only labels and annotations differ', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: 'new', deleting: false }, member)), false);
  });

  test('is not outdated if a newer operator computes the restart hash differently, since the template hash is unchanged', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'new', restartHash: 'other', deleting: false }, member)), false);
  });
});

const NEEDS_CHANGE: Member = { is: 'unready', container: { ready: true }, pod: { unreadyOther: SIDECAR } };
const unlike = (spec: object): Setup => {
  const same = {
    version: '3.6.16',
    storage: {},
    options: undefined,
    template: { metadata: {}, spec: { containers: [] } },
  };
  const withSpec = (own: object): Member => ({ member: { spec: { ...same, ...own } as never } });
  return { members: [withSpec({}), withSpec({}), withSpec(spec)] };
};

table('the next member to restart', (s) => nextToRoll(s)?.member.name, {
  'is one that needs the change to serve': [{ members: [NEEDS_CHANGE, {}, {}] }, 'demo-0'],
  'is not the leader': [all({ etcd: { leaderId: 'c1' } }), 'demo-1'],
  'is chosen if all specs are alike': [unlike({}), 'demo-2'],
  'is none while their versions differ': [unlike({ version: '3.6.17' }), undefined],
  'is none while their options differ': [unlike({ options: { snapshotCount: 1 } }), undefined],
  'is none while their Pods differ': [
    unlike({ template: { metadata: {}, spec: { containers: [], priority: 1 } } }),
    undefined,
  ],
});

const CERTIFICATES = {
  observed: { certificates: [certificate('server'), certificate('client'), certificate('peer')] },
};
const trusting = (trust: object, more: Member = {}, current = clientTls(true)): Setup => ({
  ...CERTIFICATES,
  update: 'none',
  current,
  last: { ...more, pod: { trust, ...more.pod } },
});
const OLD_CA = { client: '<old>' };
const TAKEOVER = { status: { takingOver: { oldMembers: [{ id: 'f1', name: 'old-0' }] } as never } };

table('a member has to restart for its CAs', (s) => hasOutdatedTrust(s, lastSlot(s)), {
  'if it has others': [trusting(OLD_CA), true],
  'not if it has these': [trusting({ client: '<ca>' }), false],
  'not if it is stopping anyway': [trusting(OLD_CA, { pod: { deleting: true } }), false],
  'not if it is outdated anyway': [trusting(OLD_CA, { runs: 'earlier' }), false],
  'if it still demands client certificates': [trusting(OLD_CA, {}, clientTls(false)), true],
  'not if it has stopped that': [trusting({}, {}, clientTls(false)), false],
  'not for CAs that nothing needs': [trusting({ client: '<ca>', peer: '<old>' }), false],
  "if it has a gateway's certificate that is gone": [trusting({ client: '<ca>', gateway: true }), true],
  'if it skips peer checks after a takeover': [trusting({ peer: '<ca>', unchecked: 'name' }, {}, PEER_TLS), true],
  'not during the takeover': [
    { ...trusting({ peer: '<ca>', unchecked: 'name' }, {}, PEER_TLS), ...TAKEOVER, hasQuorum: false },
    false,
  ],
  'not while the certificates are unknown': [{ ...trusting(OLD_CA, {}, clientTls(false)), observed: {} }, false],
});

const runs = (version: string, storageVersion?: string, downgradeTarget?: string): Member => ({
  etcd: { version, storageVersion, downgradeTarget },
});
const oldMember = {
  id: 'f1',
  name: 'old-0',
  etcd: { known: true, value: { clusterId: 'c1', memberId: 'f1', version: '3.4.30' } },
};

table('the running versions', runningVersions, {
  'are one': [{}, '3.6.16'],
  'are a range': [{ last: runs('3.7.3') }, '3.6.16-3.7.3'],
  'include the old members of a takeover': [
    { ...TAKEOVER, observed: { oldMembers: { known: true, value: [oldMember] } as never } },
    '3.4.30-3.6.16',
  ],
});

table('a version is refused', (s) => rolloutRefusal(s)?.split(/[: ]/)[0], {
  'not for the next minor version': [{ update: { version: '3.7.3' }, spec: { version: '3.7.3' } }, undefined],
  'for an EtcdMember': [{ update: { version: '3.7.3' }, ...all(runs('3.5.35')) }, 'demo-0'],
  'for the EtcdQuorum': [{ spec: { version: '3.9.0' } }, /^(?!undefined|demo)/],
});

table('the target of a downgrade', downgradeUnderWay, {
  'comes from any member': [{ last: runs('3.6.16', '3.6.0', '3.5.0') }, '3.5.0'],
});

const MIGRATED = runs('3.6.16', '3.5.0', '3.5.0');

table('the data is ready for 3.5', (s) => isPreparedFor(s, '3.5.35'), {
  'once all have migrated it': [all(MIGRATED), true],
  'not while one is silent': [{ members: [MIGRATED, MIGRATED, { is: 'silent' }] }, false],
  'not before that': [all(runs('3.6.16', '3.6.0', '3.5.0')), false],
  'not if that is unknown': [all(runs('3.6.16', undefined, '3.5.0')), false],
  'not if nothing keeps it so': [all(runs('3.6.16', '3.5.0')), false],
  'not during another downgrade': [all(runs('3.6.16', '3.5.0', '3.6.0')), false],
  'while a member runs 3.5': [{ members: [runs('3.6.16', '3.5.0'), runs('3.5.35')] }, true],
});

table('an upgrade to 3.7 waits for a migration', (s) => isMigrating(s, '3.7.3'), {
  'to 3.6': [{ members: [{ is: 'silent' }, runs('3.6.16', '3.5.0')] }, true],
  'not once that is over': [all(runs('3.6.16', '3.6.0')), false],
  'not for its own': [all(runs('3.7.3', '3.6.0')), false],
  'not if etcd reports none': [{}, false],
});

const STOPPED: Member = { is: 'crashing', runs: 'earlier' };
const failed = (...members: Member[]): Setup => ({ members, trial: { failure: failure('NotReady') } });
const RETURNS = /^DeletePods Restarting demo-2-ccccc: the new settings have failed/;
const DELETES = /^DeletePods Restarting demo-2-ccccc: the spec changed/;
const GOLD = { tier: 'gold' };

table('a Pod that is down is deleted', (s) => summarize(deleteStoppedOutdatedPods(s)), {
  'if it has other settings': [{ last: STOPPED }, DELETES],
  'not with its data in memory': [{ last: { ...STOPPED, isInMemory: true } }, undefined],
  'not if the next Pod would have it there': [{ last: STOPPED, update: MEMORY }, undefined],
  'not if its volume would go with it': [{ last: { ...STOPPED, volume: { deleting: true } } }, undefined],
  'if it crashes with old CAs': [trusting(OLD_CA, { is: 'crashing' }), DELETES],
  'not if it is only starting with them': [trusting(OLD_CA, { is: 'creating' }), undefined],
  'if it does not start with new labels': [
    {
      update: 'none',
      labels: GOLD,
      metadataTrial: { suspicion: failure('Evicted') },
      last: { is: 'creating', labels: GOLD },
    },
    DELETES,
  ],
  'if it hangs with failed settings': [failed({}, { is: 'silent' }, { ...UPDATED, is: 'silent' }), RETURNS],
  'if it is unready with them while the others serve': [failed({}, {}, { ...UPDATED, is: 'unready' }), RETURNS],
  'not if the others need its vote': [failed({}, { is: 'silent' }, { ...UPDATED, is: 'unready' }), undefined],
  'not if it serves with them': [failed({}, {}, UPDATED), undefined],
});

table('a rollout may be needed', mayNeedRollout, { 'by a sidecar': [{ last: NEEDS_CHANGE }, true] });

const FULL = { alarm: 'NOSPACE a1' };

table('an outage is repaired', (s) => repairsOutage(s, rolloutOf(s)), {
  'by a higher quota for a full database': [{ ...FULL, update: quota(2 ** 33) }, true],
  'by any change that was made for one': [{ ...FULL, trial: { problemsBefore: ['SpaceExhausted'] } }, true],
  'not by a change that may have filled it': [FULL, false],
  'not by a higher quota otherwise': [{ update: quota(2 ** 33), alarm: 'CORRUPT a1' }, false],
  'by the return to plaintext': [{ current: clientTls(false), update: {} }, true],
  'not by another change with TLS': [{ current: clientTls(false) }, false],
});

table('a rollout is over', isRolloutOver, {
  'if all serve with the spec': [{ ...all(UPDATED), trial: PASSED }, true],
  'in a paused cluster': [{ spec: { replicas: 0 } }, true],
  'not during the soak': [all(UPDATED), false],
  'not after a failure': [failed({}, {}, {}), false],
  'not during a membership change': [{ update: 'none', status: operation('AddMember') }, false],
  'not while a member does not serve': [{ update: 'none', last: { is: 'unready' } }, false],
  'not while one is outdated': [{}, false],
  'not while one has old CAs': [{ ...trusting({}), members: [{ pod: { trust: OLD_CA } }] }, false],
});
