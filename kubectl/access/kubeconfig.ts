/** Loads kubeconfigs into client-node's `KubeConfig`, and selects the cluster and user that the flags name. */
import { homedir } from 'node:os';
import { delimiter, dirname, join, resolve } from 'node:path';
import type { KubeConfig } from '@kubernetes/client-node/dist/config.js';
import type { Cluster, User } from '@kubernetes/client-node/dist/config_types.js';
import { FileError, readTextFile } from '../files/read.ts';
import { isRecord, isString } from '../util/fields.ts';

/** The connection flags shared with kubectl. */
export type AccessFlags = {
  readonly kubeconfig?: string | undefined;
  readonly context?: string | undefined;
  readonly cluster?: string | undefined;
  readonly user?: string | undefined;
  readonly server?: string | undefined;
  readonly namespace?: string | undefined;
  readonly as?: string | undefined;
};

/** An invalid kubeconfig. The message is actionable and never quotes a value that may be a secret. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

/** A user with the fields that client-node drops, and the directory that its relative paths start from. */
export type KubeconfigUser = User & {
  readonly directory?: string;
  readonly tokenFile?: string | undefined;
  readonly hasGroups?: boolean;
};

export type Login = { readonly cluster: Cluster; readonly user: KubeconfigUser; readonly namespace: string };

/** Loaded on demand, because it takes longer than the rest of the plugin and some commands contact no cluster. */
export const createKubeConfig = async (): Promise<KubeConfig> =>
  new (await import('@kubernetes/client-node/dist/config.js')).KubeConfig();

const ignoreMissing = (error: unknown): undefined => {
  if (!(error instanceof FileError && isRecord(error.cause) && error.cause.code === 'ENOENT')) throw error;
};

const entries = (list: unknown): Readonly<Record<string, unknown>>[] =>
  Array.isArray(list) ? list.map((entry) => (isRecord(entry) ? entry : {})) : [];

/** client-node's own parser reads only UTF-8, and its errors quote the file with its credentials. */
const loadFile = async (path: string): Promise<KubeConfig | undefined> => {
  // A kubeconfig named `-` is a file, not stdin.
  const file = await readTextFile(path === '-' ? './-' : path).catch(ignoreMissing);
  if (file === undefined) return undefined;
  const { value, place } = (await import('../files/parse.ts')).parseFirstDocument(file);
  const content = value ?? {};
  if (!isRecord(content))
    throw new KubeconfigError(`${place()}: a kubeconfig must be a map of clusters, users and contexts.`);
  // client-node would take `namespace: no` for the default namespace.
  const at = entries(content.contexts).findIndex(
    ({ context }) => isRecord(context) && !isString(context.namespace ?? ''),
  );
  if (at >= 0)
    throw new KubeconfigError(
      `${place(['contexts', at, 'context', 'namespace'])}: namespace must be a string. Put it in quotes.`,
    );
  const config = await createKubeConfig();
  const directory = dirname(resolve(path));
  config.loadFromString(JSON.stringify(content), { onInvalidEntry: 'filter' });
  config.makePathsAbsolute(directory);
  config.users = config.users.map((user): KubeconfigUser => {
    const written = entries(content.users).find(({ name }) => name === user.name)?.user;
    const { tokenFile, 'as-groups': groups } = isRecord(written) ? written : {};
    return {
      ...user,
      directory,
      tokenFile: tokenFile ? resolve(directory, String(tokenFile)) : undefined,
      hasGroups: entries(groups).length > 0,
    };
  });
  return config;
};

/** `mergeConfig` rejects a name that two files define. A lookup finds the first one, as in kubectl. */
const merge = async (configs: readonly KubeConfig[]): Promise<KubeConfig> => {
  const merged = await createKubeConfig();
  merged.loadFromOptions({
    clusters: configs.flatMap(({ clusters }) => clusters),
    users: configs.flatMap(({ users }) => users),
    contexts: configs.flatMap(({ contexts }) => contexts),
    currentContext: configs.find(({ currentContext }) => currentContext)?.currentContext ?? '',
  });
  return merged;
};

/** `source` names the files in errors. */
const select = (config: KubeConfig, flags: AccessFlags, source: string): Login => {
  const invalid = (problem: string): KubeconfigError => new KubeconfigError(`${source}: ${problem}`);
  const name = flags.context ?? config.getCurrentContext();
  const context = config.getContextObject(name);
  if (context === null && (name !== '' || flags.cluster === undefined)) {
    const known = [...new Set(config.getContexts().map((other) => other.name))].join(', ');
    const advice = known === '' ? 'No contexts are defined.' : `Choose one with --context: ${known}.`;
    throw invalid(`${name === '' ? 'no context is selected' : `there is no context "${name}"`}. ${advice}`);
  }
  const clusterName = flags.cluster ?? context?.cluster ?? '';
  const cluster = config.getCluster(clusterName);
  if (cluster === null) throw invalid(`there is no server for cluster "${clusterName}". Check: kubectl config view`);
  const address = flags.server ?? cluster.server;
  const server = address.includes('://') ? address : `https://${address}`;
  if (!/^https?:$/.test(URL.parse(server)?.protocol ?? ''))
    throw invalid(`the server of cluster "${clusterName}" is not a URL. Write https://HOST:PORT.`);
  const userName = flags.user ?? context?.user;
  const user: KubeconfigUser | null = userName === undefined ? { name: '' } : config.getUser(userName);
  if (user === null) throw invalid(`there is no user "${userName}". Check: kubectl config view`);
  if (user.hasGroups) throw invalid('as-groups is not supported. Use --user to select a user without it.');
  const namespace = flags.namespace ?? context?.namespace?.trim() ?? 'default';
  // The namespace appears in messages and in commands to copy.
  if (/\p{C}/u.test(namespace))
    throw invalid(`the namespace contains a control character. Correct it in context "${name}" or in --namespace.`);
  return { cluster: { ...cluster, server }, user, namespace };
};

/**
 * Reads the kubeconfigs that kubectl would read, of which at least one must exist. A Pod without any uses its service
 * account, whose files are below `root`.
 */
export const loadLogin = async (flags: AccessFlags, env: NodeJS.ProcessEnv, root = ''): Promise<Login> => {
  const named =
    flags.kubeconfig === undefined ? (env.KUBECONFIG ?? '').split(delimiter).filter(Boolean) : [flags.kubeconfig];
  const paths = named.length > 0 ? named : [join(homedir(), '.kube', 'config')];
  const configs = (await Promise.all(paths.map(loadFile))).filter((config) => config !== undefined);
  if (configs.length > 0) return select(await merge(configs), flags, paths.join(', '));
  if (named.length > 0 || !env.KUBERNETES_SERVICE_HOST) {
    throw new KubeconfigError(
      `No kubeconfig found at ${paths.join(', ')}. Specify one with --kubeconfig or the KUBECONFIG variable.`,
    );
  }
  if (flags.server !== undefined || flags.as !== undefined)
    throw new KubeconfigError('--server and --as require a kubeconfig. Specify one with --kubeconfig.');
  const pod = await createKubeConfig();
  pod.loadFromCluster(root);
  const login = select(pod, flags, "The Pod's service account");
  return { ...login, user: { name: '', tokenFile: login.user.authProvider.config.tokenFile } };
};
