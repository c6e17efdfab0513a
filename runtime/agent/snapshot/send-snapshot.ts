/** `agent send`: streams a stored snapshot to standard output, decrypted, without writing it to the node's disk. */
import { pipeline } from 'node:stream/promises';
import { SEND_REQUEST_ENV, type SendRequest } from '../../core/snapshots/download-pod.ts';
import { fileNameOf } from '../../core/store/manifest.ts';
import { storeOf } from '../../core/store/stores.ts';
import type { SnapshotStore } from '../../ports/snapshot-store.ts';
import { decryptStream } from '../encryption/encryption.ts';
import { loadKeysFor } from '../encryption/snapshot-keys.ts';
import { withDigest } from '../files/digest-stream.ts';
import { openStore } from '../open-store.ts';
import { readRequest } from '../read-request.ts';

/**
 * Withholds the last chunk until the checksum is verified, so that the receiver never gets a complete but wrong
 * database.
 */
export async function* streamVerifiedSnapshot(
  { location, sha256: expected }: SendRequest,
  store: Pick<SnapshotStore, 'read' | 'uri'>,
): AsyncGenerator<Uint8Array> {
  const { key = '' } = storeOf(location);
  const keys = await loadKeysFor(location);
  const object = withDigest(store.read(key));
  let last: Uint8Array | undefined;
  for await (const chunk of keys === undefined
    ? object.bytes
    : decryptStream(object.bytes, { keys, name: fileNameOf(key) })) {
    if (last !== undefined) yield last;
    last = chunk;
  }
  const { sha256 } = object.summary();
  if (sha256 !== expected) {
    throw new Error(
      `${store.uri(key)} has SHA-256 ${sha256}, but its EtcdSnapshot records ${expected}: it was modified; use another snapshot`,
    );
  }
  if (last !== undefined) yield last;
}

export const sendCommand = async (): Promise<void> => {
  const order = readRequest<SendRequest>(SEND_REQUEST_ENV, 'use kubectl etcd snapshot download');
  const store = await openStore(order.location);
  try {
    await pipeline(streamVerifiedSnapshot(order, store), process.stdout);
  } finally {
    store.close();
  }
};
