/** Each way of requesting a defragmentation reclaims space while a client is writing. */
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { type TestContext, test } from 'node:test';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import type { KubeObject } from '../../runtime/ports/kube.ts';
import { servedThroughout, writer } from '../e2e/client.ts';
import { etcdCluster, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { filesOf, isAtWork, MIB, wasteSpace } from '../e2e/free-space.ts';
import { follow } from '../e2e/history.ts';
import { allKinds, inNamespace, onSameCluster, type Place } from '../e2e/place.ts';

const PATIENCE = { deadlineMs: 300_000, everyMs: 1_000 };
const schedule = '* * * * *';

const ask = (place: Place, kind: string, spec: object): Promise<void> =>
  place.apply({
    apiVersion: API_VERSION,
    kind,
    metadata: { name: 'asked' },
    spec: { clusterRef: { name: 'demo' }, ...spec },
  } as KubeObject);

const untilRun = (place: Place, members: number): Promise<void> =>
  eventually(
    `a run has defragmented ${members} members`,
    async () => {
      const runs = await place.list(allKinds.etcddefrags);
      assert.ok(runs.some(({ status }) => status?.phase === 'Complete' && (status.defragmented ?? 0) === members));
    },
    PATIENCE,
  );

const givesSpaceBack = async (place: Place, t: TestContext, begin?: () => Promise<void>): Promise<void> => {
  await using history = await follow<EtcdDefrag>(place.kube, allKinds.etcddefrags, place);
  await wasteSpace(place);
  const sizes = async () => [...(await filesOf(place)).values()].map((bytes) => Math.ceil(bytes / MIB));
  const before = await sizes();
  await using writes = await writer(place, 'demo');
  await begin?.();
  await untilRun(place, 3);
  const after = await sizes();
  t.diagnostic(`the files shrank from ${before} MiB to ${after} MiB; load ${loadavg()[0]?.toFixed(1)}`);
  await place.kubectl(['delete', 'etcddefragpolicies,etcddefrags', '--all']);
  await servedThroughout(writes, t);
  assert.ok(Math.max(...after) < 10);
  assert.equal(history.gaps(), 0, 'the history is complete');
  assert.equal(
    Math.max(...history.happenings.map(({ object }) => (object.status?.members ?? []).filter(isAtWork).length)),
    1,
  );
};

test(
  'members are defragmented one at a time',
  inNamespace('defrags', async (place, t) => {
    await place.apply(etcdCluster('demo'));
    await ready(place, 'demo', PATIENCE);
    const rule = { all: true };
    await onSameCluster({ place, t }, 'on demand', (own) =>
      givesSpaceBack(place, own, () => ask(place, 'EtcdDefrag', { rule })),
    );
    await onSameCluster({ place, t }, 'on a schedule', (own) =>
      givesSpaceBack(place, own, () => ask(place, 'EtcdDefragPolicy', { schedule, rule })),
    );
    await onSameCluster({ place, t }, 'only above the threshold in spec.defragmentation', async (own) => {
      await place.apply(etcdCluster('demo', { defragmentation: { schedule, freeSpaceAbove: '20Mi' } }));
      await untilRun(place, 0);
      await givesSpaceBack(place, own);
    });
  }),
);
