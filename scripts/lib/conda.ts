/** Installs binaries from conda-forge, on machines that have `micromamba` and cannot reach the official downloads. */
import { copyFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { CommandFailed, run } from './command.ts';
import type { Progress } from './progress.ts';

/**
 * Copies `programs` from these conda-forge packages into the directory.
 * @param packages each as `name==version`
 * @returns false if there is no `micromamba`, or if it cannot install the packages
 */
export async function installFromConda(
  packages: readonly string[],
  programs: readonly string[],
  directory: string,
  progress: Progress,
  env: NodeJS.ProcessEnv = process.env,
): Promise<boolean> {
  if (packages.length === 0 || env.ETCD_OPERATOR_DOWNLOADS === 'off') return false;
  const prefix = join(directory, 'conda');
  // Go binaries need only the system's libc, so dependencies are skipped.
  const options = ['--yes', '--quiet', '--no-deps', '--override-channels', '--channel', 'conda-forge'];
  try {
    await run(['micromamba', 'create', ...options, '--prefix', prefix, ...packages], { env, timeoutMs: 1_200_000 });
    for (const program of programs) await copyFile(join(prefix, 'bin', program), join(directory, program));
    progress(`installed ${packages.join(', ')} from conda-forge`);
    return true;
  } catch (error) {
    if (!(error instanceof CommandFailed)) throw error;
    if (error.exitCode !== undefined) progress(`micromamba could not install ${packages.join(', ')}`);
    return false;
  } finally {
    await rm(prefix, { recursive: true, force: true });
  }
}
