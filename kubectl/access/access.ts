/** Connects to the API server that kubectl would use. */
import { readFile } from 'node:fs/promises';
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { present } from '../../api/present.ts';
import type { KubeAccess, KubeCredentials } from '../../runtime/adapters/kube/kube-access.ts';
import { runPlugin } from './exec-plugin.ts';
import { type AccessFlags, type ConfigFile, KubeconfigProblem, type Login, loginOf, type Pem } from './kubeconfig.ts';

const isAbsent = (error: unknown): boolean => error instanceof Error && 'code' in error && error.code === 'ENOENT';

const parse = async (path: string, source: string): Promise<unknown> => {
  try {
    if (source.trimStart().startsWith('{')) return JSON.parse(source);
    return (await import('yaml')).parse(source);
  } catch {
    // The parser's error would quote the line, which may contain a token.
    throw new KubeconfigProblem(`${path} is not valid YAML.`);
  }
};

const read = async (path: string): Promise<ConfigFile | undefined> => {
  try {
    const full = resolve(path);
    return { path, folder: dirname(full), content: await parse(path, await readFile(full, 'utf8')) };
  } catch (error) {
    if (isAbsent(error)) return undefined;
    if (error instanceof KubeconfigProblem) throw error;
    throw new KubeconfigProblem(`${path} cannot be read: ${error instanceof Error ? error.message : String(error)}.`);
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
  throw new KubeconfigProblem(
    `No kubeconfig found at ${paths.join(', ')}. Specify one with --kubeconfig or the KUBECONFIG variable.`,
  );
};

const pemText = async (pem: Pem | undefined): Promise<string | undefined> => {
  if (pem === undefined || 'pem' in pem) return pem?.pem;
  try {
    return await readFile(pem.file, 'utf8');
  } catch (error) {
    const why = isAbsent(error) ? 'does not exist' : 'cannot be read';
    throw new KubeconfigProblem(`${pem.file}, which your kubeconfig references, ${why}.`);
  }
};

/** A few concurrent requests are faster than sequential ones, but each additional connection costs a TLS handshake. */
const MAX_CONNECTIONS = 3;

const proxyOf = ({ proxy }: Login, env: NodeJS.ProcessEnv): NodeJS.ProcessEnv | undefined => {
  if (proxy === undefined) return env.HTTPS_PROXY || env.https_proxy ? env : undefined;
  if (/^https?:/.test(proxy)) return { HTTPS_PROXY: proxy, HTTP_PROXY: proxy };
  throw new KubeconfigProblem('The proxy-url in your kubeconfig is not supported. Use an http or https proxy.');
};

const credentialsFor = async (login: Login, env: NodeJS.ProcessEnv, canAsk: boolean): Promise<KubeCredentials> => {
  const plugin = login.exec === undefined ? {} : await runPlugin(login.exec, canAsk);
  const inFile = login.tokenFile === undefined ? undefined : await pemText({ file: login.tokenFile });
  const token = inFile?.trim() ?? login.token ?? plugin.token;
  const authorization =
    token !== undefined ? `Bearer ${token}` : login.basic !== undefined ? `Basic ${login.basic}` : undefined;
  const options = {
    keepAlive: true,
    maxSockets: MAX_CONNECTIONS,
    ...present({ proxyEnv: proxyOf(login, env) }),
  };
  const tls = present({
    ca: await pemText(login.ca),
    cert: (await pemText(login.certificate)) ?? plugin.certificate,
    key: (await pemText(login.key)) ?? plugin.key,
    servername: login.serverName,
    // kubectl also trusts an intermediate CA without its root.
    allowPartialTrustChain: true,
  });
  return {
    headers: present({ authorization, 'impersonate-user': login.impersonate }),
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
    throw new KubeconfigProblem('--server and --as require a kubeconfig. Specify one with --kubeconfig.');
  }
  const { podAccess } = await import('../../runtime/adapters/kube/kube-access.ts');
  const access = await podAccess(env);
  return { access, namespace: namespace ?? access.namespace ?? 'default' };
};

export const connect = async (flags: AccessFlags, env: NodeJS.ProcessEnv, canAsk: boolean): Promise<Connected> => {
  const files = await readKubeconfigs(flags.kubeconfig, env);
  if (files.length === 0) return await connectInPod(flags, env);
  const login = loginOf(files, flags, Date.now());
  let current: Promise<KubeCredentials> | undefined;
  const access: KubeAccess = {
    server: new URL(login.server),
    namespace: login.namespace,
    credentials: () => {
      current ??= credentialsFor(login, env, canAsk);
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
