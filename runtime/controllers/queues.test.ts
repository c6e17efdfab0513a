import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KubeError } from '../ports/kube.ts';
import { tolerateNamespaceDeletion } from './queues.ts';

const reconcile = (work: () => Promise<number>) =>
  tolerateNamespaceDeletion(work)('team-a/demo', new AbortController().signal);

test('a reconcile that a terminating namespace refuses is repeated later, and any other failure is reported', async () => {
  assert.equal(await reconcile(async () => 200), 200);
  assert.equal(await reconcile(() => Promise.reject(new KubeError('NamespaceTerminating', 'create jobs'))), 5_000);
  await assert.rejects(
    reconcile(() => Promise.reject(new KubeError('Forbidden', 'create jobs'))),
    /create jobs/,
  );
});
