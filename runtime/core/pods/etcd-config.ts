/**
 * Renders etcd's configuration file from typed values. etcd silently ignores unknown keys and fails to start on a value
 * of the wrong type, so keys are chosen by minor version and values are serialized by type.
 */

import { CORRUPT_CHECK_GATE, classifyFlag, extraConfig } from '../../../api/etcd-flags.ts';
import { configEntry, configuredOptions, ETCD_OPTIONS, isValidOptionValue } from '../../../api/etcd-options.ts';
import type { EtcdMemberOptions, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';

/** The minor versions for which a configuration can be rendered. */
const ETCD_MINORS = ['3.5', '3.6', '3.7'] as const;
export type EtcdMinor = (typeof ETCD_MINORS)[number];

/** The minor version of `3.6.16` or `v3.6.16`. Undefined if it is not supported. */
export const etcdMinor = (version: string): EtcdMinor | undefined => {
  const found = /^v?(\d+\.\d+)\.\d+(?:[-+].*)?$/.exec(version)?.[1];
  return ETCD_MINORS.find((minor) => minor === found);
};

/** Paths of certificate files inside the container. */
export type EtcdTlsFiles = {
  readonly certFile: string;
  readonly keyFile: string;
  /** The key pair for outgoing connections, which on the client port are those of the JSON gateway. */
  readonly asClient?: { readonly certFile: string; readonly keyFile: string } | undefined;
  readonly trustedCAFile?: string | undefined;
  /** Whether the other side must present a certificate that is signed by a CA in `trustedCAFile`. */
  readonly clientCertAuth: boolean;
  /** If set, the other side's certificate must also be valid for this name. See api/allowed-names.ts. */
  readonly allowedName?: string | undefined;
  /** Whether the CAs have issued no certificate but that of this cluster's members. */
  readonly hasExclusiveCA?: boolean | undefined;
};

export type EtcdPeer = { readonly name: string; readonly peerURL: string };

export type EtcdConfig = {
  readonly minor: EtcdMinor;
  /** The incarnation's name. */
  readonly name: string;
  readonly dataDir: string;
  /** The URL that this member advertises to its peers. */
  readonly peerURL: string;
  readonly clientURL: string;
  readonly listen: { readonly peer: string; readonly client: string; readonly metrics: string };
  readonly initialCluster: readonly EtcdPeer[];
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** The options from the spec. etcd uses its defaults for all others. */
  readonly options?: EtcdMemberOptions | undefined;
  /** Without it, etcd issues simple tokens. */
  readonly jwt?: { readonly keyFile: string; readonly signMethod: string; readonly ttl?: string } | undefined;
  readonly clientTls?: EtcdTlsFiles | undefined;
  readonly peerTls?: EtcdTlsFiles | undefined;
  /** Whether the member skips certificate verification when it connects to peers. */
  readonly trustsAnyPeer?: boolean | undefined;
  /**
   * Whether etcd compares its data with its peers' before serving. Defaults to true. Since 3.6, members that start
   * together wait seven seconds for each peer's hash, which none of them serves yet, so three members lose 14 s and
   * five lose 28 s.
   */
  readonly initialCorruptCheck?: boolean | undefined;
  /** Removes all other members from the member list. Only for a one-off recovery Pod that no client can reach. */
  readonly forceNewCluster?: boolean | undefined;
};

/**
 * A listen URL for all addresses, including IPv6. `0.0.0.0` looks IPv4-only, but etcd uses Go's "tcp" network, which
 * opens a dual-stack socket. Unlike `[::]`, it also works on a kernel without IPv6.
 */
export const listenURL = (port: number, scheme: 'http' | 'https' = 'http'): string => `${scheme}://0.0.0.0:${port}`;

/**
 * Locks the configuration of a member that has joined, by listing no peer from which etcd could learn the cluster. etcd
 * then restarts on its own data but fails to start on an empty volume. With the full list and `existing`, a wiped voter
 * would start and vote without the writes that it had acknowledged, which could lose them.
 */
export const lockedConfig = (config: EtcdConfig): EtcdConfig => ({
  ...config,
  initialCluster: [{ name: config.name, peerURL: config.peerURL }],
  initialClusterState: 'existing',
});

/** The maximum hours in a Go duration (292 years). A larger value overflows, and etcd compacts immediately. */
const MAX_HOURS = 2_562_047;

/** Validates the combination of retention and mode, given that each is valid on its own. */
const retentionProblems = ({ autoCompactionRetention, autoCompactionMode }: EtcdMemberOptions): readonly string[] => {
  if (autoCompactionRetention === undefined) return [];
  const given = `options.autoCompactionRetention is "${autoCompactionRetention}"`;
  const [unit, max] = autoCompactionMode === 'revision' ? ['revisions', Number.MAX_SAFE_INTEGER] : ['hours', MAX_HOURS];
  if (/^\d+$/.test(autoCompactionRetention)) {
    return Number(autoCompactionRetention) > max ? [`${given}: more ${unit} than etcd supports`] : [];
  }
  // etcd would accept this, read "5m" as 300 billion revisions and silently never compact.
  return autoCompactionMode === 'revision'
    ? [`${given} with autoCompactionMode revision: expected a whole number of revisions`]
    : [];
};

/** One message for each option that etcd would reject or misinterpret. */
export const optionProblems = (options: EtcdMemberOptions): readonly string[] => {
  const invalid = configuredOptions(options)
    .filter(({ option, value }) => !isValidOptionValue(option, value))
    .map(({ name, option, value }) => `options.${name} is ${JSON.stringify(value)}: expected ${option.expected}`);
  const flags = Object.entries(options.extraArgs ?? {}).flatMap(([flag, text]) => {
    const found = classifyFlag(flag, text);
    return found.is === 'refused' ? [`extraArgs.${flag} ${found.problem}`] : [];
  });
  return [...(invalid.length > 0 ? invalid : retentionProblems(options)), ...flags];
};

type ConfigProblem = { readonly reason: 'VersionUnsupported' | 'OptionsRefused'; readonly message: string };

/** Why no configuration can be rendered for a member. */
export const findConfigProblem = ({
  version,
  options = {},
}: Pick<EtcdMemberSpec, 'version' | 'options'>): ConfigProblem | undefined => {
  if (etcdMinor(version) === undefined) {
    const message = `etcd ${version} is not supported: the operator cannot configure this minor version`;
    return { reason: 'VersionUnsupported', message };
  }
  const [message] = optionProblems(options);
  return message === undefined ? undefined : { reason: 'OptionsRefused', message };
};

type Value = string | number | boolean | readonly string[] | { readonly [key: string]: Value };

const transportSecurity = (files: EtcdTlsFiles): Record<string, Value> => ({
  'cert-file': files.certFile,
  'key-file': files.keyFile,
  ...omitUndefined({
    'client-cert-file': files.asClient?.certFile,
    'client-key-file': files.asClient?.keyFile,
    'trusted-ca-file': files.trustedCAFile,
  }),
  'client-cert-auth': files.clientCertAuth,
  ...(files.allowedName === undefined ? {} : { 'allowed-hostname': [files.allowedName] }),
});

/**
 * etcd also compares a peer's source address with the names in its certificate, which fails behind a sidecar proxy:
 * Istio's connects from 127.0.0.6. That check is left on only where nothing else shows that the peer is a member.
 *
 * `PeerTLSInfo` is undocumented, but etcd unmarshals every configuration field by its Go name. In 3.5 that is the only
 * way to skip the check. See also docs/design/migration.md#peer-tls-during-a-takeover.
 */
const peerSecurity = ({ peerTls, minor, trustsAnyPeer }: EtcdConfig): Record<string, Value> => {
  if (peerTls === undefined) return {};
  const acceptsAnyAddress = peerTls.allowedName !== undefined || peerTls.hasExclusiveCA === true;
  const info = {
    ...(trustsAnyPeer === true && { InsecureSkipVerify: true }),
    ...(acceptsAnyAddress && minor === '3.5' && { SkipClientSANVerify: true }),
  };
  return {
    'peer-transport-security': {
      ...transportSecurity(peerTls),
      ...(acceptsAnyAddress && minor !== '3.5' && { 'skip-client-san-verification': true }),
    },
    ...(Object.keys(info).length > 0 && { PeerTLSInfo: info }),
  };
};

/**
 * The initial corruption check and the user's feature gates. etcd 3.6 has a gate for that check, and 3.7 no longer
 * supports the old setting.
 */
const features = (
  { minor, initialCorruptCheck = true }: EtcdConfig,
  gates: readonly string[],
): Record<string, Value> => {
  if (minor === '3.5') return initialCorruptCheck ? { 'experimental-initial-corrupt-check': true } : {};
  const all = [...(initialCorruptCheck ? [CORRUPT_CHECK_GATE] : []), ...gates];
  return all.length === 0 ? {} : { 'feature-gates': all.join(',') };
};

/** etcd 3.5 defaults the mode only for its flag. With a configuration file and no mode, it exits or never compacts. */
const withCompactionMode = (options: EtcdMemberOptions = {}): EtcdMemberOptions =>
  options.autoCompactionRetention === undefined
    ? options
    : { ...options, autoCompactionMode: options.autoCompactionMode ?? 'periodic' };

/**
 * etcd does not start with cipher suites and only TLS 1.3, to which they do not apply. The API server rejects a spec
 * with both, but one of them may be the default of a policy, which the user cannot remove.
 */
const withoutUnusedSuites = (options: EtcdMemberOptions): EtcdMemberOptions => {
  const { cipherSuites: _, ...others } = options;
  return options.tlsMinVersion === 'TLS1.3' ? others : options;
};

const tokenProvider = ({ keyFile, signMethod, ttl }: NonNullable<EtcdConfig['jwt']>): string =>
  `jwt,priv-key=${keyFile},sign-method=${signMethod}${ttl === undefined ? '' : `,ttl=${ttl}`}`;

/** etcd does not start with a heartbeat above a fifth of the election timeout. Either may be the default of a policy. */
const withValidHeartbeat = (options: EtcdMemberOptions): EtcdMemberOptions => {
  const heartbeat = options.heartbeatIntervalMilliseconds;
  const timeout = options.electionTimeoutMilliseconds ?? ETCD_OPTIONS.electionTimeoutMilliseconds.defaultValue;
  return heartbeat === undefined
    ? options
    : { ...options, heartbeatIntervalMilliseconds: Math.min(heartbeat, Math.floor(timeout / 5)) };
};

const entries = (config: EtcdConfig): Record<string, Value> => {
  const options = configuredOptions(withValidHeartbeat(withoutUnusedSuites(withCompactionMode(config.options)))).map(
    ({ option, value }) => configEntry(option, value, config.minor),
  );
  const extra = extraConfig(config.options?.extraArgs ?? {}, config.minor);
  return {
    name: config.name,
    'data-dir': config.dataDir,
    'listen-peer-urls': config.listen.peer,
    'listen-client-urls': config.listen.client,
    'listen-metrics-urls': config.listen.metrics,
    'initial-advertise-peer-urls': config.peerURL,
    'advertise-client-urls': config.clientURL,
    'initial-cluster': config.initialCluster
      .map(({ name, peerURL }) => `${name}=${peerURL}`)
      .toSorted()
      .join(','),
    'initial-cluster-state': config.initialClusterState,
    'initial-cluster-token': config.initialClusterToken,
    // Makes etcd reject membership changes that would lose quorum, including manual ones.
    'strict-reconfig-check': true,
    ...features(config, extra.gates),
    logger: 'zap',
    'log-level': 'info',
    // Log to stderr, not the journal, because Kubernetes takes the termination message from the container's last
    // output.
    'log-outputs': ['stderr'],
    ...Object.fromEntries(options),
    ...extra.entries,
    ...(config.jwt === undefined ? {} : { 'auth-token': tokenProvider(config.jwt) }),
    ...(config.clientTls === undefined ? {} : { 'client-transport-security': transportSecurity(config.clientTls) }),
    ...peerSecurity(config),
    ...(config.forceNewCluster === true ? { 'force-new-cluster': true } : {}),
  };
};

/**
 * Renders the file with one key per line in a fixed order, so that equal configurations give identical text. Values are
 * written as JSON, which is valid YAML and always quoted correctly. The caller must check {@link optionProblems} first.
 */
export const etcdConfigFile = (config: EtcdConfig): string =>
  Object.entries(entries(config))
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join('');
