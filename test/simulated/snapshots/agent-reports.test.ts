/** What reaches a status when an agent's report is invalid, or repeats whatever a store answered. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { ProofReport } from '../../../runtime/core/snapshots/proof-plan.ts';
import { createBackupHarness, MINUTE } from '../support/backup-harness.ts';
import { createHarness, type Harness } from '../support/harness.ts';

const ESCAPES = 'no\u001b[2J\u0007 \u009b31m\u202eentry';
const PLAIN = 'no [2J 31m entry';

const proofAfter = async (report: object) => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  harness.outcome.proof = report as ProofReport;
  harness.apply({ proof: { every: 1 } });
  await harness.advance(2 * MINUTE);
  return harness.snapshots[0]?.status?.proof;
};

const searchAfter = async (result: Parameters<Harness['kubelet']['setSearchResult']>[0]) => {
  const harness = createHarness();
  try {
    harness.kubelet.setSearchResult(result);
    const destination = { pvc: { claimName: 'backups' } };
    harness.apply({ replicas: 1, backup: { schedule: '0 2 * * *', destination, ifExists: 'Restore' } });
    await harness.until(({ quorum }) => quorum?.status?.backupSearch !== undefined, 'the search has ended');
    return harness.quorum?.status?.backupSearch;
  } finally {
    harness.close();
  }
};

describe('control characters', () => {
  it('are removed from the failure of a restore test', async () => {
    assert.equal((await proofAfter({ done: false, reason: 'AccessDenied', message: ESCAPES }))?.message, PLAIN);
  });

  it('are removed from the last output of a Pod that failed', async () => {
    const { reason, message } = (await searchAfter(`AccessDenied: ${ESCAPES}`)) ?? {};
    assert.deepEqual([reason, message?.split('destination: ')[1]], ['StoreAccessDenied', `AccessDenied: ${PLAIN}`]);
  });
});

describe('an invalid report is reported with its field', () => {
  it('for a search', async () => {
    const search = await searchAfter({ message: 'found one', source: { path: '/other/demo/nightly.db' } });
    assert.equal(search?.source, undefined);
    assert.match(search?.message ?? '', /the agent's report has a missing or invalid source\.path$/);
  });

  it('for a restore test', async () => {
    const proof = await proofAfter({ done: true, etcdVersion: '3.6.16', revision: 'seven', compared: [] });
    assert.notEqual(proof?.result, 'Passed');
    assert.match(proof?.message ?? '', /the agent's report has a missing or invalid revision$/);
  });
});
