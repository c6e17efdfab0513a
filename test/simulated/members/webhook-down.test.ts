/** An admission webhook that is down is reported, and the request is retried. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { KubeError } from '../../../runtime/ports/kube.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const MESSAGE = 'Internal error occurred: failed calling webhook "rules.example.com"';

const failWebhookFor = (harness: Harness, call: string): void =>
  harness.intercept(async ({ what }, proceed) => {
    if (what.startsWith(call)) throw new KubeError('Unavailable', MESSAGE);
    return await proceed();
  });

const isReported = (
  object: { readonly status?: { readonly conditions?: readonly { readonly message?: string }[] } } | undefined,
): boolean => object?.status?.conditions?.some(({ message = '' }) => message.includes(MESSAGE)) === true;

for (const [what, call] of [
  ['its seed Pod', 'create pods'],
  ['the dry run of the restored member', 'dry-run pods'],
] as const) {
  it(
    `a restore reports a webhook that is down for ${what}, and continues once it is back`,
    withCluster({ replicas: 1 }, async (harness) => {
      harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/last.db');
      failWebhookFor(harness, call);
      harness.restore('back', 'last.db');
      await harness.advance(60_000);
      assert.ok(isReported(harness.restores[0]));
      assert.equal(harness.restores[0]?.status?.phase, 'Verifying');
      await assertCanary(harness);
      harness.intercept(undefined);
      await harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');
      await harness.settled();
    }),
  );
}

it(
  'reports a webhook that is down for a volume expansion',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    failWebhookFor(harness, 'patch persistentvolumeclaims');
    harness.edit({ storage: { size: '2Gi' } });
    await harness.until(({ quorum }) => isReported(quorum), 'the webhook is reported');
    harness.intercept(undefined);
    await harness.settled();
    assert.equal(harness.volumes[0]?.spec?.resources?.requests?.storage, '2Gi');
  }),
);
