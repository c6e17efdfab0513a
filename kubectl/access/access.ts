/** Connects to the API server that kubectl would use. */
import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { urlHost } from '../../api/hosts.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { KubeAccess, KubeCredentials } from '../../runtime/adapters/kube/kube-access.ts';
import { FileError, readTextFile, type TextFile } from '../files/read.ts';
import { runCredentialPlugin } from './exec-plugin.ts';
import {
  type AccessFlags,
  type ConfigFile,
  findTypeMistake,
  KubeconfigError,
  type Login,
  type Pem,
  resolveLogin,
} from './kubeconfig.ts';
import { selectProxy } from './proxy.ts';
import { routeThroughSocks } from './socks.ts';
import { readSystemCAs } from './system-cas.ts';

const isNotFound = (error: unknown): boolean =>
  error instanceof FileError && (error.cause as NodeJS.ErrnoException | undefined)?.code === 'ENOENT';

const parseJson = (text: string): unknown => {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
};

const parse = async (file: TextFile): Promise<unknown> => {
  // Valid JSON saves loading the YAML parser.
  const json = parseJson(file.text);
  if (json !== undefined && findTypeMistake(json) === undefined) return json;
  const { value, place } = (await import('../files/parse.ts')).parseFirstDocument(file);
  const mistake = findTypeMistake(value);
  if (mistake !== undefined) throw new KubeconfigError(`${place(mistake.path)}: ${mistake.advice}`);
  return value;
};

const read = async (path: string): Promise<ConfigFile | undefined> => {
  try {
    // A kubeconfig named `-` is a file, not stdin.
    const file = await readTextFile(path === '-' ? './-' : path);
    return { path, directory: dirname(resolve(path)), content: await parse(file) };
  } catch (error) {
    if (isNotFound(error)) return undefined;
    throw error instanceof FileError ? new KubeconfigError(error.message) : error;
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
    return (await readTextFile(pem.file)).text;
  } catch (error) {
    const why = isNotFound(error) ? 'does not exist' : 'cannot be read';
    throw new KubeconfigError(`${pem.file}, which your kubeconfig references, ${why}.`);
  }
};

/** A few concurrent requests are faster than sequential ones, but each additional connection costs a TLS handshake. */
const MAX_CONNECTIONS = 3;

const loadCredentials = async (login: Login, env: NodeJS.ProcessEnv, canPrompt: boolean): Promise<KubeCredentials> => {
  const plugin = login.exec === undefined ? {} : await runCredentialPlugin(login.exec, canPrompt);
  const inFile = login.tokenFile === undefined ? undefined : await readPem({ file: login.tokenFile });
  const token = inFile?.trim() ?? login.token ?? plugin.token;
  const authorization =
    token !== undefined ? `Bearer ${token}` : login.basic !== undefined ? `Basic ${login.basic}` : undefined;
  const server = new URL(login.server);
  const isTls = server.protocol === 'https:';
  const proxy = selectProxy(server, login.proxy, env);
  const isSocks = proxy?.protocol.startsWith('socks') === true;
  const options = {
    keepAlive: true,
    maxSockets: MAX_CONNECTIONS,
    ...(proxy === undefined || isSocks ? {} : { proxyEnv: { HTTPS_PROXY: proxy.href, HTTP_PROXY: proxy.href } }),
  };
  const needsCA = (isTls && !login.insecure) || proxy?.protocol === 'https:';
  const ca = (await readPem(login.ca)) ?? (needsCA ? await readSystemCAs(env) : undefined);
  // kubectl verifies an HTTPS proxy with the server's CAs, but Node.js uses only its defaults for that connection.
  if (proxy?.protocol === 'https:') setDefaultCACertificates([...getCACertificates(), ...[ca ?? []].flat()]);
  const tls = omitUndefined({
    ca,
    cert: (await readPem(login.certificate)) ?? plugin.certificate,
    key: (await readPem(login.key)) ?? plugin.key,
    servername: login.serverName,
    // kubectl also trusts an intermediate CA without its root.
    allowPartialTrustChain: true,
  });
  const agent = isTls
    ? new HttpsAgent({ ...options, ...tls, rejectUnauthorized: !login.insecure })
    : new HttpAgent(options);
  if (isSocks) routeThroughSocks(agent, proxy, isTls);
  return { headers: omitUndefined({ authorization, 'impersonate-user': login.impersonate }), agent };
};

export type Connected = {
  readonly access: KubeAccess;
  /** The namespace from the flag, or else from the context. */
  readonly namespace: string;
};

/** In a Pod without a kubeconfig, kubectl uses the Pod's service account, whose files are in `directory`. */
const loginInPod = async (flags: AccessFlags, env: NodeJS.ProcessEnv, directory: string): Promise<Login> => {
  if (flags.server !== undefined || flags.as !== undefined) {
    throw new KubeconfigError('--server and --as require a kubeconfig. Specify one with --kubeconfig.');
  }
  const { text: namespace } = await readTextFile(join(directory, 'namespace'));
  return {
    context: 'in-cluster',
    server: `https://${urlHost(env.KUBERNETES_SERVICE_HOST ?? '')}:${env.KUBERNETES_SERVICE_PORT ?? 443}`,
    namespace: flags.namespace ?? namespace.trim(),
    insecure: false,
    ca: { file: join(directory, 'ca.crt') },
    tokenFile: join(directory, 'token'),
  };
};

export const connect = async (
  flags: AccessFlags,
  env: NodeJS.ProcessEnv,
  canPrompt: boolean,
  serviceAccount = '/var/run/secrets/kubernetes.io/serviceaccount',
): Promise<Connected> => {
  const files = await readKubeconfigs(flags.kubeconfig, env);
  const login =
    files.length === 0 ? await loginInPod(flags, env, serviceAccount) : resolveLogin(files, flags, Date.now());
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
