/** Writes a file for the person. It gets its name only when it is whole, so that half a backup never looks like a whole one. */
import { existsSync } from 'node:fs';
import { open, rename, rm, writeFile } from 'node:fs/promises';
import { resolve } from 'node:path';
import type { CommandContext } from './command.ts';
import { Problem } from './problem.ts';

export const save: CommandContext['save'] = async (name, content) => {
  const path = resolve(name);
  if (existsSync(path)) throw new Problem(`${path} exists already, and stays as it is. Move it away first.`);
  const part = `${path}.${process.pid}.part`;
  // With `wx`, no link that another user has put there decides which file is written.
  const file = await open(part, 'wx', 0o600);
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
