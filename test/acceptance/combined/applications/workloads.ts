/**
 * Patroni, kube-apiserver and etcdctl as Deployments. The local cluster cannot pull their images, so the programs are
 * mounted from the host into a busybox container. Everything about etcd comes from the guide and the user's Secret.
 */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { existsSync, globSync } from 'node:fs';
import { request } from 'node:https';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { stringify } from 'yaml';
import type { KubeObject } from '../../../../runtime/ports/kube.ts';
import { binaryPath, ensureBuilds, etcdBuild, kubernetesBuild } from '../../../../scripts/lib/builds.ts';
import { cacheDirectory } from '../../../../scripts/lib/cache.ts';
import { run } from '../../../../scripts/lib/command.ts';
import { toStderr } from '../../../../scripts/lib/progress.ts';
import { versions } from '../../../../scripts/lib/versions.ts';
import type { TestNamespace } from '../../../e2e/support/namespace.ts';
import { ensureProgram } from '../../../tools/cluster/debian.ts';
import { busyboxImage } from '../../../tools/cluster/images.ts';
import { readSettings } from './recipes.ts';

const PATRONI_VERSION = '4.1.5';
const API_TOKEN = 'test';
const NOBODY = 65_534;

type Workload = {
  readonly name: string;
  /** The Secret of the EtcdUser. */
  readonly secretName: string;
  readonly container: object;
  /** Host paths by their path in the container. */
  readonly hostPaths: Readonly<Record<string, string>>;
  /** The files in /config. */
  readonly config?: Readonly<Record<string, string>>;
};

export const waitForRollout = (ns: TestNamespace, name: string): Promise<string> =>
  ns.kubectl(['rollout', 'status', `deployment/${name}`, '--timeout=110s']);

const toObjects = (workload: Workload): KubeObject[] => {
  const { name, secretName, container, hostPaths, config = {} } = workload;
  const mounts = Object.entries({
    '/etc/etcd': { secret: { secretName } },
    '/config': { configMap: { name } },
    '/tmp': { emptyDir: {} },
    ...Object.fromEntries(Object.entries(hostPaths).map(([target, path]) => [target, { hostPath: { path } }])),
  });
  const volumeMounts = mounts.map(([mountPath], index) => ({
    name: `v${index}`,
    mountPath,
    readOnly: mountPath !== '/tmp',
  }));
  const spec = {
    securityContext: { runAsUser: NOBODY, runAsGroup: NOBODY },
    automountServiceAccountToken: false,
    terminationGracePeriodSeconds: 2,
    containers: [{ name, image: busyboxImage, volumeMounts, ...container }],
    volumes: mounts.map(([, source], index) => ({ name: `v${index}`, ...source })),
  };
  const labels = { app: name };
  const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: config };
  const deployment = {
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
  };
  return [configMap, deployment];
};

const deploy = async (ns: TestNamespace, workload: Workload): Promise<void> => {
  await ns.apply(...toObjects(workload));
  await waitForRollout(ns, workload.name);
};

/** Returns the directory of PostgreSQL's programs, in whichever version this distribution has. */
const installPostgres = async (): Promise<string> => {
  const find = (): string | undefined => globSync('/usr/lib/postgresql/*/bin/postgres')[0];
  await ensureProgram(find() ?? 'postgres', 'postgresql', toStderr);
  return dirname(find() ?? assert.fail('the package postgresql has no server'));
};

/** Uses Debian's Python, because that is the one that the container gets with /usr. */
const installPatroni = async (): Promise<string> => {
  await ensureProgram('/usr/share/python-wheels', 'python3-venv', toStderr);
  const directory = join(cacheDirectory(), `patroni-${PATRONI_VERSION}`);
  if (!existsSync(join(directory, 'bin/patroni'))) {
    await run(['/usr/bin/python3', '-m', 'venv', directory]);
    await run([join(directory, 'bin/pip'), 'install', `patroni[etcd3,psycopg3]==${PATRONI_VERSION}`]);
  }
  return directory;
};

/** `failsafe_mode` is off, so PostgreSQL stops accepting writes if Patroni cannot renew its leader key. */
export const deployPatroni = async (ns: TestNamespace): Promise<void> => {
  const [container, settings] = await readSettings('Patroni');
  const config = {
    scope: 'main',
    name: 'main-0',
    restapi: { listen: '0.0.0.0:8008', connect_address: 'main-0:8008' },
    bootstrap: { dcs: { ttl: 30 }, initdb: ['no-sync'] },
    postgresql: {
      listen: '127.0.0.1:5432',
      connect_address: 'main-0:5432',
      bin_dir: await installPostgres(),
      data_dir: '/tmp/data',
      pgpass: '/tmp/pgpass',
      parameters: { unix_socket_directories: '/tmp' },
      authentication: { superuser: { username: 'postgres' }, replication: { username: 'replicator' } },
    },
    ...settings,
  };
  await deploy(ns, {
    name: 'patroni',
    secretName: 'patroni-etcd',
    container: {
      ...container,
      command: ['/patroni/bin/python3', '-m', 'patroni', '/config/patroni.yml'],
      readinessProbe: { httpGet: { path: '/primary', port: 8008 }, periodSeconds: 2 },
    },
    hostPaths: {
      '/patroni': await installPatroni(),
      ...Object.fromEntries(['/usr', '/lib', '/lib64', '/etc/passwd'].map((path) => [path, path])),
    },
    config: { 'patroni.yml': stringify(config) },
  });
};

export const sql = async (ns: TestNamespace, statement: string): Promise<string> => {
  const psql = [`${await installPostgres()}/psql`, '--host=/tmp', '--username=postgres', '-Atc', statement];
  return (await ns.kubectl(['exec', 'deployment/patroni', '--', ...psql])).trim();
};

const API_SERVER = 'kube-apiserver';

const apiServer = async (name = API_SERVER): Promise<Workload> => {
  const build = kubernetesBuild(versions.kubernetes);
  await ensureBuilds([build]);
  const secretName = `${name}-etcd`;
  const [inGuide] = await readSettings('kube-apiserver');
  const container: object = JSON.parse(JSON.stringify(inGuide).replaceAll(`${API_SERVER}-etcd`, secretName));
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    name,
    secretName,
    container: {
      ...container,
      command: [
        '/kube-apiserver',
        '--cert-dir=/tmp',
        '--authorization-mode=RBAC',
        '--token-auth-file=/config/tokens.csv',
        '--service-cluster-ip-range=10.97.0.0/24',
        '--service-account-issuer=https://localhost',
        '--service-account-key-file=/config/key.pem',
        '--service-account-signing-key-file=/config/key.pem',
      ],
      readinessProbe: { httpGet: { scheme: 'HTTPS', path: '/readyz', port: 6443 }, periodSeconds: 2 },
    },
    hostPaths: {
      '/kube-apiserver': binaryPath(build, 'kube-apiserver'),
      '/kubectl': binaryPath(build, 'kubectl'),
    },
    config: {
      'tokens.csv': `${API_TOKEN},admin,admin,system:masters\n`,
      'key.pem': privateKey.export({ type: 'sec1', format: 'pem' }).toString(),
    },
  };
};

export const apiServerObjects = async (): Promise<KubeObject[]> => toObjects(await apiServer());

export const deployApiServer = async (ns: TestNamespace, name?: string): Promise<void> =>
  deploy(ns, await apiServer(name));

/** Runs kubectl against the API server that `deployApiServer` started. */
export const guestKubectl = (ns: TestNamespace, ...args: readonly string[]): Promise<string> => {
  const login = ['--server=https://localhost:6443', '--insecure-skip-tls-verify', `--token=${API_TOKEN}`];
  const kubectl = ['/kubectl', ...login, '--cache-dir=/tmp/cache', '--request-timeout=10s'];
  return ns.kubectl(['exec', 'deployment/kube-apiserver', '--', ...kubectl, ...args]);
};

/** Sends requests to that API server from this process, for tests that need the exact time of a response. */
export const connectToGuest = async (ns: TestNamespace, name = API_SERVER) => {
  const host = await ns.kubectl(['get', 'pod', '-l', `app=${name}`, '-o', 'jsonpath={.items[0].status.podIP}']);
  const headers = { authorization: `Bearer ${API_TOKEN}`, 'content-type': 'application/json' };
  return async (method: string, path: string, body?: object) => {
    const options = { host, port: 6443, method, path, headers, rejectUnauthorized: false };
    const sent = request({ ...options, signal: AbortSignal.timeout(10_000) }).end(JSON.stringify(body));
    const [response] = await once(sent, 'response');
    const content = await text(response);
    if (response.statusCode >= 300) throw new Error(content);
    return JSON.parse(content);
  };
};

const ETCDCTL_WITH_SECRET = `cd /etc/etcd
if [ -s password ]; then export ETCDCTL_USER="$(cat username)" ETCDCTL_PASSWORD="$(cat password)"; fi
exec /etcdctl --endpoints="$(cat endpoints)" --cacert=ca.crt --cert=tls.crt --key=tls.key "$@"`;

export type Etcdctl = (...args: readonly string[]) => Promise<string>;

export const deployEtcdctl = async (ns: TestNamespace, secretName: string): Promise<Etcdctl> => {
  const build = etcdBuild(versions.etcd);
  await ensureBuilds([build]);
  await deploy(ns, {
    name: 'etcdctl',
    secretName,
    container: { command: ['sleep', '86400'] },
    hostPaths: { '/etcdctl': binaryPath(build, 'etcdctl') },
  });
  return (...args) => ns.kubectl(['exec', 'deployment/etcdctl', '--', 'sh', '-c', ETCDCTL_WITH_SECRET, 'sh', ...args]);
};
