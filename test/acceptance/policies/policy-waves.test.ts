/** A policy change that breaks members must stop at the first cluster, and its correction must reach them all. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { LABELS } from '../../../api/names.ts';
import { etcdCluster, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { allKinds, inNamespace } from '../../e2e/support/namespace.ts';
import { applyPolicy } from '../../e2e/support/policy.ts';

const NAMES = ['a', 'b', 'c'];
const SLOW = { deadlineMs: 240_000 };

test(
  'a wrong default stops at the first cluster, and the corrected one goes from cluster to cluster',
  inNamespace('waves', async (ns, t) => {
    const limitMemory = (memory: string) =>
      applyPolicy(ns, {
        existing: 'Change',
        rollout: { maxConcurrent: 1, minReadySeconds: 5 },
        defaults: { resources: { requests: { memory }, limits: { memory } } },
      });
    const stoppedBy = async () =>
      (await ns.kube.get({ resource: allKinds.etcdpolicies, name: ns.namespace }))?.status?.rolloutStoppedBy;
    await limitMemory('200Mi');
    t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace]));
    await ns.apply(...NAMES.map((name) => etcdCluster(name, { resources: {} })));
    for (const name of NAMES) await ready(ns, name, SLOW);
    await using pods = await recordHistory(ns.kube, allKinds.pods, ns);
    const restarted = (): string =>
      pods.events
        .flatMap(({ type, object }) => (type === 'ADDED' ? object.metadata.labels?.[LABELS.cluster] : []))
        .join('');

    await limitMemory('5Mi');
    await eventually('the rollout stops', async () => assert.deepEqual(await stoppedBy(), [`${ns.namespace}/a`]), SLOW);
    await pause(10_000);
    assert.match(restarted(), /^a+$/);
    assert.deepEqual(Object.keys((await ready(ns, 'b')).status?.policy?.waiting ?? {}), [ns.namespace]);

    // A higher limit than at first would be applied without a restart.
    await limitMemory('199Mi');
    for (const name of NAMES) {
      await eventually(
        `${name} has the corrected limit`,
        async () => {
          const limits = (await podsOf(ns, name)).map(({ spec }) => spec?.containers[0]?.resources?.limits?.memory);
          assert.deepEqual(limits, ['199Mi', '199Mi', '199Mi']);
        },
        SLOW,
      );
      await ready(ns, name, SLOW);
    }
    assert.match(restarted(), /^a+bbbccc$/);
    assert.equal(await stoppedBy(), undefined);
  }),
);
