import { createHash } from 'node:crypto';
import { existsSync } from 'node:fs';
import { readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { binaryPath, buildDirectory, builds, etcdBuild, type GoBuild } from '../../../scripts/lib/builds.ts';
import { cacheDirectory } from '../../../scripts/lib/cache.ts';
import { run } from '../../../scripts/lib/command.ts';
import { withLock } from '../../../scripts/lib/lock.ts';
import { type Progress, secondsSince } from '../../../scripts/lib/progress.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { directoryContent, type ImageContent, writeImageArchive } from '../../../scripts/release/image-archive.ts';

/** An image built from cached binaries, under its upstream name such as quay.io/coreos/etcd. */
export type ClusterImage = {
  readonly name: string;
  readonly builds: readonly GoBuild[];
  content(): Promise<ImageContent>;
};

export const pauseImage = 'localhost/etcd-operator/pause:1';
export const busyboxImage = 'docker.io/library/busybox:stable';
export const etcdImageName = (version: string): string => `quay.io/coreos/etcd:v${version}`;
export const corednsImage = `registry.k8s.io/coredns/coredns:v${versions.coredns}`;
export const crossplaneImage = {
  repository: 'xpkg.crossplane.io/crossplane/crossplane',
  tag: `v${builds.crossplane.version}`,
} as const;
export const certManagerImage = `quay.io/jetstack/cert-manager-controller:v${versions.certManager}`;
export const s3Image = `docker.io/versity/versitygw:v${versions.versitygw}`;

const authorities = {
  path: '/etc/ssl/certs/ca-certificates.crt',
  from: '/etc/ssl/certs/ca-certificates.crt',
} as const;

export function etcdImage(version: string): ClusterImage {
  const build = etcdBuild(version);
  const names = [etcdImageName(version)];
  return {
    name: `etcd-${version}`,
    builds: [build],
    content: async () => ({
      names,
      files: ['etcd', 'etcdctl', 'etcdutl'].map((program) => ({
        path: `/usr/local/bin/${program}`,
        from: binaryPath(build, program),
      })),
      cmd: ['/usr/local/bin/etcd'],
    }),
  };
}

function ofOneProgram(name: string, image: string, build: GoBuild, path: string, user?: string): ClusterImage {
  const program = path.slice(path.lastIndexOf('/') + 1);
  return {
    name,
    builds: [build],
    content: async () => ({
      names: [image],
      files: [{ path, from: binaryPath(build, program) }, authorities],
      entrypoint: [path],
      ...omitUndefined({ user }),
    }),
  };
}

const busybox: ClusterImage = {
  name: 'busybox',
  builds: [],
  content: async () => {
    const applets = (await run(['/bin/busybox', '--list']))
      .split('\n')
      .filter((name) => name !== '' && name !== 'busybox');
    return {
      names: ['docker.io/library/busybox:latest', busyboxImage],
      files: [{ path: '/bin/busybox', from: '/bin/busybox' }],
      links: applets.map((name) => ({ path: `/bin/${name}`, target: '/bin/busybox' })),
      cmd: ['/bin/sh'],
    };
  },
};

const crossplane: ClusterImage = {
  name: `crossplane-${builds.crossplane.version}`,
  builds: [builds.crossplane],
  content: async () => {
    const directory = buildDirectory(builds.crossplane);
    const crds = await directoryContent('/crds', join(directory, 'crds'));
    const webhooks = await directoryContent('/webhookconfigurations', join(directory, 'webhookconfigurations'));
    return {
      names: [`${crossplaneImage.repository}:${crossplaneImage.tag}`],
      files: [
        { path: '/usr/local/bin/crossplane', from: binaryPath(builds.crossplane, 'crossplane-core') },
        authorities,
        ...crds.files,
        ...webhooks.files,
      ],
      links: [...crds.links, ...webhooks.links],
      user: '65532',
      entrypoint: ['crossplane'],
    };
  },
};

/** Images for the Pods of the cluster itself. `up` loads them first. */
export const systemImages: readonly ClusterImage[] = [
  ofOneProgram('pause', pauseImage, builds.pause, '/pause'),
  ofOneProgram(`coredns-${versions.coredns}`, corednsImage, builds.coredns, '/coredns'),
  crossplane,
  busybox,
];

export const certManager: ClusterImage = ofOneProgram(
  `cert-manager-${versions.certManager}`,
  certManagerImage,
  builds.certManager,
  '/app/cert-manager-controller',
  '1000',
);

export const s3Server: ClusterImage = ofOneProgram(
  `versitygw-${versions.versitygw}`,
  s3Image,
  builds.versitygw,
  '/usr/local/bin/versitygw',
  '1000',
);

export const goTemplating: ClusterImage = ofOneProgram(
  `function-go-templating-${versions.goTemplating}`,
  `xpkg.crossplane.io/crossplane-contrib/function-go-templating:v${versions.goTemplating}`,
  builds.goTemplating,
  '/function-go-templating',
  '65532',
);

/**
 * Writes the archives that are missing from the cache. Their binaries must already be built.
 * @returns the archives' paths, in the order of `images`
 */
export async function ensureImages(images: readonly ClusterImage[], progress: Progress): Promise<string[]> {
  const paths: string[] = [];
  for (const image of images) paths.push(await ensureImage(image, progress));
  return paths;
}

async function ensureImage(image: ClusterImage, progress: Progress): Promise<string> {
  const content = await image.content();
  const directory = join(cacheDirectory(), 'images');
  const file = `${image.name}-${await fingerprint(content)}.tar`;
  const path = join(directory, file);
  if (existsSync(path)) return path;
  await withLock(join(cacheDirectory(), 'images.lock'), progress, async () => {
    if (existsSync(path)) return;
    const started = performance.now();
    await writeImageArchive(path, content);
    for (const other of await readdir(directory)) {
      if (isOtherArchive(other, image.name, file)) await rm(join(directory, other), { force: true });
    }
    progress(`created image ${content.names[0]} in ${secondsSince(started)}`);
  });
  return path;
}

/** Digests the image's settings and the size and modification time of its files. A change triggers a rebuild. */
async function fingerprint(content: ImageContent): Promise<string> {
  const hash = createHash('sha256').update(JSON.stringify(content));
  for (const file of content.files ?? []) {
    if (!('from' in file)) continue;
    const { size, mtimeMs } = await stat(file.from);
    hash.update(`${file.from} ${size} ${mtimeMs}\n`);
  }
  return hash.digest('hex').slice(0, 12);
}

/** Whether a file is an archive of the same image with other content. */
export function isOtherArchive(file: string, name: string, current: string): boolean {
  return file !== current && file.startsWith(`${name}-`) && /^[0-9a-f]{12}\.tar$/.test(file.slice(name.length + 1));
}
