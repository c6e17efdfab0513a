/**
 * Interprets kubeconfigs as kubectl does: how several files are merged and what the flags override. The client-node
 * library does this too, but loading it takes longer than everything else that the plugin does.
 */
import { omitUndefined } from '../../api/util/omit-undefined.ts';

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

/** A parsed kubeconfig file, with the directory against which its relative paths are resolved. */
export type ConfigFile = { readonly path: string; readonly directory: string; readonly content: unknown };

export type ExecPlugin = {
  readonly apiVersion: string;
  readonly command: string;
  readonly args: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly installHint?: string;
  readonly interactive: boolean;
  /** The directory against which a relative command path is resolved. */
  readonly directory: string;
  /** The cluster information passed to the plugin if `provideClusterInfo` is set. */
  readonly cluster?: Readonly<Record<string, unknown>>;
};

/** Inline PEM data, or the path of a PEM file. */
export type Pem = { readonly pem: string } | { readonly file: string };

export type Login = {
  /** The name of the kubeconfig context, for error messages. */
  readonly context: string;
  readonly server: string;
  readonly namespace: string;
  readonly ca?: Pem;
  readonly serverName?: string;
  readonly insecure: boolean;
  readonly proxy?: string;
  readonly certificate?: Pem;
  readonly key?: Pem;
  readonly token?: string;
  readonly tokenFile?: string;
  readonly basic?: string;
  readonly exec?: ExecPlugin;
  readonly impersonate?: string;
};

/** An invalid kubeconfig. The message is actionable and never quotes a value that may be a secret. */
export class KubeconfigError extends Error {
  override readonly name = 'KubeconfigError';
}

type Fields = Readonly<Record<string, unknown>>;

const fields = (value: unknown): Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value) ? (value as Fields) : {};
const text = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);
const items = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);

/** The string fields that would otherwise count as unset, for example selecting the default namespace. */
const STRING_FIELDS: Readonly<Record<string, readonly string[]>> = {
  context: ['cluster', 'user', 'namespace'],
  cluster: ['server', 'tls-server-name', 'proxy-url'],
  user: ['token', 'username', 'password', 'as'],
};

type TypeMistake = { readonly path: readonly (string | number)[]; readonly advice: string };

/** Finds a value of the wrong type, such as `namespace: 2024`, for which kubectl rejects the whole file. */
export const findTypeMistake = (content: unknown): TypeMistake | undefined => {
  const check = (type: 'string' | 'boolean', value: unknown, ...path: TypeMistake['path']): TypeMistake[] => {
    const expected = type === 'string' ? 'a string. Put it in quotes' : 'true or false, without quotes';
    const isValid = value === undefined || value === null || typeof value === type;
    return isValid ? [] : [{ path, advice: `${path.at(-1)} must be ${expected}.` }];
  };
  const inEntries = Object.entries(STRING_FIELDS).flatMap(([of, names]) =>
    items(fields(content)[`${of}s`]).flatMap((entry, index) => {
      const at = [`${of}s`, index];
      const value = fields(fields(entry)[of]);
      return [
        ...check('string', fields(entry).name, ...at, 'name'),
        ...names.flatMap((name) => check('string', value[name], ...at, of, name)),
        ...check('boolean', value['insecure-skip-tls-verify'], ...at, of, 'insecure-skip-tls-verify'),
      ];
    }),
  );
  return [...check('string', fields(content)['current-context'], 'current-context'), ...inEntries][0];
};

type Entry = { readonly value: Fields; readonly file: ConfigFile };

/** As in kubectl, the first file that defines the name wins. */
const findEntry = (files: readonly ConfigFile[], list: string, of: string, name: string): Entry | undefined => {
  for (const file of files) {
    const found = items(fields(file.content)[list]).find((entry) => fields(entry).name === name);
    if (found !== undefined) return { value: fields(fields(found)[of]), file };
  }
  return undefined;
};

const resolvePath = ({ directory }: ConfigFile, path: string): string =>
  /^([/\\]|[A-Za-z]:)/.test(path) ? path : `${directory}/${path}`;

/** Inline data takes precedence over a file path. */
const pem = ({ value, file }: Entry, name: string): Pem | undefined => {
  const data = text(value[`${name}-data`]);
  if (data !== undefined) return { pem: Buffer.from(data, 'base64').toString('utf8') };
  const path = text(value[name]);
  return path === undefined ? undefined : { file: resolvePath(file, path) };
};

const formatPaths = (files: readonly ConfigFile[]): string => files.map(({ path }) => path).join(', ');

const parseExecPlugin = ({ value, file }: Entry, cluster: Entry): ExecPlugin | undefined => {
  if (value.exec === undefined || value.exec === null) return undefined;
  const exec = fields(value.exec);
  const command = text(exec.command);
  if (command === undefined) throw new KubeconfigError(`${file.path}: users.exec has no command.`);
  const env = items(exec.env).map(fields);
  return {
    apiVersion: text(exec.apiVersion) ?? 'client.authentication.k8s.io/v1',
    command: command.includes('/') ? resolvePath(file, command) : command,
    args: items(exec.args).map(String),
    env: Object.fromEntries(env.map((variable) => [String(variable.name), String(variable.value)])),
    interactive: exec.interactiveMode !== 'Never',
    directory: file.directory,
    ...omitUndefined({
      installHint: text(exec.installHint),
      cluster:
        exec.provideClusterInfo === true
          ? omitUndefined({
              server: cluster.value.server,
              'tls-server-name': cluster.value['tls-server-name'],
              'insecure-skip-tls-verify': cluster.value['insecure-skip-tls-verify'],
              'certificate-authority-data': cluster.value['certificate-authority-data'],
            })
          : undefined,
    }),
  };
};

/** The token of the legacy OIDC auth-provider. kubectl renews it and writes it back to the kubeconfig. */
const providerToken = ({ value, file }: Entry, now: number): string | undefined => {
  const provider = fields(value['auth-provider']);
  if (provider.name === undefined) return undefined;
  const token = text(fields(provider.config)['id-token']);
  const claims = token?.split('.')[1];
  const expiresAt = Number(/"exp"\s*:\s*(\d+)/.exec(Buffer.from(claims ?? '', 'base64url').toString('utf8'))?.[1]);
  if (token !== undefined && expiresAt * 1_000 > now) return token;
  throw new KubeconfigError(
    `${file.path}: the token of auth-provider ${String(provider.name)} has expired. Run "kubectl get namespaces" once so that kubectl renews it.`,
  );
};

/**
 * Resolves the server and credentials that the flags and kubeconfigs select. `now` is used to detect an expired token.
 */
export const resolveLogin = (files: readonly ConfigFile[], flags: AccessFlags, now: number): Login => {
  const current = files
    .map(({ content }) => text(fields(content)['current-context']))
    .find((name) => name !== undefined);
  const name = flags.context ?? current;
  const context = name === undefined ? undefined : findEntry(files, 'contexts', 'context', name);
  if (context === undefined && (name !== undefined || flags.cluster === undefined)) {
    const known = files.flatMap(({ content }) =>
      items(fields(content).contexts).map((context) => String(fields(context).name)),
    );
    throw new KubeconfigError(
      `${formatPaths(files)}: ${name === undefined ? 'no context is selected' : `there is no context "${name}"`}. ${known.length === 0 ? 'No contexts are defined.' : `Choose one with --context: ${[...new Set(known)].join(', ')}.`}`,
    );
  }
  const clusterName = flags.cluster ?? text(context?.value.cluster) ?? '';
  const cluster = findEntry(files, 'clusters', 'cluster', clusterName);
  const server = flags.server ?? text(cluster?.value.server);
  if (cluster === undefined || server === undefined) {
    throw new KubeconfigError(
      `${formatPaths(files)}: there is no server for cluster "${clusterName}" of context "${name}". Check the name and its server in: kubectl config view`,
    );
  }
  const userName = flags.user ?? text(context?.value.user);
  const user = userName === undefined ? undefined : findEntry(files, 'users', 'user', userName);
  if (userName !== undefined && user === undefined) {
    throw new KubeconfigError(
      `${formatPaths(files)}: there is no user "${userName}", which context "${name}" references.`,
    );
  }
  const namespace = flags.namespace ?? text(context?.value.namespace) ?? 'default';
  // The namespace appears in messages and in commands to copy.
  if (/\p{C}/u.test(namespace)) {
    throw new KubeconfigError(
      `${formatPaths(files)}: the namespace contains a control character. Correct it in context "${name}" or in --namespace.`,
    );
  }
  const insecure = cluster.value['insecure-skip-tls-verify'] === true;
  const ca = pem(cluster, 'certificate-authority');
  const hasTlsSettings = insecure || ca !== undefined || (user && pem(user, 'client-certificate')) !== undefined;
  const url = server.includes('://') ? server : `${hasTlsSettings ? 'https' : 'http'}://${server}`;
  const protocol = URL.parse(url)?.protocol;
  if (protocol !== 'https:' && protocol !== 'http:') {
    throw new KubeconfigError(
      `${formatPaths(files)}: the server of cluster "${clusterName}" is not a URL. Write https://HOST:PORT.`,
    );
  }
  return {
    context: name ?? clusterName,
    server: url,
    namespace,
    insecure,
    ...omitUndefined({
      ca,
      serverName: text(cluster.value['tls-server-name']),
      proxy: text(cluster.value['proxy-url']),
    }),
    // Like kubectl, never send credentials in plaintext, where a proxy could read them.
    ...(user === undefined || protocol === 'http:' ? {} : parseCredentials(user, cluster, now)),
    ...omitUndefined({ impersonate: flags.as ?? text(user?.value.as) }),
  };
};

const parseCredentials = (user: Entry, cluster: Entry, now: number): Partial<Login> => {
  const { value, file } = user;
  if (items(value['as-groups']).length > 0) {
    throw new KubeconfigError(`${file.path}: as-groups is not supported. Use --user to select a user without it.`);
  }
  const tokenFile = text(value.tokenFile);
  const username = text(value.username);
  return omitUndefined({
    certificate: pem(user, 'client-certificate'),
    key: pem(user, 'client-key'),
    token: text(value.token) ?? providerToken(user, now),
    tokenFile: tokenFile === undefined ? undefined : resolvePath(file, tokenFile),
    basic:
      username === undefined
        ? undefined
        : Buffer.from(`${username}:${text(value.password) ?? ''}`, 'utf8').toString('base64'),
    exec: parseExecPlugin(user, cluster),
  });
};
