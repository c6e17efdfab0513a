/** Stores snapshots as objects in a bucket, over the S3 protocol and with regard to the differences between S3 servers. */

import { Agent } from 'node:https';
import {
  DeleteObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  S3Client,
  type S3ClientConfig,
} from '@aws-sdk/client-s3';
import { present } from '../../../api/present.ts';
import { type SnapshotStore, type StoreCall, StoreError, type StoreErrorReason } from '../../ports/snapshot-store.ts';
import { ask, type Bucket } from './bucket.ts';
import { readObject } from './read-object.ts';
import { storeObject } from './upload.ts';

export type S3Destination = {
  readonly endpoint: string;
  readonly bucket: string;
  readonly region?: string | undefined;
  readonly forcePathStyle?: boolean | undefined;
  /** The process trusts a CA bundle of the user, which may have an intermediate CA without its root. */
  readonly hasCustomCA?: boolean | undefined;
  /** If absent, the SDK looks for credentials itself (workload identity, environment). */
  readonly credentials?:
    | { readonly accessKeyId: string; readonly secretAccessKey: string; readonly sessionToken?: string | undefined }
    | undefined;
  /** Default `WhenRequired`. Since early 2025 the SDK otherwise adds checksums that many S3-compatible servers refuse. */
  readonly checksums?: 'WhenRequired' | 'WhenSupported' | undefined;
  readonly encryption?: { readonly mode: 'AES256' | 'aws:kms'; readonly kmsKeyID?: string | undefined } | undefined;
};

const OWNER = 'etcd-snapshot-uid';
/** With the SDK's growing pauses the tries last about ten seconds. A server needs less to restart. */
const ATTEMPTS = 8;
/** A connection fails if neither side has sent a byte for this long. */
const SILENCE_MS = 30_000;
/** Some servers join all parts of a large object before they answer. After an earlier timeout, that work would be lost. */
const COMPLETE_SILENCE_MS = 600_000;
const COMPLETE_ATTEMPTS = 3;
/** Reasons that a refused HEAD request can have. Its answer has no body with details. */
const WORDLESS: readonly StoreErrorReason[] = ['AccessDenied', 'Refused'];

const requestHandler = (to: S3Destination, socketTimeout: number): NonNullable<S3ClientConfig['requestHandler']> => ({
  // By default the SDK waits for ever. Its option `requestTimeout` would only log a warning.
  connectionTimeout: 5_000,
  socketTimeout,
  // An agent, and not only its options: the SDK would drop those for each body of 2 MiB or more.
  ...(to.hasCustomCA === true ? { httpsAgent: new Agent({ keepAlive: true, allowPartialTrustChain: true }) } : {}),
});

const openBucket = (to: S3Destination, silenceMs: number, maxAttempts: number): Bucket => {
  const checksums = to.checksums === 'WhenSupported' ? 'WHEN_SUPPORTED' : 'WHEN_REQUIRED';
  const config: S3ClientConfig = {
    endpoint: to.endpoint,
    region: to.region ?? 'us-east-1',
    forcePathStyle: to.forcePathStyle ?? true,
    maxAttempts,
    requestChecksumCalculation: checksums,
    responseChecksumValidation: checksums,
    requestHandler: requestHandler(to, silenceMs),
    ...(to.credentials === undefined
      ? {}
      : {
          credentials: {
            accessKeyId: to.credentials.accessKeyId,
            secretAccessKey: to.credentials.secretAccessKey,
            ...present({ sessionToken: to.credentials.sessionToken }),
          },
        }),
  };
  const client = new S3Client(config);
  const patient = new S3Client({
    ...config,
    maxAttempts: Math.min(maxAttempts, COMPLETE_ATTEMPTS),
    requestHandler: requestHandler(to, Math.max(silenceMs, COMPLETE_SILENCE_MS)),
  });
  return {
    name: to.bucket,
    client,
    patient,
    maxAttempts,
    encryption:
      to.encryption === undefined
        ? {}
        : { ServerSideEncryption: to.encryption.mode, ...present({ SSEKMSKeyId: to.encryption.kmsKeyID }) },
    checksum: checksums === 'WHEN_SUPPORTED' ? { ChecksumAlgorithm: 'CRC32' } : {},
  };
};

export const createS3Store = (
  to: S3Destination,
  {
    silenceMs = SILENCE_MS,
    maxAttempts = ATTEMPTS,
  }: { readonly silenceMs?: number; readonly maxAttempts?: number } = {},
): SnapshotStore => {
  const bucket = openBucket(to, silenceMs, maxAttempts);
  const { name: Bucket, client } = bucket;

  const find: SnapshotStore['find'] = async (key, call) => {
    try {
      const head = await ask(
        bucket,
        `look for ${key}`,
        (http) => client.send(new HeadObjectCommand({ Bucket, Key: key }), http),
        call,
      );
      return {
        key,
        sizeBytes: BigInt(head.ContentLength ?? 0),
        modified: head.LastModified?.getTime() ?? 0,
        owner: head.Metadata?.[OWNER],
      };
    } catch (error) {
      if (error instanceof StoreError && error.reason === 'NotFound') return undefined;
      throw await withReason(error, key, call);
    }
  };

  /** A HEAD request gets a bare status 400 for a wrong region and for an expired token. A GET request also gets the reason. */
  const withReason = async (error: unknown, key: string, call: StoreCall | undefined): Promise<unknown> => {
    if (!(error instanceof StoreError) || !WORDLESS.includes(error.reason)) return error;
    try {
      for await (const _ of readObject(bucket, key, call)) break;
    } catch (said) {
      if (said instanceof StoreError && [...WORDLESS, 'ClockSkew', 'BucketMissing'].includes(said.reason)) return said;
    }
    return error;
  };

  return {
    uri: (key) => `s3://${Bucket}/${key}`,
    find,
    put: async (key, body, { owner, expectedBytes }, call) => {
      const stored = await find(key, call);
      if (stored !== undefined && stored.owner !== owner) {
        throw new StoreError('TakenByOther', `store ${key}`, `it belongs to ${stored.owner ?? 'an unknown owner'}`);
      }
      await storeObject(bucket, key, body, { Metadata: { [OWNER]: owner }, expectedBytes }, call);
    },
    read: (key, call) => readObject(bucket, key, call),
    async *list(prefix, call) {
      let token: string | undefined;
      do {
        const page = await ask(
          bucket,
          `list ${prefix}`,
          (http) =>
            client.send(
              new ListObjectsV2Command({
                Bucket,
                Prefix: prefix,
                ...present({ ContinuationToken: token }),
              }),
              http,
            ),
          call,
        );
        for (const { Key, Size, LastModified } of page.Contents ?? []) {
          if (Key === undefined) continue;
          yield { key: Key, sizeBytes: BigInt(Size ?? 0), modified: LastModified?.getTime() ?? 0 };
        }
        token = page.IsTruncated === true ? page.NextContinuationToken : undefined;
      } while (token !== undefined);
    },
    remove: async (key, call) => {
      await ask(
        bucket,
        `delete ${key}`,
        (http) => client.send(new DeleteObjectCommand({ Bucket, Key: key }), http),
        call,
      ).catch((error: unknown) => {
        if (!(error instanceof StoreError && error.reason === 'NotFound')) throw error;
      });
    },
    close: () => {
      client.destroy();
      bucket.patient.destroy();
    },
  };
};
