import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdDefrag, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { createFakeApi, type FakeApi, NAMESPACE, runAs } from '../user.fixture.ts';
import { defrag } from './command.ts';

const withCluster = (): FakeApi => {
  const api = createFakeApi();
  api.store.put(resources.etcdclusters, {
    metadata: { name: 'demo', namespace: NAMESPACE },
    spec: { version: '3.6.16' },
  });
  return api;
};

const get = ({ store }: FakeApi, name: string) =>
  store.get({ resource: resources.etcddefrags, namespace: NAMESPACE, name }) as unknown as EtcdDefrag;

const put = (api: FakeApi, name: string, status: EtcdDefragStatus): void => {
  api.store.put(resources.etcddefrags, {
    ...JSON.parse(JSON.stringify(get(api, name))),
    status: JSON.parse(JSON.stringify(status)),
  });
};

const ready = (reason: string, message: string): NonNullable<EtcdDefragStatus['conditions']> => [
  { type: 'Ready', status: 'False', reason, message, lastTransitionTime: '2026-01-01T00:30:00Z' },
];

const member = (name: string, outcome: 'Defragmented' | 'Skipped', reclaimedBytes = 0) => ({
  name,
  outcome,
  reclaimedBytes,
});

describe('kubectl etcd defrag', () => {
  it('reports what the operator is waiting for and how much space was reclaimed', async () => {
    const api = withCluster();
    const { code, output: printed } = await runAs(
      api,
      defrag,
      { name: 'demo', rest: ['now'], options: { all: true } },
      {
        whileWaiting: [
          () => put(api, 'now', { phase: 'Pending', conditions: ready('DefragWaiting', 'demo-1 does not serve') }),
          () =>
            put(api, 'now', {
              phase: 'Complete',
              members: [member('demo-0', 'Defragmented', 50 * 1024 ** 2), member('demo-1', 'Skipped')],
            }),
        ],
      },
    );
    assert.deepEqual(get(api, 'now').spec, {
      clusterRef: { name: 'demo' },
      rule: { all: true },
      ttlSecondsAfterFinished: 86_400,
    });
    assert.match(printed, /DefragWaiting: demo-1 does not serve\n1 member defragmented, 50 MiB reclaimed/);
    assert.equal(code, 0);
  });

  it('reports when no member has enough reclaimable space', async () => {
    const api = withCluster();
    const { code, output: printed } = await runAs(
      api,
      defrag,
      { name: 'demo', rest: ['now'] },
      { whileWaiting: [() => put(api, 'now', { phase: 'Complete', members: [member('demo-0', 'Skipped')] })] },
    );
    assert.match(printed, /No member has enough reclaimable space.*add --all/);
    assert.equal(code, 0);
    assert.equal(get(api, 'now').spec.rule, undefined);
  });

  it('waits for an existing EtcdDefrag instead of creating another, and reports its failure', async () => {
    const api = withCluster();
    api.store.put(resources.etcddefrags, {
      metadata: { name: 'now', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' } },
    });
    put(api, 'now', { phase: 'Failed', conditions: ready('DefragFailed', 'demo-2: no space left on device') });
    const { code, output: printed } = await runAs(api, defrag, { name: 'demo', rest: ['now'] });
    assert.deepEqual([code, printed.trim()], [2, 'DefragFailed: demo-2: no space left on device']);
  });

  it('fails for a cluster that does not exist', async () => {
    await assert.rejects(runAs(createFakeApi(), defrag, { name: 'demo' }), /demo/);
  });
});
