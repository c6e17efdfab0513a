/**
 * Publishes this commit and earlier releases to the registry of a fresh local cluster, so that tests can install them
 * as users do.
 */
import assert from 'node:assert/strict';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run, succeeds } from '../../../scripts/lib/command.ts';
import { toStderr } from '../../../scripts/lib/progress.ts';
import { ownNodeSystem } from '../../../scripts/release/build.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { cachedDirectory } from '../../../scripts/release/cached-directory.ts';
import { functionName, release, runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { crossplane, operatorFiles, pushImages } from '../../../scripts/release/operator-files.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { allKinds, reconnect, type TestNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { type Cluster, namedKubeconfig, type OptionalAddon } from '../../tools/cluster/cluster.ts';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { registryAddress } from '../../tools/cluster/layout.ts';
import { down, up } from '../../tools/cluster/lifecycle.ts';

/** The commit of the latest release. */
export const RELEASE_BEFORE = 'ef69681e';

const prefix = `${registryAddress}/etcd-operator`;
/** Contains `dist/` as written by `npm run release`, but only for the host architecture and without the plugin. */
export const releaseDirectory = join(root, 'build/acceptance');
export const timeout = { deadlineMs: 600_000, timeoutMs: 600_000, everyMs: 1_000 };
export const onlyLocal = { skip: namedKubeconfig(process.env) !== undefined && 'replaces the local cluster' };

/** Replaces the local cluster with one on which the operator has never been installed. */
export async function freshCluster(...addons: OptionalAddon[]): Promise<TestNamespace> {
  await down();
  await up({ addons });
  return useNamespace(await reconnect(), 'default');
}

let written: Promise<void> | undefined;

async function writeRelease(dist: string): Promise<void> {
  const system = await ownNodeSystem();
  await mkdir(dist, { recursive: true });
  for (const [name, content] of await operatorFiles(prefix, [system], releaseDirectory)) {
    await writeFile(join(dist, name), content);
  }
}

/** @returns the Helm arguments that select this commit's chart */
export async function publishThisCommit(): Promise<string[]> {
  const dist = join(releaseDirectory, 'dist');
  await ensureProgram('skopeo', 'skopeo', toStderr);
  written ??= writeRelease(dist);
  await written;
  await pushImages(dist, prefix, '--dest-tls-verify=false');
  return [join(dist, `etcd-operator-${release.slice(1)}.tgz`)];
}

type Published = { readonly directory: string; readonly runtime: string; readonly functionPackage: string };

/** Returns a cached directory with the sources of a commit and its own dependencies. */
export async function checkOutRelease(commit: string): Promise<string> {
  const directory = await cachedDirectory(`release-${commit}`, async (scratch) => {
    if (!(await succeeds(['git', 'cat-file', '-e', `${commit}^{commit}`], { cwd: root }))) {
      throw new Error(`Release commit ${commit} is missing from this clone. Run: git fetch --unshallow`);
    }
    const archive = join(scratch, 'sources.tar');
    await run(['git', 'archive', '--output', archive, commit], { cwd: root });
    await run(['tar', '-xf', archive], { cwd: scratch });
    await rm(archive);
    return scratch;
  });
  await run(['npm', 'run', 'pretest'], { cwd: directory, ...timeout });
  return directory;
}

/** Builds an earlier release with its own build scripts. */
async function publishRelease(commit: string): Promise<Published> {
  const directory = await checkOutRelease(commit);
  // The old release's `npm run build` would recompile the Crossplane CLI and overwrite the cached one.
  const script = join(directory, 'scripts/release/build.ts');
  const build = (await import(script)) as typeof import('../../../scripts/release/build.ts');
  const options = { prefix, tag: commit, system: await ownNodeSystem() };
  for (const image of [await build.buildRuntime(options), await build.buildFunctionPackage(crossplane, options)]) {
    await crossplane(['xpkg', 'push', '-f', image.archive, `${image.name}:${image.tag}`]);
  }
  return {
    directory,
    runtime: `${prefix}/${runtimeName}:${commit}`,
    functionPackage: `${prefix}/${functionName}:${commit}`,
  };
}

/** @returns the Helm arguments that select an earlier release's chart and images */
export async function publishEarlierRelease(commit: string): Promise<string[]> {
  const { directory, runtime, functionPackage } = await publishRelease(commit);
  return [join(directory, 'deploy/chart'), '--set', `runtime.image=${runtime},function.package=${functionPackage}`];
}

export const helm = (cluster: Cluster, ...args: string[]): Promise<string> =>
  cluster.helm([...args, '--namespace', systemNamespace, '--wait', '--timeout=9m'], timeout);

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

/** Returns the controller and function images once no Pod runs any other image and a controller Pod holds the Lease. */
export async function runningImages(ns: TestNamespace): Promise<string[]> {
  const system = useNamespace(ns, systemNamespace);
  const probe = async (): Promise<string[]> => {
    const runtimes = await system.list(allKinds.pods);
    const functions = await useNamespace(ns, 'crossplane-system').list(allKinds.pods, 'pkg.crossplane.io/function');
    const images = [...runtimes, ...functions].map(
      ({ spec, status }) => status?.containerStatuses?.[0]?.ready && spec?.containers[0]?.image,
    );
    const runtime = await system.kubectl(['get', 'deployment', runtimeName, '-o', 'jsonpath={.spec..image}']);
    const named = await ns.kubectl(['get', 'function.pkg/function-etcd', '-o', 'jsonpath={.spec.package}']);
    // Crossplane omits the tag if there is a digest.
    const pack = named.replace(/:[^/:]+@/, '@');
    assert.deepEqual(images, [runtime, runtime, pack, pack]);
    const holder = (await system.get(allKinds.leases, runtimeName))?.spec?.holderIdentity;
    assert.ok(
      runtimes.some(({ metadata }) => holder?.startsWith(metadata.name)),
      `the Lease is held by ${holder}`,
    );
    return [runtime, pack];
  };
  return eventually('only the expected operator version is running', probe, { ...timeout, everyMs: 3_000 });
}
