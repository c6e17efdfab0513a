/**
 * Tests each documented installation method on a fresh cluster: install, uninstall while keeping the
 * data, and reinstall.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { secondsSince } from '../../../scripts/lib/progress.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { systemNamespace } from '../../../scripts/release/names.ts';
import { etcdctl } from '../../e2e/support/client.ts';
import { readShellBlocks } from '../../e2e/support/docs-runner.ts';
import { etcdCluster, podsOf, ready, uidsOf } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { expectRejection, type TestNamespace, withDiagnostics } from '../../e2e/support/namespace.ts';
import { down } from '../../tools/cluster/lifecycle.ts';
import { freshCluster, onlyLocal, publishThisCommit, releaseDirectory, timeout } from '../support/releases.ts';

const PAGES = ['getting-started/installation.md', 'getting-started/installation-methods.md', 'guides/uninstalling.md'];
const pages = (await Promise.all(PAGES.map((page) => readFile(join(root, 'docs', page), 'utf8')))).join('\n');

/** Runs the first command block after the given text on the pages, appending `extraArgs` to its last command. */
async function runDocumentedCommands({ cluster }: TestNamespace, marker: string, extraArgs = ''): Promise<void> {
  const [, commands] = /```console\n(.*?)```/s.exec(pages.split(marker)[1] ?? '') ?? [];
  assert.ok(commands, `one of ${PAGES.join(', ')} has commands after "${marker}"`);
  await run(['sh', '-ec', `${commands.trimEnd()} ${extraArgs}`], {
    cwd: releaseDirectory,
    env: cluster.env,
    ...timeout,
  });
}

/** Follows the reinstallation steps of the runbook, which must preserve the Helm values. */
async function assertHelmReinstallKeepsValues(ns: TestNamespace): Promise<void> {
  await runDocumentedCommands(ns, '## With Helm', "--set 'runtime.args={--workers=32}'");
  const [saveValues] = await readShellBlocks('runbooks/operator-down.md', 'Reinstall the operator');
  await run(['sh', '-ec', saveValues], { cwd: releaseDirectory, env: ns.cluster.env });
  await ns.cluster.kubectl(['-n', systemNamespace, 'delete', 'deployments', '--all']);
  await runDocumentedCommands(ns, '## With Helm', '-f values.yaml');
  assert.match(await ns.cluster.kubectl(['-n', systemNamespace, 'get', 'deployments', '-o', 'yaml']), /--workers=32/);
}

const check = ({ cluster }: TestNamespace, ...args: string[]): Promise<string> =>
  run([process.execPath, join(root, 'kubectl/main.ts'), 'check', ...args], { env: cluster.env });

/** The XRD and Composition specs, with the name of the Function normalized. */
async function readDefinitions(ns: TestNamespace): Promise<unknown> {
  const text = await ns.kubectl(['get', 'xrd,compositions', '-o', 'jsonpath-as-json={.items[*].spec}']);
  return JSON.parse(text.replaceAll('etcd-operator-function-etcd', 'function-etcd'));
}

const FUNCTION_PODS = ['-n', 'crossplane-system', 'get', 'pods', '-l', 'app.kubernetes.io/component=function-etcd'];

async function assertSurvivesReinstall(ns: TestNamespace, install: string, uninstall: string): Promise<void> {
  await etcdctl(ns, 'demo', 'put', 'greeting', 'hello');
  const before = uidsOf(await podsOf(ns, 'demo'));
  const operatorPods = async (): Promise<string> =>
    (await ns.cluster.kubectl(FUNCTION_PODS)) + (await ns.cluster.kubectl(['-n', systemNamespace, 'get', 'pods']));
  assert.match(await operatorPods(), /function-etcd.*etcd-operator-runtime/s);
  await runDocumentedCommands(ns, uninstall);
  await eventually('the operator Pods have terminated', async () => assert.equal(await operatorPods(), ''), timeout);
  assert.equal(await etcdctl(ns, 'demo', 'get', 'greeting'), 'greeting\nhello\n');

  await runDocumentedCommands(ns, install);
  // Adding a member requires both the function and the controller to work.
  await ns.apply(etcdCluster('demo', { replicas: 4 }));
  await ready(ns, 'demo', timeout);
  assert.partialDeepStrictEqual(uidsOf(await podsOf(ns, 'demo')), before);
  assert.equal(await etcdctl(ns, 'demo', 'get', 'greeting'), 'greeting\nhello\n');
}

describe('on a new cluster', onlyLocal, () => {
  after(() => down());
  let firstDefinitions: unknown;

  for (const method of ['With Helm', 'With kubectl', 'As a Crossplane Configuration']) {
    test(`${method}: an EtcdCluster becomes healthy, and keeps its Pods and data when the operator is uninstalled`, async (t) => {
      const ns = await freshCluster();
      await publishThisCommit();
      assert.match(await check(ns, '--before-install'), /you have permission to install the operator/);
      const started = performance.now();
      await runDocumentedCommands(ns, `## ${method}`);
      await runDocumentedCommands(ns, '## Verifying the installation');
      t.diagnostic(`installed after ${secondsSince(started)}`);
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo', timeout);
      t.diagnostic(`three members are serving after ${secondsSince(started)}`);
      assert.match(await check(ns), /^The operator is installed correctly.* ok +function /s);
      firstDefinitions ??= await readDefinitions(ns);
      assert.deepEqual(await readDefinitions(ns), firstDefinitions);

      const hasPackage = method.includes('Configuration');
      if (hasPackage) {
        const refused = await expectRejection(ns.kubectl(['delete', 'configurations', '--all']));
        assert.match(refused, /every EtcdCluster would be deleted/);
      }
      await withDiagnostics(ns, assertSurvivesReinstall(ns, `## ${method}`, `**${method}:**`));
      if (method === 'With Helm') await assertHelmReinstallKeepsValues(ns);
      if (hasPackage) await assertFunctionIsReinstalled(ns);
    });
  }
});

/** The manifests also include the Function. If it is deleted, Crossplane must reinstall it under the same name. */
async function assertFunctionIsReinstalled(ns: TestNamespace): Promise<void> {
  const wait = (...args: string[]): Promise<string> => ns.kubectl(['wait', ...args, '--timeout=5m'], timeout);
  await wait('configurations', '--all', '--for=condition=Healthy');
  const name = (await ns.kubectl(['get', 'function.pkg', '-o', 'name'])).trim();
  await ns.kubectl(['delete', name]);
  await wait(name, '--for=create');
  await wait(name, '--for=condition=Healthy');
}
