/** Reads the text of a user's files. docs/reference/input-files.md lists the accepted forms and the limits. */

import { createReadStream } from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { legacyHookDecode } from '@exodus/bytes/encoding-lite.js';
import { plainText } from '../../api/util/plain-text.ts';

export type TextFile = { readonly name: string; readonly text: string };

/** `name:line`, safe to print. */
export const formatPlace = (name: string, line?: number): string =>
  `${plainText(name, 1_000)}${line === undefined ? '' : `:${line}`}`;

/** A file that cannot be read or parsed. The message never quotes the content, which may be a secret. */
export class FileError extends Error {
  override readonly name = 'FileError';

  constructor(file: string, line: number | undefined, problem: string) {
    super(`${formatPlace(file, line)}: ${problem}`);
  }
}

const MAX_FILE_MIB = 16;
export const MAX_FILE_BYTES = MAX_FILE_MIB * 2 ** 20;

const STDIN = '-';

/** The name of a path in messages. */
export const displayName = (path: string): string => (path === STDIN ? 'stdin' : path);

const tooLarge = (name: string, maxMiB: number): FileError =>
  new FileError(name, undefined, `is larger than the limit of ${maxMiB} MiB. Split it into smaller files.`);

const SYSTEM_ERRORS: Readonly<Record<string, string>> = {
  ENOENT: 'does not exist. Check the path.',
  EACCES: 'cannot be read. Check its permissions.',
  EISDIR: 'is a directory. Specify a file.',
};

const rethrowFor =
  (name: string) =>
  (error: NodeJS.ErrnoException): never => {
    if (error instanceof FileError) throw error;
    const problem = SYSTEM_ERRORS[error.code ?? ''] ?? `cannot be read (${error.code ?? error.name}).`;
    throw Object.assign(new FileError(name, undefined, problem), { cause: error });
  };

/** Decodes UTF-8, or UTF-16 with a byte order mark as written by `>` in Windows PowerShell. */
export const decodeText = (name: string, bytes: Uint8Array): TextFile => {
  const text = legacyHookDecode(bytes);
  if (!text.includes('\0')) return { name, text };
  throw new FileError(name, undefined, 'is neither UTF-8 nor UTF-16 with a byte order mark. Save it as UTF-8.');
};

/** Stops reading at the limit, because the size of a pipe is not known in advance. */
export const readStream = async (name: string, stream: AsyncIterable<Uint8Array>, maxMiB: number): Promise<Buffer> => {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of stream) {
    size += chunk.length;
    if (size > maxMiB * 2 ** 20) throw tooLarge(name, maxMiB);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
};

/** Reads a file, or stdin if the path is `-`. */
export const readBytes = (path: string, maxMiB: number): Promise<Buffer> => {
  const name = displayName(path);
  return readStream(name, path === STDIN ? process.stdin : createReadStream(path), maxMiB).catch(rethrowFor(name));
};

export const readTextFile = async (path: string): Promise<TextFile> =>
  decodeText(displayName(path), await readBytes(path, MAX_FILE_MIB));

const isDirectory = async (path: string): Promise<boolean> => (await stat(path).catch(rethrowFor(path))).isDirectory();

/** The YAML and JSON files of a directory in the order of their names, or the path itself if it is no directory. */
export const listFiles = async (path: string, recursive: boolean): Promise<string[]> => {
  if (path === STDIN || !(await isDirectory(path))) return [path];
  // With `withFileTypes`, Node.js would skip symbolic links to directories.
  const names = await readdir(path, { recursive }).catch(rethrowFor(path));
  const files: string[] = [];
  for (const name of names.filter((fileName) => /\.(ya?ml|json)$/i.test(fileName)).sort()) {
    if (!(await isDirectory(join(path, name)))) files.push(join(path, name));
  }
  return files;
};

/** Reads what `kubectl apply -f PATH` reads: a file, stdin, or a directory without its subdirectories. */
export const readFiles = async (path: string): Promise<TextFile[]> => {
  const files: TextFile[] = [];
  for (const file of await listFiles(path, false)) files.push(await readTextFile(file));
  return files;
};
