/**
 * Creates a tar.gz archive of text files. Only `report` needs the tar library, so it loads this through
 * kubectl/lazy.ts.
 */
import { buffer } from 'node:stream/consumers';
import { gzipSync } from 'node:zlib';
import { pack } from 'tar-stream';

export const createArchive = async (
  directory: string,
  files: ReadonlyMap<string, string>,
  at: number,
): Promise<Uint8Array> => {
  const archive = pack();
  for (const [path, text] of files) {
    archive.entry({ name: `${directory}/${path}`, mtime: new Date(at), mode: 0o600 }, text);
  }
  archive.finalize();
  return gzipSync(await buffer(archive));
};
