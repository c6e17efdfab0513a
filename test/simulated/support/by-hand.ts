/** What a user does to etcd or to a volume without the operator. */
import assert from 'node:assert/strict';
import { resources } from '../../../runtime/ports/kube.ts';
import type { Harness } from './harness.ts';

/** Adds a learner, as `etcdctl member add --learner` does, and returns its ID. */
export const addLearnerManually = async (harness: Harness, url: string): Promise<string> => {
  const client = harness.etcd.clients.dial({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) });
  return (await client.memberAddLearner([url])).memberId;
};

/** Writes another cluster's data to this Pod's volume, in the Pod's data directory. */
export const writeForeignData = async (harness: Harness, pod: string): Promise<void> => {
  const volume = harness.get(resources.persistentvolumeclaims, pod);
  assert.ok(volume);
  const process = harness.etcd.start({
    disk: 'elsewhere',
    version: '3.6.16',
    clientURL: 'http://elsewhere:2379',
    metricsURL: 'http://elsewhere:2381',
    configFile: [
      `name: ${pod}`,
      `data-dir: /var/lib/etcd/${pod}`,
      'initial-advertise-peer-urls: http://elsewhere:2380',
      'advertise-client-urls: http://elsewhere:2379',
      `initial-cluster: ${pod}=http://elsewhere:2380`,
      'initial-cluster-state: new',
      'initial-cluster-token: elsewhere',
    ].join('\n'),
  });
  harness.ignoreCluster((await harness.etcd.clients.dial({ url: process.clientURL }).status()).clusterId);
  harness.etcd.stop(process.clientURL);
  harness.etcd.copyDisk('elsewhere', volume.metadata.uid);
};
