import assert from 'node:assert/strict';
import { it } from 'node:test';
import { SAMPLE_INTERVAL_MS } from '../../core/cluster/compaction.ts';
import { known } from '../../core/cluster/fact.ts';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ControllerContext } from '../context.ts';
import { observeCompaction } from './compaction.ts';

it('tries an unreachable metrics port only once per interval, and assumes nothing', async () => {
  let now = 0;
  let requests = 0;
  const metrics = (): Promise<never> => {
    requests += 1;
    return Promise.reject(new Error('unreachable'));
  };
  const ctx = {
    state: { compactions: new Map() },
    clock: { now: () => now },
    probe: { metrics },
  } as unknown as ControllerContext;
  const status = { clusterId: 'c1', memberId: 'a1', leaderId: 'a1', dbSizeInUse: 1n << 30n } as EtcdMemberStatus;
  const pods = [{ ip: '10.0.0.1', etcd: known(status) }];
  const counts: number[] = [];
  for (now of [0, SAMPLE_INTERVAL_MS - 1, SAMPLE_INTERVAL_MS]) {
    const history = await observeCompaction(ctx, { namespace: 'a', name: 'demo' }, pods, new AbortController().signal);
    assert.equal(history, undefined);
    counts.push(requests);
  }
  assert.deepEqual(counts, [1, 1, 2]);
});
