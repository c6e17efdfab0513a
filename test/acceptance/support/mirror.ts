/** A mirror for `ETCD_OPERATOR_DOWNLOADS` that serves the cached binaries in the layout of their upstream releases. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { binaryPath, ensureBuilds, type GoBuild } from '../../../scripts/lib/builds.ts';
import type { Published } from '../../../scripts/lib/downloads.ts';
import { checksumLine, tarGz } from '../../../scripts/release/archive.ts';
import { architectures, debianPackages, pinnedFile } from '../../../scripts/release/debian-packages.ts';
import { downloadPackages } from '../../tools/cluster/debian.ts';

async function buildArtifact(build: GoBuild, { holds }: Published): Promise<Buffer> {
  if (typeof holds === 'string') return readFile(binaryPath(build, holds));
  const files: Record<string, { content: Buffer }> = {};
  for (const [binary, path] of Object.entries(holds))
    files[path] = { content: await readFile(binaryPath(build, binary)) };
  return tarGz(files);
}

/** The libraries of the release images by URL. This fails once Debian no longer offers a pinned version. */
export async function libraryFiles(): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  const wanted = debianPackages.map(({ name, version }) => `${name}=${version}`);
  for (const architecture of architectures) {
    const contents = await downloadPackages(architecture, wanted);
    for (const pin of debianPackages) {
      const {
        urls: [url],
        sha256,
      } = pinnedFile(pin, architecture);
      const content = contents.find((found) => hash('sha256', found) === sha256);
      assert.ok(url && content, `Debian's ${pin.name} for ${architecture} has the pinned SHA-256`);
      files.set(url, content);
    }
  }
  return files;
}

/** @param others more files to serve, by URL */
export async function startMirror(
  builds: readonly GoBuild[],
  others: ReadonlyMap<string, Buffer> = new Map(),
): Promise<AsyncDisposable & { readonly url: string }> {
  await ensureBuilds(builds);
  const files = new Map<string, Buffer | string>(others);
  for (const build of builds) {
    for (const file of build.published ?? []) {
      const content = await buildArtifact(build, file);
      files.set(file.url, content).set(file.sha256, checksumLine(basename(file.url), content));
    }
  }
  const server = createServer(({ url }, response) => {
    const content = files.get(`https:/${url}`);
    response.writeHead(content === undefined ? 404 : 200).end(content);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    [Symbol.asyncDispose]: () => server[Symbol.asyncDispose](),
  };
}
