/** With `Replace=true`, Argo CD overwrites the whole EtcdCluster, including Crossplane's list of its objects. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stringify } from 'yaml';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { condition, etcdCluster, getCluster, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { argocdNamespace } from '../../tools/cluster/argocd.ts';
import { openRepository } from './repository.ts';

const WAIT = { deadlineMs: 300_000 };

test(
  'a field that is removed under Replace=true takes its Service with it, and restarts no member',
  inNamespace('gitops-replace', async (ns, t) => {
    const repository = await openRepository(ns, 'replace');
    t.after(() => repository.remove());
    const sync = async (message: string, spec: Partial<EtcdClusterSpec>): Promise<void> => {
      const cluster = etcdCluster('demo', { replicas: 1, tls: { managed: true }, auth: { enabled: true }, ...spec });
      // Argo CD has no record of what it last applied, so it would not notice a commit that only removes a field.
      const annotations = { 'argocd.argoproj.io/sync-options': 'Replace=true', 'example.org/commit': message };
      const metadata = { ...cluster.metadata, annotations };
      await repository.synced(
        await repository.commit({ 'demo.yaml': stringify({ ...cluster, metadata }) }, message),
        WAIT,
      );
      await ready(ns, 'demo', WAIT);
    };
    const external = () => ns.get(allKinds.services, 'demo-external');

    await sync('Open the cluster', { externalService: { type: 'NodePort', names: ['etcd.example.org'] } });
    await eventually('the external Service exists', async () => assert.ok(await external()), WAIT);
    const pods = uidsOf(await podsOf(ns, 'demo'));

    await sync('Close it again', {});
    await condition(
      () => getCluster(ns, 'demo'),
      'ExternalServiceReady',
      { reason: 'ExternalServiceNotConfigured' },
      WAIT,
    );
    assert.equal(await external(), undefined);
    assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), pods);
    const operation = '--output=jsonpath={.status.operationState.syncResult.resources[*].message}';
    assert.match(
      await ns.cluster.kubectl(['-n', argocdNamespace, 'get', 'application/replace', operation]),
      /replaced/,
    );
    await eventually(
      'Argo CD reports Healthy',
      async () => assert.equal((await repository.observed()).health, 'Healthy'),
      WAIT,
    );
  }),
);
