/**
 * A file that is being parsed, and the memory that this may still take. Its size says little about that: one byte of
 * YAML can take several hundred, and V8 aborts the process when its heap is full.
 */
import { getHeapStatistics } from 'node:v8';
import { FileError, type TextFile } from './read.ts';

export type Source = TextFile & { readonly memory: { bytes: number } };

/** The heap's limit includes the young generation, where nothing stays. */
const RESERVED_BYTES = 200 * 2 ** 20;
/** The rest is for the text, for the command, and for errors in the estimates. */
const HEAP_SHARE = 0.6;
const MIN_BYTES = 16 * 2 ** 20;

export const toSource = ({ name, text }: TextFile): Source => ({
  name,
  text,
  memory: { bytes: Math.max(HEAP_SHARE * (getHeapStatistics().heap_size_limit - RESERVED_BYTES), MIN_BYTES) },
});

export const lineAt = ({ text }: TextFile, offset: number): number => {
  let line = 1;
  for (let at = text.indexOf('\n'); at >= 0 && at < offset; at = text.indexOf('\n', at + 1)) line++;
  return line;
};

/** Accounts for memory before it is allocated. Throws a {@link FileError} if there is not enough. */
export const reserve = (file: Source, offset: number, bytes: number): void => {
  file.memory.bytes -= bytes;
  if (file.memory.bytes >= 0) return;
  const advice = 'Split it into smaller files, or export it with -o json, which needs less than YAML.';
  throw new FileError(file.name, lineAt(file, offset), `has more values than fit into memory. ${advice}`);
};

/** Counts the matches of a global pattern without collecting them. */
export const countMatches = (text: string, pattern: RegExp): number => {
  let count = 0;
  while (pattern.test(text)) count++;
  return count;
};
