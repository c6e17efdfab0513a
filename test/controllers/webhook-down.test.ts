/** An admission webhook that is down is reported like any other rejection. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { KubeError } from '../../runtime/ports/kube.ts';
import { assertCanary, withCluster } from './canary.ts';
import type { Harness } from './harness.ts';

const MESSAGE = 'Internal error occurred: failed calling webhook "rules.example.com"';

const failWebhookFor = (harness: Harness, call: string): void =>
  harness.intercept(async ({ what }, proceed) => {
    if (what.startsWith(call)) throw new KubeError('Unavailable', MESSAGE);
    return await proceed();
  });

const isReported = (
  object: { readonly status?: { readonly conditions?: readonly { readonly message?: string }[] } } | undefined,
): boolean => object?.status?.conditions?.some(({ message = '' }) => message.includes(MESSAGE)) === true;

it(
  'reports a webhook that is down for the seed Pod of a restore',
  withCluster({ replicas: 1 }, async (harness) => {
    harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), 'pvc://backups/last.db');
    failWebhookFor(harness, 'create pods');
    harness.restore('back', 'last.db');
    await harness.until(({ restores }) => isReported(restores[0]), 'the webhook is reported');
    assert.equal(harness.restores[0]?.status?.phase, 'Failed');
    await harness.settled();
    await assertCanary(harness);
  }),
);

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
