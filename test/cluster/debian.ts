import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { run } from '../../scripts/lib/command.ts';
import { type Progress, secondsSince } from '../../scripts/lib/progress.ts';
import type { OptionalAddon } from './addons.ts';

/**
 * A Debian package, considered installed if the file or command in `provides` exists. Without `addon`, every cluster
 * needs it.
 */
type Need = { readonly provides: string; readonly package: string; readonly addon?: OptionalAddon };

const needed: readonly Need[] = [
  { provides: 'containerd', package: 'containerd' },
  { provides: 'ctr', package: 'containerd' },
  { provides: 'runc', package: 'runc' },
  { provides: '/usr/lib/cni/bridge', package: 'containernetworking-plugins' },
  { provides: 'iptables', package: 'iptables' },
  { provides: 'docker-registry', package: 'docker-registry' },
  { provides: '/bin/busybox', package: 'busybox-static' },
  { provides: 'ip', package: 'iproute2' },
  { provides: 'nsenter', package: 'util-linux' },
  { provides: 'mount', package: 'mount' },
  { provides: 'openssl', package: 'openssl' },
  { provides: '/etc/ssl/certs/ca-certificates.crt', package: 'ca-certificates' },
  { provides: 'git', package: 'git', addon: 'argocd' },
  { provides: 'redis-server', package: 'redis-server', addon: 'argocd' },
];

/** Installs the Debian packages that are missing for a cluster with these add-ons. */
export function ensurePackages(addons: readonly OptionalAddon[], progress: Progress): Promise<void> {
  return install(
    needed.filter(({ addon }) => addon === undefined || addons.includes(addon)),
    progress,
  );
}

/** Installs the package of a command that only one test uses. */
export function ensureProgram(program: string, packageName: string, progress: Progress): Promise<void> {
  return install([{ provides: program, package: packageName }], progress);
}

async function install(needs: readonly Need[], progress: Progress): Promise<void> {
  const absent: string[] = [];
  for (const need of needs) {
    if (!(await isInstalled(need.provides)) && !absent.includes(need.package)) absent.push(need.package);
  }
  if (absent.length === 0) return;
  if (!(await isInstalled('apt-get'))) {
    throw new Error(
      `Missing packages: ${absent.join(', ')}. They can be installed automatically only with apt-get; install them, or set KUBECONFIG to use an existing cluster.`,
    );
  }
  const started = performance.now();
  progress(`installing Debian packages: ${absent.join(', ')}`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  // No policy-rc.d is needed. Without systemd the packages start no daemons, and a system containerd does not conflict
  // with the cluster's, which has its own directories and socket.
  const command = ['apt-get', 'install', '-y', '--no-install-recommends', ...absent];
  try {
    await run(command, { env, timeoutMs: 600_000 });
  } catch {
    // A new container image has no package lists, or only old ones.
    await run(['apt-get', 'update'], { env, timeoutMs: 300_000 });
    await run(command, { env, timeoutMs: 600_000 });
  }
  progress(`installed Debian packages in ${secondsSince(started)}`);
}

async function isInstalled(name: string): Promise<boolean> {
  const places = name.startsWith('/')
    ? [name]
    : [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/sbin'].map((directory) => join(directory, name));
  for (const place of places) {
    try {
      await access(place, constants.R_OK);
      return true;
    } catch {
      // Try the next directory.
    }
  }
  return false;
}
