/** Installs, upgrades and uninstalls the Helm chart at a real API server, at both ends of the supported versions. */
import assert from 'node:assert/strict';
import { delimiter, dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { run } from '../../scripts/lib/command.ts';
import { helmVersions, oldestKubernetes, versions } from '../../scripts/lib/versions.ts';
import { root } from '../../scripts/release/bundle.ts';
import { systemNamespace } from '../../scripts/release/names.ts';
import { type ApiServer, startApiServer } from '../schema/apiserver.ts';
import { convertXrd } from '../schema/definitions.ts';
import {
  applyOlderXrd,
  connectionFlags,
  DEFINITION,
  defineCrossplane,
  deployCrossplane,
  type Helm,
  helmOfVersion,
  INSTALL,
  name,
  refusal,
} from './helm.ts';

for (const [helmVersion, kubernetes] of [
  [helmVersions.oldest, oldestKubernetes],
  [helmVersions.newest, versions.kubernetes],
] as const) {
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

    test('the chart says what is missing before it installs anything', async () => {
      assert.match(await refusal(install()), /this cluster has no Crossplane 2: install Crossplane 2.4 or later first/);
      await defineCrossplane(server);
      assert.match(await refusal(install()), /no Deployment in the namespace crossplane-system runs as .* crossplane/);
      await deployCrossplane(server, 'v2.3.4');
      assert.match(await refusal(install()), /runs Crossplane v2.3.4: upgrade Crossplane to 2.4 or later first/);
      assert.equal(
        await server.kubectl('get', 'crd', 'etcdmembers.etcd-operator.cozystack.io', '--ignore-not-found'),
        '',
      );
      await deployCrossplane(server, `v${versions.crossplane}`);
    });

    test('one command installs all, the policy baseline too', async () => {
      await install();
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
    });

    test('the commands in the notes create an EtcdCluster when they are pasted into a shell', async () => {
      await server.define(await convertXrd(join(root, 'xrds/etcdcluster.yaml')));
      const [, commands = ''] = /\n\n( *kubectl apply.*?)\n\n/s.exec(await onServer('get', 'notes', name)) ?? [];
      const PATH = [dirname(server.program('kubectl')), process.env.PATH].join(delimiter);
      const env = { PATH, KUBECONFIG: server.kubeconfig, HOME: dirname(server.kubeconfig) };
      assert.match(await run(['sh', '-ec', commands], { env }), /demo created\nNAME .*\ndemo /);
    });

    test('an upgrade makes the baseline again only if it changes, since it is absent for a moment', async () => {
      const first = await field('etcdpolicy/baseline', '.metadata.uid');
      await install();
      assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
      await install('--set', 'baseline=Enforce');
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Enforce');
    });

    test('an upgrade keeps what the user has changed in the baseline', async () => {
      const turn = (mode: string): Promise<string> =>
        server.kubectl('patch', 'etcdpolicy/baseline', '--type=merge', '-p', JSON.stringify({ spec: { mode } }));
      const first = await field('etcdpolicy/baseline', '.metadata.uid');
      await install('--set', 'baseline=Enforce');
      await turn('Audit');
      await install('--set', 'baseline=Enforce,etcdRepository=a.b/etcd');
      assert.equal(await field('etcdpolicy/baseline', '.metadata.uid'), first);
      assert.equal(await field('etcdpolicy/baseline', '.spec.mode'), 'Audit');
      await turn('Enforce');
    });

    test('an uninstallation keeps the definitions, and the next installation brings them up to date', async () => {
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

    test('an installation by kubectl is taken over and updated, for which Helm 4 needs --force-conflicts', async () => {
      const column = '.spec.versions[0].additionalPrinterColumns[0].name';
      const current = await field(`xrd/${DEFINITION}`, column);
      await onServer('uninstall', name);
      await server.kubectl('delete', `xrd/${DEFINITION}`);
      await applyOlderXrd(server);
      assert.notEqual(await field(`xrd/${DEFINITION}`, column), current);
      if (isHelm4) assert.match(await refusal(onServer(...INSTALL)), /conflict with "kubectl"/);
      await install();
      assert.equal(await field(`xrd/${DEFINITION}`, column), current);
    });

    if (isHelm4) {
      test('the same command upgrades a release that Helm 3 installed', async () => {
        const helm3 = await helmOfVersion(helmVersions.default);
        await onServer('uninstall', name);
        await helm3(...INSTALL, ...connectionFlags(server));
        await install('--set', 'runtime.replicas=3');
        assert.match(await server.kubectl('get', 'deployments', '-n', systemNamespace), /runtime +0\/3/);
      });
    }

    test('the chart leaves a baseline alone that the user has created', async () => {
      await server.kubectl('annotate', 'etcdpolicy/baseline', 'etcd-operator.cozystack.io/chart-digest-');
      const plan = await install('--dry-run=server', '--set', 'baseline=Enforce');
      assert.deepEqual(plan.match(/^kind: EtcdPolicy$/m), null);
      assert.match(
        plan,
        /^The EtcdPolicy "baseline" of this cluster is not as this chart made it.* Its mode is Audit\.$/m,
      );
    });

    test('the release fits into a Secret, which may have 1 MiB', async () => {
      const release = await server.kubectl(
        ...['-n', systemNamespace, 'get', 'secrets', '-l', 'owner=helm,status=deployed'],
        ...['-o', 'jsonpath={.items[*].data.release}'],
      );
      const bytes = Buffer.from(release, 'base64').length;
      assert.ok(bytes > 0 && bytes < 700_000, `it has ${bytes} bytes`);
    });
  });
}
