/**
 * Runs etcd and kube-apiserver on loopback, for rules that only a real API server can check. All requests are
 * authorized, no controllers run, and the data is deleted at the end.
 */

import { type ChildProcess, spawn } from 'node:child_process';
import { generateKeyPairSync, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createWriteStream, rmSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request as httpsRequest } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { binaryPath, ensureBuilds, ensureEtcd, kubernetesBuild } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { requestedKubernetes, versions } from '../../../scripts/lib/versions.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { startTimeout } from '../../tools/timeout.ts';
import type { Definition } from './definitions.ts';

const START_DEADLINE_MS = 60_000;
const REQUEST_DEADLINE_MS = 20_000;
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** A response whose body is an API object or a Status. */
export interface ApiResponse {
  /** HTTP status code. */
  code: number;
  // biome-ignore lint/suspicious/noExplicitAny: tests read any field of a response and fail if it is missing
  body: any;
  /** What kubectl would print after `Warning:`. */
  warnings: string;
}

export interface ApiServer extends AsyncDisposable {
  /**
   * Sends a request, impersonating the user `as`. Error responses are returned rather than thrown. A PATCH is a JSON
   * merge patch.
   */
  request(method: string, path: string, body?: unknown, as?: string): Promise<ApiResponse>;
  /** Server-side applies an object as this field manager, forcing conflicts. */
  apply(path: string, manager: string, object: object, as?: string): Promise<ApiResponse>;
  /** Path of another Kubernetes binary of the same version as this server. */
  binary(name: string): string;
  /** Path of a kubeconfig, for processes that a test starts itself. */
  kubeconfig: string;
  /** Client URL of the server's etcd. */
  etcdURL: string;
  /** Runs the kubectl of the same version against the server and returns its standard output. */
  kubectl(...args: string[]): Promise<string>;
  /**
   * Creates CustomResourceDefinitions and waits until all are Established. Throws the server's message if it rejects
   * one.
   */
  define(...definitions: Definition[]): Promise<void>;
  /**
   * Waits until OpenAPI serves the schemas of a path such as `/apis/GROUP/VERSION`, which happens shortly after
   * Established.
   */
  published(path: string): Promise<void>;
}

const start = (directory: string, name: string, binary: string, args: string[]): ChildProcess => {
  const child = spawn(binary, args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const log = createWriteStream(join(directory, `${name}.log`));
  child.stdout.pipe(log, { end: false });
  child.stderr.pipe(log, { end: false });
  return child;
};

let shared: ApiServer | undefined;

/**
 * Makes `startApiServer` return one shared server from now on, because starting one takes longer than most test files.
 */
export const shareApiServer = async (version?: string): Promise<ApiServer> => {
  shared = await startDedicatedServer(version);
  return shared;
};

/**
 * Returns a server for one test file. A shared server keeps running afterwards and still holds the file's objects.
 *
 * @param version defaults to `ETCD_OPERATOR_KUBERNETES` or, if that is unset, the newest tested version
 */
export const startApiServer = async (version?: string): Promise<ApiServer> =>
  shared === undefined || version !== undefined
    ? startDedicatedServer(version)
    : { ...shared, [Symbol.asyncDispose]: async () => {} };

/**
 * Starts both processes and waits until the API server is ready. If a process exits, the error includes the tail of its
 * log.
 *
 * @param flags additional flags for kube-apiserver
 * @param etcdServers the URLs of another etcd to store the data in
 */
export const startDedicatedServer = async (
  version: string = requestedKubernetes() ?? versions.kubernetes,
  flags: readonly string[] = ['--authorization-mode=AlwaysAllow'],
  etcdServers?: string,
): Promise<ApiServer> => {
  const etcdBinary = await ensureEtcd(versions.etcd);
  const build = kubernetesBuild(version);
  await ensureBuilds([build]);
  const directory = await mkdtemp(join(tmpdir(), 'etcd-operator-schema-'));
  const [client = 0, peer = 0, secure = 0] = await freePorts(3);
  const children: ChildProcess[] = [];

  const stop = async (): Promise<void> => {
    for (const child of children) {
      if (child.exitCode !== null || child.signalCode !== null) continue;
      const exited = once(child, 'exit');
      // kube-apiserver takes a minute to exit after SIGTERM, and its data is not needed.
      child.kill('SIGKILL');
      await exited;
    }
    process.off('exit', abandon);
    for (const signal of SIGNALS) process.off(signal, interrupted);
    agent.destroy();
    await rm(directory, { recursive: true, force: true });
  };
  const abandon = (): void => {
    for (const child of children) child.kill('SIGKILL');
    rmSync(directory, { recursive: true, force: true });
  };
  // Otherwise both processes would outlive an interrupted test.
  const interrupted = (): never => process.exit(1);
  for (const signal of SIGNALS) process.on(signal, interrupted);
  process.on('exit', abandon);
  let agent = new Agent({ keepAlive: true });

  try {
    const certificates = join(directory, 'certificates');
    await mkdir(certificates);
    const key = join(directory, 'service-accounts.pem');
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    await writeFile(key, privateKey.export({ type: 'sec1', format: 'pem' }));

    // With --authorization-mode=AlwaysAllow the server rejects anonymous requests, so a token is required.
    const tokens = join(directory, 'tokens.csv');
    const token = randomUUID();
    await writeFile(tokens, `${token},admin,admin,system:masters\n`, { mode: 0o600 });

    children.push(
      start(directory, 'etcd', etcdBinary, [
        `--data-dir=${join(directory, 'etcd')}`,
        '--unsafe-no-fsync',
        `--listen-client-urls=http://127.0.0.1:${client}`,
        `--advertise-client-urls=http://127.0.0.1:${client}`,
        `--listen-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-advertise-peer-urls=http://127.0.0.1:${peer}`,
        `--initial-cluster=default=http://127.0.0.1:${peer}`,
      ]),
      start(directory, 'kube-apiserver', binaryPath(build, 'kube-apiserver'), [
        `--etcd-servers=${etcdServers ?? `http://127.0.0.1:${client}`}`,
        '--bind-address=127.0.0.1',
        // Otherwise the server takes its address from the default route, and exits on a machine that is offline.
        '--advertise-address=127.0.0.1',
        '--endpoint-reconciler-type=none',
        `--secure-port=${secure}`,
        `--cert-dir=${certificates}`,
        ...flags,
        `--token-auth-file=${tokens}`,
        '--disable-admission-plugins=ServiceAccount',
        '--service-cluster-ip-range=10.96.0.0/16',
        '--service-account-issuer=https://127.0.0.1',
        `--service-account-key-file=${key}`,
        `--service-account-signing-key-file=${key}`,
      ]),
    );

    const authorization = `Bearer ${token}`;
    const send = (
      method: string,
      path: string,
      body?: unknown,
      patch = 'merge-patch+json',
      as?: string,
    ): Promise<ApiResponse> =>
      new Promise((resolve, reject) => {
        const text = body === undefined ? undefined : JSON.stringify(body);
        const type = method === 'PATCH' ? `application/${patch}` : 'application/json';
        const outgoing = httpsRequest(
          {
            agent,
            host: '127.0.0.1',
            port: secure,
            method,
            path,
            headers: {
              authorization,
              ...omitUndefined({ 'impersonate-user': as }),
              ...(text === undefined ? {} : { 'content-type': type, 'content-length': Buffer.byteLength(text) }),
            },
            signal: AbortSignal.timeout(REQUEST_DEADLINE_MS),
          },
          (incoming) => {
            const chunks: Buffer[] = [];
            incoming.on('data', (chunk: Buffer) => chunks.push(chunk));
            incoming.on('error', reject);
            incoming.on('end', () => {
              const response = Buffer.concat(chunks).toString();
              const json = incoming.headers['content-type']?.includes('json') ?? false;
              const body = json ? JSON.parse(response) : response;
              resolve({ code: incoming.statusCode ?? 0, body, warnings: String(incoming.headers.warning ?? '') });
            });
          },
        );
        outgoing.on('error', reject);
        outgoing.end(text);
      });

    const hasExpired = startTimeout(START_DEADLINE_MS);
    const certificate = join(certificates, 'apiserver.crt');
    for (let ready = false; !ready;) {
      const late = hasExpired();
      for (const [index, name] of ['etcd', 'kube-apiserver'].entries()) {
        const child = children[index];
        const exited = child !== undefined && (child.exitCode !== null || child.signalCode !== null);
        if (!exited && !(late && name === 'kube-apiserver')) continue;
        const log = (await readFile(join(directory, `${name}.log`), 'utf8')).trimEnd().split('\n').slice(-8).join('\n');
        throw new Error(`${name} ${exited ? 'exited' : 'did not become ready'}:\n${log}`);
      }
      const ca = await readFile(certificate, 'utf8').catch(() => undefined);
      if (ca !== undefined && ca !== '') {
        agent.destroy();
        agent = new Agent({ keepAlive: true, ca });
        ready = await send('GET', '/readyz').then(
          (response) => response.code === 200,
          () => false,
        );
      }
      if (!ready) await pause(50);
    }

    const kubeconfig = join(directory, 'kubeconfig');
    await writeFile(
      kubeconfig,
      JSON.stringify({
        apiVersion: 'v1',
        kind: 'Config',
        clusters: [
          { name: 'schema', cluster: { server: `https://127.0.0.1:${secure}`, 'certificate-authority': certificate } },
        ],
        users: [{ name: 'admin', user: { token } }],
        contexts: [{ name: 'schema', context: { cluster: 'schema', user: 'admin' } }],
        'current-context': 'schema',
      }),
    );

    /** Watches a CustomResourceDefinition until it is Established. */
    const established = async (name: string): Promise<void> => {
      const outgoing = httpsRequest({
        agent,
        host: '127.0.0.1',
        port: secure,
        path: `/apis/apiextensions.k8s.io/v1/customresourcedefinitions?watch=true&fieldSelector=metadata.name%3D${name}`,
        headers: { authorization },
        signal: AbortSignal.timeout(REQUEST_DEADLINE_MS),
      }).end();
      let last = 'no condition yet';
      try {
        const [incoming] = (await once(outgoing, 'response')) as [IncomingMessage];
        let rest = '';
        for await (const chunk of incoming) {
          const lines = (rest + String(chunk)).split('\n');
          rest = lines.pop() ?? '';
          for (const line of lines) {
            const conditions: { type: string; status: string; message: string }[] =
              JSON.parse(line).object?.status?.conditions ?? [];
            if (conditions.some((found) => found.type === 'Established' && found.status === 'True')) return;
            last = conditions.map((found) => `${found.type}=${found.status} ${found.message}`).join('; ') || last;
          }
        }
        throw new Error('the watch ended');
      } catch (error) {
        throw new Error(`${name} is not Established: ${last}`, { cause: error });
      } finally {
        outgoing.destroy();
      }
    };

    return {
      kubeconfig,
      etcdURL: `http://127.0.0.1:${client}`,
      binary: (name) => binaryPath(build, name),
      request: (method, path, body, as) => send(method, path, body, undefined, as),
      apply: (path, manager, object, as) =>
        send('PATCH', `${path}?fieldManager=${manager}&force=true`, object, 'apply-patch+yaml', as),
      kubectl: (...args) =>
        run([binaryPath(build, 'kubectl'), `--kubeconfig=${kubeconfig}`, `--cache-dir=${directory}/cache`, ...args]),
      define: async (...definitions) => {
        const create = async (definition: Definition): Promise<void> => {
          const path = '/apis/apiextensions.k8s.io/v1/customresourcedefinitions?fieldValidation=Strict';
          const { code, body } = await send('POST', path, definition);
          // Another file that shares the server may already have created the definition.
          if (code !== 201 && body?.reason !== 'AlreadyExists')
            throw new Error(`${definition.metadata.name}: ${body?.message ?? body}`);
          await established(definition.metadata.name);
        };
        await Promise.all(definitions.map(create));
      },
      published: async (path) => {
        const hasExpired = startTimeout(REQUEST_DEADLINE_MS);
        while ((await send('GET', `/openapi/v3${path}`)).code !== 200) {
          if (hasExpired()) throw new Error(`${path} is not in OpenAPI`);
          await pause(50);
        }
      },
      [Symbol.asyncDispose]: stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
};
