/** What installs the operator. It names each image by its digest, so a registry cannot give another one. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { builds, ownOrBuilt } from '../lib/builds.ts';
import { run } from '../lib/command.ts';
import { filesBelow, tarGz } from './archive.ts';
import { root } from './bundle.ts';
import { chartArtifact, chartArtifactFile } from './chart-artifact.ts';
import { type functionName, imagePrefix, release, type runtimeName } from './names.ts';

/** The digests of the two images, by the names of the images. */
export type Digests = Readonly<Record<typeof runtimeName | typeof functionName, string>>;

/** The tag stays beside the digest, since people and `kubectl etcd version` read it. */
const withDigests = (text: string, digests: Digests): string =>
  Object.entries(digests).reduce(
    (changed, [name, digest]) => changed.replaceAll(`/${name}:${release}`, `/${name}:${release}@${digest}`),
    text,
  );

/** The chart in the format of `helm package`, which would write the present time into it. */
async function chartArchive(prefix: string, digests: Digests): Promise<Buffer> {
  const files = [...(await filesBelow(join(root, 'deploy/chart')))].map(([path, content]) => {
    const text = withDigests(content.toString(), digests);
    const changed = path === 'values.yaml' ? text.replace('\nregistry: ""', `\nregistry: ${prefix}`) : text;
    return [`etcd-operator/${path}`, { content: changed }] as const;
  });
  return tarGz(Object.fromEntries(files));
}

/**
 * The chart and the manifests for kubectl, by the names of their files.
 * @param prefix registry and path of the images
 */
export async function manifestFiles(prefix: string, digests: Digests): Promise<ReadonlyMap<string, Buffer>> {
  const kubectl = await ownOrBuilt('kubectl', builds.kubernetes);
  const manifests = await run([kubectl, 'kustomize', join(root, 'deploy')]);
  const chart = await chartArchive(prefix, digests);
  return new Map([
    [`etcd-operator-${release.slice(1)}.tgz`, chart],
    [chartArtifactFile, await chartArtifact(chart)],
    ['install.yaml', Buffer.from(withDigests(manifests, digests).replaceAll(`${imagePrefix}/`, `${prefix}/`))],
    // kubectl can apply this only when the API server knows the definitions in install.yaml.
    ['baseline.yaml', await readFile(join(root, 'deploy/policy/baseline.yaml'))],
  ]);
}
