import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Registry } from 'prom-client';
import { registerAgreementGauge, registerHashCounter } from './metrics.ts';

test('comparisons are counted from zero', async () => {
  const registry = new Registry();
  registerHashCounter(registry)('scan', 'agreed');
  assert.match(await registry.metrics(), /\{method="scan",result="agreed"\} 1$/m);
  assert.match(await registry.metrics(), /\{method="compaction",result="differs"\} 0$/m);
});

test('the last agreement is absent while unknown and after the cluster is deleted', async () => {
  const registry = new Registry();
  const agreed = new Map<string, number>();
  let quorum: object | undefined = {};
  registerAgreementGauge(registry, { lastAgreed: () => agreed }, { get: () => quorum });
  assert.doesNotMatch(await registry.metrics(), /^etcd_/m);
  agreed.set('shop/orders', 5_000);
  assert.match(await registry.metrics(), /\{namespace="shop",cluster="orders"\} 5$/m);
  quorum = undefined;
  assert.doesNotMatch(await registry.metrics(), /^etcd_/m);
});
