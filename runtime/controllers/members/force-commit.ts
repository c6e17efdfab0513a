/**
 * Makes etcd count the pages that a compaction has freed, which it does only after a backend commit. etcd commits before
 * it sends a snapshot, so this requests one and cancels it after the first chunk.
 */
import type { EtcdMemberClient } from '../../ports/etcd.ts';

/** The timeout for the first chunk, which normally arrives immediately. */
const FIRST_CHUNK_TIMEOUT_MS = 5_000;

/**
 * Commit twice, because an older read transaction may still be open during the first commit and keep the freed pages in
 * use.
 */
const COMMITS = 2;

export const forceCommit = async (client: EtcdMemberClient, signal: AbortSignal): Promise<void> => {
  for (let done = 0; done < COMMITS; done += 1) {
    for await (const _ of client.snapshot({ signal, deadlineMs: FIRST_CHUNK_TIMEOUT_MS })) break;
  }
};
