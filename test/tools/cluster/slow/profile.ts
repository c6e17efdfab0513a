/** The slow profile gives the local cluster the delays of a cloud. It affects every namespace, so no other test may run. */
import { cp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../../scripts/lib/command.ts';
import { eventually, notYet } from '../../../e2e/support/eventually.ts';
import { etcdImageName } from '../images.ts';
import {
  containerdSocket,
  daemon,
  type NodeName,
  nodeDisk,
  nodeNames,
  provisioner,
  registryAddress,
} from '../layout.ts';
import { adminKubectl, apply, type Manifest, readManifests } from '../manifests.ts';
import { allowPlainHttp, restartPrograms } from '../node.ts';
import { pkiFile } from '../pki.ts';
import { startDaemon, stopDaemon } from '../processes.ts';
import { readRecord } from '../record.ts';
import { inRegistry, isSlow, marker, slowClass, slowRegistry, volumeDriver, webhookPort } from './settings.ts';

export const slowDaemon = 'slow-platform';

async function manifests(): Promise<Manifest[]> {
  return readManifests('slow', {
    slowClass,
    provisioner,
    webhookUrl: `https://127.0.0.1:${webhookPort}`,
    caBundle: await readFile(pkiFile('ca.crt'), 'base64'),
  });
}

/** The kubelet watches this directory. The driver stays installed, because volumes may outlive the profile. */
async function installVolumeDriver(): Promise<void> {
  const path = join('volume-plugins', volumeDriver.replace('/', '~'), volumeDriver.split('/')[1] ?? '');
  for (const node of nodeNames) await cp(join(import.meta.dirname, 'volume-driver.sh'), join(nodeDisk(node), path));
}

async function pushEtcdImages(): Promise<void> {
  const ctr = ['ctr', '-a', containerdSocket('n1'), '-n', 'k8s.io'];
  for (const image of (await readRecord())?.etcdVersions.map(etcdImageName) ?? [])
    await run([...ctr, 'images', 'push', '--plain-http', inRegistry(image, registryAddress), image]);
}

export async function slowDown(): Promise<void> {
  await speedUp();
  await writeFile(marker, '');
  await allowPlainHttp(`${slowRegistry.host}:${slowRegistry.port}`);
  await Promise.all([
    installVolumeDriver(),
    pushEtcdImages(),
    ...nodeNames.map((node) => restartPrograms(node, ['kube-proxy'])),
  ]);
  await startDaemon(daemon(slowDaemon), [process.execPath, join(import.meta.dirname, 'platform.ts')]);
  await apply(await manifests());
  const probe = ['run', 'probe', `--image=${etcdImageName('3')}`, '--dry-run=server'];
  await eventually('the webhook redirects pulls', async () => {
    const policy = await adminKubectl([...probe, '-o', 'jsonpath={.spec.containers[0].imagePullPolicy}']);
    if (policy !== 'Always') notYet(`the pull policy is ${policy}`);
  });
}

/**
 * Once a kubelet has pulled an image, it no longer counts as preloaded, and each of its other names needs a pull too. No
 * node can reach etcd's registry, so the records of the pulls have to go.
 */
async function forgetPulls(node: NodeName): Promise<void> {
  await rm(join(nodeDisk(node), 'kubelet', 'image_manager'), { recursive: true, force: true });
  await restartPrograms(node, ['kubelet', 'kube-proxy']);
}

/** Removes the profile if any part of it may be applied. Pods that it has redirected cannot restart afterwards. */
export async function speedUp(): Promise<void> {
  if (!isSlow()) return;
  const list = { apiVersion: 'v1', kind: 'List', items: await manifests() };
  await adminKubectl(['delete', '--ignore-not-found', '-f', '-'], JSON.stringify(list));
  await stopDaemon(daemon(slowDaemon), 0);
  await eventually('no node is under pressure', async () => {
    const taints = await adminKubectl(['get', 'nodes', '-o', 'jsonpath={.items[*].spec.taints[*].key}']);
    if (taints.includes('disk-pressure')) notYet(taints);
  });
  await rm(marker);
  await Promise.all(nodeNames.map(forgetPulls));
}
