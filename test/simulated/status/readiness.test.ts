/** `kubectl wait` and Flux pass a commit as soon as its generation is Ready, so that must never happen too early. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { storedReady } from '../../../functions/composing/conditions.ts';
import { KubeError } from '../../../runtime/ports/kube.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

/** Commits the edit, and counts the updates of the EtcdCluster that say Ready for it within this time. */
const timesReady = async (harness: Harness, edit: Record<string, unknown>, ms: number): Promise<number> => {
  let count = 0;
  harness.edit(edit);
  harness.store.onChange(({ object }) => {
    const ready = object.kind === 'EtcdCluster' ? storedReady(object) : undefined;
    if (ready?.status === 'True' && ready.observedGeneration === object.metadata.generation) count += 1;
  });
  await harness.advance(ms);
  return count;
};

const refuse = (harness: Harness, what: RegExp, error: KubeError): void =>
  harness.intercept((call, proceed) => (what.test(call.what) ? Promise.reject(error) : proceed()));

it(
  'is not Ready for a size that the StorageClass refuses',
  withCluster({ replicas: 1, storage: { size: '1Gi' } }, async (harness) => {
    refuse(harness, /^patch persistentvolumeclaims/, new KubeError('Forbidden', 'the class does not support resize'));
    assert.equal(await timesReady(harness, { storage: { size: '20Gi' } }, 120_000), 0);
  }),
);

it(
  "is not Ready while only the EtcdQuorum's status has yet to be written",
  withCluster({ replicas: 1 }, async (harness) => {
    refuse(harness, /etcdquorums\/status/, new KubeError('Conflict', 'the object has been modified'));
    assert.equal(await timesReady(harness, { podMetadata: { labels: { team: 'a' } } }, 10_000), 0);
  }),
);
