import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdDefrag, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { NAMESPACE, openPlace, type Place, runAs } from '../user.fixture.ts';
import { defrag } from './command.ts';

const withCluster = (): Place => {
  const place = openPlace();
  place.store.put(resources.etcdclusters, {
    metadata: { name: 'demo', namespace: NAMESPACE },
    spec: { version: '3.6.16' },
  });
  return place;
};

const get = ({ store }: Place, name: string) =>
  store.get({ resource: resources.etcddefrags, namespace: NAMESPACE, name }) as unknown as EtcdDefrag;

const put = (place: Place, name: string, status: EtcdDefragStatus): void => {
  place.store.put(resources.etcddefrags, {
    ...JSON.parse(JSON.stringify(get(place, name))),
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
    const place = withCluster();
    const { code, said } = await runAs(
      place,
      defrag,
      { name: 'demo', rest: ['now'], options: { all: true } },
      {
        meanwhile: [
          () => put(place, 'now', { phase: 'Pending', conditions: ready('DefragWaiting', 'demo-1 does not serve') }),
          () =>
            put(place, 'now', {
              phase: 'Complete',
              members: [member('demo-0', 'Defragmented', 50 * 1024 ** 2), member('demo-1', 'Skipped')],
            }),
        ],
      },
    );
    assert.deepEqual(get(place, 'now').spec, {
      clusterRef: { name: 'demo' },
      rule: { all: true },
      ttlSecondsAfterFinished: 86_400,
    });
    assert.match(said, /DefragWaiting: demo-1 does not serve\n1 member defragmented, 50 MiB reclaimed/);
    assert.equal(code, 0);
  });

  it('reports when no member has enough reclaimable space', async () => {
    const place = withCluster();
    const { code, said } = await runAs(
      place,
      defrag,
      { name: 'demo', rest: ['now'] },
      { meanwhile: [() => put(place, 'now', { phase: 'Complete', members: [member('demo-0', 'Skipped')] })] },
    );
    assert.match(said, /No member has enough reclaimable space.*add --all/);
    assert.equal(code, 0);
    assert.equal(get(place, 'now').spec.rule, undefined);
  });

  it('waits for an existing EtcdDefrag instead of creating another, and reports its failure', async () => {
    const place = withCluster();
    place.store.put(resources.etcddefrags, {
      metadata: { name: 'now', namespace: NAMESPACE },
      spec: { clusterRef: { name: 'demo' } },
    });
    put(place, 'now', { phase: 'Failed', conditions: ready('DefragFailed', 'demo-2: no space left on device') });
    const { code, said } = await runAs(place, defrag, { name: 'demo', rest: ['now'] });
    assert.deepEqual([code, said.trim()], [2, 'DefragFailed: demo-2: no space left on device']);
  });

  it('fails for a cluster that does not exist', async () => {
    await assert.rejects(runAs(openPlace(), defrag, { name: 'demo' }), /demo/);
  });
});
