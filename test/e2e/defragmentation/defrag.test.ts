/** Each way of requesting a defragmentation reclaims the space of deleted keys, one member at a time, under writes. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { EtcdDefrag } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../../api/names.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { withVariants } from '../../tools/variants.ts';
import { assertNoOutage, writer } from '../support/client.ts';
import { etcdCluster, ready } from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { databaseSizes, fragmentDatabase, isInProgress, MIB } from '../support/free-space.ts';
import { recordHistory } from '../support/history.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../support/namespace.ts';

const TIMEOUT = { deadlineMs: 300_000, everyMs: 1_000 };
const schedule = '* * * * *';

const request = (ns: TestNamespace, kind: string, spec: object): Promise<void> => {
  const object = { apiVersion: API_VERSION, kind, metadata: { name: 'asked' } };
  return ns.apply(Object.assign(object, { spec: { clusterRef: { name: 'demo' }, ...spec } }));
};

const waitForRun = (ns: TestNamespace, members: number): Promise<EtcdDefrag> =>
  eventually(
    `a run has defragmented ${members} members`,
    async () => {
      const runs = await ns.list(allKinds.etcddefrags);
      const run = runs.find(({ status }) => status?.phase === 'Complete' && (status.defragmented ?? 0) === members);
      return run ?? notYet(JSON.stringify(runs.map(({ status }) => status)));
    },
    TIMEOUT,
  );

const assertReclaimsSpace = async (ns: TestNamespace, t: TestContext, trigger?: () => Promise<void>): Promise<void> => {
  const before = await assertSingleCluster(ns, 'demo', 3);
  await using history = await recordHistory<EtcdDefrag>(ns.kube, allKinds.etcddefrags, ns);
  await fragmentDatabase(ns);
  await using writes = await writer(ns, 'demo');
  await trigger?.();
  const { status } = await waitForRun(ns, 3);
  assert.equal(status?.members?.at(-1)?.role, 'leader');
  for (const [member, size] of await databaseSizes(ns)) assert.ok(size < 9 * MIB, `${member} still has ${size} bytes`);
  await ns.kubectl(['delete', 'etcddefragpolicies,etcddefrags', '--all']);
  await assertNoOutage(writes, t);
  assert.equal(history.gaps(), 0, 'the history is complete');
  const inProgress = history.events.map(({ object }) => (object.status?.members ?? []).filter(isInProgress).length);
  assert.equal(Math.max(...inProgress), 1, 'one member at a time');
  assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'all members keep their identity');
};

/** The examples refer to a cluster named `demo`. */
const assertExamplesRun = async (ns: TestNamespace): Promise<void> => {
  for (const file of ['defrag.yaml', 'defrag-schedule.yaml']) {
    await ns.kubectl(['apply', '-f', join(root, 'examples', file)]);
  }
  await ns.kubectl([
    'patch',
    'etcddefragpolicy',
    'weekly',
    '--type=merge',
    '-p',
    JSON.stringify({ spec: { schedule } }),
  ]);
  await ns.apply(etcdCluster('demo', { defragmentation: { schedule, freeSpaceAbove: '20Mi' } }));
  await eventually(
    'each schedule has completed a run',
    async () => {
      for (const name of ['weekly', 'demo-of-claim']) {
        const { status } = (await ns.get(allKinds.etcddefragpolicies, name)) ?? notYet(`${name} not found`);
        if (status?.lastSuccessfulTime === undefined) notYet(JSON.stringify(status));
      }
    },
    TIMEOUT,
  );
  await ns.kubectl(['delete', 'etcddefragpolicy', 'weekly']);
};

test(
  'members are defragmented one at a time',
  inNamespace('defrag', async (ns, t) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo');
    await onSameCluster({ ns, t }, 'on demand', (own) =>
      assertReclaimsSpace(ns, own, () => request(ns, 'EtcdDefrag', { rule: { freeSpaceAbove: '10Mi' } })),
    );
    if (withVariants) {
      await onSameCluster({ ns, t }, 'on the schedule of an EtcdDefragPolicy', (own) =>
        assertReclaimsSpace(ns, own, () => request(ns, 'EtcdDefragPolicy', { schedule, rule: { all: true } })),
      );
    }
    await onSameCluster({ ns, t }, 'by the examples and by spec.defragmentation', () => assertExamplesRun(ns));
    if (withVariants) {
      await onSameCluster({ ns, t }, 'only above the threshold in spec.defragmentation', async (own) => {
        await ns.kubectl(['delete', 'etcddefrags', '--all']);
        await waitForRun(ns, 0);
        await assertReclaimsSpace(ns, own);
      });
    }
  }),
);
