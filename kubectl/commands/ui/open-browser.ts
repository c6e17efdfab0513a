/** Opens an address in the browser of the person, if this machine can show one. */
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

const openerOn = (platform: NodeJS.Platform, env: NodeJS.ProcessEnv): readonly string[] | undefined => {
  if (platform === 'darwin') return ['open'];
  if (platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return env.DISPLAY === undefined && env.WAYLAND_DISPLAY === undefined ? undefined : ['xdg-open'];
};

export const leadingTo = (address: string): string =>
  `<!doctype html><meta http-equiv="refresh" content="0; url=${address}">`;

/**
 * Writes a file that leads the browser to the address. All users of a machine can see the arguments of programs, but only this user can
 * read the file. Some browsers may read no other folder than the home of their user.
 */
const pointTo = async (address: string, signal: AbortSignal): Promise<string> => {
  const folder = await mkdtemp(join(homedir(), 'kubectl-etcd-'));
  const remove = (): void => rmSync(folder, { recursive: true, force: true });
  signal.addEventListener('abort', remove, { once: true });
  if (signal.aborted) remove();
  const file = join(folder, 'open.html');
  await writeFile(file, leadingTo(address), { mode: 0o600 });
  return file;
};

/** Whether it was tried. The caller prints the address in any case, since a browser can fail in many ways. */
export const openBrowser = async (address: string, signal: AbortSignal): Promise<boolean> => {
  const [program, ...args] = openerOn(process.platform, process.env) ?? [];
  if (program === undefined) return false;
  const file = await pointTo(address, signal).catch(() => undefined);
  if (file === undefined) return false;
  // In a group of its own, so that Ctrl-C in the terminal does not end a browser that this has started.
  const child = spawn(program, [...args, file], { stdio: 'ignore', detached: true });
  child.on('error', () => {});
  child.unref();
  return true;
};
