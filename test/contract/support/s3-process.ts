/** Runs an S3 server as a separate process, so that a test can kill it or fill its disk. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import {
  CreateBucketCommand,
  ListBucketsCommand,
  ListMultipartUploadsCommand,
  ListObjectsV2Command,
  S3Client,
} from '@aws-sdk/client-s3';
import type { S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { eventually } from './eventually.ts';

export type S3Server = AsyncDisposable & {
  readonly url: string;
  /** The data directory. With versitygw, each bucket is a subdirectory of plain files. */
  readonly directory: string;
  readonly credentials: { readonly accessKeyId: string; readonly secretAccessKey: string };
  readonly admin: S3Client;
  /** Creates a bucket and returns its destination with valid credentials. */
  bucket(name: string): Promise<S3Destination>;
  /** The keys of all objects, and the keys of all uploads that were neither completed nor aborted. */
  contents(bucket: string): Promise<{ readonly keys: readonly string[]; readonly uploads: readonly string[] }>;
  kill(): Promise<void>;
  start(): Promise<void>;
};

const listens = async (port: number, host: string): Promise<boolean> => {
  const socket = connect(port, host);
  try {
    await once(socket, 'connect');
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
};

export const waitUntilListening = async (child: ChildProcess, port: number, host = '127.0.0.1'): Promise<void> => {
  for (let tries = 0; !(await listens(port, host)); tries += 1) {
    if (tries > 1_200 || child.exitCode !== null) throw new Error(`${child.spawnfile} is not listening on ${port}`);
    await pause(50);
  }
};

const credentials = { accessKeyId: 'access', secretAccessKey: 'only-for-tests' };

/** `host` is for a server that Pods have to reach. */
type ServerOptions = { readonly directory?: string; readonly host?: string; readonly env?: NodeJS.ProcessEnv } & (
  | { readonly program?: 'versitygw'; readonly tls?: undefined }
  /** `tls` has a certificate for localhost. */
  | { readonly program: 'minio'; readonly tls?: Readonly<Record<'certificate' | 'key' | 'ca', string>> }
);

const startVersitygw = async (address: string, directory: string): Promise<ChildProcess> =>
  spawn(
    binaryPath(builds.versitygw, 'versitygw'),
    ['--port', address, '--region', 'us-east-1', '--quiet', 'posix', directory],
    {
      env: { ROOT_ACCESS_KEY: credentials.accessKeyId, ROOT_SECRET_KEY: credentials.secretAccessKey },
      stdio: 'ignore',
    },
  );

const startMinio = async (
  address: string,
  directory: string,
  { tls, env: more }: ServerOptions,
): Promise<ChildProcess> => {
  const certificates = join(directory, 'certificates');
  await mkdir(certificates, { recursive: true });
  if (tls !== undefined) {
    await writeFile(join(certificates, 'public.crt'), tls.certificate);
    await writeFile(join(certificates, 'private.key'), tls.key);
  }
  const args = ['server', '--address', address, '--certs-dir', certificates, '--quiet', join(directory, 'drive')];
  const env = {
    HOME: directory,
    MINIO_ROOT_USER: credentials.accessKeyId,
    MINIO_ROOT_PASSWORD: credentials.secretAccessKey,
    // No update check, no telemetry and no second port.
    MINIO_UPDATE: 'off',
    MINIO_CALLHOME_ENABLE: 'off',
    MINIO_BROWSER: 'off',
    ...more,
  };
  return spawn(binaryPath(builds.minio, 'minio'), args, { env, stdio: 'ignore' });
};

/** Defaults to versitygw, which the test cluster also runs. */
export const s3Server = async (in_: ServerOptions = {}): Promise<S3Server> => {
  const { program = 'versitygw', tls, host = '127.0.0.1' } = in_;
  await ensureBuilds([builds[program]], () => undefined);
  const own = in_.directory === undefined ? await mkdtemp(join(tmpdir(), 's3-')) : undefined;
  const directory = in_.directory ?? join(own ?? '', 'data');
  await mkdir(directory, { recursive: true });
  const [port = 0] = await freePorts(1);
  const url = tls === undefined ? `http://${host}:${port}` : `https://localhost:${port}`;
  const admin = new S3Client({
    endpoint: url,
    region: 'us-east-1',
    credentials,
    forcePathStyle: true,
    ...(tls === undefined ? {} : { requestHandler: { httpsAgent: new Agent({ ca: tls.ca }) } }),
  });
  let child: ChildProcess | undefined;

  const start = async (): Promise<void> => {
    child = await (program === 'minio' ? startMinio : startVersitygw)(`${host}:${port}`, directory, in_);
    await waitUntilListening(child, port, host);
    // MinIO listens before it has initialized its drive.
    await eventually(() => admin.send(new ListBucketsCommand()));
  };
  const kill = async (): Promise<void> => {
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = once(child, 'exit');
    child.kill('SIGKILL');
    await ended;
  };
  await start();
  return {
    url,
    directory,
    credentials,
    admin,
    bucket: async (name) => {
      await admin.send(new CreateBucketCommand({ Bucket: name }));
      return { endpoint: url, bucket: name, region: 'us-east-1', credentials };
    },
    contents: async (Bucket) => {
      const [objects, uploads] = await Promise.all([
        admin.send(new ListObjectsV2Command({ Bucket })),
        admin.send(new ListMultipartUploadsCommand({ Bucket })),
      ]);
      return {
        keys: (objects.Contents ?? []).map(({ Key = '' }) => Key),
        uploads: (uploads.Uploads ?? []).map(({ Key = '' }) => Key),
      };
    },
    kill,
    start,
    [Symbol.asyncDispose]: async () => {
      admin.destroy();
      await kill();
      if (own !== undefined) await rm(own, { recursive: true, force: true });
    },
  };
};
