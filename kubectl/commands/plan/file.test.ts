import assert from 'node:assert/strict';
import { it } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import { type ClusterFile, readClusterFile } from './file.ts';

const read = (text: string): Promise<ClusterFile> =>
  readClusterFile({ readFiles: async (name) => [{ name, text }] }, 'f');

const cluster = (spec = '{}'): string =>
  `apiVersion: ${API_VERSION}\nkind: EtcdCluster\nmetadata: {name: demo}\nspec: ${spec}\n`;

it('finds the EtcdCluster among other objects and in a typed list, with the values that kubectl reads', async () => {
  const item = '{metadata: {name: demo}, spec: {<<: {replicas: 010}, defragmentation: {suspend: yes}}}';
  const { name, etcdCluster } = await read(
    `kind: Secret\n---\napiVersion: ${API_VERSION}\nkind: EtcdClusterList\nitems: [${item}]`,
  );
  assert.deepEqual([name, etcdCluster.spec], ['demo', { replicas: 8, defragmentation: { suspend: true } }]);
});

it('says where a value is wrong and what to write', async () => {
  assert.deepEqual((await read(cluster('\n  replicas: 1\n  version: v3.6.16'))).mistakes, [
    'f:6: spec.version is "v3.6.16"; write 3.6.16, without a leading v or a suffix',
  ]);
});

it('rejects input without exactly one named EtcdCluster', async () => {
  const cases: readonly [string, RegExp][] = [
    ['', /^f contains no EtcdCluster with a name\. Pass a manifest/],
    [cluster().replace('EtcdCluster', 'Etcdcluster'), /At f:1, write .* kind EtcdCluster/],
    [cluster().replace(API_VERSION, 'etcd.aenix.io/v1alpha1'), /kubectl etcd convert/],
    [`${cluster()}---\n${cluster()}`, /more than one EtcdCluster, at f:1 and f:6/],
    [cluster().replace('{name: demo}', ''), /^f:3: set metadata\.name,/],
    [cluster().replace('demo', 'demo, namespace: 2024'), /^f:3: set metadata\.namespace, in quotes/],
  ];
  for (const [text, message] of cases) await assert.rejects(read(text), { message });
});
