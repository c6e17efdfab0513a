import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Page } from '../../util/terminal.ts';
import { type SnapshotInfo, type SnapshotList, snapshotInfo } from './model.ts';
import { snapshotsText } from './text.ts';

const problemOf = (status: object) =>
  snapshotInfo({
    metadata: { name: 'nightly' },
    spec: { clusterRef: { name: 'demo' }, destination: {} },
    status,
  } as EtcdSnapshot).problem;

test('lists a waiting restore test as a problem only if its Pod cannot start', () => {
  const conditions = [{ type: 'Proven', status: 'Unknown', reason: 'ProofWaiting', message: 'exceeded quota' }];
  const problem = (status: object) => problemOf({ phase: 'Complete', conditions, ...status });
  assert.equal(problem({}), undefined);
  assert.equal(problem({ blockedSince: '2026-11-30T12:00:00Z' })?.reason, 'ProofWaiting');
});

test('lists a running snapshot as a problem only after a failed attempt', () => {
  const conditions = [{ type: 'Ready', status: 'False', reason: 'SnapshotRunning', message: 'HTTP 500' }];
  const problem = (status: object) => problemOf({ phase: 'Started', conditions, ...status });
  assert.equal(problem({}), undefined);
  assert.equal(problem({ retrying: true })?.message, 'HTTP 500');
});

test('suggests no further snapshot or restore test while one is blocked or running', () => {
  const text = (item: Partial<SnapshotInfo>): string => {
    const items = [{ name: 'nightly', cluster: 'demo', encrypted: false, ...item }];
    const list = { cluster: 'demo', at: '2026-11-30T12:00:00Z', items } as unknown as SnapshotList;
    return snapshotsText({ width: 120 } as Page, list, (rest) => `kubectl ${rest}`);
  };
  const problem = { reason: 'ProofWaiting', message: 'exceeded quota' };
  assert.match(text({ phase: 'Failed' }), /snapshot take/);
  assert.doesNotMatch(text({ phase: 'Started', problem }), /snapshot take/);
  assert.match(text({ phase: 'Complete' }), /snapshot prove/);
  assert.doesNotMatch(text({ phase: 'Complete', problem }), /snapshot prove/);
  assert.match(text({ phase: 'Complete', proving: true }), / running$/);
});
