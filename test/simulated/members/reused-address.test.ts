/** A Pod keeps its IP in the API after the network has given it to another Pod, which may be another etcd. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const startOtherEtcd = async (harness: Harness, ip: string | undefined): Promise<void> => {
  const url = `http://${ip}:2379`;
  const peer = 'http://other-0-aaaaa.other.team-b.svc:2380';
  const configFile = [
    'name: other-0-aaaaa',
    'data-dir: /data/other',
    `initial-advertise-peer-urls: ${peer}`,
    `advertise-client-urls: ${url}`,
    `listen-client-urls: ${url}`,
    `listen-metrics-urls: http://${ip}:2381`,
    `initial-cluster: other-0-aaaaa=${peer}`,
    'initial-cluster-state: new',
    'initial-cluster-token: other',
  ].join('\n');
  harness.etcd.start({ disk: 'other', version: '3.6.16', configFile });
  harness.ignoreCluster((await harness.etcd.clients.dial({ url }).status()).clusterId);
};

describe("another etcd at the address of a deleted node's Pod", () => {
  for (const replicas of [1, 3]) {
    it(
      `is not taken for the member in a cluster of ${replicas}, which restarts on its volume`,
      withCluster({ replicas }, async (harness) => {
        const { metadata, spec, status } = harness.podOf(0);
        for (const volume of harness.store.list(resources.persistentvolumes))
          harness.store.put(resources.persistentvolumes, { ...volume, spec: {} });
        harness.kubelet.loseNode(spec?.nodeName ?? '');
        await harness.advance(60_000);
        harness.kubelet.deleteNode(spec?.nodeName ?? '');
        await startOtherEtcd(harness, status?.podIP);
        await harness.advance(20_000);
        assert.notEqual(harness.member(0).status?.phase, 'Failed');
        assert.equal(harness.quorum?.status?.survivors, undefined);
        await harness.settled();
        assert.equal(harness.podOf(0).metadata.name, metadata.name);
        await assertCanary(harness);
      }),
    );
  }
});
