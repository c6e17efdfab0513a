/**
 * The etcd options that an EtcdCluster may set. To add one, add an entry here; everything else is derived from it:
 * - `npm run generate` writes the `spec.options` schemas of EtcdCluster and EtcdMember, the types and the API
 *   reference;
 * - the controller validates the values and writes them to etcd's configuration file;
 * - `npm run check` requires a value in test/contract/pods/etcd-config.test.ts, and a test of the option's effect on real
 *   etcd in test/contract/pods/etcd-options.test.ts. Run both files, because each minor version may parse an option
 *   differently.
 */

import type { EtcdMemberOptions } from './generated/etcdmember.gen.ts';

type Rule = { readonly rule: string; readonly message: string };

type Schema = { readonly description: string } & (
  | { readonly type: 'integer'; readonly format: 'int64'; readonly minimum: number; readonly maximum: number }
  | { readonly type: 'string'; readonly enum: readonly string[] }
  | {
      readonly type: 'string';
      readonly maxLength: number;
      readonly pattern: string;
      readonly 'x-kubernetes-validations': readonly Rule[];
    }
  | {
      readonly type: 'array';
      readonly maxItems: number;
      readonly items: { readonly type: 'string'; readonly enum: readonly string[]; readonly description: string };
      readonly 'x-kubernetes-validations': readonly Rule[];
    }
);

export type OptionValue = number | string | readonly string[];

type DurationRange = readonly [min: string, max: string];

export type EtcdOption = {
  /** Key in etcd's configuration file. etcd silently ignores unknown keys, so a typo would go unnoticed. */
  readonly key: string;
  /** The key in minor versions that use a different one, usually prefixed with `experimental-`. */
  readonly keyByMinor?: Readonly<Record<string, string>>;
  readonly schema: Schema;
  /** Converts a valid value to the form that the configuration file needs, if that differs. */
  readonly encode?: (value: string) => number;
  /** The shortest and longest valid duration. */
  readonly range?: DurationRange;
  /** A list must contain at least one of these. */
  readonly needsOneOf?: readonly string[];
  /** Describes the valid values in error messages, as a noun phrase. */
  readonly expected: string;
  /** The value that is equivalent to unset, so adding it to or removing it from a spec restarts no member. */
  readonly defaultValue?: number | string;
};

const integerSchema = (minimum: number, maximum = Number.MAX_SAFE_INTEGER) =>
  ({ type: 'integer', format: 'int64', minimum, maximum }) as const;

const NANOSECONDS: Readonly<Record<string, number>> = { ms: 1e6, s: 1e9, m: 60e9, h: 3_600e9 };
/** At most two parts of three digits, so that the sum in nanoseconds is an exact JSON number. */
export const DURATION = '^([0-9]{1,3}(ms|s|m|h)){1,2}$';

export const toNanoseconds = (value: string): number =>
  [...value.matchAll(/(\d+)([a-z]+)/g)].reduce(
    (sum, [, count, unit = '']) => sum + Number(count) * (NANOSECONDS[unit] ?? 0),
    0,
  );

/** A CEL expression that is true if `value` is a duration within the range. */
export const durationRule = (value: string, range?: DurationRange): string =>
  [
    `${value}.matches('${DURATION}')`,
    ...(range === undefined
      ? []
      : [`duration(${value}) >= duration('${range[0]}')`, `duration(${value}) <= duration('${range[1]}')`]),
  ].join(' && ');

/**
 * The schema and encoding of an option that is a Go duration. etcd's flags accept `5s`, but its configuration file only
 * accepts integer nanoseconds.
 */
export const duration = (name: string, description: string, range?: DurationRange) => {
  const valid = range === undefined ? '5s or 1m30s' : `${range[0]} to ${range[1]}`;
  return {
    schema: {
      type: 'string',
      maxLength: 20,
      pattern: DURATION,
      description,
      'x-kubernetes-validations': [
        {
          rule: durationRule('self', range),
          message: `spec.options.${name} must be a duration${range === undefined ? '' : ' within its limits'}; use ${valid}`,
        },
      ],
    },
    expected: `a duration ${range === undefined ? 'such as' : 'from'} ${valid}`,
    encode: toNanoseconds,
    ...(range === undefined ? {} : { range }),
  } as const;
};

/**
 * The TLS 1.2 suites that Go implements and HTTP/2, and therefore gRPC, permits. etcd also accepts the ChaCha20 suites
 * without their suffix.
 */
const CIPHER_SUITES = ['ECDSA', 'RSA'].flatMap((key) =>
  ['AES_128_GCM_SHA256', 'AES_256_GCM_SHA384', 'CHACHA20_POLY1305_SHA256', 'CHACHA20_POLY1305'].map(
    (cipher) => `TLS_ECDHE_${key}_WITH_${cipher}`,
  ),
);
/** Go's HTTP/2 server does not start without one of these. */
const HTTP2_SUITES = CIPHER_SUITES.filter((suite) => suite.endsWith('_AES_128_GCM_SHA256'));

const DURATION_OR_NUMBER = '^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$';

/** In configuration file order. Append new options, because reordering would change every member's file. */
export const ETCD_OPTIONS = {
  quotaBackendBytes: {
    key: 'quota-backend-bytes',
    schema: {
      // etcd maps its quota into memory, and bbolt refuses a larger mapping on every platform.
      ...integerSchema(0, 2 ** 48),
      description:
        "Maximum database size in bytes, at which etcd rejects writes until space is freed. 0 means etcd's default of 2 GiB. If unset, a cluster that starts empty gets a quota that fits storage.size, up to 2 GiB, and other clusters get 2 GiB.",
    },
    expected:
      "a whole number of bytes up to 256 TiB, or 0 for etcd's default (a negative number would disable the quota)",
    defaultValue: 0,
  },
  autoCompactionMode: {
    key: 'auto-compaction-mode',
    schema: {
      type: 'string',
      enum: ['periodic', 'revision'],
      description: 'Whether autoCompactionRetention is a duration (periodic) or a number of revisions (revision).',
    },
    expected: 'periodic or revision',
    defaultValue: 'periodic',
  },
  autoCompactionRetention: {
    key: 'auto-compaction-retention',
    schema: {
      type: 'string',
      maxLength: 64,
      pattern: DURATION_OR_NUMBER,
      description:
        'History to keep during automatic compaction: in periodic mode a duration such as 30m or 1h30m, or a number of hours; in revision mode a number of revisions. The operator also discards the oldest revisions when they fill the database, unless this is 0.',
      'x-kubernetes-validations': [
        {
          rule: `self.matches('${DURATION_OR_NUMBER}')`,
          message:
            'spec.options.autoCompactionRetention must be a duration or a number; use 30m or 1h30m, or a number of hours (mode periodic) or revisions (mode revision)',
        },
      ],
    },
    expected: 'a duration such as 30m or 1h30m, or a whole number',
    defaultValue: '0',
  },
  snapshotCount: {
    key: 'snapshot-count',
    schema: {
      ...integerSchema(1),
      description: 'Number of committed transactions after which a member saves a Raft snapshot and truncates its log.',
    },
    expected: 'a whole number of transactions, at least 1',
  },
  maxRequestBytes: {
    key: 'max-request-bytes',
    schema: {
      // With a limit of 0, etcd 3.6 never becomes ready. Above 10 MiB, it logs a warning at every start.
      ...integerSchema(64 * 1024, 10 * 1024 * 1024),
      description:
        "Maximum request size in bytes. Defaults to 1.5 MiB. A large request delays all others, and many of them can cause a leader election. Clients have their own limits: etcd's Go client sends at most 2 MiB by default.",
    },
    expected: 'a whole number of bytes from 65536 (64 KiB) to 10485760 (10 MiB)',
    defaultValue: 1.5 * 1024 * 1024,
  },
  logLevel: {
    key: 'log-level',
    schema: {
      type: 'string',
      // Levels above warn are excluded because the operator diagnoses a crash from the warnings that precede it.
      enum: ['debug', 'info', 'warn'],
      description: 'Minimum level of the messages that etcd logs. Defaults to info.',
    },
    expected: 'debug, info or warn',
    defaultValue: 'info',
  },
  electionTimeoutMilliseconds: {
    key: 'election-timeout',
    schema: {
      // Below etcd's default, a brief delay would trigger an election.
      ...integerSchema(1_000, 10_000),
      description:
        'How long members wait for an unresponsive leader before starting an election. Defaults to 1000. Increase it if slow disks or networks cause frequent leader changes. Writes then stall longer after a leader failure, and the minimum lease TTL is 1.5 times this value.',
    },
    expected: 'a whole number of milliseconds from 1000 to 10000',
    defaultValue: 1_000,
  },
  maxTxnOps: {
    key: 'max-txn-ops',
    schema: {
      ...integerSchema(1, 100_000),
      description:
        'Maximum number of operations per transaction. Defaults to 128. A large transaction delays all other requests.',
    },
    expected: 'a whole number of operations from 1 to 100000',
    defaultValue: 128,
  },
  watchProgressNotifyInterval: {
    key: 'watch-progress-notify-interval',
    keyByMinor: { '3.5': 'experimental-watch-progress-notify-interval' },
    ...duration(
      'watchProgressNotifyInterval',
      'How often etcd reports the current revision to idle watches that request progress notifications, as those of kube-apiserver do. Defaults to 10m; kubeadm uses 5s. etcd raises values below 100ms to that minimum.',
    ),
    defaultValue: '10m',
  },
  tlsMinVersion: {
    key: 'tls-min-version',
    schema: {
      type: 'string',
      enum: ['TLS1.2', 'TLS1.3'],
      description:
        'Lowest TLS version that members accept from clients and peers, where spec.tls enables TLS. Defaults to TLS1.2. Requires etcd 3.5.8 or later.',
    },
    expected: 'TLS1.2 or TLS1.3',
    defaultValue: 'TLS1.2',
  },
  cipherSuites: {
    key: 'cipher-suites',
    schema: {
      type: 'array',
      maxItems: CIPHER_SUITES.length,
      items: { type: 'string', enum: CIPHER_SUITES, description: 'IANA name of a cipher suite.' },
      description:
        "Cipher suites that members accept from clients and peers that use TLS 1.2. Defaults to Go's. Include a suite for the key type of each certificate, ECDSA or RSA. TLS 1.3 stays enabled, and its suites cannot be configured. Requires etcd 3.5.8 or later.",
      'x-kubernetes-validations': [
        {
          rule: HTTP2_SUITES.map((suite) => `'${suite}' in self`).join(' || '),
          message: `spec.options.cipherSuites lacks the suite that HTTP/2 requires; add ${HTTP2_SUITES.join(' or ')}`,
        },
      ],
    },
    needsOneOf: HTTP2_SUITES,
    expected: `a list of ECDHE suites with AES-GCM or ChaCha20 that includes ${HTTP2_SUITES.join(' or ')}`,
  },
  authTokenTTLSeconds: {
    key: 'auth-token-ttl',
    schema: {
      // With a shorter TTL, the operator would have to log in again, which is a Raft write, for routine checks.
      ...integerSchema(60, 365 * 86_400),
      description:
        'How long a member accepts the token from a password login after its last use on that member. Defaults to 300. Increase it for clients that do not log in again. Members keep all unexpired tokens in memory and lose them when they restart.',
    },
    expected: 'a whole number of seconds from 60 to 31536000 (one year)',
    defaultValue: 300,
  },
  // In all three keepalive options, 0 would select gRPC's default instead of disabling anything.
  grpcKeepaliveInterval: {
    key: 'grpc-keepalive-interval',
    ...duration(
      'grpcKeepaliveInterval',
      'How long a client connection may be idle before the member pings it. Defaults to 2h. Only for clusters without spec.tls.client, because etcd does not ping TLS connections.',
      ['1s', '24h'],
    ),
    defaultValue: '2h',
  },
  grpcKeepaliveTimeout: {
    key: 'grpc-keepalive-timeout',
    ...duration(
      'grpcKeepaliveTimeout',
      'How long a member waits for the response to a ping before it closes the connection. Defaults to 20s. Only for clusters without spec.tls.client.',
      ['1s', '24h'],
    ),
    defaultValue: '20s',
  },
  grpcKeepaliveMinTime: {
    key: 'grpc-keepalive-min-time',
    ...duration(
      'grpcKeepaliveMinTime',
      'Shortest interval at which clients may ping before they are disconnected with too_many_pings. Defaults to 5s. At most 9s, because the operator pings every 10s. etcd does not limit pings on TLS connections.',
      ['1ms', '9s'],
    ),
    defaultValue: '5s',
  },
  backendFreelistType: {
    key: 'backend-bbolt-freelist-type',
    schema: {
      type: 'string',
      enum: ['map', 'array'],
      description:
        'How the database tracks its free pages. Defaults to map. array reuses the first free pages of the file, but is slower in a large, fragmented database.',
    },
    expected: 'map or array',
    defaultValue: 'map',
  },
  metrics: {
    key: 'metrics',
    schema: {
      type: 'string',
      enum: ['basic', 'extensive'],
      description:
        'Detail of the metrics of members. Defaults to basic. extensive adds the histogram grpc_server_handling_seconds for each gRPC method.',
    },
    expected: 'basic or extensive',
    defaultValue: 'basic',
  },
  heartbeatIntervalMilliseconds: {
    key: 'heartbeat-interval',
    schema: {
      // At most half of the shortest election timeout, which members that a rollout has not reached may still have.
      ...integerSchema(50, 500),
      description:
        'How often the leader contacts the other members. Defaults to 100. A value above a fifth of electionTimeoutMilliseconds, which etcd would reject, is lowered to that.',
    },
    expected: 'a whole number of milliseconds from 50 to 500',
    defaultValue: 100,
  },
} as const satisfies Readonly<Record<string, EtcdOption>>;

/** The options that are set, in table order so that equal options produce identical files. */
export const configuredOptions = (options: EtcdMemberOptions = {}) =>
  Object.entries<EtcdOption>(ETCD_OPTIONS).flatMap(([name, option]) => {
    const value = options[name as keyof typeof ETCD_OPTIONS];
    return value === undefined ? [] : [{ name, option, value }];
  });

/** The key and value of an option in the configuration file of this minor version of etcd. */
export const configEntry = (
  { key, keyByMinor, encode }: EtcdOption,
  value: OptionValue,
  minor: string,
): readonly [key: string, value: OptionValue] => [
  keyByMinor?.[minor] ?? key,
  encode === undefined ? value : encode(String(value)),
];

/** The flags that set an option in `spec.extraArgs`. Each is accepted for every version of etcd. */
export const flagsOf = ({ key, keyByMinor = {} }: EtcdOption): readonly string[] => [key, ...Object.values(keyByMinor)];

/** The option that a flag sets, and its value, which may be invalid. Undefined if it sets none. */
export const parseFlag = (
  flag: string,
  text: string,
): { readonly name: string; readonly option: EtcdOption; readonly value: OptionValue } | undefined => {
  const [name, option] =
    Object.entries<EtcdOption>(ETCD_OPTIONS).find(([, definition]) => flagsOf(definition).includes(flag)) ?? [];
  if (name === undefined || option === undefined) return undefined;
  const { type } = option.schema;
  const isNumber = type === 'integer' && /^\d{1,16}$/.test(text);
  return { name, option, value: type === 'array' ? text.split(',') : isNumber ? Number(text) : text };
};

const isWithin = (value: string, [min, max]: DurationRange): boolean =>
  toNanoseconds(value) >= toNanoseconds(min) && toNanoseconds(value) <= toNanoseconds(max);

/** Whether the value is valid for the option. */
export const isValidOptionValue = ({ schema, range, needsOneOf }: EtcdOption, value: OptionValue): boolean => {
  if (typeof value === 'number') {
    const isInteger = schema.type === 'integer' && Number.isSafeInteger(value);
    return isInteger && value >= schema.minimum && value <= schema.maximum;
  }
  if (typeof value !== 'string') {
    return (
      schema.type === 'array' &&
      value.length <= schema.maxItems &&
      value.every((item) => schema.items.enum.includes(item)) &&
      (needsOneOf?.some((item) => value.includes(item)) ?? true)
    );
  }
  if (schema.type !== 'string') return false;
  if ('enum' in schema) return schema.enum.includes(value);
  return new RegExp(schema.pattern).test(value) && (range === undefined || isWithin(value, range));
};
