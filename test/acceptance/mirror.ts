/** A mirror for `ETCD_OPERATOR_DOWNLOADS` that serves the cached binaries in the layout of their upstream releases. */
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { basename } from 'node:path';
import { binaryPath, ensureBuilds, type GoBuild } from '../../scripts/lib/builds.ts';
import type { Published } from '../../scripts/lib/downloads.ts';
import { checksumLine, tarGz } from '../../scripts/release/archive.ts';

async function buildArtifact(build: GoBuild, { holds }: Published): Promise<Buffer> {
  if (typeof holds === 'string') return readFile(binaryPath(build, holds));
  const files: Record<string, { content: Buffer }> = {};
  for (const [binary, path] of Object.entries(holds))
    files[path] = { content: await readFile(binaryPath(build, binary)) };
  return tarGz(files);
}

export async function startMirror(builds: readonly GoBuild[]): Promise<AsyncDisposable & { readonly url: string }> {
  await ensureBuilds(builds);
  const files = new Map<string, Buffer | string>();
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
