import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ScratchCluster } from './scratch-cluster.ts';

test('Ctrl-C while kubectl runs fails the step, so that the drill still prints its report', async () => {
  const interruption = new AbortController();
  const pod = { metadata: { name: 'a' }, spec: { containers: [{ name: 'archiver', image: 'agent' }] } };
  const ask = async () => {
    interruption.abort();
    throw new Error('kubectl was killed');
  };
  const connection = { kube: { list: async () => ({ items: [pod] }) }, ask };
  const timing = { timeoutMs: 1, now: () => 0, pause: async () => undefined };
  const cluster = new ScratchCluster('drill', 'team-a', connection as never, timing);
  cluster.signal = interruption.signal;
  await assert.rejects(cluster.crash(pod as never), { reason: 'Interrupted' });
});
