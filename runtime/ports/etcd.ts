/**
 * The etcd port: all calls that the runtime makes to members. Each client talks to exactly one member, because members may answer
 * differently. A client that chose any member would mix their answers.
 *
 * Identities are lower-case hexadecimal without leading zeros, as `etcdctl` prints them (`8e9e05c52164694d`).
 * Revisions, indexes, terms and byte sizes are `bigint`. Every method rejects with an {@link EtcdError} and nothing else.
 *
 * Members run an image that a tenant may have chosen, so any answer may come from an enemy. An answer that is larger than etcd's
 * can be is refused as `BrokenAnswer`. Texts have one line and a largest length.
 */

import { plainText } from '../../api/plain-text.ts';

/** Lower-case hexadecimal member identity, never "0". */
export type MemberId = string;
/** Lower-case hexadecimal cluster identity, never "0". */
export type ClusterId = string;

export type EtcdCall = {
  /** Ends the call early with reason `Cancelled`. */
  readonly signal?: AbortSignal | undefined;
  /** Milliseconds for the whole call, dialling and authentication included. Each method documents its default. */
  readonly deadlineMs?: number | undefined;
};

export type EtcdTls = {
  /** PEM of the authorities that may have signed the server's certificate. */
  readonly ca: Uint8Array;
  /** PEM of the client's certificate chain and its key; both or neither. */
  readonly certificate?: Uint8Array | undefined;
  readonly key?: Uint8Array | undefined;
  /** The DNS name that the server's certificate must carry; needed when the endpoint is dialled by Pod address. */
  readonly serverName?: string | undefined;
};

export type EtcdLoginPlace = { readonly url: string; readonly tls?: EtcdTls | undefined };

export type EtcdAuth = {
  readonly username: string;
  readonly password: string;
  /**
   * Returns voters to log in at, which are tried in turn. A learner accepts tokens but gives out none, so its clients need this. It
   * is called at each login, because the voters may have changed since the client was made.
   */
  readonly loginAt?: (() => readonly EtcdLoginPlace[]) | undefined;
};

export type EtcdEndpoint = {
  /** Client URL of one member: `http://10.1.2.3:2379`, `https://[fd00::7]:2379`. */
  readonly url: string;
  readonly tls?: EtcdTls | undefined;
  readonly auth?: EtcdAuth | undefined;
  /** A token to use instead of a login. A caller that has etcd's signing key can make one. */
  readonly token?: string | undefined;
};

export type EtcdMember = {
  readonly id: MemberId;
  /** Empty until the member has started for the first time. */
  readonly name: string;
  readonly peerURLs: readonly string[];
  /** Empty until the member has started for the first time. */
  readonly clientURLs: readonly string[];
  readonly isLearner: boolean;
};

export type EtcdMembership = {
  readonly clusterId: ClusterId;
  /** Sorted by identity, so that equal memberships are equal values. */
  readonly members: readonly EtcdMember[];
};

export type EtcdMemberStatus = {
  readonly clusterId: ClusterId;
  /** The identity of the member that answered. */
  readonly memberId: MemberId;
  /** Absent while the member knows no leader. */
  readonly leaderId: MemberId | undefined;
  /** The server's own version, `3.6.16`. */
  readonly version: string;
  /** `3.6.0`; absent below 3.6 and until the first storage migration. */
  readonly storageVersion: string | undefined;
  /** `3.5.0` while a downgrade to it is enabled in the cluster. Absent below 3.6, which does not report it. */
  readonly downgradeTarget?: string | undefined;
  readonly dbSize: bigint;
  readonly dbSizeInUse: bigint;
  /** Absent below 3.6. */
  readonly dbSizeQuota: bigint | undefined;
  readonly raftIndex: bigint;
  readonly raftAppliedIndex: bigint;
  readonly raftTerm: bigint;
  readonly isLearner: boolean;
  /** The present revision of the member's data. It may be lower than the leader's. */
  readonly revision: bigint;
  /** etcd's messages about alarms and a missing leader. */
  readonly errors: readonly string[];
  /** The client has logged in and got a JWT, and not one of etcd's simple tokens. */
  readonly signsTokens?: true | undefined;
};

export type EtcdAlarmKind = 'NOSPACE' | 'CORRUPT';
export type EtcdAlarm = { readonly memberId: MemberId; readonly alarm: EtcdAlarmKind };

export type EtcdHashKv = {
  /** Unsigned 32 bits; compare only between members at equal `hashRevision` and equal `compactRevision`. */
  readonly hash: number;
  readonly compactRevision: bigint;
  /** The hash covers the data up to this revision. Below 3.6 it is the requested revision, or the present one for 0. */
  readonly hashRevision: bigint;
};

export type EtcdSnapshotChunk = {
  readonly blob: Uint8Array;
  /** Bytes still to come after this chunk. */
  readonly remainingBytes: bigint;
};

export type EtcdValue = { readonly value: Uint8Array; readonly modRevision: bigint };

export type EtcdDowngradeAction = 'validate' | 'enable' | 'cancel';

/**
 * Whether clients must log in, and whether this client is root. With mutual TLS, etcd answers Status, MemberList and Alarms to
 * every certificate. So an answer to one of those does not prove that authentication is off.
 */
export type EtcdAuthStatus = 'off' | 'onForRoot' | 'onForOthers';

export type EtcdKeySize = {
  readonly key: Uint8Array;
  /** Bytes of the key and of its present value. */
  readonly sizeBytes: number;
  /** How often the key was written since it was created. */
  readonly version: number;
};

export type EtcdMemberClient = {
  readonly url: string;

  /**
   * The member answers this itself, also without quorum. But after a start it answers no call until it has seen a leader. Until
   * then every call here fails with `Timeout`, and only the metrics port answers. Default deadline 2 s.
   */
  status(call?: EtcdCall): Promise<EtcdMemberStatus>;
  /**
   * With `linearizable: true` a quorum confirms the list, and without one the call fails (`Timeout`, `ServerTimeout`, `NoLeader`).
   * Only such a list may be the basis of a membership change. With `false` the member returns its own list, which may be old.
   * Default deadline 2 s.
   */
  memberList(options: { readonly linearizable: boolean }, call?: EtcdCall): Promise<EtcdMembership>;

  /**
   * Returns the ID of the new learner and the list after the change. If the URL is listed already, etcd refuses with
   * `PeerURLExists`, or within the same second with `MemberExists`. Default deadline 5 s; sent at most once.
   */
  memberAddLearner(
    peerURLs: readonly string[],
    call?: EtcdCall,
  ): Promise<{ readonly memberId: MemberId; readonly membership: EtcdMembership }>;
  /** etcd refuses with `LearnerNotReady` until the learner has caught up. Default deadline 5 s; sent at most once. */
  memberPromote(id: MemberId, call?: EtcdCall): Promise<EtcdMembership>;
  /** Default deadline 5 s; sent at most once. */
  memberRemove(id: MemberId, call?: EtcdCall): Promise<EtcdMembership>;
  /** Only the leader accepts this call. Every other member refuses with `NotLeader`. Default deadline 5 s; sent at most once. */
  moveLeader(target: MemberId, call?: EtcdCall): Promise<void>;

  /** Replaces the member's peer URLs. The member keeps its ID. Default deadline 5 s; sent at most once. */
  memberUpdate(id: MemberId, peerURLs: readonly string[], call?: EtcdCall): Promise<EtcdMembership>;

  /** The question goes through raft's log, so it must not be asked often. Default deadline 2 s. */
  authStatus(call?: EtcdCall): Promise<EtcdAuthStatus>;
  /**
   * A number that rises with each change of users, roles and passwords. If authentication is on, etcd before 3.7 tells it only to root. Default
   * deadline 2 s.
   */
  authRevision(call?: EtcdCall): Promise<bigint>;
  /**
   * etcd refuses with `RootMissing` unless the user root exists and has the role root. Default deadline 5 s, as for the next
   * calls.
   */
  authEnable(call?: EtcdCall): Promise<void>;
  authDisable(call?: EtcdCall): Promise<void>;
  /** etcd refuses with `UserExists` if the user exists. */
  userAdd(name: string, password: string, call?: EtcdCall): Promise<void>;
  /** Connections stay open, but etcd refuses all earlier tokens of the user. */
  userChangePassword(name: string, password: string, call?: EtcdCall): Promise<void>;
  userGrantRole(name: string, role: string, call?: EtcdCall): Promise<void>;
  /** etcd refuses with `RoleExists` if the role exists. */
  roleAdd(role: string, call?: EtcdCall): Promise<void>;

  /** Default deadline 2 s. Needs quorum. */
  alarms(call?: EtcdCall): Promise<readonly EtcdAlarm[]>;
  /** Succeeds also if the alarm is not set. Default deadline 5 s. */
  disarm(alarm: EtcdAlarm, call?: EtcdCall): Promise<void>;

  /** Revision 0 means the present one. Default deadline 30 s, because etcd reads all keys. */
  hashKv(revision: bigint, call?: EtcdCall): Promise<EtcdHashKv>;
  /**
   * The number of keys that this member had at the revision. Fails with `Compacted` or `FutureRevision` if the member does not have
   * that revision. Default deadline 30 s.
   */
  countKeys(revision: bigint, call?: EtcdCall): Promise<bigint>;
  /**
   * The first `limit` keys after `after`, in the order of their bytes, as this member has them. Values are read to measure them.
   * Fails if the answer would have more than 4 MiB. Default deadline 30 s.
   */
  keySizes(after: Uint8Array, limit: number, call?: EtcdCall): Promise<readonly EtcdKeySize[]>;
  /** The member answers no other call until this ends. Default deadline 60 s. */
  defragment(call?: EtcdCall): Promise<void>;
  /** Waits until the compaction is on disk. Default deadline 30 s. */
  compact(revision: bigint, call?: EtcdCall): Promise<void>;
  /** `target` is a minor version (`3.5`); `cancel` ignores it. Returns the cluster's version. Default deadline 5 s. */
  downgrade(action: EtcdDowngradeAction, target: string, call?: EtcdCall): Promise<string>;

  /**
   * The member's database, followed by its SHA-256 in 32 bytes. The reader sets the pace, so only a chunk or two are in memory.
   * Leaving the loop early ends the call. `deadlineMs` (default 30 s) is the longest time between two chunks, and not for the whole
   * stream. The call fails if the stream ends before its last byte.
   */
  snapshot(call?: EtcdCall): AsyncIterable<EtcdSnapshotChunk>;

  /** Linearizable unless told otherwise. Default deadline 2 s. */
  get(key: string, call?: EtcdCall & { readonly serializable?: boolean | undefined }): Promise<EtcdValue | undefined>;
  /** Returns the revision of the write. Default deadline 5 s; sent at most once. */
  put(key: string, value: string | Uint8Array, call?: EtcdCall): Promise<bigint>;
  /** Returns the number of deleted keys (0 or 1). Default deadline 5 s; sent at most once. */
  delete(key: string, call?: EtcdCall): Promise<number>;

  /** Ends calls in flight with `Closed`. A closed client refuses every further call. May be called twice. */
  close(): void;
};

/** Makes clients. Many clients cost little: each connects with its first call, and disconnects when it is idle. */
export type EtcdClients = {
  /** Returns the shared client for this endpoint and these credentials. The caller must not close it. */
  at(endpoint: EtcdEndpoint): EtcdMemberClient;
  /** Returns a new client, which the caller must close. */
  dial(endpoint: EtcdEndpoint): EtcdMemberClient;
  /** Closes and drops the shared clients of a member that is gone, whatever their credentials. */
  forget(url: string): void;
  /** Closes all clients that `at` has returned. */
  close(): void;
};

/** The answer of a health endpoint: `ok`, or etcd's message about what is wrong. */
export type EtcdProbe = { readonly ok: true } | { readonly ok: false; readonly why: string };

/** Facts from a member's metrics port, which works also while its client port does not. A metric that is missing is undefined. */
export type EtcdMetrics = {
  readonly hasLeader: boolean | undefined;
  readonly isLeader: boolean | undefined;
  readonly isLearner: boolean | undefined;
  /** `etcd_server_version`, `3.6.16`. */
  readonly version: string | undefined;
  /** `etcd_cluster_version`'s label, `3.6`. */
  readonly clusterVersion: string | undefined;
  /** The revision of the member's data. It is right also without quorum. */
  readonly currentRevision: bigint | undefined;
  readonly quotaBackendBytes: bigint | undefined;
};

/** Asks the plain HTTP port 2381 of a member. All calls have a default deadline of 2 s, and fail with an {@link EtcdError}. */
export type EtcdHealthProbe = {
  /** `url` is the base, `http://10.1.2.3:2381`. */
  livez(url: string, call?: EtcdCall): Promise<EtcdProbe>;
  readyz(url: string, call?: EtcdCall): Promise<EtcdProbe>;
  metrics(url: string, call?: EtcdCall): Promise<EtcdMetrics>;
};

export type EtcdRetry = 'soon' | 'backoff' | 'never';

/** Every reason an {@link EtcdError} can have, with when to try the same call again. */
export const etcdFaultRetry = {
  /** No connection could be made, or it broke. */
  Unreachable: 'soon',
  /** The deadline passed without an answer: a hung process, a dead node, a partition. */
  Timeout: 'backoff',
  /** The caller's signal ended the call. */
  Cancelled: 'never',
  /** The runtime has closed the client. */
  Closed: 'never',
  /** A certificate is expired, missing, from an unknown authority, or for another name. */
  TlsRefused: 'backoff',
  /** The member answers but its cluster did not commit in time (no quorum, lost leader, slow disk). */
  ServerTimeout: 'backoff',
  NoLeader: 'soon',
  /** The leader changed while the request was in flight. */
  LeaderChanged: 'soon',
  /** Only the leader accepts this call. */
  NotLeader: 'soon',
  /** The member that should become leader is not a voter, or is not connected. */
  BadLeaderTarget: 'backoff',
  /** etcd changes the membership only after all voters have been connected for about five seconds. */
  UnhealthyCluster: 'soon',
  /** The change would leave too few started members. */
  NotEnoughStarted: 'backoff',
  LearnerNotReady: 'soon',
  /** The member to promote is a voter already. */
  NotALearner: 'never',
  /** A learner does not serve this call. */
  NotServedByLearner: 'never',
  TooManyLearners: 'never',
  MemberNotFound: 'never',
  MemberExists: 'never',
  PeerURLExists: 'never',
  PermissionDenied: 'backoff',
  /** etcd asks for a password, and the client has sent none. */
  AuthRequired: 'never',
  /** Wrong user, password or token. */
  InvalidAuth: 'backoff',
  /** Authentication cannot be turned on without the user root and its role. */
  RootMissing: 'never',
  UserExists: 'never',
  RoleExists: 'never',
  NoSpace: 'backoff',
  Corrupt: 'never',
  /** etcd has too many requests pending. */
  RateLimited: 'backoff',
  Compacted: 'never',
  FutureRevision: 'backoff',
  /** There is no downgrade to cancel, or one runs already, or the target is not one minor version lower. */
  DowngradeRefused: 'never',
  /** The request itself is wrong. */
  InvalidRequest: 'never',
  /** This version of etcd has no such call. */
  Unsupported: 'never',
  /** The member is stopping, or does not serve yet. */
  Unavailable: 'soon',
  /** The stream or the answer broke the protocol, ended early or could not be read. */
  BrokenAnswer: 'backoff',
  Unknown: 'backoff',
} as const satisfies Record<string, EtcdRetry>;

export type EtcdErrorReason = keyof typeof etcdFaultRetry;

const MAX_DETAIL_LENGTH = 1_000;

/**
 * The only error of this port. `message` is one line with the reason, the call, the endpoint and etcd's own message. It never
 * contains credentials.
 */
export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  readonly reason: EtcdErrorReason;
  readonly retry: EtcdRetry;
  /** The call that failed, such as `memberAddLearner`. */
  readonly operation: string;
  readonly url: string;
  /** The cause alone, without call and address. */
  readonly detail: string;
  /**
   * False only if the request has certainly changed nothing, as after a refusal or without a connection. If true, the caller must
   * check the state before it repeats the call.
   */
  readonly mayHaveHappened: boolean;

  constructor(fault: {
    readonly reason: EtcdErrorReason;
    readonly operation: string;
    readonly url: string;
    readonly detail: string;
    readonly mayHaveHappened: boolean;
    readonly cause?: unknown;
  }) {
    super(`${fault.reason}: ${fault.operation} at ${fault.url}: ${plainText(fault.detail, MAX_DETAIL_LENGTH)}`, {
      cause: fault.cause,
    });
    this.reason = fault.reason;
    this.retry = etcdFaultRetry[fault.reason];
    this.operation = fault.operation;
    this.url = fault.url;
    this.detail = plainText(fault.detail, MAX_DETAIL_LENGTH);
    this.mayHaveHappened = fault.mayHaveHappened;
  }
}

/** A member answers no client while it computes a hash. That took 20 s for 1.1 GB that were not in memory. */
export const MAX_HASHED_BYTES = 32n << 20n;
