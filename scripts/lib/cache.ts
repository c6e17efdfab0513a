import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';

/**
 * The folder for built programs and images. A person may delete it at any time, and the next start then builds everything again.
 * It is in the folder that `ETCD_OPERATOR_CACHE` names, or else in `XDG_CACHE_HOME`.
 */
export function cacheFolder(env: NodeJS.ProcessEnv = process.env): string {
  const chosen = env.ETCD_OPERATOR_CACHE;
  if (chosen !== undefined && chosen !== '') return join(resolve(chosen), 'etcd-operator');
  // The XDG specification says that programs must ignore a relative path.
  const xdg = env.XDG_CACHE_HOME;
  const base = xdg !== undefined && isAbsolute(xdg) ? xdg : join(homedir(), '.cache');
  return join(base, 'etcd-operator');
}
