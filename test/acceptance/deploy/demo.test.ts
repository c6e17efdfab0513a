/** Runs the demo against a cluster that it can access only through a kubeconfig, as with kind. */
import assert from 'node:assert/strict';
import { copyFile, mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { sharedLibraries, writeImageArchive } from '../../../scripts/release/image-archive.ts';
import { allKinds, useNamespace } from '../../e2e/support/namespace.ts';
import { registryImage, registryNamespace } from '../../tools/cluster/demo-registry.ts';
import { down } from '../../tools/cluster/lifecycle.ts';
import { registryConfigDir } from '../../tools/cluster/node.ts';
import { freshCluster, onlyLocal } from '../support/releases.ts';

/**
 * The local nodes cannot reach Docker Hub, so this packages Debian's build of the registry with the port and data
 * directory of the official image.
 */
async function writeRegistryImage(archive: string): Promise<void> {
  const binary = '/usr/bin/docker-registry';
  const files = [binary, ...sharedLibraries(await run(['ldd', binary]))].map((path) => ({ path, from: path }));
  const config = {
    version: '0.1',
    storage: { filesystem: { rootdirectory: '/var/lib/registry' } },
    http: { addr: ':5000' },
  };
  await writeImageArchive(archive, {
    names: [registryImage],
    files: [...files, { path: '/config.yml', content: JSON.stringify(config) }],
    entrypoint: [binary, 'serve', '/config.yml'],
  });
}

test('the demo starts a registry if none is configured, and Pods cannot push to it', onlyLocal, async (t) => {
  t.after(() => down());
  const ns = await freshCluster();
  // As on kind, the nodes must use containerd's defaults, instead of asking the local registry for every image.
  await rm(registryConfigDir, { recursive: true });
  await using directory = await mkdtempDisposable(join(tmpdir(), 'demo-'));
  const [archive, kubeconfig] = [join(directory.path, 'registry.tar'), join(directory.path, 'kubeconfig')];
  await writeRegistryImage(archive);
  await ns.cluster.loadImage(archive);
  await copyFile(ns.cluster.kubeconfigPath, kubeconfig);

  const env = { ...process.env, KUBECONFIG: kubeconfig, ETCD_OPERATOR_REGISTRY: '' };
  const printed = await run([process.execPath, join(root, 'test/tools/cluster/demo.ts')], {
    env,
    timeoutMs: 1_200_000,
  });
  t.diagnostic(printed.slice(printed.indexOf('== times'), printed.indexOf('== next steps')));
  assert.match(printed, /^greeting\nhello from etcd$/m);

  const [pod] = await useNamespace(ns, registryNamespace).list(allKinds.pods);
  const upload = (port: number): Promise<Response> =>
    fetch(`http://${pod?.status?.podIP}:${port}/v2/other/blobs/uploads/`, { method: 'POST' });
  assert.equal((await upload(5000)).ok, false);
  await assert.rejects(upload(5001));
});
