/** Puts this commit and the release before into the registry of a new local cluster, so that tests install them as people do. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../deploy/bundle.ts';
import { cachedFolder } from '../../deploy/cached-folder.ts';
import { architecture, nodeRuntimeFiles } from '../../deploy/image-archive.ts';
import { functionName, release, runtimeName, systemNamespace } from '../../deploy/names.ts';
import { operatorFiles, pushImages } from '../../deploy/operator-files.ts';
import type { Architecture } from '../../deploy/pinned-node-files.ts';
import { type Cluster, namedKubeconfig, type OptionalAddon } from '../cluster/cluster.ts';
import { run, succeeds } from '../cluster/command.ts';
import { ensureProgram } from '../cluster/debian.ts';
import { down, up } from '../cluster/lifecycle.ts';
import { registryAddress } from '../cluster/places.ts';
import { toStderr } from '../cluster/progress.ts';
import { connectAnew, type Place, placeIn } from '../e2e/place.ts';

/** After each release, name its commit here (decision 0062). */
const RELEASE_BEFORE = '50f6afbd8a4eb271ff1c40f577270a236e1a8674';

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

/**
 * Builds the release before with its own scripts and libraries.
 * @returns Helm's arguments for its chart
 */
export async function publishReleaseBefore(): Promise<string[]> {
  const tag = RELEASE_BEFORE.slice(0, 7);
  const folder = await cachedFolder(`release-${tag}`, async (scratch) => {
    if (!(await succeeds(['git', 'cat-file', '-e', `${RELEASE_BEFORE}^{commit}`], { cwd: root }))) {
      throw new Error(`This clone lacks the release before. Get it: git fetch origin ${RELEASE_BEFORE}`);
    }
    const archive = join(scratch, 'sources.tar');
    await run(['git', 'archive', '--output', archive, RELEASE_BEFORE], { cwd: root });
    await run(['tar', '-xf', archive], { cwd: scratch });
    await rm(archive);
    return scratch;
  });
  await run(['npm', 'run', 'build', '--', '--prefix', prefix, '--tag', tag, '--push'], { cwd: folder, ...patience });
  const images = `runtime.image=${prefix}/${runtimeName}:${tag},function.package=${prefix}/${functionName}:${tag}`;
  return [join(folder, 'deploy/chart'), '--set', images];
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
