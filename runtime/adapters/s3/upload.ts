/** Uploads a database to a bucket, as a multipart upload if it is large, and removes the parts on failure. */
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  ListMultipartUploadsCommand,
  type MultipartUpload,
  PutObjectCommand,
  UploadPartCommand,
} from '@aws-sdk/client-s3';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { StoreCall } from '../../ports/snapshot-store.ts';
import { CLEAN_UP_MS, md5, partBytes, sendParts } from '../http-store/upload.ts';
import { type Bucket, httpOptions, runRequest, toBucketError } from './bucket.ts';
import { httpStatus } from './errors.ts';

/** Ends at a page that does not advance. Nothing is concluded from this listing, and the next cleanup gets the rest. */
async function* listUploads(
  { name, client }: Bucket,
  Prefix: string,
  call: StoreCall | undefined,
): AsyncGenerator<MultipartUpload, void, undefined> {
  const seen = new Set<string>();
  for (let last: MultipartUpload | undefined; ;) {
    const input = { Bucket: name, Prefix, KeyMarker: last?.Key, UploadIdMarker: last?.UploadId };
    const { Uploads = [], IsTruncated } = await client.send(new ListMultipartUploadsCommand(input), httpOptions(call));
    last = Uploads.at(-1);
    const position = `${last?.Key} ${last?.UploadId}`;
    if (last === undefined || seen.has(position)) return;
    seen.add(position);
    yield* Uploads;
    if (IsTruncated !== true) return;
  }
}

/**
 * Aborts the incomplete multipart uploads that a killed attempt left for this key, which use space but are invisible in
 * object listings. An attempt that is still running then fails, so a snapshot never has two uploads. Without permission
 * to do this the upload still works, but only bucket lifecycle rules remove such parts.
 * @param isSelected selects other uploads whose keys start with `key`
 */
export const abortIncompleteUploads = async (
  bucket: Bucket,
  key: string,
  call: StoreCall | undefined,
  isSelected = ({ Key }: MultipartUpload): boolean => Key === key,
): Promise<void> => {
  const { name, client } = bucket;
  const http = httpOptions(call);
  try {
    // List them all first, because a store may reject the marker of an upload that no longer exists.
    const uploads = await Array.fromAsync(listUploads(bucket, key, call));
    for (const { Key, UploadId } of uploads.filter(isSelected)) {
      await client.send(new AbortMultipartUploadCommand({ Bucket: name, Key, UploadId }), http);
    }
  } catch (error) {
    if (httpStatus(error) === undefined) throw toBucketError(bucket, error, `abort incomplete uploads of ${key}`);
  }
};

/** The state of one upload. */
type Upload = {
  readonly bucket: Bucket;
  readonly object: { readonly Bucket: string; readonly Key: string };
  readonly Metadata: Record<string, string>;
  readonly call: StoreCall | undefined;
  /** Undefined until the first part is sent. An object that fits in one part needs no multipart upload. */
  id: Promise<string | undefined> | undefined;
};

const send = <T>({ bucket, object, call }: Upload, work: Parameters<typeof runRequest<T>>[2]): Promise<T> =>
  runRequest(bucket, `store ${object.Key}`, work, call);

/**
 * A bucket with Object Lock rejects data without a checksum. `Content-MD5` is the one that every S3 server accepts, but
 * some reject it next to another. AWS's directory buckets do not support it.
 */
const withChecksum = ({ name, checksum }: Bucket, Body: Uint8Array): { Body: Uint8Array; ContentMD5?: string } =>
  checksum.ChecksumAlgorithm !== undefined || name.endsWith('--x-s3')
    ? { Body }
    : { Body, ...omitUndefined({ ContentMD5: md5(Body) }) };

export const putObject = async (
  bucket: Bucket,
  object: { readonly Key: string; readonly Metadata?: Record<string, string> },
  bytes: Uint8Array,
  call: StoreCall | undefined,
): Promise<void> => {
  const input = { Bucket: bucket.name, ...object, ...bucket.encryption, ...withChecksum(bucket, bytes) };
  await runRequest(
    bucket,
    `store ${object.Key}`,
    (http) => bucket.client.send(new PutObjectCommand(input), http),
    call,
  );
};

const startMultipartUpload = async (upload: Upload): Promise<string | undefined> => {
  const { bucket, object, Metadata } = upload;
  const command = new CreateMultipartUploadCommand({ ...object, Metadata, ...bucket.encryption, ...bucket.checksum });
  return (await send(upload, (http) => bucket.client.send(command, http))).UploadId;
};

const sendPart = async (upload: Upload, Body: Uint8Array, PartNumber: number): Promise<CompletedPart> => {
  upload.id ??= startMultipartUpload(upload);
  const command = new UploadPartCommand({
    ...upload.object,
    UploadId: await upload.id,
    PartNumber,
    ...withChecksum(upload.bucket, Body),
  });
  const { ETag, ChecksumCRC32 } = await send(upload, (http) => upload.bucket.client.send(command, http));
  return { PartNumber, ETag, ChecksumCRC32 };
};

const sendAll = async (upload: Upload, body: AsyncIterable<Uint8Array>, size: number): Promise<void> => {
  const { bucket, object, Metadata, call } = upload;
  const Parts = await sendParts(
    body,
    { size, concurrency: 2 },
    ({ bytes, last }, index) =>
      last && index === 0
        ? putObject(bucket, { Key: object.Key, Metadata }, bytes, call).then(() => ({}))
        : sendPart(upload, bytes, index + 1),
    call,
  );
  if (upload.id === undefined) return;
  const command = new CompleteMultipartUploadCommand({
    ...object,
    UploadId: await upload.id,
    MultipartUpload: { Parts },
  });
  await send(upload, (http) => bucket.longTimeoutClient.send(command, http));
};

/** No part may still be in flight, because one that arrives after the abort would remain in the bucket. */
const abort = async ({ bucket, object, id: starting }: Upload): Promise<void> => {
  const id = await starting?.catch(() => undefined);
  if (id === undefined) return;
  const command = new AbortMultipartUploadCommand({ ...object, UploadId: id });
  await bucket.client.send(command, { abortSignal: AbortSignal.timeout(CLEAN_UP_MS) }).catch(() => undefined);
};

/**
 * Needed after a successful upload too. A CreateMultipartUpload whose response was lost leaves an upload with an unknown
 * ID, and the server may have finished writing a part of an earlier attempt after that was aborted.
 */
const abortLeftovers = ({ bucket, object }: Upload): Promise<void> =>
  abortIncompleteUploads(bucket, object.Key, { signal: AbortSignal.timeout(CLEAN_UP_MS) }).catch(() => undefined);

export const storeObject = async (
  bucket: Bucket,
  key: string,
  body: AsyncIterable<Uint8Array>,
  { Metadata, expectedBytes }: { Metadata: Record<string, string>; expectedBytes: bigint | undefined },
  call: StoreCall | undefined,
): Promise<void> => {
  await abortIncompleteUploads(bucket, key, call);
  const object = { Bucket: bucket.name, Key: key };
  const upload: Upload = { bucket, object, Metadata, call, id: undefined };
  try {
    await sendAll(upload, body, partBytes(expectedBytes));
  } catch (error) {
    await abort(upload);
    throw error;
  } finally {
    if (upload.id !== undefined) await abortLeftovers(upload);
  }
};
