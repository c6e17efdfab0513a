/** Opens a URL in the user's browser, if this machine has a display. */
import { spawn } from 'node:child_process';
import { rmSync } from 'node:fs';
import { mkdtemp, writeFile } from 'node:fs/promises';
import { homedir } from 'node:os';
import { join } from 'node:path';

const openCommand = (platform: NodeJS.Platform, env: NodeJS.ProcessEnv): readonly string[] | undefined => {
  if (platform === 'darwin') return ['open'];
  if (platform === 'win32') return ['rundll32', 'url.dll,FileProtocolHandler'];
  return env.DISPLAY === undefined && env.WAYLAND_DISPLAY === undefined ? undefined : ['xdg-open'];
};

export const redirectHtml = (address: string): string =>
  `<!doctype html><meta http-equiv="refresh" content="0; url=${address}">`;

/**
 * Writes an HTML file that redirects to the URL, because process arguments are visible to all users and the URL contains the token.
 * The file is in the home directory because some sandboxed browsers cannot read any other.
 */
const writeRedirectFile = async (address: string, signal: AbortSignal): Promise<string> => {
  const directory = await mkdtemp(join(homedir(), 'kubectl-etcd-'));
  const remove = (): void => rmSync(directory, { recursive: true, force: true });
  signal.addEventListener('abort', remove, { once: true });
  if (signal.aborted) remove();
  const file = join(directory, 'open.html');
  await writeFile(file, redirectHtml(address), { mode: 0o600 });
  return file;
};

/** Returns whether a browser was launched. The caller prints the URL regardless, because the launch can still fail. */
export const openBrowser = async (address: string, signal: AbortSignal): Promise<boolean> => {
  const [binary, ...args] = openCommand(process.platform, process.env) ?? [];
  if (binary === undefined) return false;
  const file = await writeRedirectFile(address, signal).catch(() => undefined);
  if (file === undefined) return false;
  // Use a separate process group, so that Ctrl-C in the terminal does not terminate the browser.
  const child = spawn(binary, [...args, file], { stdio: 'ignore', detached: true });
  child.on('error', () => {});
  child.unref();
  return true;
};
