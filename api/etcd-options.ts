/**
 * Every option of etcd that a claim may set. A new option is a new entry here; all else follows from it:
 * - `npm run generate` writes the schemas of `spec.options` in EtcdCluster and EtcdMember, the types and docs/reference/api.md;
 * - the runtime checks the values and writes them into etcd's configuration file;
 * - `npm run check` asks for a value in test/contract/etcd-config.test.ts, and for a test of the option's effect on real etcd in
 *   test/contract/etcd-options.test.ts. Run both files: each minor version may read an option differently.
 */

import type { EtcdMemberOptions } from './generated/etcdmember.gen.ts';

type Schema = { readonly description: string } & (
  | { readonly type: 'integer'; readonly format: 'int64'; readonly minimum: number; readonly maximum: number }
  | { readonly type: 'string'; readonly enum: readonly string[] }
  | {
      readonly type: 'string';
      readonly maxLength: number;
      readonly pattern: string;
      readonly 'x-kubernetes-validations': readonly { readonly rule: string; readonly message: string }[];
    }
);

export type EtcdOption = {
  /** Name in etcd's configuration file. etcd ignores unknown names, so a wrong one would have no effect. */
  readonly key: string;
  /** The name in minor versions that use another one, usually with the prefix `experimental-`. */
  readonly keyByMinor?: Readonly<Record<string, string>>;
  readonly schema: Schema;
  /** Converts a valid value to the form that the configuration file needs, if that differs. */
  readonly encode?: (value: string) => number;
  /** What a person should give instead of a wrong value. The message puts "give" before it. */
  readonly expected: string;
  /** This value means the same as no value. So no member restarts when a person adds it to a claim or removes it. */
  readonly sameAsAbsent?: number | string;
};

const wholeNumber = (minimum: number, maximum = Number.MAX_SAFE_INTEGER) =>
  ({ type: 'integer', format: 'int64', minimum, maximum }) as const;

const NANOSECONDS: Readonly<Record<string, number>> = { ms: 1e6, s: 1e9, m: 60e9, h: 3_600e9 };
/** At most two parts of three digits, so that the sum in nanoseconds is an exact JSON number. */
const DURATION = '^([0-9]{1,3}(ms|s|m|h)){1,2}$';

/**
 * The schema and encoding of an option that is a Go duration. etcd's flags accept `5s`, but its configuration file only accepts
 * integer nanoseconds.
 */
export const duration = (name: string, description: string) =>
  ({
    schema: {
      type: 'string',
      maxLength: 20,
      pattern: DURATION,
      description,
      'x-kubernetes-validations': [
        { rule: `self.matches('${DURATION}')`, message: `spec.options.${name} must be a duration such as 5s or 1m30s` },
      ],
    },
    expected: 'a duration such as 5s or 1m30s',
    encode: (value: string): number =>
      [...value.matchAll(/(\d+)([a-z]+)/g)].reduce(
        (sum, [, count, unit = '']) => sum + Number(count) * (NANOSECONDS[unit] ?? 0),
        0,
      ),
  }) as const;

const DURATION_OR_NUMBER = '^([0-9]+|([0-9]+([.][0-9]*)?(ns|us|µs|ms|s|m|h))+)$';

/** In the order of the configuration file. Add new options at the end: another order would change the file of every member. */
export const ETCD_OPTIONS = {
  quotaBackendBytes: {
    key: 'quota-backend-bytes',
    schema: {
      ...wholeNumber(0),
      description:
        "Largest size of the database in bytes. At this size etcd refuses writes until space is freed. 0 means etcd's default of 2 GiB. If you set none, a cluster that starts empty gets a quota that fits storage.size, at most 2 GiB, and other clusters get 2 GiB.",
    },
    expected: "a whole number of bytes, 0 for etcd's default (a negative number would switch the quota off)",
    sameAsAbsent: 0,
  },
  autoCompactionMode: {
    key: 'auto-compaction-mode',
    schema: {
      type: 'string',
      enum: ['periodic', 'revision'],
      description: 'Whether autoCompactionRetention counts time (periodic) or revisions (revision).',
    },
    expected: 'periodic or revision',
    sameAsAbsent: 'periodic',
  },
  autoCompactionRetention: {
    key: 'auto-compaction-retention',
    schema: {
      type: 'string',
      maxLength: 64,
      pattern: DURATION_OR_NUMBER,
      description:
        'How much history etcd keeps when it compacts by itself. With mode periodic: a duration such as 30m or 1h30m, or a number of hours. With mode revision: a number of revisions. When 0 or absent, etcd does not compact by itself.',
      'x-kubernetes-validations': [
        {
          rule: `self.matches('${DURATION_OR_NUMBER}')`,
          message:
            'spec.options.autoCompactionRetention must be a duration or a bare number; write 30m or 1h30m, or a number of hours (mode periodic) or revisions (mode revision)',
        },
      ],
    },
    expected: 'a duration such as 30m or 1h30m, or a whole number',
    sameAsAbsent: '0',
  },
  snapshotCount: {
    key: 'snapshot-count',
    schema: {
      ...wholeNumber(1),
      description:
        'After this many committed transactions a member writes its raft state to disk and drops older log entries.',
    },
    expected: 'a whole number of transactions, at least 1',
  },
  maxRequestBytes: {
    key: 'max-request-bytes',
    schema: {
      // With a limit of 0, etcd 3.6 never serves. With more than 10 MiB, it warns at each start.
      ...wholeNumber(64 * 1024, 10 * 1024 * 1024),
      description:
        "Largest request that etcd accepts, in bytes. 1.5 MiB when absent. A large request delays all others, and many of them can make the leader lose its role. Clients have their own limits: etcd's Go client sends at most 2 MiB by default.",
    },
    expected: 'a whole number of bytes from 65536 (64 KiB) to 10485760 (10 MiB)',
    sameAsAbsent: 1.5 * 1024 * 1024,
  },
  logLevel: {
    key: 'log-level',
    schema: {
      type: 'string',
      // Not higher than warn: the operator finds the cause of a crash in the warnings before it.
      enum: ['debug', 'info', 'warn'],
      description: 'The least important lines that etcd writes into its log. info when absent.',
    },
    expected: 'debug, info or warn',
    sameAsAbsent: 'info',
  },
  electionTimeoutMilliseconds: {
    key: 'election-timeout',
    schema: {
      // Leaders send a heartbeat every 100 ms. With less than etcd's default, a short delay would cost the leader its role.
      ...wholeNumber(1_000, 10_000),
      description:
        'How long members wait for a silent leader before they elect another one. 1000 when absent. More helps if slow disks or networks change the leader often. But after a loss of the leader, writes wait longer, and the shortest possible lease lasts one and a half times as long.',
    },
    expected: 'a whole number of milliseconds from 1000 to 10000',
    sameAsAbsent: 1_000,
  },
  maxTxnOps: {
    key: 'max-txn-ops',
    schema: {
      ...wholeNumber(1, 100_000),
      description:
        'Most operations in one transaction. 128 when absent. A large transaction delays all other requests.',
    },
    expected: 'a whole number of operations from 1 to 100000',
    sameAsAbsent: 128,
  },
} as const satisfies Readonly<Record<string, EtcdOption>>;

/** The options that the claim sets, in the order of the table, so that equal options give equal files. */
export const givenOptions = (options: EtcdMemberOptions = {}) =>
  Object.entries<EtcdOption>(ETCD_OPTIONS).flatMap(([name, option]) => {
    const value = options[name as keyof EtcdMemberOptions];
    return value === undefined ? [] : [{ name, option, value }];
  });

/** The key and value of an option in the configuration file of this minor version of etcd. */
export const configEntry = (
  { key, keyByMinor, encode }: EtcdOption,
  value: number | string,
  minor: string,
): readonly [key: string, value: number | string] => [
  keyByMinor?.[minor] ?? key,
  encode === undefined ? value : encode(String(value)),
];

/** Whether a claim may set the option to this value. */
export const accepts = ({ schema }: EtcdOption, value: number | string): boolean => {
  if (typeof value === 'number') {
    const isWhole = schema.type === 'integer' && Number.isSafeInteger(value);
    return isWhole && value >= schema.minimum && value <= schema.maximum;
  }
  if (schema.type !== 'string') return false;
  return 'enum' in schema ? schema.enum.includes(value) : new RegExp(schema.pattern).test(value);
};

/** Flags that every member has with this value. Manifests for the Go operator may ask for them in `spec.extraArgs`. */
export const FIXED_FLAGS: Readonly<Record<string, string>> = {
  'experimental-initial-corrupt-check': 'true',
  'strict-reconfig-check': 'true',
};
