/** The additional etcd requests of the archiver. The conventions of the etcd port apply. */
import type { ClusterId, EtcdCall, EtcdMemberClient } from './etcd.ts';

/** All changes of one revision. */
export type WatchedRevision = {
  readonly revision: number;
  /** The `events` fields of the WatchResponse, undecoded and in the order of the transaction. */
  readonly events: Buffer;
  /** The leases that the events attach keys to. */
  readonly leases: readonly bigint[];
};

/** The limit on a watch response, and on a revision that spans several. It fits the deletion of about half a million keys. */
export const MAX_WATCH_RESPONSE_BYTES = 32 * 1024 * 1024;

export type EtcdWatchClient = EtcdMemberClient & {
  /** A linearizable read, so the revision includes every write that was acknowledged before the call. */
  currentRevision(call?: EtcdCall): Promise<{ readonly clusterId: ClusterId; readonly revision: bigint }>;
  /** The revision increases with each change of users or roles. The call appends an entry to the Raft log. */
  authState(call?: EtcdCall): Promise<{ readonly enabled: boolean; readonly revision: bigint }>;
  /** The TTL in seconds with which the lease was granted, or undefined if it no longer exists. */
  leaseTtl(id: bigint, call?: EtcdCall): Promise<number | undefined>;
  /**
   * Watches all keys on a connection of its own, which outlives the client. Resolves if the next revision cannot be
   * delivered by any member. Rejects if the watch fails, `onRevision` throws or the signal is aborted. Each revision
   * arrives once and whole, even from a backlog that exceeds the limit on a response.
   */
  watchAll(
    start: { readonly clusterId: ClusterId; readonly revision: number },
    onRevision: (watched: WatchedRevision) => void,
    signal: AbortSignal,
  ): Promise<'compacted' | 'tooLarge'>;
};
