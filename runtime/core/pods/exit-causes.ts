/**
 * Classifies why an etcd container exited, from its exit code, signal, reason and last log lines.
 *
 * The log can be ambiguous. A lost write-ahead log gives the same error as an empty disk, a truncated database causes
 * SIGBUS with a hundred unrelated stack frames, and a removed member logs no error at all. The controller therefore
 * never deletes anything based on a cause alone, without confirmation from etcd's member list.
 */

import { plainText } from '../../../api/util/plain-text.ts';

export type ExitCause =
  | 'OutOfMemory'
  | 'Stopped'
  | 'Killed'
  | 'WipedOrWalGone'
  | 'PeersNotReached'
  | 'DnsNotResolving'
  | 'WalCorrupt'
  | 'SnapshotMissing'
  | 'BackendMissing'
  | 'BackendCorrupt'
  | 'RaftLogLost'
  | 'DataDiffers'
  | 'SigBus'
  | 'DiskFull'
  | 'DataDirUnusable'
  | 'WrongConfig'
  | 'TlsFilesMissing'
  | 'AddressInUse'
  | 'RemovedMember'
  | 'AlreadyBootstrapped'
  | 'MemberCountUnequal'
  | 'PeerURLsDiffer'
  | 'VersionTooOld'
  | 'PanicUnknown'
  | 'Unknown';

export type Exit = {
  readonly exitCode: number;
  /** The reason that Kubernetes reports: `OOMKilled`, `Error`, `Completed`. */
  readonly reason?: string | undefined;
  readonly signal?: number | undefined;
  /** The termination message. With FallbackToLogsOnError, this is the last 2048 bytes or 80 lines of output. */
  readonly message?: string | undefined;
  /** Whether the member was started to join a cluster, so that its configuration listed other members. */
  readonly joining?: boolean | undefined;
};

export type ClassifiedExit = {
  readonly reason: ExitCause;
  /** One line for the user: what happened, etcd's error if it is useful, and what to do. */
  readonly message: string;
  /** The same without promising a replacement, which requires a quorum. */
  readonly withoutReplacement: string;
};

type Explanation = { readonly what: string; readonly todo: string; readonly todoWithoutReplacement?: string };

const explanations: Record<ExitCause, Explanation> = {
  OutOfMemory: {
    what: 'the kernel killed etcd because the container reached its memory limit',
    todo: "raise spec.resources.limits.memory (an in-memory member's data counts towards it)",
  },
  Stopped: {
    what: 'etcd exited normally: it was stopped, or its member was removed from the cluster',
    todo: 'no action is needed unless this recurs',
  },
  Killed: {
    what: 'etcd was killed with SIGKILL',
    todo: 'check the events of the Pod and its node (eviction, failed liveness probe, node shutdown)',
  },
  WipedOrWalGone: {
    what: 'the volume has no write-ahead log to restart from, and the member must not start without its data',
    todo: 'if the other voters are healthy, this member is replaced. Otherwise keep the volume: if only its log is lost, its database can still be saved',
    todoWithoutReplacement:
      'if the others have no quorum, keep the volume: if only its log is lost, its database can still be saved',
  },
  PeersNotReached: {
    what: 'the member could not reach any peer to join the cluster',
    todo: 'check that the other members are running and that NetworkPolicies allow traffic between them on port 2380',
  },
  DnsNotResolving: {
    what: "a member's DNS name does not resolve",
    todo: 'check that the headless Service exists and the cluster DNS works',
  },
  WalCorrupt: {
    what: 'the write-ahead log is damaged',
    todo: 'check the disk; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'check the disk',
  },
  SnapshotMissing: {
    what: 'the write-ahead log does not reach back to any snapshot on the volume',
    todo: 'files were lost from the volume; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'files were lost from the volume',
  },
  BackendMissing: {
    what: 'the database file is missing or older than the write-ahead log',
    todo: 'files were lost from the volume; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'files were lost from the volume',
  },
  BackendCorrupt: {
    what: 'the database file is damaged',
    todo: 'check the disk; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'check the disk',
  },
  RaftLogLost: {
    what: 'the volume lacks writes that this member had acknowledged',
    todo: 'an old copy was restored or writes were lost; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'an old copy was restored or writes were lost',
  },
  DataDiffers: {
    what: "the member's data differs from the other members' at the same revision",
    todo: 'this member is replaced if a majority of the voters has identical data; otherwise determine which data is correct before anything is deleted',
    todoWithoutReplacement: 'determine which data is correct before anything is deleted',
  },
  SigBus: {
    what: 'etcd read beyond the end of its database file: the file was truncated, or the volume disappeared',
    todo: 'check the volume and the node; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'check the volume and the node',
  },
  DiskFull: {
    what: 'the volume is full',
    todo: 'increase spec.storage.size',
  },
  DataDirUnusable: {
    what: 'etcd cannot use its data directory',
    todo: "check that the volume is mounted writable and that its files belong to the Pod's user; if the storage ignores fsGroup, chown them from another Pod",
  },
  WrongConfig: { what: 'etcd rejected its configuration', todo: 'correct spec.options or spec.extraArgs' },
  TlsFilesMissing: {
    what: 'a certificate or key file that etcd needs is missing',
    todo: 'check that the Secrets named in spec.tls exist and contain tls.crt, tls.key and ca.crt',
  },
  AddressInUse: {
    what: "another process is using one of etcd's ports",
    todo: 'check for another container of this Pod on that port, or a Pod on the host network',
  },
  RemovedMember: {
    what: 'the member was removed from the cluster while it was down',
    todo: 'no action is needed: its slot gets a new member',
  },
  AlreadyBootstrapped: {
    what: 'the member was started to bootstrap a cluster that already exists',
    todo: 'no action is needed: its volume was lost after bootstrap, and the member is replaced',
  },
  MemberCountUnequal: {
    what: 'the member list changed after the configuration of this member was written',
    todo: 'no action is needed: it restarts with the current list',
  },
  PeerURLsDiffer: {
    what: "the peer URLs in its configuration do not match the cluster's",
    todo: 'no action is needed: it restarts with the current list',
  },
  VersionTooOld: {
    what: 'this version of etcd is older than the data or the cluster',
    todo: 'set spec.version to the running minor version; to downgrade, lower it by one minor version while all members are healthy',
  },
  PanicUnknown: { what: 'etcd crashed', todo: 'keep the log (kubectl logs --previous) and report it' },
  Unknown: { what: 'etcd exited', todo: 'see its log: kubectl logs --previous' },
};

const SIGKILL = 9;
const SIGTERM = 15;
const SIGBUS = 7;
/** A container that was terminated by a signal exits with this code plus the signal number. */
const SIGNAL_EXIT_BASE = 128;
/** Go's exit code for a panic or a fatal signal. */
const GO_CRASH = 2;

/**
 * The first matching pattern wins. {@link findCause} tries them on etcd's last error, and then on all lines above the
 * info level.
 */
const PATTERNS: readonly (readonly [RegExp, ExitCause])[] = [
  [/no space left on device/, 'DiskFull'],
  // At its first start, etcd preallocates a 64 MB write-ahead log, for which the volume has no space.
  [/failed to create WAL/, 'DiskFull'],
  [/failed to verify flags|unexpected error setting up|error parsing CompactionRetention/, 'WrongConfig'],
  [/unrecognized level|unrecognized feature gate|unknown auto-compaction-mode|error unmarshaling JSON/, 'WrongConfig'],
  [/couldn't find local name|must be provided for (?:client|peer) url/, 'WrongConfig'],
  // A running etcd logs a harmless "dial tcp: lookup" warning for each peer whose Pod is missing.
  [/failed to resolve|couldn't resolve|^(?!.*dial tcp: lookup).*no such host/m, 'DnsNotResolving'],
  [/member count is unequal/, 'MemberCountUnequal'],
  [
    /PeerURLs: no match found|missing from --initial-advertise-peer-urls|unmatched member while checking/,
    'PeerURLsDiffer',
  ],
  [/has already been bootstrapped/, 'AlreadyBootstrapped'],
  [/permanently removed from (?:the )?cluster|server is stopping|removed all voters/, 'RemovedMember'],
  [/data inconsistency with peers|checkInitialHashKV/, 'DataDiffers'],
  [/incompatible with current running cluster|server version is lower than|invalid downgrade/, 'VersionTooOld'],
  [/cannot downgrade|cluster cannot be downgraded|version \\?"[\d.]+\\?" is not supported/, 'VersionTooOld'],
  [
    /cannot access data directory|cannot write to (?:member|WAL) directory|cannot write to directory/,
    'DataDirUnusable',
  ],
  [/address already in use/, 'AddressInUse'],
  [/cannot assign requested address/, 'WrongConfig'],
  [/(?:open|stat) \S+\.(?:crt|key|pem): (?:no such file|permission denied)/, 'TlsFilesMissing'],
  // etcd reports a file that it may not open in the same words as a damaged one, but the data is intact.
  [/open \S+: permission denied/, 'DataDirUnusable'],
  [/cannot fetch cluster info from peer urls/, 'WipedOrWalGone'],
  [/crc mismatch|walpb:|max entry size limit exceeded/, 'WalCorrupt'],
  [/failed to open WAL|wal: file not found|failed to read WAL/, 'SnapshotMissing'],
  [/failed to recover v3 backend from snapshot|failed to find database snapshot file/, 'BackendMissing'],
  [/failed to open database|invalid database|failed to restore kv store/, 'BackendCorrupt'],
  [/tocommit\(\d+\) is out of range/, 'RaftLogLost'],
  [/SIGBUS|unexpected fault address/, 'SigBus'],
];

/**
 * A deep stack trace, and what other goroutines log before etcd exits, can push the error out of the termination
 * message. The function that raised it then identifies the cause.
 */
const STACK_FRAMES: readonly (readonly [RegExp, ExitCause])[] = [
  [/[mM]ustDetectDowngrade|\(\*RaftCluster\)\.SetVersion/, 'VersionTooOld'],
  [/etcdserver\.recoverSnapshot/, 'BackendMissing'],
  [/\(\*raftLog\)\.commitTo/, 'RaftLogLost'],
];
const START_OF_ERROR = /^panic: |"level":"(?:fatal|panic)"/m;

export const classifyExit = (exit: Exit): ClassifiedExit => {
  const text = asJsonLines(exit.message ?? '');
  const detail = lastError(text);
  const reason = findCause(exit, text, detail);
  const { what, todo, todoWithoutReplacement = todo } = explanations[reason];
  const quoted = detail === undefined || UNQUOTED_CAUSES.has(reason) ? '' : ` ("${detail}")`;
  return {
    reason,
    message: `${what}${quoted}; ${todo}`,
    withoutReplacement: `${what}${quoted}; ${todoWithoutReplacement}`,
  };
};

/** Causes whose message is clearer without etcd's error. */
const UNQUOTED_CAUSES: ReadonlySet<ExitCause> = new Set([
  'OutOfMemory',
  'Stopped',
  'Killed',
  'RemovedMember',
  'WipedOrWalGone',
  'PeersNotReached',
  'MemberCountUnequal',
  'PeerURLsDiffer',
]);

const findCause = (exit: Exit, text: string, detail: string | undefined): ExitCause => {
  if (exit.reason === 'OOMKilled') return 'OutOfMemory';
  // etcd exits with 0 on SIGTERM because it is PID 1 of its container. A removed member also exits with 0.
  if (exit.exitCode === 0) return 'Stopped';

  // etcd exits by itself if it cannot do without a name. One that was killed, or lost power, only warned about a peer's.
  const patterns = PATTERNS.filter(([, cause]) => cause !== 'DnsNotResolving' || exit.exitCode < SIGNAL_EXIT_BASE);
  const found =
    patterns.find(([pattern]) => detail !== undefined && pattern.test(detail)) ??
    patterns.find(([pattern]) => pattern.test(withoutInfoLines(text))) ??
    (START_OF_ERROR.test(text) ? undefined : STACK_FRAMES.find(([pattern]) => pattern.test(text)));
  if (found !== undefined) {
    const [, cause] = found;
    return cause === 'WipedOrWalGone' && exit.joining === true ? 'PeersNotReached' : cause;
  }

  const signal = exit.signal ?? (exit.exitCode > SIGNAL_EXIT_BASE ? exit.exitCode - SIGNAL_EXIT_BASE : undefined);
  if (signal === SIGBUS) return 'SigBus';
  if (signal === SIGTERM) return 'Stopped';
  if (signal === SIGKILL) return 'Killed';
  if (exit.exitCode === GO_CRASH) {
    // The message may be truncated before the first line of the panic. A stack frame that reads or opens the database
    // then indicates "unexpected fault address".
    return /go\.etcd\.io\/bbolt|storage\.OpenBackend/.test(text) ? 'SigBus' : 'PanicUnknown';
  }
  return 'Unknown';
};

/** A line of `log-format: console`: the time, level, caller, message and any fields, separated by tabs. */
const CONSOLE_LINE = /^\S+\t(debug|info|warn|error|panic|fatal)\t(?:\S+\t)?\S+\.go:\d+\t([^\t\n]*)(?:\t\{(.*)\})?$/gm;

/** Rewrites such lines in the default format, which the other functions here expect. */
const asJsonLines = (text: string): string =>
  text.replaceAll(
    CONSOLE_LINE,
    (_, level: string, msg: string, fields: string = '') =>
      `{"level":"${level}","msg":${JSON.stringify(msg)},${fields.replaceAll('": ', '":')}}`,
  );

/** Drops debug and info lines, in which etcd prints its configuration, which could match a pattern by accident. */
const withoutInfoLines = (text: string): string =>
  text
    .split('\n')
    .filter((line) => !/"level":"(?:debug|info)"/.test(line))
    .join('\n');

/** The last `"error"` in etcd's log, the panic, or the only plain line. Undefined if the text has none. */
const lastError = (text: string): string | undefined => {
  const panic = /^panic: (.+)$/m.exec(text)?.[1];
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const severe = lines.findLast((line) => /"level":"(?:warn|error|fatal|panic)"/.test(line) && /"error":"/.test(line));
  const last = lines.at(-1);
  // Kubernetes truncates the beginning of a long last line, but the rest may still contain the error.
  const cutOff = last !== undefined && !last.startsWith('{') ? last : undefined;
  const fatal = lines.findLast((line) => /"level":"(?:fatal|panic)"/.test(line));

  const error =
    errorOf(fatal) ??
    errorOf(cutOff) ??
    panic ??
    errorOf(severe) ??
    field(fatal, 'msg') ??
    (cutOff !== undefined && lines.length === 1 && !cutOff.includes('stacktrace') ? cutOff : undefined);
  if (error === undefined) return undefined;
  return plainText(error, MAX_LENGTH);
};

const MAX_LENGTH = 300;

const errorOf = (line: string | undefined): string | undefined => field(line, 'error');

const field = (line: string | undefined, name: string): string | undefined => {
  const quoted = line === undefined ? undefined : new RegExp(`"${name}":("(?:[^"\\\\]|\\\\.)*")`).exec(line)?.[1];
  return quoted === undefined ? undefined : unquote(quoted);
};

const unquote = (quoted: string): string => {
  try {
    return JSON.parse(quoted) as string;
  } catch {
    return quoted;
  }
};
