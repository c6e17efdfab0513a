import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { ObservedQuorum } from '../../core/cluster/observed.ts';
import type { ControllerContext } from '../context.ts';
import { createProcessState } from '../process-state.ts';
import { observeRetainedVolumes } from './retained.ts';

const volume = { metadata: { name: 'demo-0-aaaaa', uid: 'volume', labels: {} } };

/** The API server has the volume, but it has not reached the cache yet. */
const ctx = {
  caches: { retainedVolumes: { byIndex: () => [] } },
  state: createProcessState(),
  kube: { list: async () => ({ items: [volume] }) },
} as unknown as ControllerContext;

const found = async (status: object): Promise<readonly string[]> => {
  const quorum = { status } as ObservedQuorum;
  const volumes = await observeRetainedVolumes(
    ctx,
    { namespace: 'team-a', name: 'demo' },
    quorum,
    new AbortController().signal,
  );
  return volumes?.known === true ? volumes.value.map(({ name }) => name) : [];
};

describe('retained volumes that are not in the cache yet', () => {
  test('are found before a new cluster is bootstrapped', async () => {
    assert.deepEqual(await found({}), ['demo-0-aaaaa']);
  });

  test('are found while the cluster is returning, so that they are not considered deleted', async () => {
    assert.deepEqual(await found({ clusterID: 'c1', returning: { members: ['demo-0'] } }), ['demo-0-aaaaa']);
  });

  test('are assigned to members by name', async () => {
    const quorum = { status: {} } as ObservedQuorum;
    const cluster = { namespace: 'team-a', name: 'demo' };
    const volumes = await observeRetainedVolumes(ctx, cluster, quorum, new AbortController().signal);
    assert.deepEqual(volumes?.known === true ? volumes.value.map(({ member }) => member) : [], ['demo-0']);
  });

  test('are not listed while the cluster is running', async () => {
    assert.deepEqual(await found({ clusterID: 'c1' }), []);
  });
});
