/** Uploads an object to Google Cloud Storage: with one request, or as a resumable upload if it is large. */
import { createHash, randomUUID } from 'node:crypto';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type StoreCall, StoreError } from '../../ports/snapshot-store.ts';
import type { Client, Request } from '../http-store/client.ts';
import { CLEAN_UP_MS, hasMd5, md5, sendParts } from '../http-store/upload.ts';
import type { Chunk } from '../rechunk.ts';
import { readObject } from './responses.ts';

export type Upload = {
  readonly client: Client;
  readonly action: string;
  /** The bucket's upload URL, with any precondition. */
  readonly url: URL;
  readonly object: { readonly name: string; readonly metadata?: Readonly<Record<string, string>> };
  readonly call: StoreCall | undefined;
};

const RESUME_INCOMPLETE = 308;
const CANCELLED = 499;

const startRequest = ({ action, url: base }: Upload, type: string, contentType: string, body: Uint8Array): Request => {
  const url = new URL(`${base}&uploadType=${type}`);
  return { action, method: 'POST', url, headers: { 'content-type': contentType }, body };
};

const checkStored = (action: string, text: string, size: number): void => {
  if (readObject(text)?.sizeBytes !== BigInt(size))
    throw new StoreError('Refused', action, `the response does not confirm an object of ${size} bytes`);
};

export const uploadBytes = async (upload: Upload, bytes: Uint8Array): Promise<void> => {
  const boundary = randomUUID();
  const resource = JSON.stringify({ ...upload.object, md5Hash: md5(bytes) });
  const start = (type: string): string => `--${boundary}\r\nContent-Type: application/${type}\r\n\r\n`;
  const body = Buffer.concat([
    Buffer.from(`${start('json')}${resource}\r\n${start('octet-stream')}`),
    bytes,
    Buffer.from(`\r\n--${boundary}--`),
  ]);
  const request = startRequest(upload, 'multipart', `multipart/related; boundary=${boundary}`, body);
  checkStored(upload.action, (await upload.client.send(request, upload.call)).text, bytes.length);
};

/** The session is addressed at the configured endpoint, because the response names the public one. */
const startSession = async (upload: Upload): Promise<URL> => {
  const request = startRequest(upload, 'resumable', 'application/json', Buffer.from(JSON.stringify(upload.object)));
  const location = URL.parse((await upload.client.send(request, upload.call)).headers.location ?? '');
  if (location === null) throw new StoreError('Refused', upload.action, 'the response has no upload session');
  return new URL(location.search, upload.url);
};

type Part = {
  readonly bytes: Uint8Array;
  readonly offset: number;
  /** Only for the last part. */
  readonly whole?: { readonly md5: string | undefined } | undefined;
};

/** The server may keep only the start of a part, and ignores bytes that it already has. */
const sendPart = async ({ client, action, call }: Upload, url: URL, { bytes, offset, whole }: Part): Promise<void> => {
  const end = offset + bytes.length;
  for (let from = offset; ;) {
    const headers = {
      'content-range': `bytes ${from}-${end - 1}/${whole === undefined ? '*' : end}`,
      ...omitUndefined({ 'x-goog-hash': whole?.md5 && `md5=${whole.md5}` }),
    };
    const body = bytes.subarray(from - offset);
    const reply = await client.send({ action, method: 'PUT', url, headers, body, accepts: RESUME_INCOMPLETE }, call);
    if (reply.status !== RESUME_INCOMPLETE && whole !== undefined) return checkStored(action, reply.text, end);
    const kept = Number(/-(\d+)$/.exec(reply.headers.range ?? '')?.[1] ?? -1) + 1;
    if (kept === end && whole === undefined) return;
    if (kept <= from || kept >= end)
      throw new StoreError('Unavailable', action, `the store has ${kept} bytes after ${end} were sent`);
    from = kept;
  }
};

/** An unfinished upload is invisible and free, and expires after a week. */
export const uploadStream = async (upload: Upload, body: AsyncIterable<Uint8Array>, size: number): Promise<void> => {
  const { client, action, call } = upload;
  const hash = hasMd5() ? createHash('md5') : undefined;
  let session: URL | undefined;
  const send = async ({ bytes, last }: Chunk, index: number): Promise<void> => {
    if (last && index === 0) return uploadBytes(upload, bytes);
    session ??= await startSession(upload);
    hash?.update(bytes);
    const whole = last ? { md5: hash?.digest('base64') } : undefined;
    return sendPart(upload, session, { bytes, offset: index * size, whole });
  };
  await sendParts(body, { size, concurrency: 1 }, send, call).catch(async (error: unknown) => {
    if (session !== undefined) {
      const cancel = { action, method: 'DELETE', url: session, body: new Uint8Array(), accepts: CANCELLED } as const;
      await client.send(cancel, { signal: AbortSignal.timeout(CLEAN_UP_MS) }).catch(() => undefined);
    }
    throw error;
  });
};
