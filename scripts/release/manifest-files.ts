/**
 * The installation manifests and the chart. They pin images by digest, so a registry cannot substitute other content.
 */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { builds, findOrBuild } from '../lib/builds.ts';
import { run } from '../lib/command.ts';
import { filesBelow, tarGz } from './archive.ts';
import { root } from './bundle.ts';
import { chartArtifact, chartArtifactFile } from './chart-artifact.ts';
import { type functionName, imagePrefix, release, type runtimeName } from './names.ts';

/** The digests of the two images, by image name. */
export type Digests = Readonly<Record<typeof runtimeName | typeof functionName, string>>;

/** Keeps the tag next to the digest, because users and `kubectl etcd version` read it. */
const withDigests = (text: string, digests: Digests): string =>
  Object.entries(digests).reduce(
    (changed, [name, digest]) => changed.replaceAll(`/${name}:${release}`, `/${name}:${release}@${digest}`),
    text,
  );

/** Packages the chart like `helm package`, but without the current time. */
async function chartArchive(prefix: string, digests: Digests): Promise<Buffer> {
  const files = [...(await filesBelow(join(root, 'deploy/chart')))].map(([path, content]) => {
    const text = withDigests(content.toString(), digests);
    const changed = path === 'values.yaml' ? text.replace('\nregistry: ""', `\nregistry: ${prefix}`) : text;
    return [`etcd-operator/${path}`, { content: changed }] as const;
  });
  return tarGz(Object.fromEntries(files));
}

/**
 * Returns the chart, the installer and the kubectl manifests, by file name.
 * @param prefix registry and path of the images
 */
export async function manifestFiles(prefix: string, digests: Digests): Promise<ReadonlyMap<string, Buffer>> {
  const kubectl = await findOrBuild('kubectl', builds.kubernetes);
  const manifests = await run([kubectl, 'kustomize', join(root, 'deploy')]);
  const chart = await chartArchive(prefix, digests);
  const installer = await readFile(join(root, 'deploy/install.sh'), 'utf8');
  return new Map([
    [`etcd-operator-${release.slice(1)}.tgz`, chart],
    [chartArtifactFile, await chartArtifact(chart)],
    ['install.yaml', Buffer.from(withDigests(manifests, digests).replaceAll(`${imagePrefix}/`, `${prefix}/`))],
    ['install.sh', Buffer.from(installer.replaceAll(`${imagePrefix}/`, `${prefix}/`))],
    // A separate file, because it can be applied only after the CRDs in install.yaml are established.
    ['baseline.yaml', await readFile(join(root, 'deploy/policy/baseline.yaml'))],
  ]);
}
