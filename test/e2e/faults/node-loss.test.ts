/** A node is powered off. Either it returns with its member, or the member is replaced on another node. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { servedThroughout, writer } from '../client.ts';
import { condition, etcdCluster, inMemory, memberIn, openPods, podsOf, ready, volumesOf } from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { oneCluster } from '../identity.ts';
import { connected, inNamespace, type Place } from '../place.ts';
import { nodeIsBack, quietNode } from '../quiet-node.ts';

const connection = await connected();
const { cluster, kube } = connection;

const memberOn = async (place: Place, name: string, node: string): Promise<string> => {
  const pod = (await podsOf(place, name)).find(({ spec }) => spec?.nodeName === node);
  assert.ok(pod, `${name} has a member on ${node}`);
  return pod.metadata.name.slice(0, pod.metadata.name.lastIndexOf('-'));
};

const whole = (place: Place, name: string, old: string, member: string): Promise<void> =>
  eventually(
    `${name} has replaced member ${old}`,
    async () => {
      const { status } = await memberIn(place, member);
      if (status?.memberID === undefined || status.memberID === old) notYet(`${member} is ${status?.phase}`);
      const open = await openPods(place, name);
      if (open.length !== 3) notYet(`ready endpoints: ${open.join(', ')}`);
    },
    // If a DNS server ran on the lost node, half of all lookups fail until its Pod is deleted. The new member exits if
    // it cannot resolve its peers, and the kubelet restarts it with backoff.
    { deadlineMs: 300_000 },
  );

describe('a powered-off node', { skip: cluster.faults === undefined ? 'needs the local cluster' : false }, () => {
  test(
    'keeps its member while it may return, and the member is replaced immediately when the Node is deleted',
    inNamespace('node-loss', async (place, t) => {
      const { faults } = cluster;
      assert.ok(faults);
      const away = await quietNode(connection);
      await place.apply(etcdCluster('vol'), etcdCluster('mem', { storage: inMemory }));
      await Promise.all([ready(place, 'vol'), ready(place, 'mem')]);
      const before = await oneCluster(place, 'vol', 3);
      const lost = await memberOn(place, 'vol', away);
      const forgetful = await memberOn(place, 'mem', away);
      const voter = (await memberIn(place, lost)).status?.memberID ?? '';
      const fleeting = (await memberIn(place, forgetful)).status?.memberID ?? '';
      await using writes = await writer(place, 'vol');
      try {
        await faults.stopNode(away, 'power');
        const said = await condition(() => memberIn(place, lost), 'Ready', { status: 'False', reason: 'NodeLost' });
        t.diagnostic(`${lost}: ${said.message}`);
        assert.match(said.message ?? '', new RegExp(`node ${away} has not been ready since .* is replaced after`));
        assert.equal((await memberIn(place, lost)).status?.memberID, voter, 'no member is replaced yet');
        await faults.startNode(away);
        await ready(place, 'vol');
        assert.deepEqual(
          await oneCluster(place, 'vol', 3),
          before,
          'the same members, including the one that was down',
        );
        await ready(place, 'mem');

        await faults.stopNode(away, 'power');
        const began = performance.now();
        await kube.delete({ resource: resources.nodes, name: away });
        await Promise.all([whole(place, 'vol', voter, lost), whole(place, 'mem', fleeting, forgetful)]);
        t.diagnostic(
          `both clusters were repaired ${Math.round(performance.now() - began)} ms after their node was deleted`,
        );
      } finally {
        await faults.startNode(away);
      }
      await nodeIsBack(connection, away);
      await eventually('the Pods and volumes of the replaced members are deleted', async () => {
        const left = [
          ...(await podsOf(place, 'vol')),
          ...(await volumesOf(place, 'vol')),
          ...(await podsOf(place, 'mem')),
        ];
        if (left.length !== 9) notYet(left.map(({ metadata }) => metadata.name).join(', '));
      });
      const after = await oneCluster(place, 'vol', 3);
      assert.equal(after.clusterID, before.clusterID);
      await servedThroughout(writes, t);
    }),
  );
});
