/** A node is powered off. Either it returns with its member, or the member is replaced on another node. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertNoOutage, writer } from '../support/client.ts';
import {
  condition,
  etcdCluster,
  getMember,
  inMemory,
  podsOf,
  ready,
  readyEndpointPods,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { evacuateNode, waitForNode } from '../support/evacuate-node.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { assertSingleCluster } from '../support/identity.ts';
import { allKinds, connected, inNamespace, type TestNamespace } from '../support/namespace.ts';

const connection = await connected();
const { cluster, kube } = connection;

const memberOn = async (ns: TestNamespace, name: string, node: string): Promise<string> => {
  const pod = (await podsOf(ns, name)).find(({ spec }) => spec?.nodeName === node);
  assert.ok(pod, `${name} has a member on ${node}`);
  return pod.metadata.name.slice(0, pod.metadata.name.lastIndexOf('-'));
};

const waitForReplacement = (ns: TestNamespace, name: string, old: string, member: string): Promise<void> =>
  eventually(
    `${name} has replaced member ${old}`,
    async () => {
      const { status } = await getMember(ns, member);
      if (status?.memberID === undefined || status.memberID === old) notYet(`${member} is ${status?.phase}`);
      const open = await readyEndpointPods(ns, name);
      if (open.length !== 3) notYet(`ready endpoints: ${open.join(', ')}`);
    },
    // If a DNS server ran on the lost node, half of all lookups fail until its Pod is deleted. The new member exits if
    // it cannot resolve its peers, and the kubelet restarts it with backoff.
    { deadlineMs: 300_000, strict: true },
  );

describe('a powered-off node', { skip: cluster.faults === undefined ? 'needs the local cluster' : false }, () => {
  test(
    'keeps its member while it may return, and the member is replaced immediately when the Node is deleted',
    inNamespace('node-loss', async (ns, t) => {
      const { faults } = cluster;
      assert.ok(faults);
      const node = await evacuateNode(connection);
      await ns.apply(etcdCluster('vol'), etcdCluster('mem', { storage: inMemory }));
      await Promise.all([ready(ns, 'vol'), ready(ns, 'mem')]);
      const before = await assertSingleCluster(ns, 'vol', 3);
      const lost = await memberOn(ns, 'vol', node);
      const memoryMember = await memberOn(ns, 'mem', node);
      const voter = (await getMember(ns, lost)).status?.memberID ?? '';
      const memoryMemberID = (await getMember(ns, memoryMember)).status?.memberID ?? '';
      await using writes = await writer(ns, 'vol');
      try {
        await faults.stopNode(node, 'power');
        // This cluster marks nodes NotReady so early that the next poll may come too late. A cordon causes a reconcile.
        await ns.kubectl(['cordon', node]);
        await ns.kubectl(['uncordon', node]);
        await eventually('the budget makes up for the member that Kubernetes still counts as ready', async () => {
          const { spec, status } = (await ns.get(allKinds.poddisruptionbudgets, 'vol')) ?? {};
          assert.deepEqual([spec?.minAvailable, status?.currentHealthy, status?.disruptionsAllowed], [3, 3, 0]);
        });
        const nodeLost = await condition(() => getMember(ns, lost), 'Ready', { status: 'False', reason: 'NodeLost' });
        t.diagnostic(`${lost}: ${nodeLost.message}`);
        assert.match(nodeLost.message ?? '', new RegExp(`node ${node} has not been ready since .* is replaced after`));
        assert.equal((await getMember(ns, lost)).status?.memberID, voter, 'no member is replaced yet');
        await faults.startNode(node);
        await ready(ns, 'vol');
        assert.deepEqual(
          await assertSingleCluster(ns, 'vol', 3),
          before,
          'the same members, including the one that was down',
        );
        await ready(ns, 'mem');

        await faults.stopNode(node, 'power');
        const began = performance.now();
        await kube.delete({ resource: resources.nodes, name: node });
        await Promise.all([
          waitForReplacement(ns, 'vol', voter, lost),
          waitForReplacement(ns, 'mem', memoryMemberID, memoryMember),
        ]);
        t.diagnostic(
          `both clusters were repaired ${Math.round(performance.now() - began)} ms after their node was deleted`,
        );
      } finally {
        await faults.startNode(node);
      }
      await waitForNode(connection, node);
      await eventually('the Pods and volumes of the replaced members are deleted', async () => {
        const left = [...(await podsOf(ns, 'vol')), ...(await volumesOf(ns, 'vol')), ...(await podsOf(ns, 'mem'))];
        if (left.length !== 9) notYet(left.map(({ metadata }) => metadata.name).join(', '));
      });
      const after = await assertSingleCluster(ns, 'vol', 3);
      assert.equal(after.clusterID, before.clusterID);
      await assertNoOutage(writes, t);
    }),
  );
});
