/** Puts this commit and earlier releases into the registry of a new local cluster, so that tests install them as people do. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run, succeeds } from '../../scripts/lib/command.ts';
import { toStderr } from '../../scripts/lib/progress.ts';
import { root } from '../../scripts/release/bundle.ts';
import { cachedFolder } from '../../scripts/release/cached-folder.ts';
import { architecture, nodeRuntimeFiles } from '../../scripts/release/image-archive.ts';
import { functionName, release, runtimeName, systemNamespace } from '../../scripts/release/names.ts';
import { crossplane, operatorFiles, pushImages } from '../../scripts/release/operator-files.ts';
import type { Architecture } from '../../scripts/release/pinned-node-files.ts';
import { type Cluster, namedKubeconfig, type OptionalAddon } from '../cluster/cluster.ts';
import { ensureProgram } from '../cluster/debian.ts';
import { down, up } from '../cluster/lifecycle.ts';
import { registryAddress } from '../cluster/places.ts';
import { connectAnew, type Place, placeIn } from '../e2e/place.ts';

/** After each release, name its commit here (decision 0062). */
export const RELEASE_BEFORE = '2a6264e';
/** It has no chart. Its members have the oldest Pod template. */
export const FIRST_RELEASE = 'eefc313';

const prefix = `${registryAddress}/etcd-operator`;
/** Has `dist/` as `npm run release` writes it, but only for this machine's processor and without the plugin. */
export const releaseFolder = join(root, 'build/acceptance');
export const patience = { deadlineMs: 600_000, timeoutMs: 600_000, everyMs: 1_000 };
export const onlyLocal = { skip: namedKubeconfig(process.env) !== undefined && 'replaces the local cluster' };

/** Replaces the local cluster by one that has never seen the operator. */
export async function freshCluster(...addons: OptionalAddon[]): Promise<Place> {
  await down();
  await up({ addons });
  return placeIn(await connectAnew(), 'default');
}

let written: Promise<void> | undefined;

async function writeRelease(dist: string): Promise<void> {
  const system = { architecture: architecture as Architecture, files: await nodeRuntimeFiles(process.execPath) };
  await mkdir(dist, { recursive: true });
  for (const [name, content] of await operatorFiles(prefix, [system], releaseFolder)) {
    await writeFile(join(dist, name), content);
  }
}

/** @returns Helm's arguments for its chart */
export async function publishThisCommit(): Promise<string[]> {
  const dist = join(releaseFolder, 'dist');
  await ensureProgram('skopeo', 'skopeo', toStderr);
  written ??= writeRelease(dist);
  await written;
  await pushImages(dist, prefix, '--dest-tls-verify=false');
  return [join(dist, `etcd-operator-${release.slice(1)}.tgz`)];
}

type Published = { readonly folder: string; readonly runtime: string; readonly functionPackage: string };

/** Builds an earlier release with its own code and libraries. */
async function publishRelease(commit: string): Promise<Published> {
  const folder = await cachedFolder(`release-${commit}`, async (scratch) => {
    if (!(await succeeds(['git', 'cat-file', '-e', `${commit}^{commit}`], { cwd: root }))) {
      throw new Error(`This clone lacks the release ${commit}. Get it: git fetch --unshallow`);
    }
    const archive = join(scratch, 'sources.tar');
    await run(['git', 'archive', '--output', archive, commit], { cwd: root });
    await run(['tar', '-xf', archive], { cwd: scratch });
    await rm(archive);
    return scratch;
  });
  await run([process.execPath, 'scripts/ready.cjs'], { cwd: folder, ...patience });
  // Its `npm run build` would compile Crossplane's CLI again, and replace ours in the cache.
  const build = (await import(
    join(folder, 'scripts/release/build.ts')
  )) as typeof import('../../scripts/release/build.ts');
  const options = { prefix, tag: commit };
  for (const image of [await build.buildRuntime(options), await build.buildFunctionPackage(crossplane, options)]) {
    await crossplane(['xpkg', 'push', '-f', image.archive, `${image.name}:${image.tag}`]);
  }
  return {
    folder,
    runtime: `${prefix}/${runtimeName}:${commit}`,
    functionPackage: `${prefix}/${functionName}:${commit}`,
  };
}

/** @returns Helm's arguments for its chart */
export async function publishReleaseBefore(): Promise<string[]> {
  const { folder, runtime, functionPackage } = await publishRelease(RELEASE_BEFORE);
  return [join(folder, 'deploy/chart'), '--set', `runtime.image=${runtime},function.package=${functionPackage}`];
}

/** Installs it with `kubectl apply`, and waits until the API server accepts EtcdClusters. */
export async function installFirstRelease(cluster: Cluster): Promise<void> {
  const { folder, runtime, functionPackage } = await publishRelease(FIRST_RELEASE);
  const input = (await cluster.kubectl(['kustomize', join(folder, 'deploy')]))
    .replace(new RegExp(`\\S+/${runtimeName}:v\\S+`, 'g'), runtime)
    .replace(new RegExp(`\\S+/${functionName}:v\\S+`, 'g'), functionPackage);
  await cluster.kubectl(['apply', '--server-side', '-f', '-'], { input });
  await cluster.kubectl(['wait', 'xrd', '--all', '--for=condition=Established', '--timeout=5m'], patience);
}

export const helm = (cluster: Cluster, ...args: string[]): Promise<string> =>
  cluster.helm([...args, '--namespace', systemNamespace, '--wait', '--timeout=9m'], patience);

export const installChart = (cluster: Cluster, chart: readonly string[]): Promise<string> =>
  helm(
    cluster,
    'upgrade',
    '--install',
    'etcd-operator',
    ...chart,
    '--create-namespace',
    '--take-ownership',
    '--reset-values',
  );
