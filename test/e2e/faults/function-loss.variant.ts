/** A node with a Pod of the function is disconnected, so Crossplane's connection to that Pod is never closed. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { resources } from '../../../runtime/ports/kube.ts';
import { functionName } from '../../../scripts/release/names.ts';
import { type NodeName, nodeNames } from '../../tools/cluster/layout.ts';
import { whileCordoned } from '../support/cordon.ts';
import { edit, etcdCluster, inMemory, ready } from '../support/etcd-cluster.ts';
import { evacuateNode, waitForNode } from '../support/evacuate-node.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { connected, inNamespace } from '../support/namespace.ts';

const connection = await connected();
const { cluster, kube } = connection;
const NAMESPACE = 'crossplane-system';

const functionPods = async () =>
  (await kube.list(resources.pods)).items.filter(
    ({ metadata }) => metadata.labels?.['app.kubernetes.io/component'] === functionName,
  );

/** Moves one of the function's two Pods to `node`, and returns its name. */
const moveFunctionPod = async (node: NodeName): Promise<string> => {
  const others = nodeNames.filter((name) => name !== node);
  const [moved] = await functionPods();
  assert.ok(moved);
  return whileCordoned(cluster, others, async () => {
    await kube.delete({ resource: resources.pods, namespace: NAMESPACE, name: moved.metadata.name });
    return eventually(`a Pod of the function is on ${node}`, async () => {
      const pod = (await functionPods()).find(({ spec }) => spec?.nodeName === node);
      return pod?.metadata.name ?? notYet('none is scheduled there');
    });
  });
};

test(
  "a spec change is applied although Crossplane's connection to a Pod of the function has died",
  { skip: cluster.faults === undefined ? 'needs the local cluster' : false },
  inNamespace('function-loss', async (ns, t) => {
    const { faults } = cluster;
    assert.ok(faults);
    const node = await evacuateNode(connection);
    const pod = await moveFunctionPod(node);
    let progressDeadlineSeconds = 600;
    // This change restarts no member.
    const editSpec = () => edit(ns, 'demo', { progressDeadlineSeconds: ++progressDeadlineSeconds });
    await cluster.kubectl(['cordon', node]);
    try {
      await ns.apply(etcdCluster('demo', { replicas: 1, storage: inMemory }));
      await ready(ns, 'demo');
      await eventually(
        `Crossplane has called ${pod}`,
        async () => {
          await editSpec();
          const path = `/api/v1/namespaces/${NAMESPACE}/pods/${pod}:8080/proxy/metrics`;
          const metrics = await cluster.kubectl(['get', '--raw', path]);
          if (!/^function_run_seconds_count/m.test(metrics)) notYet('it has handled no call');
        },
        { deadlineMs: 120_000 },
      );
      // Moving the Pod has made Crossplane resolve the Service, which it repeats up to twice, 30 seconds apart. Such
      // a lookup would hide the fault.
      await pause(65_000);

      await faults.cutLink(node);
      const began = performance.now();
      await editSpec();
      // Crossplane gives up on a call after two minutes, and TCP on the connection after about fifteen.
      await ready(ns, 'demo', { deadlineMs: 330_000, strict: true });
      t.diagnostic(`the change was applied ${Math.round(performance.now() - began)} ms after the node was lost`);
    } finally {
      await faults.healLink(node);
      await cluster.kubectl(['uncordon', node]);
    }
    await waitForNode(connection, node);
  }),
);
