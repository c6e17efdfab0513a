/** Connects to the API server that kubectl would use. */
import { Agent as HttpAgent } from 'node:http';
import { type AgentOptions, Agent as HttpsAgent, type RequestOptions } from 'node:https';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import type { User } from '@kubernetes/client-node/dist/config_types.js';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { KubeAccess, KubeCredentials } from '../../runtime/adapters/kube/kube-access.ts';
import { serverNameOptions } from '../../runtime/adapters/server-name.ts';
import { readTextFile } from '../files/read.ts';
import { runCredentialPlugin } from './exec-plugin.ts';
import { type AccessFlags, createKubeConfig, KubeconfigError, type Login, loadLogin } from './kubeconfig.ts';
import { selectProxy } from './proxy.ts';

/** The user, with the credentials from its token file, credential plugin or auth-provider filled in. */
const authenticate = async (login: Login, canPrompt: boolean): Promise<User> => {
  const { exec, authProvider, tokenFile, ...user } = login.user;
  const issued = exec ? await runCredentialPlugin(login, canPrompt) : {};
  const inFile = tokenFile && (await readTextFile(tokenFile)).text.trim();
  // client-node would renew an OIDC token without saving the new refresh token, which would log kubectl out.
  return { ...user, ...issued, token: inFile || user.token || issued.token || authProvider?.config?.['id-token'] };
};

/** A few concurrent requests are faster than sequential ones, but each additional connection costs a TLS handshake. */
const POOL = { keepAlive: true, maxSockets: 3 } as const;

const loadCredentials = async (login: Login, env: NodeJS.ProcessEnv, canPrompt: boolean): Promise<KubeCredentials> => {
  const server = new URL(login.cluster.server);
  const isTls = server.protocol === 'https:';
  const proxy = selectProxy(server, login.cluster.proxyUrl || undefined, env);
  const isSocks = proxy?.protocol.startsWith('socks') === true;
  const config = await createKubeConfig();
  config.loadFromClusterAndUser(
    {
      ...login.cluster,
      // client-node allows a server without TLS, such as `kubectl proxy`, only with this setting.
      skipTLSVerify: login.cluster.skipTLSVerify || !isTls,
      // With socks5h, the proxy resolves the server's name, which it may be the only one to know.
      proxyUrl: isSocks ? proxy.href.replace(/^socks5:/, 'socks5h:') : '',
    },
    // Like kubectl, never send credentials in plaintext, where a proxy could read them.
    isTls ? await authenticate(login, canPrompt) : { name: '' },
  );
  const found: AgentOptions & Pick<RequestOptions, 'agent' | 'auth'> & { headers?: Record<string, string> } = {};
  await config.applyToHTTPSOptions(found).catch((error: NodeJS.ErrnoException) => {
    if (error.path === undefined) throw error;
    throw new KubeconfigError(`${error.path}, which your kubeconfig references, cannot be read (${error.code}).`);
  });
  const { agent: own, auth, headers, ...tls } = found;
  // kubectl trusts the system's CAs if the kubeconfig names none, and the kubeconfig's also for an HTTPS proxy.
  if (proxy?.protocol === 'https:' || (tls.ca === undefined && tls.rejectUnauthorized !== false))
    setDefaultCACertificates([...getCACertificates(), ...getCACertificates('system'), ...[tls.ca ?? []].flat()]);
  // kubectl also trusts an intermediate CA without its root.
  const options: AgentOptions = { ...POOL, ...tls, ...serverNameOptions(tls.servername), allowPartialTrustChain: true };
  const proxyEnv = proxy && { HTTPS_PROXY: proxy.href, HTTP_PROXY: proxy.href };
  return {
    headers: omitUndefined({
      authorization: headers?.Authorization ?? (auth ? `Basic ${Buffer.from(auth).toString('base64')}` : undefined),
      'impersonate-user': login.user.impersonateUser || undefined,
    }),
    // client-node's agents do not reuse connections, so only the one for SOCKS is used, which Node.js lacks.
    agent:
      isSocks && own instanceof HttpAgent
        ? Object.assign(own, POOL, { options })
        : new (isTls ? HttpsAgent : HttpAgent)({ ...options, proxyEnv }),
  };
};

export type Connected = {
  readonly access: KubeAccess;
  /** The namespace from the flag, or else from the context. */
  readonly namespace: string;
};

/** In a Pod, `root` is the directory that contains `var/run/secrets`. */
export const connect = async (
  flags: AccessFlags,
  env: NodeJS.ProcessEnv,
  canPrompt: boolean,
  root = '',
): Promise<Connected> => {
  const { cluster, user, namespace } = await loadLogin(flags, env, root);
  const login = { cluster, namespace, user: { ...user, ...omitUndefined({ impersonateUser: flags.as }) } };
  let current: Promise<KubeCredentials> | undefined;
  const access: KubeAccess = {
    server: new URL(cluster.server),
    namespace,
    credentials: () => {
      current ??= loadCredentials(login, env, canPrompt);
      return current;
    },
    expire: () => {
      current = undefined;
    },
    close: () => void current?.then(({ agent }) => agent.destroy()).catch(() => {}),
  };
  // Load the credentials now, so that a bad certificate file or a failed login produces a single error.
  await access.credentials();
  return { access, namespace };
};
