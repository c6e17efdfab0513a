/** Discovers the API server's address and credentials. */
import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent } from 'node:http';
import { type AgentOptions, Agent as HttpsAgent } from 'node:https';
import { isIPv6 } from 'node:net';
import path from 'node:path';
import type { Clock } from '../../ports/clock.ts';
import { KubeError } from '../../ports/kube.ts';
import { systemClock } from '../system-clock.ts';
import { createSharedConnections, type SharedConnections } from './shared-connections.ts';

export type KubeCredentials = {
  /** Headers for authorization and impersonation. */
  readonly headers: Readonly<Record<string, string>>;
  /** The same instance until the certificates change. */
  readonly agent: HttpAgent;
  /** HTTP/2 connections shared by many small watches. Undefined without TLS or with a proxy. */
  readonly shared?: SharedConnections | undefined;
};

export type KubeAccess = {
  readonly server: URL;
  /** The namespace of this process's Pod, or of the kubeconfig context. */
  readonly namespace: string | undefined;
  credentials(): Promise<KubeCredentials>;
  /** Call after the server has rejected the credentials, so that they are reloaded before the next request. */
  expire(): void;
  /** Closes idle connections. A connection in use closes after its request. */
  close(): void;
};

/** The most recently loaded TLS and authentication settings. */
type Identity = {
  headers: Record<string, string>;
  tls: Pick<AgentOptions, 'ca' | 'cert' | 'key' | 'pfx' | 'passphrase' | 'rejectUnauthorized' | 'servername'>;
  /** An agent that connects through the kubeconfig's proxy, if there is one. */
  agent?: HttpAgent | undefined;
};

/**
 * How long credentials are cached, as in client-go. The kubelet rotates a Pod's token at 80% of its one-hour lifetime,
 * so a token that was read a minute ago is still valid.
 */
const IDENTITY_TTL_MS = 60_000;
const IDENTITY_DEADLINE_MS = 10_000;

/**
 * kube-apiserver closes idle HTTP/1 connections after 90 s, so close them first. A request on a connection that the
 * server is closing fails with ECONNRESET, leaving the outcome of a write unknown.
 */
const IDLE_SOCKET_MS = 60_000;

const KEEP_ALIVE: AgentOptions = {
  keepAlive: true,
  // TCP keepalive, because common load balancers drop idle connections after 60 s.
  keepAliveMsecs: 30_000,
  timeout: IDLE_SOCKET_MS,
  // Prefer the most recently used connection, so that extra ones opened during a burst become idle and are closed.
  scheduling: 'lifo',
};

/** Like client-go, trust every certificate in the CA bundle, including an intermediate CA without its root. */
const TRUST = { allowPartialTrustChain: true } as const;

const closeIdle = (agent: HttpAgent | undefined): void => {
  // agent.destroy() would also terminate running watches.
  for (const sockets of Object.values(agent?.freeSockets ?? {})) for (const socket of sockets ?? []) socket.destroy();
};

const fingerprint = (tls: Identity['tls']): string => {
  const hash = createHash('sha256');
  for (const part of [tls.ca, tls.cert, tls.key, tls.pfx]) {
    hash.update(part === undefined ? '-' : `${String(part).length}:${String(part)}`);
  }
  return hash.update(`${tls.rejectUnauthorized}:${tls.servername}`).digest('hex');
};

/** Reloads the credentials periodically, and creates a new agent only if a CA or client certificate has changed. */
const createRenewingAccess = (
  server: URL,
  namespace: string | undefined,
  read: () => Promise<Identity>,
  clock: Clock,
): KubeAccess => {
  let current: Promise<KubeCredentials> | undefined;
  let readAt = 0;
  let agent: HttpAgent | undefined;
  let shared: SharedConnections | undefined;
  let certificates = '';

  const renew = async (): Promise<KubeCredentials> => {
    const identity = await read();
    if (identity.agent !== undefined) return { headers: identity.headers, agent: identity.agent };
    const observed = fingerprint(identity.tls);
    if (agent === undefined || observed !== certificates) {
      closeIdle(agent);
      certificates = observed;
      agent =
        server.protocol === 'https:'
          ? new HttpsAgent({ ...KEEP_ALIVE, ...TRUST, ...identity.tls })
          : new HttpAgent({ ...KEEP_ALIVE });
      shared =
        server.protocol === 'https:' ? createSharedConnections(server, { ...TRUST, ...identity.tls }) : undefined;
    }
    return { headers: identity.headers, agent, shared };
  };

  /** Adds a deadline, because a credential plugin or identity provider may hang. */
  const withDeadline = (work: Promise<KubeCredentials>): Promise<KubeCredentials> =>
    new Promise((resolve, reject) => {
      const cancel = clock.after(IDENTITY_DEADLINE_MS, () =>
        reject(new KubeError('Timeout', `credentials: Timeout: not loaded within ${IDENTITY_DEADLINE_MS} ms`)),
      );
      work.then(resolve, reject).finally(cancel);
    });

  return {
    server,
    namespace,
    credentials: () => {
      if (current === undefined || clock.elapsed() - readAt > IDENTITY_TTL_MS) {
        readAt = clock.elapsed();
        const attempt = withDeadline(renew());
        current = attempt;
        attempt.catch(() => {
          if (current === attempt) current = undefined;
        });
      }
      return current;
    },
    expire: () => {
      current = undefined;
    },
    close: () => closeIdle(agent),
  };
};

/** Access without TLS or credentials, for `kubectl proxy` and fakes. */
export const plainAccess = (server: string, clock: Clock = systemClock): KubeAccess =>
  createRenewingAccess(new URL(server), undefined, async () => ({ headers: {}, tls: {} }), clock);

const SERVICE_ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * In-cluster access with the Pod's service account. client-node supports this too, but the controller needs nothing
 * else from it in production and so avoids loading it.
 */
export const podAccess = async (
  env: NodeJS.ProcessEnv = process.env,
  directory = SERVICE_ACCOUNT,
  clock: Clock = systemClock,
): Promise<KubeAccess> => {
  const host = env.KUBERNETES_SERVICE_HOST ?? '';
  const port = env.KUBERNETES_SERVICE_PORT ?? '443';
  const server = new URL(`https://${isIPv6(host) ? `[${host}]` : host}:${port}`);
  const namespace = (await readFile(path.join(directory, 'namespace'), 'utf8')).trim();
  const read = async (): Promise<Identity> => {
    const [token, ca] = await Promise.all([
      readFile(path.join(directory, 'token'), 'utf8'),
      readFile(path.join(directory, 'ca.crt'), 'utf8'),
    ]);
    return { headers: { authorization: `Bearer ${token.trim()}` }, tls: { ca } };
  };
  return createRenewingAccess(server, namespace, read, clock);
};

/**
 * Access through a kubeconfig, with everything that kubectl supports: certificates, tokens, exec plugins, OIDC and
 * proxies.
 */
export const kubeconfigAccess = async (
  options: { file?: string | undefined; context?: string | undefined } = {},
  clock: Clock = systemClock,
): Promise<KubeAccess> => {
  // Import only the kubeconfig module, because the package index loads the models of every API.
  const { KubeConfig } = await import('@kubernetes/client-node/dist/config.js');
  const config = new KubeConfig();
  if (options.file === undefined) config.loadFromDefault();
  else config.loadFromFile(options.file);
  if (options.context !== undefined) config.setCurrentContext(options.context);
  const cluster = config.getCurrentCluster();
  if (cluster === null) {
    const where = options.file ?? process.env.KUBECONFIG ?? '~/.kube/config';
    throw new Error(
      `kubeconfig ${where}: context "${config.getCurrentContext()}" has no cluster; select another with kubectl config use-context`,
    );
  }
  const read = async (): Promise<Identity> => {
    const found: Parameters<typeof config.applyToHTTPSOptions>[0] = {};
    await config.applyToHTTPSOptions(found);
    const headers: Record<string, string> = {};
    for (const [name, value] of Object.entries(found.headers ?? {})) headers[name.toLowerCase()] = String(value);
    if (typeof found.auth === 'string') {
      headers.authorization = `Basic ${Buffer.from(found.auth).toString('base64')}`;
    }
    const tls: Identity['tls'] = {};
    for (const key of ['ca', 'cert', 'key', 'pfx', 'passphrase', 'rejectUnauthorized', 'servername'] as const) {
      if (found[key] !== undefined) Object.assign(tls, { [key]: found[key] });
    }
    // client-node's agent has no keep-alive, so use it only when its proxy support is needed.
    const agent = cluster.proxyUrl !== undefined && found.agent instanceof HttpAgent ? found.agent : undefined;
    // client-node forwards only a fixed set of TLS options to its agent.
    if (agent !== undefined && 'options' in agent)
      Object.assign(agent, { options: { ...(agent.options as AgentOptions), ...TRUST } });
    return { headers, tls, agent };
  };
  return createRenewingAccess(
    new URL(cluster.server),
    config.getContextObject(config.getCurrentContext())?.namespace,
    read,
    clock,
  );
};

/** Uses `KUBECONFIG` if it is set, otherwise the Pod's service account, otherwise kubectl's default file. */
export const kubeAccess = async (env: NodeJS.ProcessEnv = process.env): Promise<KubeAccess> =>
  (env.KUBECONFIG ?? '') === '' && (env.KUBERNETES_SERVICE_HOST ?? '') !== ''
    ? await podAccess(env)
    : await kubeconfigAccess();
