import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { ControllerContext } from '../context.ts';
import { observedDefrags } from './observe.ts';

const snapshotting = (status: EtcdSnapshotStatus): string | undefined => {
  const snapshots = { byIndex: () => [{ metadata: { name: 'nightly' }, status }] };
  const ctx = { caches: { defrags: { byIndex: () => [] }, snapshots } } as unknown as ControllerContext;
  return observedDefrags(ctx, { namespace: 'default', name: 'demo' }).snapshotting;
};

test('a defragmentation waits for a snapshot that is being taken, but not for one whose Pod cannot start', () => {
  assert.equal(snapshotting({ phase: 'Started' }), 'nightly');
  assert.equal(snapshotting({ phase: 'Started', blockedSince: '2030-01-01T00:00:00Z' }), undefined);
});
