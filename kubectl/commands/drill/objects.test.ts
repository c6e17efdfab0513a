import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drillSpec, referencedSecrets, scratchNamespace, selectsMembers } from './objects.ts';

const destination = {
  s3: { endpoint: 'https://s3.example.org', bucket: 'b', credentialsSecretRef: { name: 's3' } },
  encryption: { keySecretRef: { name: 'keys' } },
};

test("the scratch cluster has the original's platform settings, but nothing that refers to its data or names", () => {
  const platform = { version: '3.6.16', nodeSelector: { pool: 'etcd' }, imagePullSecrets: [{ name: 'registry' }] };
  const spec = drillSpec(
    {
      ...platform,
      replicas: 5,
      storage: { storageClassName: 'fast', retention: 'Retain' },
      takeover: { statefulSet: 'old' },
      bootstrap: { restore: { source: { pvc: { claimName: 'old', subPath: 'db' } } } },
      tls: { client: { serverSecretRef: { name: 'server' } } },
      externalService: { type: 'LoadBalancer', names: ['etcd.example.org'] },
    },
    destination,
  );
  assert.deepEqual(spec, {
    ...platform,
    replicas: 3,
    storage: { storageClassName: 'fast', retention: 'Delete', retainFor: '0h' },
    backup: { destination, continuous: {}, proof: { every: 1 } },
  });
  assert.deepEqual(referencedSecrets(spec), ['s3', 'keys', 'registry']);
});

test('the scratch namespace has the labels that select policies, but not those of its owner', () => {
  const kept = { environment: 'production', 'pod-security.kubernetes.io/enforce': 'restricted' };
  const owners = {
    'kubernetes.io/metadata.name': 'a',
    'app.kubernetes.io/instance': 'b',
    'kustomize.toolkit.fluxcd.io/name': 'c',
  };
  assert.deepEqual(scratchNamespace('drill', { ...kept, ...owners }).metadata?.labels, kept);
});

test("a Service that selects only inherited labels would route to the drill's members", () => {
  const spec = { version: '3.6.16', podMetadata: { labels: { app: 'etcd' } } };
  const selects = (selector: Record<string, string>) => selectsMembers({ spec: { selector } }, 'drill', spec);
  assert.deepEqual(
    [
      { app: 'etcd' },
      { 'app.kubernetes.io/name': 'etcd' },
      { app: 'etcd', 'app.kubernetes.io/instance': 'prod' },
      {},
    ].map(selects),
    [true, true, false, false],
  );
});
