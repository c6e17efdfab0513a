import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createWarner } from './warnings.ts';

const warn = createWarner();

for (const [spec, warning] of [
  [{ resources: { limits: { memory: '512m' } } }, /spec\.resources has less than 1Mi/],
  [{ resources: { limits: { memory: '2Mi' } } }, /less than 32Mi/],
  [{ helperPods: { resources: { requests: { cpu: 500 } } } }, /spec\.helperPods\.resources requests 100 CPUs/],
  [{ backup: { retention: { maxAge: '6m' } } }, /spec\.backup\.retention\.maxAge keeps data/],
  [{ backup: { retention: { maxTotalSize: '100' } } }, /counts bytes/],
  [{ backup: { schedule: '0 25 * * *' } }, /spec\.backup\.schedule never runs/],
  [{ defragmentation: { schedule: '* 2 * * *' } }, /runs every minute/],
  [{ options: { quotaBackendBytes: 8192 } }, /less than 1 MiB/],
  [{ extraArgs: { 'quota-backend-bytes': '99999999999999999' } }, /more than 16 TiB/],
  [{ options: { autoCompactionRetention: '5ms' } }, /so short or so long/],
  [{ options: { autoCompactionRetention: '10000' } }, /counts hours/],
  [{ storage: { size: '8Mi' } }, /spec\.storage\.size is less than 128Mi/],
] as const) {
  test(`warns about ${JSON.stringify(spec)}`, () => {
    const warnings = warn('EtcdCluster', spec);
    assert.equal(warnings.length, 1, warnings.join('\n'));
    assert.match(warnings[0] ?? '', warning);
  });
}

test('has no warning for a good spec, for a kind that the policies do not match, or if a rule fails', () => {
  assert.deepEqual(warn('EtcdCluster', { storage: { size: '8Gi' }, backup: { schedule: '30 2 * * *' } }), []);
  assert.deepEqual(warn('EtcdSnapshot', { schedule: '0 25 * * *' }), []);
  assert.equal(warn('EtcdDefragPolicy', { schedule: '0 25 * * *' }).length, 1);
  assert.deepEqual(warn('EtcdCluster', { extraArgs: { 'quota-backend-bytes': 'many' } }), []);
});
