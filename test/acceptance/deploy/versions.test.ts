/**
 * Covers the supported versions in docs/getting-started/installation.md that `npm test` does not. These tests need only
 * an API server.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { helmVersions, kubernetesVersions, versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { type ApiServer, startApiServer } from '../../contract/api/apiserver.ts';
import { definitions } from '../../contract/api/definitions.ts';
import {
  applyOlderXrd,
  connectionFlags,
  DEFINITION,
  defineCrossplane,
  deployCrossplane,
  expectFailure,
  helmOfVersion,
  INSTALL,
} from '../../contract/chart/helm.ts';

async function prepareCrossplane(server: ApiServer): Promise<void> {
  await defineCrossplane(server);
  await deployCrossplane(server, `v${versions.crossplane}`);
}

for (const version of kubernetesVersions.slice(1, -1)) {
  test(`Kubernetes ${version} accepts the chart, all definitions and a minimal EtcdCluster`, async () => {
    await using server = await startApiServer(version);
    assert.equal((await server.request('GET', '/version')).body.gitVersion, `v${version}`);
    await prepareCrossplane(server);
    const helm = await helmOfVersion(helmVersions.default);
    await helm(...INSTALL, ...connectionFlags(server));
    // Crossplane would create the CRDs of the XRDs.
    await server.define(...(await definitions(root)));
    assert.match(await server.kubectl('apply', '--dry-run=server', '-f', `${root}/examples/minimal.yaml`), /created/);
  });
}

test('Helm 3.17 can install and upgrade, but the chart fails if it would leave the XRD of an existing installation unchanged', async () => {
  await using server = await startApiServer();
  await prepareCrossplane(server);
  const helm = await helmOfVersion('3.17.3');
  const install = (): Promise<string> => helm(...INSTALL, ...connectionFlags(server));
  await applyOlderXrd(server);
  assert.match(await expectFailure(install()), /would not update the definitions .*: use Helm 3\.18\.5 or later/);
  await server.kubectl('delete', `xrd/${DEFINITION}`);
  assert.match(await install(), /^REVISION: 1$/m);
  assert.match(await install(), /^REVISION: 2$/m);
});
