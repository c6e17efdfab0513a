/**
 * Writes etcd's configuration file from typed values. etcd silently ignores an unknown key, and refuses to start with a value of
 * the wrong type. So this file chooses each key by minor version, and writes each value by its type.
 */
import { accepts, configEntry, givenOptions } from '../../../api/etcd-options.ts';
import type { EtcdMemberOptions } from '../../../api/generated/etcdmember.gen.ts';
import { present } from '../../../api/present.ts';

/** The minor versions for which this file can write a configuration. */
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
  readonly trustedCAFile?: string | undefined;
  /** Whether the other side must show a certificate of `trustedCAFile`. */
  readonly clientCertAuth: boolean;
  /** If set, the certificate of the other side must be valid for this name, too. See api/allowed-names.ts. */
  readonly allowedName?: string | undefined;
};

export type EtcdPeer = { readonly name: string; readonly peerURL: string };

export type EtcdConfig = {
  readonly minor: EtcdMinor;
  /** The incarnation's name. */
  readonly name: string;
  readonly dataDir: string;
  /** The URL that this member announces to the other members. */
  readonly peerURL: string;
  readonly clientURL: string;
  readonly listen: { readonly peer: string; readonly client: string; readonly metrics: string };
  readonly initialCluster: readonly EtcdPeer[];
  readonly initialClusterState: 'new' | 'existing';
  readonly initialClusterToken: string;
  /** The options that the claim sets. etcd uses its defaults for all others. */
  readonly options?: EtcdMemberOptions | undefined;
  readonly clientTls?: EtcdTlsFiles | undefined;
  readonly peerTls?: EtcdTlsFiles | undefined;
  /** Whether the member connects to peers whatever certificate they show. */
  readonly trustsAnyPeer?: boolean | undefined;
  /**
   * Whether etcd compares its data with the other members' before it serves. Only false turns this off. From 3.6 on, members that
   * start together wait seven seconds for the hash of each other member, and none serves it yet. Three members wait 14 s and five
   * wait 28 s, for nothing.
   */
  readonly initialCorruptCheck?: boolean | undefined;
  /** Removes every other member from the list. Only for a recovery Pod that runs once and that no client can reach. */
  readonly forceNewCluster?: boolean | undefined;
};

/**
 * A URL on which etcd listens on all addresses, IPv6 included. `0.0.0.0` looks like IPv4 only, but etcd uses Go's network "tcp",
 * which opens one socket for both families. On a kernel without IPv6 it still works, but `[::]` would fail.
 */
export const everyAddress = (port: number, scheme: 'http' | 'https' = 'http'): string => `${scheme}://0.0.0.0:${port}`;

/**
 * The configuration of a member that has joined. It names no other member from which etcd could learn the cluster. So etcd
 * restarts on its own data, and does not start on an emptied volume. With the full list and `existing`, an emptied voter would
 * start and vote without the writes that it had acknowledged, and these could get lost.
 */
export const lockedConfig = (config: EtcdConfig): EtcdConfig => ({
  ...config,
  initialCluster: [{ name: config.name, peerURL: config.peerURL }],
  initialClusterState: 'existing',
});

/** The most hours that a Go duration can hold (292 years). With more, the value overflows and etcd compacts at once. */
const MAX_HOURS = 2_562_047;

/** Problems of the retention together with its mode, if each value alone is valid. */
const retentionProblems = ({ autoCompactionRetention, autoCompactionMode }: EtcdMemberOptions): readonly string[] => {
  if (autoCompactionRetention === undefined) return [];
  const given = `options.autoCompactionRetention is "${autoCompactionRetention}"`;
  const [unit, most] =
    autoCompactionMode === 'revision' ? ['revisions', Number.MAX_SAFE_INTEGER] : ['hours', MAX_HOURS];
  if (/^\d+$/.test(autoCompactionRetention)) {
    return Number(autoCompactionRetention) > most ? [`${given}: more ${unit} than etcd can count`] : [];
  }
  // etcd accepts this and reads "5m" as 300 thousand million revisions. It would never compact, without any error.
  return autoCompactionMode === 'revision'
    ? [`${given} with autoCompactionMode revision: give a whole number of revisions`]
    : [];
};

/** One sentence for each option that etcd would refuse or misread. Empty if all are right. */
export const optionProblems = (options: EtcdMemberOptions): readonly string[] => {
  const wrong = givenOptions(options)
    .filter(({ option, value }) => !accepts(option, value))
    .map(({ name, option, value }) => `options.${name} is ${JSON.stringify(value)}: give ${option.expected}`);
  return wrong.length > 0 ? wrong : retentionProblems(options);
};

type Value = string | number | boolean | readonly string[] | { readonly [key: string]: Value };

const transportSecurity = (files: EtcdTlsFiles): Value => ({
  'cert-file': files.certFile,
  'key-file': files.keyFile,
  ...present({ 'trusted-ca-file': files.trustedCAFile }),
  'client-cert-auth': files.clientCertAuth,
  ...(files.allowedName === undefined ? {} : { 'allowed-hostname': [files.allowedName] }),
});

/**
 * Makes etcd compare its data with the other members' before it serves. etcd 3.6 has a feature gate for this, and 3.7 does not
 * know the old setting any more.
 */
const initialCorruptCheck = (minor: EtcdMinor): Record<string, Value> =>
  minor === '3.5' ? { 'experimental-initial-corrupt-check': true } : { 'feature-gates': 'InitialCorruptCheck=true' };

/** etcd 3.5 defaults the mode only for its flag. With a configuration file and no mode, it exits or never compacts. */
const withCompactionMode = (options: EtcdMemberOptions = {}): EtcdMemberOptions =>
  options.autoCompactionRetention === undefined
    ? options
    : { ...options, autoCompactionMode: options.autoCompactionMode ?? 'periodic' };

const entries = (config: EtcdConfig): Record<string, Value> => {
  const options = givenOptions(withCompactionMode(config.options)).map(({ option, value }) =>
    configEntry(option, value, config.minor),
  );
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
    // Makes etcd refuse membership changes that would cost the quorum, also those that a person makes by hand.
    'strict-reconfig-check': true,
    ...(config.initialCorruptCheck === false ? {} : initialCorruptCheck(config.minor)),
    logger: 'zap',
    'log-level': 'info',
    // Write to stderr and not to the journal: Kubernetes takes the Pod's termination message from the last lines on stderr.
    'log-outputs': ['stderr'],
    ...Object.fromEntries(options),
    ...(config.clientTls === undefined ? {} : { 'client-transport-security': transportSecurity(config.clientTls) }),
    ...(config.peerTls === undefined ? {} : { 'peer-transport-security': transportSecurity(config.peerTls) }),
    // etcd documents no key for this, but reads each field of its configuration by its name in Go. See decision 58.
    ...(config.trustsAnyPeer === true ? { PeerTLSInfo: { InsecureSkipVerify: true } } : {}),
    ...(config.forceNewCluster === true ? { 'force-new-cluster': true } : {}),
  };
};

/**
 * The text of the file: one key per line, in a fixed order, so that equal configurations give equal texts. Values are JSON, which
 * is valid YAML, so all are quoted correctly. The caller must check {@link optionProblems} first.
 */
export const etcdConfigFile = (config: EtcdConfig): string =>
  Object.entries(entries(config))
    .map(([key, value]) => `${key}: ${JSON.stringify(value)}\n`)
    .join('');
