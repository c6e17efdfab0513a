import { access, constants, mkdir, mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { run, succeeds } from '../../../scripts/lib/command.ts';
import { type Progress, secondsSince, toStderr } from '../../../scripts/lib/progress.ts';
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

/** Packages that start a service of their name. The tests start their own, and the registry's would take its port. */
const SERVERS = new Set(['containerd', 'docker-registry', 'postgresql', 'prometheus', 'redis-server']);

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

/**
 * Returns the files of Debian 12 packages, each given as `name` or `name=version`. It runs apt with private lists and
 * settings, leaving the system's unchanged.
 */
export async function downloadPackages(architecture: string, packages: readonly string[]): Promise<Buffer[]> {
  // Ubuntu lacks the Debian keyring.
  const keyring = '/usr/share/keyrings/debian-archive-keyring.gpg';
  await ensureProgram(keyring, 'debian-archive-keyring', toStderr);
  await using scratch = await mkdtempDisposable(join(tmpdir(), 'apt-'));
  const directory = scratch.path;
  for (const path of ['lists/partial', 'archives/partial']) await mkdir(join(directory, path), { recursive: true });
  const source = `deb [signed-by=${keyring}] http://deb.debian.org`;
  const sources = `${source}/debian bookworm main\n${source}/debian-security bookworm-security main\n`;
  await writeFile(join(directory, 'sources.list'), sources);
  const settings = [
    `APT::Architecture=${architecture}`,
    `APT::Architectures=${architecture}`,
    // Otherwise apt switches to a user that cannot write to this directory.
    'APT::Sandbox::User=',
    'Acquire::Languages=none',
    'Dir::State::status=/dev/null',
    `Dir::State::Lists=${join(directory, 'lists')}`,
    `Dir::Cache=${directory}`,
    `Dir::Etc::SourceList=${join(directory, 'sources.list')}`,
    'Dir::Etc::SourceParts=/dev/null',
  ].flatMap((setting) => ['-o', setting]);
  for (const args of [['update'], ['download', ...packages]]) {
    await run(['apt-get', ...settings, ...args], { cwd: directory, timeoutMs: 300_000 });
  }
  const names = (await readdir(directory)).filter((name) => name.endsWith('.deb'));
  return Promise.all(names.map((name) => readFile(join(directory, name))));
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
  const command = ['apt-get', 'install', '-y', '--no-install-recommends', ...absent];
  try {
    await run(command, { env, timeoutMs: 600_000 });
  } catch {
    // A new container image has no package lists, or only old ones.
    await run(['apt-get', 'update'], { env, timeoutMs: 300_000 });
    await run(command, { env, timeoutMs: 600_000 });
  }
  // Without systemd this fails, and the packages have started nothing.
  for (const name of absent) if (SERVERS.has(name)) await succeeds(['systemctl', 'disable', '--now', name]);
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
