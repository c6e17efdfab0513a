import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { asRecord } from '../composing/cluster.ts';
import { clusterSpec, policy, reconcile } from '../policy/policy.fixture.ts';

/** The outcome of an edit of a running cluster under a policy that allows one member and requires client TLS. */
const afterEdit = (before: Partial<EtcdClusterSpec>, after: Partial<EtcdClusterSpec>, reported = {}) => {
  const policies = [
    policy('small', {
      limits: { replicas: [1], required: ['tls.client'] },
      defaults: { storage: { storageClassName: 'standard' } },
    }),
  ];
  const { resources = {} } = reconcile({ claim: clusterSpec({ replicas: 1, ...before }), policies }).desired;
  const quorum = {
    resource: { ...resources.quorum?.resource, status: { phase: 'Running', clusterID: 'c1', ...reported } },
  };
  const claim = clusterSpec({ replicas: 1, ...after });
  const { desired, conditions } = reconcile({ claim, policies, observed: { ...resources, quorum } });
  const { pendingTLS, smallestVolumeSize, pendingStorageClass } = asRecord(
    asRecord(desired.composite?.resource).status,
  );
  const reason = conditions.find(({ type }) => type === 'Accepted')?.reason;
  return [reason, pendingTLS, smallestVolumeSize, pendingStorageClass];
};

const before = { tls: { client: { serverSecretRef: { name: 'server' } } } };

test('an edit that a policy rejects is reported as pending, so that the API server accepts its revert', () => {
  const storage = { size: '8Gi', storageClassName: 'fast', replaceVolumes: true };
  const edit = { replicas: 3, tls: { managed: true }, storage };
  assert.deepEqual(afterEdit(before, edit), ['PolicyRefused', ['Mutual'], '1Gi', true]);
});

test('what the controller reports as pending adds to what is rejected', () => {
  const [, pendingTLS] = afterEdit(before, { replicas: 3, tls: { managed: true } }, { pendingTLS: ['Client'] });
  assert.deepEqual(pendingTLS, ['Client', 'Mutual']);
});

test('nothing is pending for an accepted edit until the controller says so', () => {
  const edit = { tls: { managed: true }, storage: { size: '8Gi' } };
  assert.deepEqual(afterEdit(before, edit), ['Accepted', undefined, undefined, undefined]);
});

test('a policy that requires client TLS rejects plaintextClients', () => {
  const [reason] = afterEdit({ tls: { managed: true } }, { tls: { managed: true, plaintextClients: true } });
  assert.equal(reason, 'PolicyRefused');
});
