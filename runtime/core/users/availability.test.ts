import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { findUnavailability } from './availability.ts';

const messageFor = (status: Partial<EtcdQuorumStatus>): string | undefined => {
  const running = { clusterID: 'a1', clientCA: 'ca', authEnabled: true };
  const quorum = { spec: { replicas: 3, auth: { enabled: true } }, status: { ...running, ...status } } as EtcdQuorum;
  return findUnavailability({ namespace: 'etcd', name: 'demo' }, quorum)?.ready.message;
};

test('users wait until etcd enforces authentication', () => {
  assert.equal(messageFor({}), undefined);
  assert.match(messageFor({ authEnabled: false }) ?? '', /does not enforce authentication yet/);
});

test('users wait until the old members of a takeover have left', () => {
  const takeover = (oldMembers: readonly object[]) => ({ takingOver: { oldMembers } }) as Partial<EtcdQuorumStatus>;
  assert.match(messageFor(takeover([{ id: 'b2', name: 'old-0' }])) ?? '', /takeover has not finished/);
  assert.equal(messageFor(takeover([])), undefined);
});

test('users wait until members use client TLS, because their Secrets have an https URL', () => {
  assert.match(messageFor({ pendingTLS: ['Client'] }) ?? '', /do not use spec\.tls\.client yet/);
  assert.equal(messageFor({ pendingTLS: ['Mutual', 'Peer'] }), undefined);
});
