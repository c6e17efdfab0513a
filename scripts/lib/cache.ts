import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';

/**
 * Returns the directory for binaries and images, below `ETCD_OPERATOR_CACHE`, `XDG_CACHE_HOME` or `~/.cache`. It is
 * safe to delete, and is then rebuilt on the next start.
 */
export function cacheDirectory(env: NodeJS.ProcessEnv = process.env): string {
  const chosen = env.ETCD_OPERATOR_CACHE;
  if (chosen !== undefined && chosen !== '') return join(resolve(chosen), 'etcd-operator');
  // The XDG specification requires ignoring relative paths.
  const xdg = env.XDG_CACHE_HOME;
  const base = xdg !== undefined && isAbsolute(xdg) ? xdg : join(homedir(), '.cache');
  return join(base, 'etcd-operator');
}
