/** Runs Azurite and fake-gcs-server as processes, each with an empty container or bucket named `etcd`. */
import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import { createHmac, generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { createAzureStore } from '../../../runtime/adapters/azure/azure-store.ts';
import { createGcsStore } from '../../../runtime/adapters/gcs/gcs-store.ts';
import type { ClientOptions } from '../../../runtime/adapters/http-store/client.ts';
import type { StoreFields } from '../../../runtime/core/store/location.ts';
import type { SnapshotStore } from '../../../runtime/ports/snapshot-store.ts';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { cacheDirectory } from '../../../scripts/lib/cache.ts';
import { run } from '../../../scripts/lib/command.ts';
import { versions } from '../../../scripts/lib/versions.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { waitUntilListening } from './s3-process.ts';

export type Emulator = AsyncDisposable & {
  readonly port: number;
  /** The entries of the Secret `store`, to which `destination` refers. */
  readonly secret: Readonly<Record<string, string>>;
  readonly destination: StoreFields;
  /** `port` is for a proxy in front of the emulator. */
  open(other?: { readonly port?: number; readonly name?: string }, options?: ClientOptions): SnapshotStore;
};

const credentialsSecretRef = { name: 'store' };

const stopper = (child: ChildProcess): AsyncDisposable => ({
  [Symbol.asyncDispose]: async () => {
    if (child.kill('SIGKILL')) await once(child, 'exit');
  },
});

/** It is no devDependency, because it has hundreds of packages that only these tests need. */
const installAzurite = async (): Promise<string> => {
  const directory = join(cacheDirectory(), `azurite-${versions.azurite}`);
  if (!existsSync(directory)) {
    await mkdir(cacheDirectory(), { recursive: true });
    const partial = await mkdtemp(`${directory}.`);
    const options = ['--prefix', partial, '--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund'];
    await run(['npm', 'install', ...options, `azurite@${versions.azurite}`], { timeoutMs: 1_200_000 });
    await rename(partial, directory);
  }
  return join(directory, 'node_modules/.bin/azurite-blob');
};

const ACCOUNT = 'backups';

/** An account SAS, as the portal shows it. */
const signURL = (endpoint: string, accountKey: string): string => {
  const [sp, ss, srt, se, sv] = ['rwdlc', 'b', 'sco', '2100-01-01T00:00:00Z', '2021-12-02'] as const;
  const text = [ACCOUNT, sp, ss, srt, '', se, '', '', sv, '', ''].join('\n');
  const sig = createHmac('sha256', Buffer.from(accountKey, 'base64')).update(text).digest('base64');
  return `${endpoint}?${new URLSearchParams({ sp, ss, srt, se, sv, sig })}`;
};

/** Checks keys and signatures. `host` is for a server that Pods have to reach. */
export const azurite = async (host = '127.0.0.1'): Promise<Emulator & { readonly sasURL: string }> => {
  const [port = 0] = await freePorts(1);
  const accountKey = randomBytes(64).toString('base64');
  const flags = [
    '--blobHost',
    host,
    '--blobPort',
    `${port}`,
    '--inMemoryPersistence',
    '--disableTelemetry',
    '--silent',
  ];
  const child = spawn(process.execPath, [await installAzurite(), ...flags], {
    env: { AZURITE_ACCOUNTS: `${ACCOUNT}:${accountKey}` },
    stdio: 'ignore',
  });
  await waitUntilListening(child, port, host);
  const at = (other = port): string => `http://${host}:${other}/${ACCOUNT}`;
  const sasURL = signURL(at(), accountKey);
  const created = await fetch(sasURL.replace('?', '/etcd?restype=container&'), { method: 'PUT' });
  assert.equal(created.status, 201);
  return {
    ...stopper(child),
    port,
    sasURL,
    secret: { AZURE_STORAGE_KEY: accountKey },
    destination: { azure: { endpoint: at(), container: 'etcd', credentialsSecretRef } },
    open: ({ port: other, name: container = 'etcd' } = {}, options = {}) =>
      createAzureStore({ endpoint: at(other), container, readSecret: async () => ({ accountKey }) }, options),
  };
};

/** Accepts any token. */
export const fakeGcs = async (host = '127.0.0.1'): Promise<Emulator> => {
  await ensureBuilds([builds.fakeGcs], () => undefined);
  const [port = 0] = await freePorts(1);
  const flags = ['-scheme', 'http', '-host', host, '-port', `${port}`, '-backend', 'memory'];
  const child = spawn(binaryPath(builds.fakeGcs, 'fake-gcs-server'), flags, { env: {}, stdio: 'ignore' });
  await waitUntilListening(child, port, host);
  const at = (other = port): string => `http://${host}:${other}`;
  assert.ok((await fetch(`${at()}/storage/v1/b`, { method: 'POST', body: '{"name": "etcd"}' })).ok);
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = JSON.stringify({
    client_email: 'backup@example.org',
    private_key: privateKey.export({ type: 'pkcs8', format: 'pem' }),
    universe_domain: host,
  });
  return {
    ...stopper(child),
    port,
    secret: { 'credentials.json': key },
    destination: { gcs: { endpoint: at(), bucket: 'etcd', credentialsSecretRef } },
    open: ({ port: other, name: bucket = 'etcd' } = {}, options = {}) =>
      createGcsStore({ endpoint: at(other), bucket, readKey: async () => key }, options),
  };
};
