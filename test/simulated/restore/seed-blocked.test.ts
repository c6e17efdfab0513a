/** A restore reports why its seed Pod is rejected or does not start. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { isSeedPod } from '../../../runtime/core/restore/seeding.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';
import { activeSeedPod, KEY, URI, untilSeeding } from './seeding.crashes.ts';

const MINUTE = 60_000;

const startRestore = (harness: Harness): void => {
  harness.etcd.copyDisk(harness.kubelet.diskOf(harness.podOf(0).metadata.name), URI);
  harness.restore('back', KEY);
};
const assertReported = async (harness: Harness, cause: RegExp): Promise<void> => {
  await harness.advance(MINUTE);
  assert.match(harness.restores[0]?.status?.conditions?.[0]?.message ?? '', cause);
};
const untilRestored = (harness: Harness): Promise<void> =>
  harness.until(({ restores }) => restores[0]?.status?.phase === 'Complete', 'the restore is complete');

it(
  'reports a seed Pod that is stuck in ContainerCreating, and continues once it starts',
  withCluster({ replicas: 1 }, async (harness) => {
    harness.kubelet.pullSlowly(/-seed$/);
    startRestore(harness);
    await untilSeeding(harness);
    const { namespace = '', uid = '' } = activeSeedPod(harness)?.metadata ?? {};
    const warning = { type: 'Warning', reason: 'FailedAttachVolume', message: 'Multi-Attach error' };
    harness.store.put(resources.events, {
      metadata: { name: 'attach', namespace },
      involvedObject: { uid },
      ...warning,
    });
    await assertReported(harness, /Multi-Attach error/);
    harness.kubelet.pullSlowly(undefined);
    await untilRestored(harness);
  }),
);

it(
  'fails with the reason if its seed Pod is rejected',
  withCluster({ replicas: 1 }, async (harness) => {
    harness.store.setAdmission(({ metadata }) => {
      if (isSeedPod(metadata)) throw new StatusError(403, 'Forbidden', 'exceeded quota: team');
    });
    startRestore(harness);
    await assertReported(harness, /exceeded quota: team/);
    assert.equal(harness.restores[0]?.status?.phase, 'Failed');
  }),
);
