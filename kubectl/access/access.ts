/** Connects to the API server that kubectl would use. */
import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { omitUndefined } from '../../api/omit-undefined.ts';
import type { KubeAccess, KubeCredentials } from '../../runtime/adapters/kube/kube-access.ts';
import { runCredentialPlugin } from './exec-plugin.ts';
import {
  type AccessFlags,
  type ConfigFile,
  KubeconfigError,
  type Login,
  type Pem,
  resolveLogin,
} from './kubeconfig.ts';

const isNotFound = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'ENOENT';

const parse = async (path: string, source: string): Promise<unknown> => {
  try {
    if (source.trimStart().startsWith('{')) return JSON.parse(source);
    return (await import('yaml')).parse(source);
  } catch {
    // The parser's error would quote the line, which may contain a token.
    throw new KubeconfigError(`${path} is not valid YAML.`);
  }
};

const read = async (path: string): Promise<ConfigFile | undefined> => {
  try {
    const full = resolve(path);
    return { path, directory: dirname(full), content: await parse(path, await readFile(full, 'utf8')) };
  } catch (error) {
    if (isNotFound(error)) return undefined;
    if (error instanceof KubeconfigError) throw error;
    throw new KubeconfigError(`${path} cannot be read: ${error instanceof Error ? error.message : String(error)}.`);
  }
};

/**
 * Reads the kubeconfigs that kubectl would read. Returns none in a Pod that has no kubeconfig. Files listed in
 * KUBECONFIG may be missing, but the one given with --kubeconfig must exist.
 */
export const readKubeconfigs = async (flag: string | undefined, env: NodeJS.ProcessEnv): Promise<ConfigFile[]> => {
  const named = (env.KUBECONFIG ?? '').split(delimiter).filter((path) => path !== '');
  const paths = flag !== undefined ? [flag] : named.length > 0 ? named : [join(homedir(), '.kube', 'config')];
  const found = (await Promise.all(paths.map(read))).filter((file) => file !== undefined);
  const isInPod = flag === undefined && named.length === 0 && (env.KUBERNETES_SERVICE_HOST ?? '') !== '';
  if (found.length > 0 || isInPod) return found;
  throw new KubeconfigError(
    `No kubeconfig found at ${paths.join(', ')}. Specify one with --kubeconfig or the KUBECONFIG variable.`,
  );
};

const readPem = async (pem: Pem | undefined): Promise<string | undefined> => {
  if (pem === undefined || 'pem' in pem) return pem?.pem;
  try {
    return await readFile(pem.file, 'utf8');
  } catch (error) {
    const why = isNotFound(error) ? 'does not exist' : 'cannot be read';
    throw new KubeconfigError(`${pem.file}, which your kubeconfig references, ${why}.`);
  }
};

/** A few concurrent requests are faster than sequential ones, but each additional connection costs a TLS handshake. */
const MAX_CONNECTIONS = 3;

const proxyEnvFor = ({ proxy }: Login, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv | undefined => {
  if (proxy === undefined) return env.HTTPS_PROXY || env.https_proxy ? env : undefined;
  if (/^https?:/.test(proxy)) return { HTTPS_PROXY: proxy, HTTP_PROXY: proxy };
  throw new KubeconfigError('The proxy-url in your kubeconfig is not supported. Use an http or https proxy.');
};

const loadCredentials = async (login: Login, env: NodeJS.ProcessEnv, canPrompt: boolean): Promise<KubeCredentials> => {
  const plugin = login.exec === undefined ? {} : await runCredentialPlugin(login.exec, canPrompt);
  const inFile = login.tokenFile === undefined ? undefined : await readPem({ file: login.tokenFile });
  const token = inFile?.trim() ?? login.token ?? plugin.token;
  const authorization =
    token !== undefined ? `Bearer ${token}` : login.basic !== undefined ? `Basic ${login.basic}` : undefined;
  const options = {
    keepAlive: true,
    maxSockets: MAX_CONNECTIONS,
    ...omitUndefined({ proxyEnv: proxyEnvFor(login, env) }),
  };
  const tls = omitUndefined({
    ca: await readPem(login.ca),
    cert: (await readPem(login.certificate)) ?? plugin.certificate,
    key: (await readPem(login.key)) ?? plugin.key,
    servername: login.serverName,
    // kubectl also trusts an intermediate CA without its root.
    allowPartialTrustChain: true,
  });
  return {
    headers: omitUndefined({ authorization, 'impersonate-user': login.impersonate }),
    agent: login.server.startsWith('https:')
      ? new HttpsAgent({ ...options, ...tls, rejectUnauthorized: !login.insecure })
      : new HttpAgent(options),
  };
};

export type Connected = {
  readonly access: KubeAccess;
  /** The namespace from the flag, or else from the context. */
  readonly namespace: string;
};

/** In a Pod without a kubeconfig, kubectl uses the Pod's service account. */
const connectInPod = async ({ namespace, server, as }: AccessFlags, env: NodeJS.ProcessEnv): Promise<Connected> => {
  if (server !== undefined || as !== undefined) {
    throw new KubeconfigError('--server and --as require a kubeconfig. Specify one with --kubeconfig.');
  }
  const { podAccess } = await import('../../runtime/adapters/kube/kube-access.ts');
  const access = await podAccess(env);
  return { access, namespace: namespace ?? access.namespace ?? 'default' };
};

export const connect = async (flags: AccessFlags, env: NodeJS.ProcessEnv, canPrompt: boolean): Promise<Connected> => {
  const files = await readKubeconfigs(flags.kubeconfig, env);
  if (files.length === 0) return await connectInPod(flags, env);
  const login = resolveLogin(files, flags, Date.now());
  let current: Promise<KubeCredentials> | undefined;
  const access: KubeAccess = {
    server: new URL(login.server),
    namespace: login.namespace,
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
  return { access, namespace: login.namespace };
};
