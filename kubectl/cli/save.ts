/**
 * Writes to a temporary file and renames it when complete, so that a partial backup never looks like a complete one.
 */
import { existsSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { CommandContext } from './command.ts';
import { CommandError } from './command-error.ts';

/** The file cannot be created, whatever its content. */
export class SaveError extends CommandError {}

export const save: CommandContext['save'] = async (name, content) => {
  const path = resolve(name);
  if (existsSync(path)) throw new SaveError(`${path} already exists and was not overwritten. Move or delete it first.`);
  const part = `${path}.${process.pid}.part`;
  // `wx` prevents a symlink planted by another user from redirecting the write.
  const file = await open(part, 'wx', 0o600).catch((error: Error) => {
    throw new SaveError(`Cannot create ${path}: ${error.message}`);
  });
  try {
    await writeFile(file, content);
    await file.sync();
    await file.close();
    await rename(part, path);
    return path;
  } catch (error) {
    await file.close();
    await rm(part, { force: true });
    throw error;
  }
};
