import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { snapshotInfo } from './model.ts';

test('lists a waiting restore test as a problem only if its Pod cannot start', () => {
  const conditions = [{ type: 'Proven', status: 'Unknown', reason: 'ProofWaiting', message: 'exceeded quota' }];
  const problem = (status: object) =>
    snapshotInfo({
      metadata: { name: 'nightly' },
      spec: { clusterRef: { name: 'demo' }, destination: {} },
      status: { phase: 'Complete', conditions, ...status },
    } as EtcdSnapshot).problem;
  assert.equal(problem({}), undefined);
  assert.equal(problem({ blockedSince: '2026-11-30T12:00:00Z' })?.reason, 'ProofWaiting');
});
