import { access, constants } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { run } from '../../scripts/lib/command.ts';
import { type Progress, secondsSince } from '../../scripts/lib/progress.ts';
import type { OptionalAddon } from './addons.ts';

/** A Debian package. If the file or program in `shownBy` exists, it is installed. Without `addon`, every cluster needs it. */
type Need = { readonly shownBy: string; readonly package: string; readonly addon?: OptionalAddon };

const needed: readonly Need[] = [
  { shownBy: 'containerd', package: 'containerd' },
  { shownBy: 'ctr', package: 'containerd' },
  { shownBy: 'runc', package: 'runc' },
  { shownBy: '/usr/lib/cni/bridge', package: 'containernetworking-plugins' },
  { shownBy: 'iptables', package: 'iptables' },
  { shownBy: 'docker-registry', package: 'docker-registry' },
  { shownBy: '/bin/busybox', package: 'busybox-static' },
  { shownBy: 'ip', package: 'iproute2' },
  { shownBy: 'nsenter', package: 'util-linux' },
  { shownBy: 'mount', package: 'mount' },
  { shownBy: 'openssl', package: 'openssl' },
  { shownBy: '/etc/ssl/certs/ca-certificates.crt', package: 'ca-certificates' },
  { shownBy: 'git', package: 'git', addon: 'argocd' },
  { shownBy: 'redis-server', package: 'redis-server', addon: 'argocd' },
];

/** Installs the Debian packages that are missing for a cluster with these add-ons. */
export function ensurePackages(addons: readonly OptionalAddon[], progress: Progress): Promise<void> {
  return install(
    needed.filter(({ addon }) => addon === undefined || addons.includes(addon)),
    progress,
  );
}

/** Installs the package of a program that only one test uses. */
export function ensureProgram(program: string, packageName: string, progress: Progress): Promise<void> {
  return install([{ shownBy: program, package: packageName }], progress);
}

async function install(needs: readonly Need[], progress: Progress): Promise<void> {
  const absent: string[] = [];
  for (const need of needs) {
    if (!(await isThere(need.shownBy)) && !absent.includes(need.package)) absent.push(need.package);
  }
  if (absent.length === 0) return;
  if (!(await isThere('apt-get'))) {
    throw new Error(
      `This needs ${absent.join(', ')}, and only knows how to install them on Debian and its kin; install them, or set KUBECONFIG to use a cluster that exists.`,
    );
  }
  const started = performance.now();
  progress(`installing Debian packages: ${absent.join(', ')}`);
  const env = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  // The packages may start their daemons. Without systemd they do not, and a running containerd of the machine does no harm: ours
  // has its own folders and socket. So we need no policy-rc.d.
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

async function isThere(name: string): Promise<boolean> {
  const places = name.startsWith('/')
    ? [name]
    : [...(process.env.PATH ?? '').split(delimiter), '/usr/sbin', '/sbin'].map((folder) => join(folder, name));
  for (const place of places) {
    try {
      await access(place, constants.R_OK);
      return true;
    } catch {
      // Not in this folder, but the next one may have the program.
    }
  }
  return false;
}
