/**
 * Syncs a large file while it is written. If a gigabyte were synced at the end, the fsyncs of an etcd member on the same
 * disk would wait for all of it.
 */
import type { FileHandle } from 'node:fs/promises';

/** A disk that writes 125 MB/s, as common cloud volumes do, needs less than one etcd heartbeat for this. */
export const SYNC_EVERY_BYTES = 8 * 1024 * 1024;

/** Returns the function that appends to the file. The caller still has to sync the rest. */
export const steadyWriter = (file: Pick<FileHandle, 'write' | 'datasync'>): ((bytes: Uint8Array) => Promise<void>) => {
  let unsynced = 0;
  return async (bytes) => {
    // A full volume can cause a short write without an error. The next write then fails with the cause.
    for (let from = 0; from < bytes.length;) from += (await file.write(bytes, from)).bytesWritten;
    unsynced += bytes.length;
    if (unsynced < SYNC_EVERY_BYTES) return;
    unsynced = 0;
    await file.datasync();
  };
};
