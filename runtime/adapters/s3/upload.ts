/** Stores a database in a bucket, in parts if it is large, and leaves no parts behind if that fails. */
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  PutObjectCommand,
  S3ServiceException,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import type { StoreCall } from '../../ports/snapshot-store.ts';
import { inPieces } from '../in-pieces.ts';
import { ask, type Bucket, faultAt, httpOptions } from './bucket.ts';

const MIB = 1024 * 1024;
const MIN_PART = 8 * MIB;
/** S3 accepts ten thousand parts. The rest is for a database that grows while it is sent. */
const MAX_PARTS = 9_000n;
/** Parts that are sent at the same time, while the next one is filled. So the memory needed is one part more than this. */
const AT_A_TIME = 2;
/** Shorter than a Pod's grace period, so that it can still clean up. */
const CLEAN_UP_MS = 10_000;

/** Size of the parts for a database of this size. */
export const partBytes = (expected: bigint | undefined): number => {
  const needed = Number((expected ?? 0n) / MAX_PARTS) + 1;
  return needed <= MIN_PART ? MIN_PART : Math.ceil(needed / MIB) * MIB;
};

/**
 * Deletes the parts that a killed try has left for this key. They use space, and a list of objects does not show them. If such a
 * try still runs, it fails, so a snapshot never has two uploads. Without the permission for this, storing still works. Then
 * only the bucket's own rules delete such parts.
 */
const endUploads = async (bucket: Bucket, key: string, call: StoreCall | undefined): Promise<void> => {
  const { name, client } = bucket;
  const http = httpOptions(call);
  try {
    const { Uploads = [] } = await client.send(new ListMultipartUploadsCommand({ Bucket: name, Prefix: key }), http);
    for (const { Key, UploadId } of Uploads) {
      if (Key === key) await client.send(new AbortMultipartUploadCommand({ Bucket: name, Key, UploadId }), http);
    }
  } catch (error) {
    if (!(error instanceof S3ServiceException)) throw faultAt(bucket, error, `end old uploads of ${key}`);
  }
};

/** One object on its way into the bucket. */
type Upload = {
  readonly bucket: Bucket;
  readonly object: { readonly Bucket: string; readonly Key: string };
  readonly Metadata: Record<string, string>;
  readonly call: StoreCall | undefined;
  /** Undefined until the first part is sent. An object of one part needs no upload in parts. */
  id: string | undefined;
  readonly parts: Promise<CompletedPart>[];
};

const send = <T>({ bucket, object, call }: Upload, work: Parameters<typeof ask<T>>[2]): Promise<T> =>
  ask(bucket, `store ${object.Key}`, work, call);

const begin = async (upload: Upload): Promise<string | undefined> => {
  const { bucket, object, Metadata } = upload;
  const command = new CreateMultipartUploadCommand({ ...object, Metadata, ...bucket.encryption, ...bucket.checksum });
  return (await send(upload, (http) => bucket.client.send(command, http))).UploadId;
};

const sendPart = async (upload: Upload, Body: Uint8Array, PartNumber: number): Promise<CompletedPart> => {
  const command = new UploadPartCommand({ ...upload.object, UploadId: upload.id, PartNumber, Body });
  const { ETag, ChecksumCRC32 } = await send(upload, (http) => upload.bucket.client.send(command, http));
  return { PartNumber, ETag, ChecksumCRC32 };
};

const sendAll = async (upload: Upload, body: AsyncIterable<Uint8Array>, partSize: number): Promise<void> => {
  const { bucket, object, Metadata, call, parts } = upload;
  for await (const { bytes, last } of inPieces(body, partSize, AT_A_TIME + 1)) {
    call?.signal?.throwIfAborted();
    if (last && parts.length === 0) {
      const command = new PutObjectCommand({ ...object, Metadata, ...bucket.encryption, Body: bytes });
      await send(upload, (http) => bucket.client.send(command, http));
      return;
    }
    upload.id ??= await begin(upload);
    // The next part reuses the memory of this older one. So the store must have confirmed the older one first.
    await parts.at(-AT_A_TIME);
    const part = sendPart(upload, bytes, parts.length + 1);
    // `part` is awaited above or below. Until then, a failure without a handler would end the process.
    part.catch(() => undefined);
    parts.push(part);
  }
  const command = new CompleteMultipartUploadCommand({
    ...object,
    UploadId: upload.id,
    MultipartUpload: { Parts: await Promise.all(parts) },
  });
  await send(upload, (http) => bucket.patient.send(command, http));
};

const cleanUp = async ({ bucket, object, id, parts }: Upload): Promise<void> => {
  // Waits for all parts, because a part that arrives after the end of its upload would stay in the bucket.
  await Promise.allSettled(parts);
  if (id !== undefined) {
    const abort = new AbortMultipartUploadCommand({ ...object, UploadId: id });
    await bucket.client.send(abort, { abortSignal: AbortSignal.timeout(CLEAN_UP_MS) }).catch(() => undefined);
  }
  // Searches again: if the call that began the upload was interrupted, its ID is not known here.
  await endUploads(bucket, object.Key, { signal: AbortSignal.timeout(CLEAN_UP_MS) }).catch(() => undefined);
};

export const storeObject = async (
  bucket: Bucket,
  key: string,
  body: AsyncIterable<Uint8Array>,
  { Metadata, expectedBytes }: { Metadata: Record<string, string>; expectedBytes: bigint | undefined },
  call: StoreCall | undefined,
): Promise<void> => {
  await endUploads(bucket, key, call);
  const object = { Bucket: bucket.name, Key: key };
  const upload: Upload = { bucket, object, Metadata, call, id: undefined, parts: [] };
  try {
    await sendAll(upload, body, partBytes(expectedBytes));
  } catch (error) {
    await cleanUp(upload);
    throw error;
  }
};
