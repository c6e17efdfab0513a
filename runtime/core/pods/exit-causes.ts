/**
 * Finds out why an etcd container ended, from what Kubernetes records: exit code, signal, reason, and the last lines of the log.
 *
 * The last lines are not always clear. A lost write-ahead log gives the same error as an empty disk. A truncated database ends
 * with SIGBUS and a hundred unrelated stack frames. A removed member writes no error at all. So the runtime never deletes
 * anything because of a cause alone: etcd's member list must confirm it.
 */

import { plainText } from '../../../api/plain-text.ts';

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
  /**
   * The termination message. With FallbackToLogsOnError, a failed container has its last 2048 bytes or 80 lines of output here.
   */
  readonly message?: string | undefined;
  /** Whether the member was started to join others, so that its configuration named other members. */
  readonly joining?: boolean | undefined;
};

export type ClassifiedExit = {
  readonly reason: ExitCause;
  /** One line for a person: what happened, etcd's error if it helps, and what to do. */
  readonly message: string;
  /** The same without the promise of a replacement, which needs a quorum. */
  readonly withoutReplacement: string;
};

type Explanation = { readonly what: string; readonly todo: string; readonly todoWithoutReplacement?: string };

const explanations: Record<ExitCause, Explanation> = {
  OutOfMemory: {
    what: 'the kernel killed etcd because the container reached its memory limit',
    todo: 'raise spec.resources.limits.memory (the data of a member in memory counts towards it)',
  },
  Stopped: {
    what: 'etcd ended normally: it was asked to stop, or its member was removed from the cluster',
    todo: 'nothing, unless it happens again',
  },
  Killed: {
    what: 'etcd was killed from outside',
    todo: 'look at the events of the Pod and its node (eviction, failed liveness probe, node shutdown)',
  },
  WipedOrWalGone: {
    what: 'the volume has no write-ahead log to restart from, and the member must not start without its data',
    todo: 'if the other voters are healthy, this member is replaced. Otherwise keep the volume: if only its log is lost, its database can still be saved',
    todoWithoutReplacement:
      'if the others have no quorum, keep the volume: if only its log is lost, its database can still be saved',
  },
  PeersNotReached: {
    what: 'the member could not reach any other member to join them',
    todo: 'see whether the other members run, and whether a NetworkPolicy lets Pods of the cluster connect on port 2380',
  },
  DnsNotResolving: {
    what: 'a name of a member does not resolve',
    todo: 'see whether the headless Service exists and the cluster DNS answers',
  },
  WalCorrupt: {
    what: 'the write-ahead log is damaged',
    todo: 'check the disk; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'check the disk',
  },
  SnapshotMissing: {
    what: 'the write-ahead log does not reach back to a snapshot that is on the volume',
    todo: 'files were lost from the volume; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'files were lost from the volume',
  },
  BackendMissing: {
    what: 'the database file is gone or older than the log beside it',
    todo: 'files were lost from the volume; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'files were lost from the volume',
  },
  BackendCorrupt: {
    what: 'the database file is damaged',
    todo: 'check the disk; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'check the disk',
  },
  RaftLogLost: {
    what: 'the volume lacks writes that this member had confirmed to the others',
    todo: 'an old copy was put back or writes were lost; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'an old copy was put back or writes were lost',
  },
  DataDiffers: {
    what: "the member's data differs from the other members' at the same revision",
    todo: 'this member is replaced if a majority of the voters has equal data; otherwise find out which data is right before anything is deleted',
    todoWithoutReplacement: 'find out which data is right before anything is deleted',
  },
  SigBus: {
    what: 'etcd read beyond the end of its database file: the file was cut short, or the volume vanished under it',
    todo: 'look at the volume and the node; this member is replaced if the other voters are healthy',
    todoWithoutReplacement: 'look at the volume and the node',
  },
  DiskFull: {
    what: 'the volume is full',
    todo: 'enlarge spec.storage.size',
  },
  DataDirUnusable: {
    what: 'etcd cannot use its data directory',
    todo: 'see whether the volume is mounted writable and belongs to the group with which the Pod runs',
  },
  WrongConfig: { what: 'etcd refused its configuration', todo: 'correct spec.options' },
  TlsFilesMissing: {
    what: 'a certificate or key file that etcd needs is missing',
    todo: 'see whether the Secrets named in spec.tls exist and hold tls.crt, tls.key and ca.crt',
  },
  AddressInUse: {
    what: 'another process uses one of the ports of etcd',
    todo: 'look for a second container of this Pod on that port, or a Pod on the host network',
  },
  RemovedMember: {
    what: 'the member was removed from the cluster while it was down',
    todo: 'nothing: its slot gets a new member',
  },
  AlreadyBootstrapped: {
    what: 'the member was started to form a new cluster, but its cluster exists already',
    todo: 'nothing: its volume was lost after the cluster had formed, and the member is replaced',
  },
  MemberCountUnequal: {
    what: 'the member list changed after the configuration of this member was written',
    todo: 'nothing: it starts again with the present list',
  },
  PeerURLsDiffer: {
    what: 'its configuration names other peer URLs than the cluster knows',
    todo: 'nothing: it starts again with the present list',
  },
  VersionTooOld: {
    what: 'this version of etcd is older than the data or the cluster',
    todo: 'set spec.version to the minor version that runs; to go back, lower it by one minor version while all members are healthy',
  },
  PanicUnknown: { what: 'etcd crashed', todo: 'keep the log (kubectl logs --previous) and report it' },
  Unknown: { what: 'etcd ended', todo: 'see its log: kubectl logs --previous' },
};

const SIGKILL = 9;
const SIGTERM = 15;
const SIGBUS = 7;
/** A container that a signal has ended has this exit code plus the number of the signal. */
const BY_SIGNAL = 128;
/** Go's own exit code for a panic or a fatal signal. */
const GO_CRASH = 2;

/**
 * The first pattern that matches decides. {@link causeOf} tries them on etcd's last error, and then on all lines but
 * informational ones.
 */
const words: readonly (readonly [RegExp, ExitCause])[] = [
  [/no space left on device/, 'DiskFull'],
  // At its first start, etcd allocates a write-ahead log of 64 MB. This error means that the volume has no room for it.
  [/failed to create WAL/, 'DiskFull'],
  [/failed to verify flags|unexpected error setting up|error parsing CompactionRetention/, 'WrongConfig'],
  [/unrecognized level|unrecognized feature gate|unknown auto-compaction-mode|error unmarshaling JSON/, 'WrongConfig'],
  [/couldn't find local name|must be provided for (?:client|peer) url/, 'WrongConfig'],
  // A running etcd warns with "dial tcp: lookup" of each peer whose Pod is away. That does not end it.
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
  [/cannot fetch cluster info from peer urls/, 'WipedOrWalGone'],
  [/crc mismatch|walpb:|max entry size limit exceeded/, 'WalCorrupt'],
  [/failed to open WAL|wal: file not found|failed to read WAL/, 'SnapshotMissing'],
  [/failed to recover v3 backend from snapshot|failed to find database snapshot file/, 'BackendMissing'],
  [/failed to open database|invalid database|failed to restore kv store/, 'BackendCorrupt'],
  [/tocommit\(\d+\) is out of range/, 'RaftLogLost'],
  [/SIGBUS|unexpected fault address/, 'SigBus'],
];

export const classifyExit = (exit: Exit): ClassifiedExit => {
  const text = exit.message ?? '';
  const detail = lastSentence(text);
  const reason = causeOf(exit, text, detail);
  const { what, todo, todoWithoutReplacement = todo } = explanations[reason];
  const quoted = detail === undefined || quiet.has(reason) ? '' : ` ("${detail}")`;
  return {
    reason,
    message: `${what}${quoted}; ${todo}`,
    withoutReplacement: `${what}${quoted}; ${todoWithoutReplacement}`,
  };
};

/** Causes whose message is clearer without etcd's error. */
const quiet: ReadonlySet<ExitCause> = new Set([
  'OutOfMemory',
  'Stopped',
  'Killed',
  'RemovedMember',
  'WipedOrWalGone',
  'PeersNotReached',
  'MemberCountUnequal',
  'PeerURLsDiffer',
]);

const causeOf = (exit: Exit, text: string, detail: string | undefined): ExitCause => {
  if (exit.reason === 'OOMKilled') return 'OutOfMemory';
  // etcd ends with 0 on SIGTERM, because it is process 1 of its container. A removed member ends with 0 as well.
  if (exit.exitCode === 0) return 'Stopped';

  const found =
    words.find(([pattern]) => detail !== undefined && pattern.test(detail)) ??
    words.find(([pattern]) => pattern.test(lastWordsOf(text)));
  if (found !== undefined) {
    const [, cause] = found;
    return cause === 'WipedOrWalGone' && exit.joining === true ? 'PeersNotReached' : cause;
  }

  const signal = exit.signal ?? (exit.exitCode > BY_SIGNAL ? exit.exitCode - BY_SIGNAL : undefined);
  if (signal === SIGBUS) return 'SigBus';
  if (signal === SIGTERM) return 'Stopped';
  if (signal === SIGKILL) return 'Killed';
  if (exit.exitCode === GO_CRASH) {
    // The message can be too short for the first line of the panic. A stack frame of the database library then shows that it was
    // "unexpected fault address".
    return /go\.etcd\.io\/bbolt/.test(text) ? 'SigBus' : 'PanicUnknown';
  }
  return 'Unknown';
};

/** The text without informational lines. etcd prints its configuration there, which may contain words that look like a cause. */
const lastWordsOf = (text: string): string =>
  text
    .split('\n')
    .filter((line) => !/"level":"(?:debug|info)"/.test(line))
    .join('\n');

/** The last `"error"` in etcd's log, the panic, or the only plain line. Undefined if the text has none. */
const lastSentence = (text: string): string | undefined => {
  const panic = /^panic: (.+)$/m.exec(text)?.[1];
  const lines = text.split('\n').filter((line) => line.trim() !== '');
  const severe = lines.findLast((line) => /"level":"(?:warn|error|fatal|panic)"/.test(line) && /"error":"/.test(line));
  const last = lines.at(-1);
  // Kubernetes cuts off the beginning of a long last line. The rest of it may still contain the error.
  const cutOff = last !== undefined && !last.startsWith('{') ? last : undefined;
  const fatal = lines.findLast((line) => /"level":"(?:fatal|panic)"/.test(line));

  const sentence =
    errorOf(fatal) ??
    errorOf(cutOff) ??
    panic ??
    errorOf(severe) ??
    field(fatal, 'msg') ??
    (cutOff !== undefined && lines.length === 1 && !cutOff.includes('stacktrace') ? cutOff : undefined);
  if (sentence === undefined) return undefined;
  return plainText(sentence, MAX_LENGTH);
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
