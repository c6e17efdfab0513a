/** Reproducible release archives, without timestamps or owners. */
import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';

export type ArchivedFile = { readonly content: string | Buffer; readonly isProgram?: boolean };

/** Files by their path in the archive. */
export type ArchivedFiles = Readonly<Record<string, ArchivedFile>>;

export async function tarGz(files: ArchivedFiles): Promise<Buffer> {
  const tar = pack();
  for (const [name, { content, isProgram }] of Object.entries(files)) {
    tar.entry({ name, mode: isProgram === true ? 0o755 : 0o644, mtime: new Date(0) }, content);
  }
  tar.finalize();
  return gzipSync(await buffer(tar));
}

/** The line for a file in a list that `sha256sum --check` reads. */
export const checksumLine = (name: string, content: Buffer): string =>
  `${createHash('sha256').update(content).digest('hex')}  ${name}\n`;

/**
 * Returns the files below a directory by sorted relative path. Symlinks are followed, because some installers reject
 * them.
 */
export async function filesBelow(directory: string): Promise<Map<string, Buffer>> {
  const files = new Map<string, Buffer>();
  const visit = async (path: string): Promise<void> => {
    for (const name of (await readdir(join(directory, path))).sort()) {
      const below = join(path, name);
      const content = await readFile(join(directory, below)).catch((error: NodeJS.ErrnoException) => {
        if (error.code === 'EISDIR') return undefined;
        throw error;
      });
      if (content === undefined) await visit(below);
      else files.set(below, content);
    }
  };
  await visit('');
  return files;
}
