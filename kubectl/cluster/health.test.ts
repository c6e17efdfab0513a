import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import { mergeConditions } from './health.ts';

test('an edit counts as not started until the status or Ready=True has its generation', () => {
  const progressing = (observedGeneration: number, status: string, readyGeneration: number) => {
    const conditions = [{ type: 'Ready', status, observedGeneration: readyGeneration }];
    const cluster = { metadata: { generation: 5 }, status: { observedGeneration, conditions } };
    return mergeConditions(cluster as unknown as EtcdCluster, undefined).get('Progressing')?.reason;
  };
  assert.equal(progressing(4, 'True', 4), 'SpecChanged');
  assert.equal(progressing(4, 'False', 5), 'SpecChanged');
  assert.equal(progressing(4, 'True', 5), undefined);
  assert.equal(progressing(5, 'True', 5), undefined);
});
