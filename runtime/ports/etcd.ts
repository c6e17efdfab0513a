/**
 * The etcd port, which defines every request that the controller sends to members. Each client talks to exactly one
 * member, because members may respond differently and a load-balancing client would mix their responses.
 *
 * IDs are lowercase hexadecimal without leading zeros, as `etcdctl` prints them (`8e9e05c52164694d`). Revisions,
 * indexes, terms and byte sizes are `bigint`. Methods reject only with an {@link EtcdError}.
 *
 * Members may run an image chosen by a tenant, so every response is untrusted input. A response larger than etcd could
 * produce is rejected as `BrokenAnswer`, and strings are limited to one line and a maximum length.
 */

import { plainText } from '../../api/util/plain-text.ts';

/** A member ID in lowercase hexadecimal, never "0". */
export type MemberId = string;
/** A cluster ID in lowercase hexadecimal, never "0". */
export type ClusterId = string;

export type EtcdCall = {
  /** Aborts the call with reason `Cancelled`. */
  readonly signal?: AbortSignal | undefined;
  /**
   * The timeout in milliseconds for the whole call, including connecting and authenticating. Each method documents its
   * default.
   */
  readonly deadlineMs?: number | undefined;
};

export type EtcdTls = {
  /** The PEM bundle of CAs that verify the server certificate. */
  readonly ca: Uint8Array;
  /** The client's certificate chain and key as PEM. Set both or neither. */
  readonly certificate?: Uint8Array | undefined;
  readonly key?: Uint8Array | undefined;
  /** The DNS name to verify in the server certificate. Required when the endpoint is dialled by Pod IP. */
  readonly serverName?: string | undefined;
};

export type EtcdAuthEndpoint = { readonly url: string; readonly tls?: EtcdTls | undefined };

export type EtcdAuth = {
  readonly username: string;
  readonly password: string;
  /**
   * Returns the voters to authenticate with, which are tried in order. Clients of a learner need this, because a
   * learner accepts auth tokens but does not issue them. It is called on every login, because the voters may have
   * changed since the client was created.
   */
  readonly loginAt?: (() => readonly EtcdAuthEndpoint[]) | undefined;
};

export type EtcdEndpoint = {
  /** Client URL of one member: `http://10.1.2.3:2379`, `https://[fd00::7]:2379`. */
  readonly url: string;
  readonly tls?: EtcdTls | undefined;
  readonly auth?: EtcdAuth | undefined;
  /** An auth token to use instead of logging in. A caller with etcd's signing key can create one. */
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
  /** Sorted by ID, so that equal memberships compare equal. */
  readonly members: readonly EtcdMember[];
};

export type EtcdMemberStatus = {
  readonly clusterId: ClusterId;
  /** The ID of the member that responded. */
  readonly memberId: MemberId;
  /** Undefined while the member has no leader. */
  readonly leaderId: MemberId | undefined;
  /** The server version, such as `3.6.16`. */
  readonly version: string;
  /** Such as `3.6.0`. Undefined before etcd 3.6 and until the first storage migration. */
  readonly storageVersion: string | undefined;
  /** The target version, such as `3.5.0`, while a downgrade is enabled. Not reported before etcd 3.6. */
  readonly downgradeTarget?: string | undefined;
  readonly dbSize: bigint;
  readonly dbSizeInUse: bigint;
  /** Not reported before etcd 3.6. */
  readonly dbSizeQuota: bigint | undefined;
  readonly raftIndex: bigint;
  readonly raftAppliedIndex: bigint;
  readonly raftTerm: bigint;
  readonly isLearner: boolean;
  /** The member's current revision, which may be behind the leader's. */
  readonly revision: bigint;
  /** etcd's messages about alarms and a missing leader. */
  readonly errors: readonly string[];
  /** Set while the {@link WRITE_BLOCK} is raised, which `errors` omits. */
  readonly writesBlocked?: true | undefined;
  /** Set if the client logged in and received a JWT rather than one of etcd's simple tokens. */
  readonly signsTokens?: true | undefined;
};

export type EtcdAlarmKind = 'NOSPACE' | 'CORRUPT';
export type EtcdAlarm = { readonly memberId: MemberId; readonly alarm: EtcdAlarmKind };

/**
 * The alarm with which the operator freezes the revision of a cluster that is about to stop. etcd has no read-only mode,
 * and NOSPACE would still let deletions through. The member ID, "closed" in ASCII, tells it from real corruption.
 */
export const WRITE_BLOCK: EtcdAlarm = { memberId: '636c6f736564', alarm: 'CORRUPT' };

const WRITE_BLOCK_ERROR = new RegExp(`^memberID:${BigInt(`0x${WRITE_BLOCK.memberId}`)}\\s+alarm:CORRUPT`);

/** Separates the {@link WRITE_BLOCK} from the other messages of a Status response. */
export const readStatusErrors = (all: readonly string[]): Pick<EtcdMemberStatus, 'errors' | 'writesBlocked'> => {
  const errors = all.filter((error) => !WRITE_BLOCK_ERROR.test(error));
  return errors.length === all.length ? { errors } : { errors, writesBlocked: true };
};

export type EtcdHashKv = {
  /** An unsigned 32-bit value. Comparable only between members with the same `hashRevision` and `compactRevision`. */
  readonly hash: number;
  readonly compactRevision: bigint;
  /**
   * The revision up to which the data was hashed. Before etcd 3.6 it is the requested revision, or the current one if 0
   * was requested.
   */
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
 * Whether authentication is enabled, and whether this client is root. With mutual TLS, etcd responds to Status,
 * MemberList and Alarms for any certificate, so their success does not show that authentication is disabled.
 */
export type EtcdAuthStatus = 'off' | 'onForRoot' | 'onForOthers';

/**
 * The keys from `key` up to but not including `rangeEnd`. An empty `rangeEnd` means only `key`, and a single zero byte
 * means all keys from `key` on.
 */
export type EtcdKeyRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

export type EtcdPermission = EtcdKeyRange & { readonly access: 'Read' | 'Write' | 'ReadWrite' };

/** The keys that start with a non-empty prefix. UTF-8 has no byte 0xff, so incrementing the last byte cannot overflow. */
export const prefixRange = (prefix: string): EtcdKeyRange => {
  const key = new TextEncoder().encode(prefix);
  return { key, rangeEnd: key.map((byte, at) => (at === key.length - 1 ? byte + 1 : byte)) };
};

/**
 * The result of a login. `rejected` also covers an unknown user. `noPassword` means that the user was added without a
 * password, which only deleting the user can change.
 */
export type EtcdPasswordCheck = 'accepted' | 'rejected' | 'noPassword' | 'authDisabled';

export type EtcdKeySize = {
  readonly key: Uint8Array;
  /** The size of the key plus its current value. */
  readonly sizeBytes: number;
  /** How many times the key has been written since it was created. */
  readonly version: number;
};

export type EtcdMemberClient = {
  readonly url: string;

  /** Whether a connection is open and younger than this. */
  hasConnectedWithin?(ms: number): boolean;

  /**
   * Served locally, even without quorum. After starting, however, a member serves no requests until it has seen a
   * leader. Until then every method of this client fails with `Timeout`, and only the metrics port responds. Default
   * deadline 2 s.
   */
  status(call?: EtcdCall): Promise<EtcdMemberStatus>;
  /**
   * With `linearizable: true` the list is confirmed by a quorum, and the call fails without one (`Timeout`,
   * `ServerTimeout`, `NoLeader`). Membership changes must be based only on such a list. With `false` the member returns
   * its local list, which may be stale. Default deadline 2 s.
   */
  memberList(options: { readonly linearizable: boolean }, call?: EtcdCall): Promise<EtcdMembership>;

  /**
   * Returns the new learner's ID and the updated member list. If the URL is already listed, the call fails with
   * `PeerURLExists`, or with `MemberExists` within the same second. Default deadline 5 s; sent at most once.
   */
  memberAddLearner(
    peerURLs: readonly string[],
    call?: EtcdCall,
  ): Promise<{ readonly memberId: MemberId; readonly membership: EtcdMembership }>;
  /** Fails with `LearnerNotReady` until the learner has caught up. Default deadline 5 s; sent at most once. */
  memberPromote(id: MemberId, call?: EtcdCall): Promise<EtcdMembership>;
  /** Default deadline 5 s; sent at most once. */
  memberRemove(id: MemberId, call?: EtcdCall): Promise<EtcdMembership>;
  /** Fails with `NotLeader` on any member but the leader. Default deadline 5 s; sent at most once. */
  moveLeader(target: MemberId, call?: EtcdCall): Promise<void>;

  /** Replaces the member's peer URLs. The member keeps its ID. Default deadline 5 s; sent at most once. */
  memberUpdate(id: MemberId, peerURLs: readonly string[], call?: EtcdCall): Promise<EtcdMembership>;

  /** Goes through the Raft log, so it must be called sparingly. Default deadline 2 s. */
  authStatus(call?: EtcdCall): Promise<EtcdAuthStatus>;
  /**
   * A counter that increases with every change to users, roles and passwords. With authentication enabled, etcd before
   * 3.7 returns it only to root. Default deadline 2 s.
   */
  authRevision(call?: EtcdCall): Promise<bigint>;
  /**
   * Fails with `RootMissing` unless the root user exists and has the root role. Default deadline 5 s, as for the other
   * user and role methods below. All of them append to the Raft log, even those that only read.
   */
  authEnable(call?: EtcdCall): Promise<void>;
  authDisable(call?: EtcdCall): Promise<void>;
  /** Names are returned unchanged, so that they can be sent back. Pass them through `plainText` before showing them. */
  userList(call?: EtcdCall): Promise<readonly string[]>;
  userRoles(name: string, call?: EtcdCall): Promise<readonly string[]>;
  /** Without a password, the user can only log in with a certificate. Fails with `UserExists` if the user exists. */
  userAdd(name: string, password: string | undefined, call?: EtcdCall): Promise<void>;
  userDelete(name: string, call?: EtcdCall): Promise<void>;
  /**
   * Invalidates the user's existing tokens, but leaves connections open. For a user without a password, it succeeds but
   * sets none.
   */
  userChangePassword(name: string, password: string, call?: EtcdCall): Promise<void>;
  /** Logs in as this user and discards the token. The client's own credentials are neither used nor affected. */
  checkPassword(name: string, password: string, call?: EtcdCall): Promise<EtcdPasswordCheck>;
  /** Whether the member refuses to list the roles for a client that is no user. Default deadline 2 s. */
  checksPermissions(call?: EtcdCall): Promise<boolean>;
  /** Commits this many Raft entries that change nothing. The deadline, by default 2 s, applies to each. */
  commitFiller(count: number, call?: EtcdCall): Promise<void>;
  /** Succeeds if the user already has the role. */
  userGrantRole(name: string, role: string, call?: EtcdCall): Promise<void>;
  userRevokeRole(name: string, role: string, call?: EtcdCall): Promise<void>;
  roleList(call?: EtcdCall): Promise<readonly string[]>;
  rolePermissions(role: string, call?: EtcdCall): Promise<readonly EtcdPermission[]>;
  /** Fails with `RoleExists` if the role exists. */
  roleAdd(role: string, call?: EtcdCall): Promise<void>;
  /** Also revokes the role from all users. */
  roleDelete(role: string, call?: EtcdCall): Promise<void>;
  /**
   * Replaces the access to a range that the role already has. If the role also has another range with the same start,
   * etcd may add a second entry instead, so revoke that one first.
   */
  roleGrantPermission(role: string, permission: EtcdPermission, call?: EtcdCall): Promise<void>;
  /** Removes the permissions for exactly this range. */
  roleRevokePermission(role: string, range: EtcdKeyRange, call?: EtcdCall): Promise<void>;

  /** Requires quorum. Default deadline 2 s. */
  alarms(call?: EtcdCall): Promise<readonly EtcdAlarm[]>;
  /** Succeeds even if the alarm is already raised. Default deadline 5 s. */
  arm(alarm: EtcdAlarm, call?: EtcdCall): Promise<void>;
  /** Succeeds even if the alarm is not raised. Default deadline 5 s. */
  disarm(alarm: EtcdAlarm, call?: EtcdCall): Promise<void>;

  /**
   * Revision 0 means the current revision. Default deadline 30 s, because etcd reads all keys, unless `revision` is one
   * of the last ten compactions since it started.
   */
  hashKv(revision: bigint, call?: EtcdCall): Promise<EtcdHashKv>;
  /**
   * The number of keys that this member had at the revision. Fails with `Compacted` or `FutureRevision` if the member does not have
   * that revision. Default deadline 30 s.
   */
  countKeys(revision: bigint, call?: EtcdCall): Promise<bigint>;
  /**
   * Returns the sizes of the first `limit` keys after `after` on this member, in byte order. Values are fetched to
   * measure them, and the call fails if the response would exceed 4 MiB. Default deadline 30 s.
   */
  keySizes(after: Uint8Array, limit: number, call?: EtcdCall): Promise<readonly EtcdKeySize[]>;
  /** Blocks all other requests to the member until it finishes. Default deadline 60 s. */
  defragment(call?: EtcdCall): Promise<void>;
  /** Waits until the compaction is on disk. Default deadline 30 s. */
  compact(revision: bigint, call?: EtcdCall): Promise<void>;
  /** `target` is a minor version (`3.5`); `cancel` ignores it. Returns the cluster's version. Default deadline 5 s. */
  downgrade(action: EtcdDowngradeAction, target: string, call?: EtcdCall): Promise<string>;

  /**
   * Streams the member's database, followed by its 32-byte SHA-256. Backpressure keeps only a chunk or two in memory,
   * and leaving the loop early cancels the call. `deadlineMs` (default 30 s) limits the time between two chunks rather
   * than the whole stream. Fails if the stream is truncated.
   */
  snapshot(call?: EtcdCall): AsyncIterable<EtcdSnapshotChunk>;

  /** Linearizable unless `serializable` is set. Default deadline 2 s. */
  get(key: string, call?: EtcdCall & { readonly serializable?: boolean | undefined }): Promise<EtcdValue | undefined>;
  /** Returns the revision of the write. Default deadline 5 s; sent at most once. */
  put(key: string, value: string | Uint8Array, call?: EtcdCall): Promise<bigint>;
  /** Returns the number of deleted keys (0 or 1). Default deadline 5 s; sent at most once. */
  delete(key: string, call?: EtcdCall): Promise<number>;

  /** Fails in-flight calls with `Closed` and rejects all later ones. Idempotent. */
  close(): void;
};

/** Creates clients. They are cheap, because each one connects on its first call and disconnects when idle. */
export type EtcdClients = {
  /** Returns the shared client for this endpoint and these credentials. The caller must not close it. */
  at(endpoint: EtcdEndpoint): EtcdMemberClient;
  /** Returns a new client, which the caller must close. */
  dial(endpoint: EtcdEndpoint): EtcdMemberClient;
  /** Closes and drops all shared clients for a member's URL, regardless of their credentials. */
  forget(url: string): void;
  /** Closes all clients that `at` has returned. */
  close(): void;
};

/** The result of a health check, with etcd's message if it failed. */
export type EtcdProbe = { readonly ok: true } | { readonly ok: false; readonly why: string };

/** The sum and count of a histogram since etcd started. */
export type LatencyTotals = { readonly seconds: number; readonly count: number };

export type EtcdLatencies = {
  readonly fsync: LatencyTotals | undefined;
  readonly commit: LatencyTotals | undefined;
  /** The round trips to each other member. etcd adds a sample every 30 s. */
  readonly peers: ReadonlyMap<MemberId, LatencyTotals>;
};

/**
 * Values from a member's metrics port, which responds even when its client port does not. Missing metrics are
 * undefined.
 */
export type EtcdMetrics = {
  readonly hasLeader: boolean | undefined;
  readonly isLeader: boolean | undefined;
  readonly isLearner: boolean | undefined;
  /** `etcd_server_version`, `3.6.16`. */
  readonly version: string | undefined;
  /** `etcd_cluster_version`'s label, `3.6`. */
  readonly clusterVersion: string | undefined;
  /** The member's current revision, which is accurate even without quorum. */
  readonly currentRevision: bigint | undefined;
  /** False while the member replays the committed entries of its Raft log. */
  readonly hasAppliedLog?: boolean;
  /** The revision of the last compaction, or 0 if there was none. */
  readonly compactRevision: bigint | undefined;
  /**
   * The state of the last compaction since etcd started. A compaction counts as running only after its first phase,
   * which compacts the in-memory index.
   */
  readonly compaction?: 'none' | 'running' | 'finished';
  readonly quotaBackendBytes: bigint | undefined;
  /**
   * The auth revision that this member has applied, read without a Raft entry. A restore resets it to the snapshot's,
   * so it is only comparable within one cluster ID.
   */
  readonly authRevision: bigint | undefined;
  /** The CPU time that etcd has used since it started. */
  readonly cpuSeconds?: number;
  /** Absent if the member reports none. */
  readonly latencies?: EtcdLatencies;
};

/**
 * Queries a member's plaintext HTTP port 2381. All calls have a default deadline of 2 s and reject with an
 * {@link EtcdError}.
 */
export type EtcdHealthProbe = {
  /** `url` is the base URL, such as `http://10.1.2.3:2381`. */
  livez(url: string, call?: EtcdCall): Promise<EtcdProbe>;
  readyz(url: string, call?: EtcdCall): Promise<EtcdProbe>;
  metrics(url: string, call?: EtcdCall): Promise<EtcdMetrics>;
};

export type EtcdRetry = 'soon' | 'backoff' | 'never';

/** The retry policy for each {@link EtcdError} reason. */
export const ETCD_RETRY_POLICY = {
  /** The connection could not be established or was lost. */
  Unreachable: 'soon',
  /** No response before the deadline, for example because of a hung process, a failed node or a network partition. */
  Timeout: 'backoff',
  /** The caller aborted the call. */
  Cancelled: 'never',
  /** The client was closed. */
  Closed: 'never',
  /** A certificate is expired, missing, signed by an unknown CA, or issued for another name. */
  TlsRefused: 'backoff',
  /** The member responded, but the cluster did not commit in time (no quorum, lost leader, slow disk). */
  ServerTimeout: 'backoff',
  NoLeader: 'soon',
  /** The leader changed while the request was in flight. */
  LeaderChanged: 'soon',
  /** Only the leader accepts this call. */
  NotLeader: 'soon',
  /** The target of a leadership transfer is not a voter or is not connected. */
  BadLeaderTarget: 'backoff',
  /** etcd accepts a membership change only after all voters have been connected for about five seconds. */
  UnhealthyCluster: 'soon',
  /** The change would leave too few started members. */
  NotEnoughStarted: 'backoff',
  LearnerNotReady: 'soon',
  /** The member to promote is already a voter. */
  NotALearner: 'never',
  /** A learner does not serve this call. */
  NotServedByLearner: 'never',
  TooManyLearners: 'never',
  MemberNotFound: 'never',
  MemberExists: 'never',
  PeerURLExists: 'never',
  PermissionDenied: 'backoff',
  /** etcd requires a password, and the client sent none. */
  AuthRequired: 'never',
  /** Wrong user, password or token. */
  InvalidAuth: 'backoff',
  /** Authentication cannot be enabled without the root user and role. */
  RootMissing: 'never',
  UserExists: 'never',
  RoleExists: 'never',
  /**
   * The user named in the request does not exist. etcd sends the same error if the common name of the client's own
   * certificate is not a user, in which case `userList` fails with `PermissionDenied`.
   */
  UserNotFound: 'never',
  RoleNotFound: 'never',
  /** The role or permission to revoke was not granted. */
  NotGranted: 'never',
  NoSpace: 'backoff',
  Corrupt: 'never',
  /** etcd has too many requests pending. */
  RateLimited: 'backoff',
  Compacted: 'never',
  FutureRevision: 'backoff',
  /**
   * There is no downgrade to cancel, one is already in progress, or the target is not exactly one minor version lower.
   */
  DowngradeRefused: 'never',
  /** The request is invalid. */
  InvalidRequest: 'never',
  /** This etcd version does not implement the call. */
  Unsupported: 'never',
  /** The member is shutting down or not serving yet. */
  Unavailable: 'soon',
  /** The response or stream violated the protocol, was truncated or could not be parsed. */
  BrokenAnswer: 'backoff',
  Unknown: 'backoff',
} as const satisfies Record<string, EtcdRetry>;

export type EtcdErrorReason = keyof typeof ETCD_RETRY_POLICY;

const MAX_DETAIL_LENGTH = 1_000;

/**
 * The only error type of this port. `message` is one line with the reason, operation, endpoint and etcd's own message,
 * and never contains credentials.
 */
export class EtcdError extends Error {
  override readonly name = 'EtcdError';
  readonly reason: EtcdErrorReason;
  readonly retry: EtcdRetry;
  /** The call that failed, such as `memberAddLearner`. */
  readonly operation: string;
  readonly url: string;
  /** The cause without the operation and endpoint. */
  readonly detail: string;
  /**
   * False only if the request definitely had no effect, for example because it was rejected or never sent. If true, the
   * caller must check the current state before retrying.
   */
  readonly mayHaveHappened: boolean;

  constructor(options: {
    readonly reason: EtcdErrorReason;
    readonly operation: string;
    readonly url: string;
    readonly detail: string;
    readonly mayHaveHappened: boolean;
    readonly cause?: unknown;
  }) {
    super(
      `${options.reason}: ${options.operation} at ${options.url}: ${plainText(options.detail, MAX_DETAIL_LENGTH)}`,
      {
        cause: options.cause,
      },
    );
    this.reason = options.reason;
    this.retry = ETCD_RETRY_POLICY[options.reason];
    this.operation = options.operation;
    this.url = options.url;
    this.detail = plainText(options.detail, MAX_DETAIL_LENGTH);
    this.mayHaveHappened = options.mayHaveHappened;
  }
}

/**
 * The largest database to hash, because a member serves no clients while it computes a hash. Hashing 1.1 GB that is not
 * in memory takes about 20 s.
 */
export const MAX_HASHED_BYTES = 32n << 20n;
