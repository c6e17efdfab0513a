import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ANNOTATIONS, generatedPeerSecretName } from '../../../api/names.ts';
import { VELERO_LABEL } from '../../core/cluster/recreated.ts';
import type { ControllerContext } from '../context.ts';
import { observedQuorum } from './cluster-objects.ts';
import { observedVolume } from './volumes.ts';

test('a cluster ID that was stored with leading zeros is observed as etcd reports it', () => {
  const quorum = { metadata: {}, spec: {}, status: { clusterID: '00c1' } };
  const ctx = { caches: { quorums: { get: () => quorum }, schedules: { byIndex: () => [] } } };
  const observed = observedQuorum(ctx as unknown as ControllerContext, { namespace: 'shop', name: 'demo' });
  assert.equal(observed?.status.clusterID, 'c1');
});

const GENERATED = generatedPeerSecretName('demo');
const RESTORED = { labels: { [VELERO_LABEL]: 'restore' } };
const restoredWith = (annotations: Record<string, string>) => ({ ...RESTORED, annotations });

for (const [name, metadata, secretName, unserved, peerTls] of [
  ['is neither recreated nor of a known peer protocol', {}, GENERATED, 'unrecorded', undefined],
  ["is recreated and had no peer TLS if it has Velero's label", RESTORED, GENERATED, 'recreated', false],
  ["may have had peer TLS with the user's own certificate", RESTORED, 'own', 'recreated', undefined],
  ['keeps the UID that it records', restoredWith({ [ANNOTATIONS.servedUID]: 'u' }), GENERATED, undefined, undefined],
  ['keeps the protocol that it records', restoredWith({ [ANNOTATIONS.peerTls]: 'true' }), GENERATED, 'recreated', true],
] as const) {
  test(`a volume with missing records ${name}`, async () => {
    const member = { spec: { clusterName: 'demo', tls: { peer: { secretName } } } };
    const ctx = { clock: { now: () => 0 }, state: { deleted: new Set() }, caches: { members: { get: () => member } } };
    const volume = { metadata: { name: 'demo-0-aaaaa', uid: 'u', resourceVersion: '1', ...metadata } };
    const { signal } = new AbortController();
    const observed = await observedVolume(ctx as unknown as ControllerContext, volume, [], undefined, signal);
    assert.deepEqual([observed.unserved, observed.peerTls], [unserved, peerTls]);
  });
}
