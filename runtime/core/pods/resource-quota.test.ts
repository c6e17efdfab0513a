import assert from 'node:assert/strict';
import { it } from 'node:test';
import { fitsAfterRelease } from './resource-quota.ts';

const refusal = (requested: string, used: string, limited: string) =>
  `pods "demo-0" is forbidden: exceeded quota: team, requested: ${requested}, used: ${used}, limited: ${limited}`;
const container = (cpu: string, more = {}) => ({ name: 'c', resources: { requests: { cpu } }, ...more });
const pods = (spec: object, phase = 'Running') => ({
  pods: [{ spec: { containers: [], ...spec }, status: { phase } }],
  volumes: [],
});

it('subtracts what the replaced Pod is charged, for every exceeded resource', () => {
  const old = pods({ containers: [container('100m'), container('100m')] });
  assert.ok(fitsAfterRelease(refusal('cpu=200m,pods=1', 'cpu=600m,pods=3', 'cpu=600m,pods=3'), old));
  assert.ok(!fitsAfterRelease(refusal('cpu=201m,pods=1', 'cpu=600m,pods=3', 'cpu=600m,pods=3'), old));
  assert.ok(!fitsAfterRelease(refusal('limits.cpu=1m', 'limits.cpu=1', 'limits.cpu=1'), old));
});

it('counts sidecars, init containers and overhead as a quota does, and nothing for a finished Pod', () => {
  const full = refusal('requests.cpu=300m', 'requests.cpu=1', 'requests.cpu=1');
  const containers = [container('100m')];
  assert.ok(
    fitsAfterRelease(full, pods({ containers, initContainers: [container('200m', { restartPolicy: 'Always' })] })),
  );
  assert.ok(!fitsAfterRelease(full, pods({ containers, initContainers: [container('200m')] })));
  assert.ok(fitsAfterRelease(full, pods({ containers, initContainers: [container('300m')] })));
  assert.ok(fitsAfterRelease(full, pods({ containers, overhead: { cpu: '200m' } })));
  assert.ok(!fitsAfterRelease(full, pods({ containers: [container('300m')] }, 'Succeeded')));
});

it('subtracts a replaced volume, also from the quota of its StorageClass', () => {
  const key = 'fast.storageclass.storage.k8s.io/requests.storage';
  const full = refusal(
    `${key}=1Gi,persistentvolumeclaims=1`,
    `${key}=3Gi,persistentvolumeclaims=3`,
    `${key}=3Gi,persistentvolumeclaims=3`,
  );
  assert.ok(fitsAfterRelease(full, { pods: [], volumes: [{ spec: { resources: { requests: { storage: '1Gi' } } } }] }));
  assert.ok(!fitsAfterRelease(full, { pods: [], volumes: [] }));
});

it('does not override any other rejection', () => {
  assert.ok(!fitsAfterRelease('failed quota: team: must specify limits.cpu', pods({})));
});
