/** The release files that install the operator: images, packages, chart and manifests. */
import { hash } from 'node:crypto';
import { join } from 'node:path';
import { binaryPath, builds, ensureBuilds } from '../lib/builds.ts';
import { run } from '../lib/command.ts';
import { buildFunctionPackage, buildRuntime, type RunCrossplane } from './build.ts';
import { chartArtifactFile } from './chart-artifact.ts';
import { buildConfiguration, configurationManifests } from './configuration.ts';
import { imageIndex } from './image-index.ts';
import { manifestFiles } from './manifest-files.ts';
import { configurationName, functionName, release, runtimeName } from './names.ts';
import type { NodeSystem } from './pinned-node-files.ts';

const imageFile = (name: string): string => `${name}-${release}.oci.tar`;

export const crossplane: RunCrossplane = async (args) => {
  await ensureBuilds([builds.crossplaneCli]);
  return run([binaryPath(builds.crossplaneCli, 'crossplane'), ...args], { timeoutMs: 600_000 });
};

/**
 * Returns the files by name.
 * @param prefix registry and path from which clusters pull the images
 * @param systems one per architecture
 * @param scratch a directory for intermediate files
 */
export async function operatorFiles(
  prefix: string,
  systems: readonly NodeSystem[],
  scratch: string,
): Promise<ReadonlyMap<string, Buffer>> {
  const files = new Map<string, Buffer>();
  const addImage = async (name: string, archives: readonly string[]): Promise<string> => {
    const { archive, digest } = await imageIndex(archives, release);
    files.set(imageFile(name), archive);
    return digest;
  };
  const runtimes: string[] = [];
  const functions: string[] = [];
  for (const system of systems) {
    // A separate directory, because each keeps only its newest image.
    const how = { system, out: join(scratch, system.architecture), tag: release };
    runtimes.push((await buildRuntime(how)).archive);
    functions.push((await buildFunctionPackage(crossplane, how)).archive);
  }
  const digests = {
    [runtimeName]: await addImage(runtimeName, runtimes),
    [functionName]: await addImage(functionName, functions),
  };
  for (const [name, content] of await manifestFiles(prefix, digests)) files.set(name, content);
  const source = { prefix, manifests: String(files.get('install.yaml')) };
  const configuration = await buildConfiguration(crossplane, source, digests[functionName], scratch);
  const digest = await addImage(configurationName, [configuration]);
  return files.set('install-configuration.yaml', Buffer.from(await configurationManifests(source, digest)));
}

/** Returns the reference by digest. */
async function push(archive: string, name: string, tag: string, flags: readonly string[]): Promise<string> {
  const source = `oci-archive:${archive}`;
  const copy = ['skopeo', 'copy', '--all', '--preserve-digests', ...flags, source, `docker://${name}:${tag}`];
  await run(copy, { timeoutMs: 1_200_000 });
  return `${name}@sha256:${hash('sha256', await run(['skopeo', 'inspect', '--raw', source]))}`;
}

/** Pushes the chart from a release directory. Helm expects the chart's version as the tag, without a `v`. */
export const pushChart = (directory: string, prefix: string, ...flags: readonly string[]): Promise<string> =>
  push(join(directory, chartArtifactFile), `${prefix}/etcd-operator`, release.slice(1), flags);

/**
 * Pushes the images from a release directory, and then the chart that refers to them. `flags` are for `skopeo copy`.
 * @returns their references by digest
 */
export async function pushImages(directory: string, prefix: string, ...flags: readonly string[]): Promise<string[]> {
  const pushed: string[] = [];
  for (const name of [runtimeName, functionName, configurationName])
    pushed.push(await push(join(directory, imageFile(name)), `${prefix}/${name}`, release, flags));
  return [...pushed, await pushChart(directory, prefix, ...flags)];
}
