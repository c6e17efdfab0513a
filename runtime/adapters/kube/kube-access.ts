/** Gets the API server's address and credentials from client-node's `KubeConfig`, and keeps them current. */
import { createHash } from 'node:crypto';
import { Agent as HttpAgent } from 'node:http';
import { type AgentOptions, Agent as HttpsAgent } from 'node:https';
import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Clock } from '../../ports/clock.ts';
import { KubeError } from '../../ports/kube.ts';
import { serverNameOptions } from '../server-name.ts';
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
          ? new HttpsAgent({ ...KEEP_ALIVE, ...TRUST, ...identity.tls, ...serverNameOptions(identity.tls.servername) })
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

/** Loaded on demand, and without the package's index, which imports the models of every API. */
const loadKubeConfig = async (): Promise<typeof KubeConfig> =>
  (await import('@kubernetes/client-node/dist/config.js')).KubeConfig;

const readIdentity = async (config: KubeConfig): Promise<Identity> => {
  const found: Parameters<KubeConfig['applyToHTTPSOptions']>[0] = {};
  await config.applyToHTTPSOptions(found);
  const headers: Record<string, string> = {};
  // client-node keeps the newline at the end of a token file, which is not valid in a header.
  for (const [name, value] of Object.entries(found.headers ?? {})) headers[name.toLowerCase()] = String(value).trim();
  if (typeof found.auth === 'string') headers.authorization = `Basic ${Buffer.from(found.auth).toString('base64')}`;
  const tls: Identity['tls'] = {};
  for (const key of ['ca', 'cert', 'key', 'pfx', 'passphrase', 'rejectUnauthorized', 'servername'] as const) {
    if (found[key] !== undefined) Object.assign(tls, { [key]: found[key] });
  }
  // client-node's agent has no keep-alive, so use it only when its proxy support is needed.
  const hasProxy = config.getCurrentCluster()?.proxyUrl !== undefined;
  const agent = hasProxy && found.agent instanceof HttpAgent ? found.agent : undefined;
  // client-node forwards only a fixed set of TLS options to its agent.
  if (agent !== undefined && 'options' in agent)
    Object.assign(agent, {
      options: { ...(agent.options as AgentOptions), ...TRUST, ...serverNameOptions(tls.servername) },
    });
  return { headers, tls, agent };
};

/**
 * Access to the current context of a `KubeConfig`.
 * @param load is called again whenever the credentials are renewed
 * @param source names the configuration in errors
 */
const accessThrough = (load: () => KubeConfig, source: string, clock: Clock): KubeAccess => {
  const config = load();
  const cluster = config.getCurrentCluster();
  const context = config.getCurrentContext();
  if (cluster === null) {
    throw new Error(`${source}: context "${context}" has no cluster; select another with kubectl config use-context`);
  }
  const namespace = config.getContextObject(context)?.namespace?.trim();
  return createRenewingAccess(new URL(cluster.server), namespace, () => readIdentity(load()), clock);
};

/**
 * In-cluster access with the Pod's service account, to the server in `KUBERNETES_SERVICE_HOST` and `_PORT`.
 * @param root the directory that contains `var/run/secrets`
 */
export const podAccess = async (root = '', clock: Clock = systemClock): Promise<KubeAccess> => {
  const Config = await loadKubeConfig();
  const pod = new Config();
  pod.loadFromCluster(root);
  const { users, contexts, currentContext } = pod;
  if (contexts[0]?.namespace === undefined) {
    throw new Error("the Pod's service account is not mounted; set automountServiceAccountToken: true, or KUBECONFIG");
  }
  // client-node guesses plain HTTP for the ports 80, 8080 and 8001. Like client-go, always use TLS.
  const clusters = pod.clusters.map((cluster) => ({ ...cluster, server: cluster.server.replace(/^http:/, 'https:') }));
  // Each renewal needs a new KubeConfig, because one keeps its token for a minute even after the server rejected it.
  const load = (): KubeConfig => {
    const config = new Config();
    config.loadFromOptions({ clusters, users, contexts, currentContext });
    return config;
  };
  return accessThrough(load, "the Pod's service account", clock);
};

/**
 * Access through a kubeconfig, with everything that kubectl supports: certificates, tokens, exec plugins, OIDC and
 * proxies.
 */
export const kubeconfigAccess = async (
  options: { file?: string | undefined; context?: string | undefined } = {},
  clock: Clock = systemClock,
): Promise<KubeAccess> => {
  const config = new (await loadKubeConfig())();
  if (options.file === undefined) config.loadFromDefault();
  else config.loadFromFile(options.file);
  if (options.context !== undefined) config.setCurrentContext(options.context);
  // One KubeConfig serves all renewals, because it holds the tokens of exec plugins and OIDC until they expire.
  return accessThrough(() => config, `kubeconfig ${options.file ?? process.env.KUBECONFIG ?? '~/.kube/config'}`, clock);
};

/** Uses `KUBECONFIG` if it is set, otherwise the Pod's service account, otherwise kubectl's default file. */
export const kubeAccess = (): Promise<KubeAccess> =>
  (process.env.KUBECONFIG ?? '') === '' && (process.env.KUBERNETES_SERVICE_HOST ?? '') !== ''
    ? podAccess()
    : kubeconfigAccess();
