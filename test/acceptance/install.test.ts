/**
 * Tests each method in docs/getting-started/installation.md on a fresh cluster: install, uninstall while keeping the
 * data, and reinstall.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { run } from '../../scripts/lib/command.ts';
import { secondsSince } from '../../scripts/lib/progress.ts';
import { root } from '../../scripts/release/bundle.ts';
import { systemNamespace } from '../../scripts/release/names.ts';
import { down } from '../cluster/lifecycle.ts';
import { etcdctl } from '../e2e/client.ts';
import { etcdCluster, podsOf, ready, uidsOf } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { explained, type Place, refusal } from '../e2e/place.ts';
import { stepsOf } from '../e2e/reader.ts';
import { freshCluster, onlyLocal, patience, publishThisCommit, releaseFolder } from './releases.ts';

const page = await readFile(join(root, 'docs/getting-started/installation.md'), 'utf8');

/** Runs the first command block after the given text on the page, appending `more` to its last command. */
async function follow({ cluster }: Place, words: string, more = ''): Promise<void> {
  const [, commands] = /```console\n(.*?)```/s.exec(page.split(words)[1] ?? '') ?? [];
  assert.ok(commands, `docs/getting-started/installation.md has commands after "${words}"`);
  await run(['sh', '-ec', `${commands.trimEnd()} ${more}`], { cwd: releaseFolder, env: cluster.env, ...patience });
}

/** Follows the reinstallation steps of the runbook, which must preserve the Helm values. */
async function installsAgainWithHelm(place: Place): Promise<void> {
  await follow(place, '## With Helm', "--set 'runtime.args={--workers=32}'");
  const [saveValues] = await stepsOf('runbooks/operator-down.md', 'Reinstall the operator');
  await run(['sh', '-ec', saveValues], { cwd: releaseFolder, env: place.cluster.env });
  await place.cluster.kubectl(['-n', systemNamespace, 'delete', 'deployments', '--all']);
  await follow(place, '## With Helm', '-f values.yaml');
  assert.match(
    await place.cluster.kubectl(['-n', systemNamespace, 'get', 'deployments', '-o', 'yaml']),
    /--workers=32/,
  );
}

const check = ({ cluster }: Place, ...args: string[]): Promise<string> =>
  run([process.execPath, join(root, 'kubectl/main.ts'), 'check', ...args], { env: cluster.env });

/** The XRD and Composition specs, with the name of the Function normalized. */
async function definitions(place: Place): Promise<unknown> {
  const text = await place.kubectl(['get', 'xrd,compositions', '-o', 'jsonpath-as-json={.items[*].spec}']);
  return JSON.parse(text.replaceAll('etcd-operator-function-etcd', 'function-etcd'));
}

const FUNCTION_PODS = ['-n', 'crossplane-system', 'get', 'pods', '-l', 'app.kubernetes.io/component=function-etcd'];

async function stopsAndGoesOn(place: Place, install: string, uninstall: string): Promise<void> {
  await etcdctl(place, 'demo', 'put', 'greeting', 'hello');
  const before = uidsOf(await podsOf(place, 'demo'));
  const operatorPods = async (): Promise<string> =>
    (await place.cluster.kubectl(FUNCTION_PODS)) +
    (await place.cluster.kubectl(['-n', systemNamespace, 'get', 'pods']));
  assert.match(await operatorPods(), /function-etcd.*etcd-operator-runtime/s);
  await follow(place, uninstall);
  await eventually('the operator Pods have terminated', async () => assert.equal(await operatorPods(), ''), patience);
  assert.equal(await etcdctl(place, 'demo', 'get', 'greeting'), 'greeting\nhello\n');

  await follow(place, install);
  // Adding a member requires both the function and the controller to work.
  await place.apply(etcdCluster('demo', { replicas: 4 }));
  await ready(place, 'demo', patience);
  assert.partialDeepStrictEqual(uidsOf(await podsOf(place, 'demo')), before);
  assert.equal(await etcdctl(place, 'demo', 'get', 'greeting'), 'greeting\nhello\n');
}

describe('on a new cluster', onlyLocal, () => {
  after(() => down());
  let ofFirstWay: unknown;

  for (const way of ['With Helm', 'With kubectl', 'As a Crossplane Configuration']) {
    test(`${way}: an EtcdCluster becomes healthy, and keeps its Pods and data when the operator is uninstalled`, async (t) => {
      const place = await freshCluster();
      await publishThisCommit();
      assert.match(await check(place, '--before-install'), /you have permission to install the operator/);
      const started = performance.now();
      await follow(place, `## ${way}`);
      await follow(place, '## Verifying the installation');
      t.diagnostic(`installed after ${secondsSince(started)}`);
      await place.apply(etcdCluster('demo'));
      await ready(place, 'demo', patience);
      t.diagnostic(`three members are serving after ${secondsSince(started)}`);
      assert.match(await check(place), /^The operator is installed correctly.* ok +function /s);
      ofFirstWay ??= await definitions(place);
      assert.deepEqual(await definitions(place), ofFirstWay);

      const hasPackage = way.includes('Configuration');
      if (hasPackage) {
        const refused = await refusal(place.kubectl(['delete', 'configurations', '--all']));
        assert.match(refused, /every EtcdCluster would be deleted/);
      }
      await explained(place, stopsAndGoesOn(place, `## ${way}`, `**${way}:**`));
      if (way === 'With Helm') await installsAgainWithHelm(place);
      if (hasPackage) await bringsItsFunction(place);
    });
  }
});

/** The manifests also include the Function. If it is deleted, Crossplane must reinstall it under the same name. */
async function bringsItsFunction(place: Place): Promise<void> {
  const wait = (...args: string[]): Promise<string> => place.kubectl(['wait', ...args, '--timeout=5m'], patience);
  await wait('configurations', '--all', '--for=condition=Healthy');
  const name = (await place.kubectl(['get', 'function.pkg', '-o', 'name'])).trim();
  await place.kubectl(['delete', name]);
  await wait(name, '--for=create');
  await wait(name, '--for=condition=Healthy');
}
