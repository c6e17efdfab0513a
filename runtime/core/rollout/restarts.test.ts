import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ClusterState, Slot } from '../cluster/state.ts';
import { nextToRoll } from './restarts.ts';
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

  test('without a restart hash, from an older operator, is outdated if its template hash differs', () => {
    assert.equal(isOutdated(hashes({ templateHash: 'old', restartHash: undefined, deleting: false }, member)), true);
    assert.equal(isOutdated(hashes({ templateHash: 'new', restartHash: undefined, deleting: false }, member)), false);
  });
});
