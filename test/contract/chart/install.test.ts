/**
 * Installs, upgrades and uninstalls the Helm chart against a real API server, with the newest supported versions
 * and, as a variant, the oldest.
 */
import assert from 'node:assert/strict';
import { delimiter, dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { ANNOTATIONS, GROUP } from '../../../api/names.ts';
import { run } from '../../../scripts/lib/command.ts';
import { helmVersions, oldestKubernetes, versions } from '../../../scripts/lib/versions.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { cases, variant } from '../../tools/variants.ts';
import { type ApiServer, startApiServer } from '../api/apiserver.ts';
import { convertXrd } from '../api/definitions.ts';
import {
  applyOlderXrd,
  connectionFlags,
  DEFINITION,
  defineCrossplane,
  deployCrossplane,
  expectFailure,
  type Helm,
  helmOfVersion,
  INSTALL,
  name,
} from './helm.ts';

for (const [helmVersion, kubernetes] of cases<readonly [string, string]>(
  [[helmVersions.newest, versions.kubernetes]],
  [[helmVersions.oldest, oldestKubernetes]],
)) {
  describe(`Helm ${helmVersion} on Kubernetes ${kubernetes}`, () => {
    let server: ApiServer;
    let helm: Helm;
    before(async () => {
      server = await startApiServer(kubernetes);
      helm = await helmOfVersion(helmVersion);
    });
    after(() => server[Symbol.asyncDispose]());

    const onServer = (...args: string[]): Promise<string> => helm(...args, ...connectionFlags(server));
    const isHelm4 = helmVersion.startsWith('4.');
    const install = (...args: string[]): Promise<string> =>
      onServer(...INSTALL, ...(isHelm4 ? ['--server-side=true', '--force-conflicts'] : []), ...args);
    const field = (object: string, path: string): Promise<string> =>
      server.kubectl('get', object, '-o', `jsonpath={${path}}`);

    test('the chart reports missing prerequisites before installing anything', async () => {
      assert.match(
        await expectFailure(install()),
        /Crossplane 2 is not installed in this cluster: install Crossplane 2.4 or later first/,
      );
      await defineCrossplane(server);
      assert.match(
        await expectFailure(install()),
        /no Deployment in the namespace crossplane-system runs as .* crossplane/,
      );
      await deployCrossplane(server, 'v2.3.4');
      assert.match(await expectFailure(install()), /runs Crossplane v2.3.4: upgrade Crossplane to 2.4 or later first/);
      assert.equal(
        await server.kubectl('get', 'crd', 'etcdmembers.etcd-operator.cozystack.io', '--ignore-not-found'),
        '',
      );
      await deployCrossplane(server, `v${versions.crossplane}`);
    });

    test('one command installs everything, including the baseline policy', async () => {
      await install();
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
    });

    test('no definition can be deleted until the XRD is annotated', async () => {
      const xrd = `xrd/${DEFINITION}`;
      const ours = [xrd, `xrd/etcdcertificatesets.${GROUP}`, `crd/etcdmembers.${GROUP}`, `crd/etcdusers.${GROUP}`];
      const remove = (definition: string): Promise<string> => server.kubectl('delete', definition, '--dry-run=server');
      for (const definition of ours)
        await eventually(`${definition} is protected`, () => assert.rejects(remove(definition), /protect=false/));
      await remove('crd/functions.pkg.crossplane.io');
      await server.kubectl('annotate', xrd, `${ANNOTATIONS.protect}=false`);
      for (const definition of ours) await eventually(`${definition} is released`, () => remove(definition));
      await server.kubectl('annotate', xrd, `${ANNOTATIONS.protect}-`);
    });

    test('the commands in the notes create an EtcdCluster when pasted into a shell', async () => {
      await server.define(await convertXrd(join(root, 'xrds/etcdcluster.yaml')));
      const [, commands = ''] = /\n\n( *kubectl apply.*?)\n\n/s.exec(await onServer('get', 'notes', name)) ?? [];
      const PATH = [dirname(server.binary('kubectl')), process.env.PATH].join(delimiter);
      const env = { PATH, KUBECONFIG: server.kubeconfig, HOME: dirname(server.kubeconfig) };
      assert.match(await run(['sh', '-ec', commands], { env }), /demo created\nNAME .*\ndemo /);
    });

    variant('an upgrade recreates the baseline only if it changed, because that briefly removes it', async () => {
      const first = await field('etcdpolicy/baseline', '.metadata.uid');
      await install();
      assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
      await install('--set', 'baseline=Enforce');
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Enforce');
    });

    variant("an upgrade keeps the user's changes to the baseline", async () => {
      const setMode = (mode: string): Promise<string> =>
        server.kubectl('patch', 'etcdpolicy/baseline', '--type=merge', '-p', JSON.stringify({ spec: { mode } }));
      const first = await field('etcdpolicy/baseline', '.metadata.uid');
      await install('--set', 'baseline=Enforce');
      await setMode('Audit');
      await install('--set', 'baseline=Enforce,etcdRepository=a.b/etcd');
      assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
      await setMode('Enforce');
    });

    variant('uninstalling keeps the definitions, and reinstalling updates them', async () => {
      const columns = '.spec.versions[0].additionalPrinterColumns[*].name';
      const uid = await field(`xrd/${DEFINITION}`, '.metadata.uid');
      const current = await field(`xrd/${DEFINITION}`, columns);
      const older = '[{"op": "remove", "path": "/spec/versions/0/additionalPrinterColumns"}]';
      await server.kubectl('patch', `xrd/${DEFINITION}`, '--type=json', '-p', older);
      await onServer('uninstall', name);
      assert.equal(await server.kubectl('get', 'functions.pkg.crossplane.io', '-o', 'name'), '');
      assert.equal(await field(`xrd/${DEFINITION}`, '.metadata.uid'), uid);
      await install();
      assert.equal(await field(`xrd/${DEFINITION}`, '.metadata.uid'), uid);
      assert.equal(await field(`xrd/${DEFINITION}`, columns), current);
    });

    variant('a kubectl installation is adopted and updated, which needs --force-conflicts in Helm 4', async () => {
      const column = '.spec.versions[0].additionalPrinterColumns[0].name';
      const current = await field(`xrd/${DEFINITION}`, column);
      await onServer('uninstall', name);
      await server.kubectl('annotate', `xrd/${DEFINITION}`, `${ANNOTATIONS.protect}=false`);
      await server.kubectl('delete', `xrd/${DEFINITION}`);
      await applyOlderXrd(server);
      assert.notEqual(await field(`xrd/${DEFINITION}`, column), current);
      if (isHelm4) assert.match(await expectFailure(onServer(...INSTALL)), /conflict with "kubectl"/);
      await install();
      assert.equal(await field(`xrd/${DEFINITION}`, column), current);
    });

    if (isHelm4) {
      variant('the same command upgrades a release that Helm 3 installed', async () => {
        const helm3 = await helmOfVersion(helmVersions.default);
        await onServer('uninstall', name);
        await helm3(...INSTALL, ...connectionFlags(server));
        await install('--set', 'runtime.replicas=3');
        assert.match(await server.kubectl('get', 'deployments', '-n', systemNamespace), /runtime +0\/3/);
      });
    }

    test('the chart does not modify a baseline that the user created', async () => {
      await server.kubectl('annotate', 'etcdpolicy/baseline', 'etcd-operator.cozystack.io/chart-digest-');
      const plan = await install('--dry-run=server', '--set', 'baseline=Enforce');
      assert.deepEqual(plan.match(/^kind: EtcdPolicy$/m), null);
      assert.match(
        plan,
        /^The EtcdPolicy "baseline" was created or modified outside this chart.* Its mode is Audit\.$/m,
      );
    });

    test('the release fits within the 1 MiB limit of a Secret', async () => {
      const release = await server.kubectl(
        ...['-n', systemNamespace, 'get', 'secrets', '-l', 'owner=helm,status=deployed'],
        ...['-o', 'jsonpath={.items[*].data.release}'],
      );
      const bytes = Buffer.from(release, 'base64').length;
      assert.ok(bytes > 0 && bytes < 700_000, `the release has ${bytes} bytes`);
    });
  });
}
