/** Each way of requesting a defragmentation reclaims space while a client is writing. */
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { type TestContext, test } from 'node:test';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { assertNoOutage, writer } from '../../e2e/support/client.ts';
import { etcdCluster, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { databaseSizes, fragmentDatabase, isInProgress, MIB } from '../../e2e/support/free-space.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../../e2e/support/namespace.ts';

const TIMEOUT = { deadlineMs: 300_000, everyMs: 1_000 };
const schedule = '* * * * *';

const requestDefrag = (ns: TestNamespace, kind: string, spec: object): Promise<void> =>
  ns.apply({
    apiVersion: API_VERSION,
    kind,
    metadata: { name: 'asked' },
    spec: { clusterRef: { name: 'demo' }, ...spec },
  } as KubeObject);

const waitForDefrag = (ns: TestNamespace, members: number): Promise<void> =>
  eventually(
    `a run has defragmented ${members} members`,
    async () => {
      const runs = await ns.list(allKinds.etcddefrags);
      assert.ok(runs.some(({ status }) => status?.phase === 'Complete' && (status.defragmented ?? 0) === members));
    },
    TIMEOUT,
  );

const assertReclaimsSpace = async (ns: TestNamespace, t: TestContext, trigger?: () => Promise<void>): Promise<void> => {
  await using history = await recordHistory<EtcdDefrag>(ns.kube, allKinds.etcddefrags, ns);
  await fragmentDatabase(ns);
  const sizes = async () => [...(await databaseSizes(ns)).values()].map((bytes) => Math.ceil(bytes / MIB));
  const before = await sizes();
  await using writes = await writer(ns, 'demo');
  await trigger?.();
  await waitForDefrag(ns, 3);
  const after = await sizes();
  t.diagnostic(`the files shrank from ${before} MiB to ${after} MiB; load ${loadavg()[0]?.toFixed(1)}`);
  await ns.kubectl(['delete', 'etcddefragpolicies,etcddefrags', '--all']);
  await assertNoOutage(writes, t);
  assert.ok(Math.max(...after) < 10);
  assert.equal(history.gaps(), 0, 'the history is complete');
  assert.equal(
    Math.max(...history.events.map(({ object }) => (object.status?.members ?? []).filter(isInProgress).length)),
    1,
  );
};

test(
  'members are defragmented one at a time',
  inNamespace('defrags', async (ns, t) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', TIMEOUT);
    const rule = { all: true };
    await onSameCluster({ ns, t }, 'on demand', (own) =>
      assertReclaimsSpace(ns, own, () => requestDefrag(ns, 'EtcdDefrag', { rule })),
    );
    await onSameCluster({ ns, t }, 'on a schedule', (own) =>
      assertReclaimsSpace(ns, own, () => requestDefrag(ns, 'EtcdDefragPolicy', { schedule, rule })),
    );
    await onSameCluster({ ns, t }, 'only above the threshold in spec.defragmentation', async (own) => {
      await ns.apply(etcdCluster('demo', { defragmentation: { schedule, freeSpaceAbove: '20Mi' } }));
      await waitForDefrag(ns, 0);
      await assertReclaimsSpace(ns, own);
    });
  }),
);
