/**
 * Before deleting a Pod, the operator checks its replacement with a dry run. This test runs that against the real
 * admission plugins.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubeObject } from '../../../runtime/ports/kube.ts';
import { condition, etcdCluster, getCluster, podsOf, ready, uidsOf } from '../support/etcd-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { forecast } from '../support/forecast.ts';
import { allKinds, inNamespace } from '../support/namespace.ts';

const withMemory = (memory: string, more = {}) =>
  etcdCluster('demo', {
    replicas: 1,
    resources: { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory } },
    ...more,
  });

test(
  'a single member keeps running while its new Pod could not start, and restarts within a quota that has no headroom',
  inNamespace('preflight', async (ns) => {
    await ns.apply(withMemory('256Mi'));
    await ready(ns, 'demo');
    const before = uidsOf(await podsOf(ns, 'demo'));
    await ns.kubectl(['create', 'quota', 'team', '--hard=pods=1,limits.memory=512Mi']);
    const limits = [{ type: 'Container', max: { memory: '1Gi' } }];
    await ns.apply({
      apiVersion: 'v1',
      kind: 'LimitRange',
      metadata: { name: 'team' },
      spec: { limits },
    } as KubeObject);
    await eventually('the quota counts the Pod', async () =>
      assert.equal(await ns.kubectl(['get', 'quota', 'team', '-o', 'jsonpath={.status.used.pods}']), '1'),
    );

    await assert.rejects(forecast(ns, withMemory('2Gi')), { exitCode: 4 });
    for (const [edited, reason, pattern] of [
      [withMemory('2Gi'), 'PodRefused', /maximum memory usage per Container is 1Gi/],
      [withMemory('768Mi'), 'PodRefused', /exceeded quota: team/],
      [withMemory('256Mi', { nodeSelector: { disk: 'none-such' } }), 'Unschedulable', /nodeSelector/],
    ] as const) {
      await ns.apply(edited);
      await condition(() => getCluster(ns, 'demo'), 'Stalled', { status: 'True', reason, pattern });
      assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), before);
    }

    // The higher limit is applied in place where Kubernetes can, and the lower one needs a new Pod.
    for (const memory of ['512Mi', '384Mi']) {
      await ns.apply(withMemory(memory));
      await ready(ns, 'demo');
      const [pod] = await ns.list(allKinds.pods);
      assert.equal(pod?.spec?.containers[0]?.resources?.limits?.memory, memory);
    }
  }),
);
