/**
 * The add-on `argocd`: the real Argo CD. Its programs run on the host beside the cluster. So they need no image, and can read a git
 * repository of this machine by its path.
 */
import { randomBytes } from 'node:crypto';
import { chmod, mkdir, readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { delimiter, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { binaryPath, buildDirectory, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { getFromApiServer } from './control-plane.ts';
import { adminKubeconfig, daemon, stateDirectory } from './layout.ts';
import { adminKubectl, apply, readManifests } from './manifests.ts';
import { COMPONENT_TIMEOUT_MS, findDaemon, logTail, startDaemon } from './processes.ts';

export const argocdNamespace = 'argocd';

/** The programs of Argo CD, in the order in which they start. */
export const argocdPrograms = ['argocd-redis', 'argocd-repo-server', 'argocd-application-controller'] as const;
type ArgocdProgram = (typeof argocdPrograms)[number];

/** The port on which a program listens when it is ready. The usual ports may belong to other programs of this machine. */
const ports: Readonly<Record<ArgocdProgram, number>> = {
  'argocd-redis': 16379,
  'argocd-repo-server': 18081,
  'argocd-application-controller': 18082,
};

const directory = join(stateDirectory, 'argocd');
const host = '127.0.0.1';
const redis = `--redis=${host}:${ports['argocd-redis']}`;

function command(program: ArgocdProgram): string[] {
  const port = ports[program];
  switch (program) {
    case 'argocd-redis':
      // It is only a cache, so it writes nothing to disk.
      return [
        'redis-server',
        '--bind',
        host,
        '--port',
        `${port}`,
        '--save',
        '',
        '--appendonly',
        'no',
        '--dir',
        directory,
      ];
    case 'argocd-repo-server':
      return [
        binaryPath(builds.argocd, 'argocd'),
        program,
        redis,
        `--address=${host}`,
        `--port=${port}`,
        `--metrics-address=${host}`,
        '--metrics-port=18084',
        '--disable-tls',
        // The default is a file of Argo CD's image.
        '--client-ca-path=',
      ];
    case 'argocd-application-controller':
      return [
        binaryPath(builds.argocd, 'argocd'),
        program,
        redis,
        `--kubeconfig=${adminKubeconfig}`,
        `--namespace=${argocdNamespace}`,
        `--repo-server=${host}:${ports['argocd-repo-server']}`,
        '--repo-server-plaintext',
        `--metrics-port=${port}`,
        // A new commit is noticed after this many seconds, instead of two to three minutes.
        '--app-resync=20',
        '--app-resync-jitter=0',
        // Without this flag, only Argo CD's own server could tell the health of a single object.
        '--persist-resource-health',
      ];
  }
}

function environment(): NodeJS.ProcessEnv {
  return {
    ...process.env,
    GOGC: '400',
    // The address https://kubernetes.default.svc then means the cluster of KUBECONFIG.
    ARGOCD_FAKE_IN_CLUSTER: 'true',
    KUBECONFIG: adminKubeconfig,
    // For each manifest, Argo CD calls git-verify-wrapper.sh of its module.
    PATH: [buildDirectory(builds.argocd), process.env.PATH ?? ''].join(delimiter),
    ARGOCD_GPG_ENABLED: 'false',
    // The defaults of these paths are folders of Argo CD's image. Copies of repositories go into TMPDIR.
    ARGOCD_TLS_DATA_PATH: join(directory, 'tls'),
    ARGOCD_SSH_DATA_PATH: join(directory, 'ssh'),
    ARGOCD_GPG_DATA_PATH: join(directory, 'gpg'),
    ARGOCD_GNUPGHOME: join(directory, 'gnupg'),
    ARGOCD_PLUGINSOCKFILEPATH: join(directory, 'plugins'),
    ARGOCD_ASK_PASS_SOCK: join(directory, 'ask-pass.sock'),
    TMPDIR: join(directory, 'tmp'),
  };
}

/** Installs Argo CD's definitions and settings, and our health checks. The programs start later, by {@link startArgocd}. */
export async function installArgocd(): Promise<void> {
  const published = (name: string, ...more: string[]): Promise<string> =>
    adminKubectl([
      ...['apply', '--server-side', '--force-conflicts', '-k', join(buildDirectory(builds.argocd), name)],
      ...more,
    ]);
  await published('crds');
  const served = async () => (await getFromApiServer('/apis/argoproj.io/v1alpha1/appprojects')).status === 200;
  await until('the API server serves AppProjects', served);
  await apply([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name: argocdNamespace } }]);
  await published('config', `--namespace=${argocdNamespace}`);
  await apply(await readManifests('argocd', { secretKey: randomBytes(32).toString('base64') }));
  await installHealthChecks();
}

/** Runs the command with which docs/guides/gitops.md installs our health checks. Argo CD then uses them at once. */
export async function installHealthChecks(): Promise<void> {
  const page = await readFile(join(import.meta.dirname, '../../../docs/guides/gitops.md'), 'utf8');
  const [, line] = /^kubectl (patch configmap argocd-cm .+)$/m.exec(page) ?? [];
  if (line === undefined) throw new Error('docs/guides/gitops.md has no command that patches the ConfigMap argocd-cm');
  await adminKubectl(line.split(' '));
}

/** Starts the programs that do not run, and returns when they are ready. */
export async function startArgocd(): Promise<void> {
  for (const program of argocdPrograms) {
    if ((await findDaemon(daemon(program))) !== undefined) continue;
    // The cache may have been emptied since the add-on was installed.
    await ensureBuilds([builds.argocd]);
    // Go's module cache keeps no file executable.
    await chmod(binaryPath(builds.argocd, 'git-verify-wrapper.sh'), 0o755);
    for (const name of ['tls', 'ssh', 'gpg', 'gnupg', 'plugins', 'tmp']) {
      await mkdir(join(directory, name), { recursive: true, mode: 0o700 });
    }
    await startDaemon(daemon(program), command(program), environment());
    await until(`${program} is ready`, async () => {
      if (await answers(ports[program])) return true;
      if ((await findDaemon(daemon(program))) !== undefined) return false;
      throw new Error(`${program} ended by itself:\n${await logTail(daemon(program))}`);
    });
  }
}

async function until(what: string, holds: () => Promise<boolean>): Promise<void> {
  const giveUp = performance.now() + COMPONENT_TIMEOUT_MS;
  while (!(await holds())) {
    if (performance.now() > giveUp) throw new Error(`not so after ${COMPONENT_TIMEOUT_MS / 1000} s: ${what}`);
    await pause(100);
  }
}

function answers(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, host);
    const end = (is: boolean) => () => {
      socket.destroy();
      resolve(is);
    };
    socket.once('connect', end(true));
    socket.once('error', end(false));
  });
}
