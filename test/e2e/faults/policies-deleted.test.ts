/**
 * All EtcdPolicies are deleted by accident, and clusters keep the values that they received from them. Policies are
 * cluster-scoped, so this cannot run alongside the other policy tests.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { clusterIn, condition, etcdCluster, podsOf, ready, uidsOf } from '../etcd-cluster.ts';
import { inNamespace } from '../place.ts';

const baseline = join(import.meta.dirname, '../../../deploy/policy/baseline.yaml');

test(
  'a cluster keeps its policy values and reports the missing policies when all are deleted, even after an edit',
  inNamespace('unpolicied', async (place) => {
    const spec = { mode: 'Enforce', defaults: { priorityClassName: 'house', nodeSelector: {} } };
    const policy = { apiVersion: API_VERSION, kind: 'EtcdPolicy', metadata: { name: place.namespace }, spec };
    const priority = {
      apiVersion: 'scheduling.k8s.io/v1',
      kind: 'PriorityClass',
      metadata: { name: 'house' },
      value: 1,
    };
    try {
      await place.apply(priority as unknown as KubeObject, policy as unknown as KubeObject);
      await place.apply(etcdCluster('demo', { replicas: 1 }));
      await ready(place, 'demo');
      const pods = await podsOf(place, 'demo');
      assert.equal(pods[0]?.spec?.priorityClassName, 'house');

      await place.kubectl(['delete', 'etcdpolicies', '--all']);
      const missing = await condition(() => clusterIn(place, 'demo'), 'PolicyCompliant', { reason: 'PolicyMissing' });
      assert.match(
        missing.message ?? '',
        new RegExp(`keeps the values that it received from these policies: ${place.namespace}`),
      );
      await place.apply(etcdCluster('demo', { replicas: 1, additionalMetadata: { labels: { edited: 'true' } } }));
      await ready(place, 'demo');
      assert.deepEqual(uidsOf(await podsOf(place, 'demo')), uidsOf(pods), 'no member restarted');
    } finally {
      await place.kubectl(['delete', 'etcdpolicy', place.namespace, '--ignore-not-found']);
      await place.kubectl(['delete', 'priorityclass', 'house', '--ignore-not-found']);
      await place.kubectl(['apply', '--server-side', '--force-conflicts', '-f', baseline]);
    }
  }),
);
