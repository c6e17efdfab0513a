/** The EtcdCluster must show a lost member although Crossplane, which writes its status, is down. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { condition, conditionOf, etcdCluster, getCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { inNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { runtimeMetrics } from '../../e2e/support/runtime.ts';

test(
  'kubectl get and the metrics show a lost member while Crossplane is down, and Crossplane takes over again',
  inNamespace('stale', async (ns, t) => {
    const crossplane = useNamespace(ns, 'crossplane-system').kubectl;
    await ns.apply(etcdCluster('demo'));
    const { status } = await ready(ns, 'demo');
    const { metadata, spec } = await podOf(ns, status?.leader ?? '');
    const node = spec?.nodeName ?? '';
    await crossplane(['scale', 'deployment/crossplane', '--replicas=0']);
    try {
      await crossplane(['wait', 'pods', '--selector=app=crossplane', '--for=delete', '--timeout=60s']);
      // The member's volume is on that node, so its Pod cannot come back.
      await ns.kubectl(['cordon', node]);
      const deletedAt = performance.now();
      await ns.kubectl(['delete', 'pod', metadata.name]);
      await eventually('the lost member shows', async () =>
        assert.match(await ns.kubectl(['get', 'etcdcluster', 'demo']), /2\/3 .* Unknown +False/),
      );
      t.diagnostic(`shown after ${Math.round(performance.now() - deletedAt)} ms`);
      const metrics = [...(await runtimeMetrics(ns.cluster)).values()].join();
      assert.match(metrics, /clusters_not_synced\{reason="CrossplaneUnresponsive"\} 1/);
      await ns.kubectl(['uncordon', node]);
      await condition(() => getCluster(ns, 'demo'), 'Ready', { status: 'Unknown', reason: 'CrossplaneUnresponsive' });
      assert.equal((await getCluster(ns, 'demo')).status?.members, '3/3');
    } finally {
      await ns.kubectl(['uncordon', node]);
      await crossplane(['scale', 'deployment/crossplane', '--replicas=1']);
    }
    const back = await ready(ns, 'demo', { deadlineMs: 180_000 });
    assert.equal(conditionOf(back, 'Synced')?.status, 'True');
    assert.match(back.status?.leader ?? '', /^demo-\d$/);
    assert.doesNotMatch(JSON.stringify(back.status), /Crossplane is not updating/);
  }),
);
