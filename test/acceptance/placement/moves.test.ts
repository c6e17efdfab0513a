/** Moves members to other volumes and nodes. The storage test uses examples/replace-volumes.yaml. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parse } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { LABELS, ROLE_VOTER } from '../../../api/names.ts';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { watchBreaker } from '../../e2e/support/api-usage.ts';
import { writer } from '../../e2e/support/client.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  podOf,
  podsOf,
  ready,
  volumesOf,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { assertSingleCluster, watchMembership } from '../../e2e/support/identity.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { provisioner } from '../../tools/cluster/layout.ts';

const example: EtcdCluster = parse(
  readFileSync(join(import.meta.dirname, '../../../examples/replace-volumes.yaml'), 'utf8'),
);

for (const replicas of [1, 3]) {
  test(
    `a cluster of ${replicas} changes its storage class and never has fewer healthy voters`,
    inNamespace('moves', async (ns, t) => {
      const storageClassName = ns.namespace;
      const storageClass = {
        apiVersion: 'storage.k8s.io/v1',
        kind: 'StorageClass',
        metadata: { name: storageClassName },
        provisioner,
        volumeBindingMode: 'WaitForFirstConsumer',
      };
      await ns.apply(storageClass);
      t.after(() => ns.kubectl(['delete', 'storageclass', storageClassName]));
      const cluster = { ...example, spec: { ...example.spec, replicas } };
      await ns.apply(cluster);
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', replicas);
      const names = async () =>
        (await podsOf(ns, 'demo')).map(({ metadata }) => metadata.labels?.[LABELS.member]).toSorted();
      const namesBefore = await names();
      await assert.rejects(
        edit(ns, 'demo', { storage: { storageClassName, replaceVolumes: false } }),
        /set spec.storage.replaceVolumes/,
      );

      const healthy = new Set(before.members.keys());
      let fewest = healthy.size;
      await using _pods = await recordHistory(ns.kube, allKinds.pods, ns, ({ type, object: { metadata, status } }) => {
        const isReady =
          status?.conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true;
        const isVoter =
          type !== 'DELETED' &&
          metadata.deletionTimestamp === undefined &&
          metadata.labels?.[LABELS.role] === ROLE_VOTER;
        if (isReady && isVoter) healthy.add(metadata.name);
        else healthy.delete(metadata.name);
        fewest = Math.min(fewest, healthy.size);
      });
      await using membership = watchMembership(ns, 'demo');
      await using breaker = await watchBreaker(ns);
      await using writes = await writer(ns, 'demo', 20, 500);
      const began = performance.now();
      await edit(ns, 'demo', { storage: { storageClassName, size: '1Gi' } });
      await ready(ns, 'demo', { deadlineMs: 300_000 });
      const took = secondsSince(began);
      assert.ok(![...before.members.keys()].some((name) => healthy.has(name)), 'Ready means that all have moved');
      await eventually('only the new volumes are left', async () =>
        assert.deepEqual(
          (await volumesOf(ns, 'demo')).map(({ spec }) => [spec?.storageClassName, spec?.resources?.requests?.storage]),
          Array(replicas).fill([storageClassName, '1Gi']),
        ),
      );
      const written = await writes.stop();
      t.diagnostic(
        `${took}; at least ${fewest} ready Pods and ${membership.minVoters()} voters; ${breaker.least()} breaker tokens left; ${JSON.stringify(written)}`,
      );
      assert.deepEqual([fewest, membership.minVoters()], [replicas, replicas]);
      assert.deepEqual(written.lost, []);
      assert.equal((await assertSingleCluster(ns, 'demo', replicas)).clusterID, before.clusterID);
      assert.deepEqual(await names(), namesBefore);
      assert.equal(new Set((await podsOf(ns, 'demo')).map(({ spec }) => spec?.nodeName)).size, replicas);
    }),
  );
}

const HOSTNAME = 'kubernetes.io/hostname';

test(
  'rebalancing moves a member to a node that has become eligible',
  inNamespace('rebalance', async (ns) => {
    const nodeSelectorTerms = [{ matchExpressions: [{ key: HOSTNAME, operator: 'NotIn', values: ['n3'] }] }];
    await ns.apply(
      etcdCluster('demo', {
        affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } } },
      }),
    );
    await ready(ns, 'demo');
    await edit(ns, 'demo', { affinity: null });
    await eventually(
      'each node has one member',
      async () =>
        assert.deepEqual((await podsOf(ns, 'demo')).map(({ spec }) => spec?.nodeName).toSorted(), ['n1', 'n2', 'n3']),
      { deadlineMs: 300_000 },
    );
    await ready(ns, 'demo');
  }),
);

test(
  'with strict anti-affinity on three nodes, a deleted member leaves first',
  inNamespace('strict', async (ns) => {
    const term = { topologyKey: HOSTNAME, labelSelector: { matchLabels: { [LABELS.cluster]: 'demo' } } };
    await ns.apply(
      etcdCluster('demo', {
        affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } },
      }),
    );
    await ready(ns, 'demo');
    const old = await podOf(ns, 'demo-1');
    await ns.kubectl(['delete', 'etcdmember', 'demo-1', '--wait=false']);
    const pattern = /no room for a stand-in.*anti-affinity/;
    await condition(() => getCluster(ns, 'demo'), 'Progressing', { pattern }, { deadlineMs: 150_000 });
    await ready(ns, 'demo');
    assert.notEqual((await podOf(ns, 'demo-1')).metadata.name, old.metadata.name);
  }),
);
