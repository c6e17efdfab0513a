import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { isOutdated } from '../pods/outdated.ts';
import { nextToRoll } from './rollout.ts';

const OLD = 'quay.io/coreos/etcd:v3.6.16';
const NEW = 'quay.io/coreos/etcd:v3.6.17';

/** `runs` is the template of the Pod, `asked` the present template of its EtcdMember. */
const slot = (ordinal: number, runs: string, asked: string, deleting = false): Slot =>
  ({
    memberID: `${ordinal}`,
    member: {
      name: `demo-${ordinal}`,
      ordinal,
      templateHash: asked,
      restartHash: asked,
      spec: { version: asked, template: { metadata: {}, spec: { containers: [{ name: 'etcd', image: asked }] } } },
    },
    pod: { name: `demo-${ordinal}-aaaaa`, templateHash: runs, restartHash: runs, deleting },
  }) as unknown as Slot;

const clusterState = (leader: number, ...occupied: readonly Slot[]): ClusterState =>
  ({ observed: {}, occupied, leaderID: `${leader}` }) as unknown as ClusterState;

const next = (s: ClusterState): string | undefined => nextToRoll(s)?.member.name;

describe('the next member of a rollout', () => {
  test('is a follower, from the highest ordinal down', () => {
    assert.equal(next(clusterState(2, slot(0, OLD, NEW), slot(1, OLD, NEW), slot(2, OLD, NEW))), 'demo-1');
    assert.equal(next(clusterState(2, slot(0, OLD, NEW), slot(1, NEW, NEW), slot(2, OLD, NEW))), 'demo-0');
  });

  test('is the leader when all others are up to date', () => {
    assert.equal(next(clusterState(2, slot(0, NEW, NEW), slot(1, NEW, NEW), slot(2, OLD, NEW))), 'demo-2');
  });

  test('is none while Crossplane has changed only some EtcdMembers, so that the order does not depend on it', () => {
    for (const leader of [0, 1]) {
      assert.equal(next(clusterState(leader, slot(0, OLD, NEW), slot(1, OLD, OLD), slot(2, OLD, OLD))), undefined);
    }
  });

  test('is none whose Pod is ending already, and none if all are up to date', () => {
    assert.equal(next(clusterState(0, slot(0, NEW, NEW), slot(1, OLD, NEW, true), slot(2, NEW, NEW))), undefined);
    assert.equal(next(clusterState(0, slot(0, NEW, NEW), slot(1, NEW, NEW), slot(2, NEW, NEW))), undefined);
  });
});

describe('a Pod is outdated', () => {
  const hashes = (pod: object, member: object): Slot => ({ pod, member }) as unknown as Slot;
  const member = { templateHash: 'new', restartHash: 'new' };

  test('if a part differs that needs another Pod', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: 'old', deleting: false }, member)), true);
  });

  test('not if only labels and annotations differ', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: 'new', deleting: false }, member)), false);
  });

  test('not if a newer runtime computes the second hash in another way, since the frozen hash stays the same', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'new', restartHash: 'other', deleting: false }, member)), false);
  });

  test('if an older runtime made it without the second hash', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: undefined, deleting: false }, member)), true);
    assert.equal(isOutdated(hashes({ templateHash: 'new', restartHash: undefined, deleting: false }, member)), false);
  });
});
