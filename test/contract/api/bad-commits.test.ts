/** Shows each bad commit to a real API server, which must refuse it or warn as the table says. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { API_VERSION } from '../../../api/names.ts';
import { CLUSTERS, type ClusterName } from '../../tools/bad-commits/clusters.ts';

import {
  BAD_COMMITS,
  type BadCommit,
  mergePatchBetween,
  SHAPES,
  specAfter,
  specBefore,
} from '../../tools/bad-commits/table.ts';

import { type ApiServer, startApiServer } from './apiserver.ts';
import { convertXrd } from './definitions.ts';
import { applyPolicies } from './policy-waits.ts';

const PATH = `/apis/${API_VERSION}/namespaces/default/etcdclusters`;
const CLUSTER_ID = '9b42538';

const nameOf = (cluster: ClusterName): string => `bad-${cluster.toLowerCase().replaceAll(' ', '-')}`;

let server: ApiServer;

before(async () => {
  server = await startApiServer();
  await server.define(await convertXrd(join(import.meta.dirname, '../../../xrds/etcdcluster.yaml')));
  for (const cluster of Object.keys(CLUSTERS) as ClusterName[]) {
    const [metadata, spec] = [{ name: nameOf(cluster) }, specBefore(cluster, SHAPES[0])];
    const created = await server.request('POST', PATH, {
      apiVersion: API_VERSION,
      kind: 'EtcdCluster',
      metadata,
      spec,
    });
    assert.equal(created.code, 201, created.body.message);
    const status = { clusterID: CLUSTER_ID, smallestVolumeSize: '1Gi', authEnabled: 'auth' in spec };
    assert.equal((await server.request('PATCH', `${PATH}/${metadata.name}/status`, { status })).code, 200);
  }
  await applyPolicies(server, 'runtime/change-policy.yaml', 'runtime/retention-policy.yaml');
});

after(() => server[Symbol.asyncDispose]());

const check = async (bad: BadCommit): Promise<void> => {
  const { on = 'plain', ends, names, warns } = bad;
  const original = specBefore(on, SHAPES[0]);
  const spec = mergePatchBetween(original, specAfter(original, bad, CLUSTER_ID));
  const path = `${PATH}/${nameOf(on)}?dryRun=All&fieldValidation=Strict`;
  const { code, body, warnings } = await server.request('PATCH', path, { spec });
  assert.equal(code, ends.is === 'refused' ? 422 : 200, body.message);
  if (ends.is === 'refused') assert.ok(body.message.includes(names), body.message);
  if (warns) assert.ok(warnings.includes(names), `no warning names ${names}: ${warnings}`);
};

for (const bad of BAD_COMMITS.filter(({ value }) => value !== undefined)) {
  test(`${bad.ends.is === 'refused' ? 'refuses' : bad.warns ? 'warns about' : 'accepts'} ${bad.name}`, () =>
    check(bad));
}
