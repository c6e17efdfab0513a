/** Unrelated objects have the names of those that the controller creates. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inUseSecretName, LABELS } from '../../../api/names.ts';
import { proofJobName } from '../../../runtime/core/snapshots/proof-job.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { fullTls, putCertificates, putTlsSecret, server } from '../certificates/tls-secrets.ts';
import { NAMESPACE as BACKUP_NAMESPACE, createBackupHarness, MINUTE } from '../support/backup-harness.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../support/harness.ts';
import { authOn, deleteSecret, setRootPassword } from '../users/auth.crashes.ts';

const untilReported = (harness: Harness, reason: string) =>
  harness.until(
    ({ quorum }) => quorum?.status?.conditions?.some((condition) => condition.reason === reason) === true,
    reason,
  );

test('a new cluster does not start while the name for the copy of its root password is taken', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  const name = inUseSecretName(CLUSTER, 'root');
  harness.store.put(resources.secrets, { metadata: { name, namespace: NAMESPACE }, type: 'Opaque' });
  putCertificates(harness);
  setRootPassword(harness, 'first');
  harness.apply({ replicas: 1, tls: fullTls, ...authOn });
  await untilReported(harness, 'SecretTaken');
  assert.equal(harness.pods.length, 0);
  deleteSecret(harness, name);
  await harness.settled();
  assert.equal(harness.quorum?.status?.authEnabled, true);
});

test("a chart's PodDisruptionBudget is left alone, even with the cluster's label", async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  const metadata = { name: CLUSTER, namespace: NAMESPACE, labels: { [LABELS.cluster]: CLUSTER } };
  harness.store.put(resources.poddisruptionbudgets, { metadata, spec: { maxUnavailable: 1 } });
  const before = structuredClone(harness.get(resources.poddisruptionbudgets, CLUSTER));
  harness.apply({ replicas: 3 });
  await untilReported(harness, 'BudgetTaken');
  assert.deepEqual(harness.get(resources.poddisruptionbudgets, CLUSTER), before);
});

test('an unrelated Job is reported, and the restore test starts once it is gone', async () => {
  const harness = createBackupHarness('2026-11-30T08:10:00Z');
  const health = () =>
    harness.schedule?.status?.conditions?.find(({ type }) => type === 'BackupHealthy')?.message ?? '';
  harness.apply({});
  await harness.advance(MINUTE);
  const snapshot = harness.snapshots[0]?.metadata.name ?? '';
  const metadata = { name: proofJobName(snapshot), namespace: BACKUP_NAMESPACE };
  harness.store.put(resources.jobs, { metadata, status: { conditions: [{ type: 'Complete', status: 'True' }] } });
  harness.annotate(snapshot, 'now');
  await harness.advance(MINUTE);
  assert.match(health(), new RegExp(`Job ${metadata.name} already exists`));
  harness.store.delete({ resource: resources.jobs, ...metadata });
  await harness.advance(MINUTE);
  assert.match(health(), /passed a restore test/);
});

test('a valid certificate is not used if it was issued for another Certificate', async (t) => {
  const harness = createHarness();
  t.after(() => harness.close());
  putTlsSecret(harness, 'demo-server-tls', server);
  harness.change(resources.secrets, 'demo-server-tls', ({ metadata }) => {
    metadata.annotations = { 'cert-manager.io/certificate-name': 'other' };
  });
  harness.apply({ replicas: 1, tls: { client: { certManager: { serverIssuerRef: { name: 'ca' } } } } });
  await untilReported(harness, 'SecretTaken');
  assert.equal(harness.pods.length, 0);
  putTlsSecret(harness, 'demo-server-tls', server);
  await harness.settled();
});
