/**
 * Classifies etcd's flags for `spec.extraArgs`. Each is one of:
 * - an option (api/etcd-options.ts), which has a field in `spec.options`;
 * - an extra flag, which members get as it is written;
 * - a fixed flag, which may only repeat the value that every member has;
 * - a refused flag.
 *
 * test/contract/pods/etcd-flags.test.ts fails if real etcd has a flag that is none of these. Run `npm run generate` after a
 * change.
 */

import { DURATION, parseFlag, toNanoseconds } from './etcd-options.ts';

type ConfigValue = string | number | boolean;

export type ValueType = {
  readonly pattern: string;
  /** Describes the valid values in error messages, as a noun phrase. */
  readonly expected: string;
  /** etcd's configuration file is typed, unlike its command line. */
  readonly encode: (text: string) => ConfigValue;
};

const wholeNumber = (pattern: string, expected: string): ValueType => ({ pattern, expected, encode: Number });

const COUNT = wholeNumber('^[0-9]{1,10}$', 'a whole number');
/** To etcd, 0 means that it never deletes such a file, which fills the volume long after the canary has passed. */
const FILE_COUNT = wholeNumber('^[1-9][0-9]{0,3}$', 'a whole number from 1 to 9999');
/** Each step doubles the time of a login, and the operator logs in too. */
const BCRYPT_COST = wholeNumber('^1[0-3]$', "a whole number from 10, etcd's default, to 13");
/** HTTP/2 recommends at least 100. Watches hold their streams, so a lower limit can block a client's other requests. */
const STREAM_COUNT = wholeNumber('^[1-9][0-9]{2,9}$', 'a whole number, at least 100');
const SWITCH: ValueType = { pattern: '^(true|false)$', expected: 'true or false', encode: (text) => text === 'true' };
const TIME: ValueType = { pattern: DURATION, expected: 'a duration such as 100ms or 1m30s', encode: toNanoseconds };
const TEXT: ValueType = { pattern: '^[!-~]+$', expected: 'ASCII text without spaces', encode: String };

/** etcd panics if an origin has no port. */
const ORIGINS: ValueType = {
  pattern: '^([*]|https?://[^,/ ]+:[0-9]+(,https?://[^,/ ]+:[0-9]+)*)$',
  expected: '* or a list of origins with ports, such as https://ui.example.org:8443',
  encode: String,
};

const oneOf = (...values: readonly string[]): ValueType => ({
  pattern: `^(${values.map((value) => value.replaceAll('.', '[.]')).join('|')})$`,
  expected: values.join(' or '),
  encode: String,
});

/** The feature gates that a user may switch. `AllAlpha` and `AllBeta` would also switch those of future versions. */
export const FEATURE_GATES = [
  'CompactHashCheck',
  'FastLeaseKeepAlive',
  'LeaseCheckpoint',
  'LeaseCheckpointPersist',
  'PriorityRequest',
  'SetMemberLocalAddr',
  'StopGRPCServiceOnDefrag',
  'TxnModeWriteWithSharedBuffer',
] as const;

/** etcd 3.6 exits on these gates. */
const GATES_SINCE_37: readonly (typeof FEATURE_GATES)[number][] = ['FastLeaseKeepAlive', 'PriorityRequest'];

/** The operator decides for each start of a member whether it gets this gate. A spec may repeat it, to no effect. */
export const CORRUPT_CHECK_GATE = 'InitialCorruptCheck=true';

const GATE = `((${FEATURE_GATES.join('|')})=(true|false)|${CORRUPT_CHECK_GATE})`;
const GATE_LIST: ValueType = {
  pattern: `^${GATE}(,${GATE})*$`,
  expected: `a list such as A=true,B=false of ${FEATURE_GATES.join(', ')}`,
  encode: String,
};

type ExtraFlag = {
  readonly type: ValueType;
  /** The flag's name in etcd 3.5, if it has the prefix `experimental-` there or does not exist. */
  readonly in35?: 'experimental' | 'missing';
  /** The key in the configuration file of etcd 3.5, if that is not the flag's name. */
  readonly keyIn35?: string;
  /** The feature gate that replaces the flag from etcd 3.6 on. */
  readonly gate?: (typeof FEATURE_GATES)[number];
};

const experimental = (type: ValueType): ExtraFlag => ({ type, in35: 'experimental' });
const gated = (gate: (typeof FEATURE_GATES)[number]): ExtraFlag => ({ ...experimental(SWITCH), gate });

/** By name without `experimental-`, in configuration file order. */
export const EXTRA_FLAGS: Readonly<Record<string, ExtraFlag>> = {
  'backend-batch-interval': { type: TIME },
  'backend-batch-limit': { type: COUNT },
  'bcrypt-cost': { type: BCRYPT_COST },
  'bootstrap-defrag-threshold-megabytes': experimental(COUNT),
  'compact-hash-check-enabled': gated('CompactHashCheck'),
  'compact-hash-check-time': experimental(TIME),
  'compaction-batch-limit': experimental(COUNT),
  'compaction-sleep-interval': experimental(TIME),
  'corrupt-check-time': experimental(TIME),
  cors: { type: ORIGINS },
  'distributed-tracing-address': experimental(TEXT),
  'distributed-tracing-sampling-rate': experimental(COUNT),
  'distributed-tracing-service-name': experimental(TEXT),
  'enable-distributed-tracing': experimental(SWITCH),
  'enable-grpc-gateway': { type: SWITCH },
  'enable-lease-checkpoint': gated('LeaseCheckpoint'),
  'enable-lease-checkpoint-persist': gated('LeaseCheckpointPersist'),
  'enable-pprof': { type: SWITCH },
  'host-whitelist': { type: TEXT },
  'initial-election-tick-advance': { type: SWITCH },
  'log-format': { type: oneOf('json', 'console'), in35: 'missing' },
  'max-concurrent-streams': { type: STREAM_COUNT },
  'max-snapshots': { type: FILE_COUNT },
  'max-wals': { type: FILE_COUNT },
  'snapshot-catchup-entries': { ...experimental(COUNT), keyIn35: 'experimental-snapshot-catch-up-entries' },
  'stop-grpc-service-on-defrag': gated('StopGRPCServiceOnDefrag'),
  'tls-max-version': { type: oneOf('TLS1.2', 'TLS1.3') },
  'txn-mode-write-with-shared-buffer': gated('TxnModeWriteWithSharedBuffer'),
  'warning-apply-duration': experimental(TIME),
  'warning-unary-request-duration': { type: TIME, in35: 'missing' },
  // Last, so that it overrides the flags that gates have replaced.
  'feature-gates': { type: GATE_LIST, in35: 'missing' },
};

/** Flags that are always set to these values. Manifests for other operators may repeat them in `spec.extraArgs`. */
export const FIXED_FLAGS: Readonly<Record<string, string>> = {
  'experimental-initial-corrupt-check': 'true',
  'strict-reconfig-check': 'true',
  'pre-vote': 'true',
  logger: 'zap',
};

export type RefusedFlags = {
  /** Names without `experimental-`. A `*` stands for any text. */
  readonly flags: readonly string[];
  /** Completes "cannot be set, because". */
  readonly because: string;
  /** What to do instead, if the spec has another way. */
  readonly remedy?: string;
};

export const REFUSED_FLAGS: readonly RefusedFlags[] = [
  {
    flags: ['name', 'initial-cluster*', 'discovery*', 'max-learners', 'downgrade-check-time', 'config-file'],
    because: 'the operator configures, adds and downgrades the members',
  },
  {
    flags: ['listen-*', '*advertise-*', 'socket-reuse-*'],
    because: 'the Services and probes depend on the ports and addresses',
    remedy: 'use spec.externalService for other names',
  },
  {
    flags: ['data-dir', 'wal-dir'],
    because: "the operator finds a member's data by its path",
    remedy: 'use spec.storage',
  },
  {
    flags: ['cert-file', 'key-file', 'trusted-ca-file', 'client-*', 'peer-*', 'auto-tls', 'self-signed-cert-validity'],
    because: 'the operator mounts the certificates and decides whom members trust',
    remedy: 'use spec.tls',
  },
  { flags: ['auth-token'], because: 'the operator mounts the signing key', remedy: 'use spec.auth.jwt' },
  {
    flags: ['log-outputs', 'enable-log-rotation', 'log-rotation-config-json'],
    because: "the operator reads the cause of a crash from the container's output",
  },
  { flags: ['unsafe-no-fsync'], because: 'a power failure would lose acknowledged writes' },
  {
    flags: ['force-new-cluster'],
    because: 'each member would form a cluster of its own',
    remedy: 'use spec.recovery after a quorum loss',
  },
  {
    flags: ['enable-v2*', 'v2-deprecation', 'proxy*'],
    because: 'backups and spec.auth do not cover the v2 API',
  },
  {
    flags: ['memory-mlock'],
    because:
      "members lack the capability IPC_LOCK, so all of them would fail once the database outgrows the node's limit",
  },
  {
    flags: ['raft-read-timeout', 'raft-write-timeout'],
    because: 'members use a configuration file, from which etcd does not read these',
  },
  {
    flags: ['distributed-tracing-instance-id'],
    because: 'it must differ between members, which all get the same flags',
  },
];

const PREFIX = 'experimental-';

/** A regular expression for these flags, with or without `experimental-`. It works in JavaScript and in CEL. */
export const flagPattern = (flags: readonly string[]): string =>
  `^(${PREFIX})?(${flags.map((flag) => flag.replaceAll('*', '.*')).join('|')})$`;

const extraFlag = (name: string): ExtraFlag | undefined =>
  Object.hasOwn(EXTRA_FLAGS, name) ? EXTRA_FLAGS[name] : undefined;

export type FlagClass =
  | ({ readonly is: 'option' } & NonNullable<ReturnType<typeof parseFlag>>)
  | { readonly is: 'extra'; readonly name: string; readonly isIn35: boolean }
  | { readonly is: 'fixed' }
  /** `problem` follows the flag's name in a sentence. */
  | { readonly is: 'refused'; readonly problem: string };

/** What `spec.extraArgs` does with a flag and its value. The value of an option is not validated here. */
export const classifyFlag = (flag: string, text: string): FlagClass => {
  const refused = (problem: string): FlagClass => ({ is: 'refused', problem });
  const option = parseFlag(flag, text);
  if (option !== undefined) return { is: 'option', ...option };
  if (Object.hasOwn(FIXED_FLAGS, flag))
    return FIXED_FLAGS[flag] === text ? { is: 'fixed' } : refused(`must be ${FIXED_FLAGS[flag]}`);
  const name = flag.startsWith(PREFIX) ? flag.slice(PREFIX.length) : flag;
  const extra = extraFlag(name);
  if (extra !== undefined) {
    return new RegExp(extra.type.pattern).test(text)
      ? { is: 'extra', name, isIn35: extra.in35 !== 'missing' }
      : refused(`must be ${extra.type.expected}`);
  }
  const group = REFUSED_FLAGS.find(({ flags }) => new RegExp(flagPattern(flags)).test(flag));
  if (group === undefined) return refused(UNKNOWN_FLAG);
  return refused(`cannot be set, because ${group.because}${group.remedy === undefined ? '' : `; ${group.remedy}`}`);
};

export const UNKNOWN_FLAG = 'is not a flag of etcd 3.5 to 3.7';

export type ExtraConfig = {
  readonly entries: Readonly<Record<string, ConfigValue>>;
  /** Such as `LeaseCheckpoint=true`. etcd uses the last value of a gate. */
  readonly gates: readonly string[];
};

/**
 * Translates valid extra flags for the configuration file of one minor version, so that an upgrade needs no edit. Those
 * that etcd 3.5 lacks are left out: the API server rejects them in such a spec, but a policy's default reaches all.
 * So are the feature gates that 3.6 lacks.
 */
export const extraConfig = (flags: Readonly<Record<string, string>>, minor: string): ExtraConfig => {
  const entries: Record<string, ConfigValue> = {};
  const gates: string[] = [];
  for (const [name, { type, in35, keyIn35, gate }] of Object.entries(EXTRA_FLAGS)) {
    const text = flags[name];
    if (text === undefined || (minor === '3.5' && in35 === 'missing')) continue;
    if (minor === '3.5') entries[keyIn35 ?? (in35 === undefined ? name : `${PREFIX}${name}`)] = type.encode(text);
    else if (gate !== undefined) gates.push(`${gate}=${text}`);
    else if (type === GATE_LIST) gates.push(...text.split(',').filter((entry) => entry !== CORRUPT_CHECK_GATE));
    else entries[name] = type.encode(text);
  }
  const lacking = minor === '3.6' ? GATES_SINCE_37 : [];
  return { entries, gates: gates.filter((entry) => !lacking.some((gate) => entry.startsWith(`${gate}=`))) };
};
