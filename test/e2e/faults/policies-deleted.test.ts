/**
 * All EtcdPolicies are deleted by accident, and clusters keep the values that they received from them. Policies are
 * cluster-scoped, so this cannot run alongside the other policy tests.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { condition, etcdCluster, getCluster, podsOf, ready, uidsOf } from '../support/etcd-cluster.ts';
import { inNamespace } from '../support/namespace.ts';

const baseline = join(import.meta.dirname, '../../../deploy/policy/baseline.yaml');

test(
  'a cluster keeps its policy values and reports the missing policies when all are deleted, even after an edit',
  inNamespace('unpolicied', async (ns) => {
    const spec = { mode: 'Enforce', defaults: { priorityClassName: 'house', nodeSelector: {} } };
    const policy = { apiVersion: API_VERSION, kind: 'EtcdPolicy', metadata: { name: ns.namespace }, spec };
    const priority = {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name: 'house' },
      value: 1,
    };
    try {
      await ns.apply(priority as unknown as KubeObject, policy as unknown as KubeObject);
      await ns.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(ns, 'demo');
      const pods = await podsOf(ns, 'demo');
      assert.equal(pods[0]?.spec?.priorityClassName, 'house');

      await ns.kubectl(['delete', 'etcdpolicies', '--all']);
      const missing = await condition(() => getCluster(ns, 'demo'), 'PolicyCompliant', { reason: 'PolicyMissing' });
      assert.match(
        missing.message ?? '',
        new RegExp(`keeps the values that it received from these policies: ${ns.namespace}`),
      );
      await ns.apply(etcdCluster('demo', { replicas: 1, additionalMetadata: { labels: { edited: 'true' } } }));
      await ready(ns, 'demo');
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uidsOf(pods), 'no member restarted');
    } finally {
      await ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']);
      await ns.kubectl(['delete', 'priorityclass', 'house', '--ignore-not-found']);
      await ns.kubectl(['apply', '--server-side', '--force-conflicts', '-f', baseline]);
    }
  }),
);
