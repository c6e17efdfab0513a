/** `agent check`: compares the data served by etcd with the snapshot's manifest. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { type Comparison, compareData } from './compare-data.ts';
import type { Fetched } from './fetch-snapshot.ts';
import { resetRootPassword } from './reset-root-password.ts';
import { withRootToken } from './root-token.ts';
import { Unrestorable } from './unrestorable.ts';

export type Opened = {
  /**
   * Decimal. It may exceed the manifest's revision, because the snapshot can include writes that arrived while it was
   * being taken.
   */
  readonly revision: string;
  readonly keys: string;
  /** etcd's hash of the data; absent if it was not compared with the manifest's. */
  readonly hash?: string;
  /** Replaces that of the fetch, and becomes a Warning Event. */
  readonly warning?: string;
};

const POLL_INTERVAL_MS = 500;
/** There is no WAL to replay, but etcd reads the whole database once, which may be several GiB. */
const STARTUP_TIMEOUT_MS = 300_000;

export type CheckOptions = {
  /** A client without a password. */
  readonly client: EtcdMemberClient;
  /**
   * Used if etcd requires authentication: one client for each root password that the controller could use after the
   * restore.
   */
  readonly roots: readonly EtcdMemberClient[];
  readonly withinMs?: number;
};

const logInAsRoot = async ({ roots }: CheckOptions): Promise<EtcdMemberClient> => {
  if (roots.length === 0) {
    throw new Unrestorable(
      'AuthRequiredNotConfigured',
      'this data has authentication enabled: set spec.auth of the EtcdCluster, with the password that root had when the snapshot was taken',
    );
  }
  for (const root of roots) {
    try {
      await root.get('/');
      return root;
    } catch (error) {
      const refused =
        error instanceof EtcdError && (error.reason === 'InvalidAuth' || error.reason === 'PermissionDenied');
      if (!refused) throw error;
    }
  }
  throw new Unrestorable(
    'AuthCredentialsRejected',
    'root had a different password when the backup was taken, so the operator could not log in after a restore. Set spec.auth.resetRootPasswordOnRestore of the EtcdCluster to replace it (not with in-memory storage), or put the old password in the root Secret. A new cluster then continues; a running one must be using that password before you restore again',
  );
};

/**
 * Waits until etcd responds, and returns a client that it accepts. etcd serves reads as soon as it has elected itself
 * leader.
 */
const waitForClient = async (options: CheckOptions): Promise<EtcdMemberClient> => {
  const end = performance.now() + (options.withinMs ?? STARTUP_TIMEOUT_MS);
  for (;;) {
    try {
      await options.client.get('/');
      return options.client;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      if (error.reason === 'AuthRequired') return logInAsRoot(options);
      if (performance.now() > end) {
        throw new Unrestorable(
          'SnapshotNotOpened',
          `etcd is not responding after opening the snapshot: ${error.message}`,
        );
      }
    }
    await pause(POLL_INTERVAL_MS);
  }
};

type Difference = NonNullable<Comparison['difference']>;

const mismatchMessages: Record<Difference['what'], (of: Difference, promised: Fetched) => string> = {
  revision: ({ found, promised }) => `the data has revision ${found}, but the manifest records ${promised}`,
  keys: ({ found, promised }, { revision }) =>
    `the data has ${found} keys at revision ${revision}, but the manifest records ${promised}`,
  hash: ({ found, promised }, { revision }) =>
    `the data has hash ${found} at revision ${revision}, but the manifest records ${promised}: use another snapshot, and check the member that this one came from`,
};

/** Throws {@link Unrestorable} if the data differs from the manifest. */
export const checkOpenedData = async (promised: Fetched, options: CheckOptions): Promise<Opened> => {
  const client = await waitForClient(options);
  const status = await client.status();
  const { difference, hash, equal } = await compareData(
    {
      revision: BigInt(promised.revision),
      keys: promised.promisedKeys,
      hashKv: promised.hashKv,
      // Versions differ only in how they hash history, and a folded snapshot has none.
      etcdVersion: promised.folded === true ? status.version : promised.version,
    },
    status,
    client,
  );
  if (difference !== undefined)
    throw new Unrestorable('SnapshotDamaged', mismatchMessages[difference.what](difference, promised));
  return {
    revision: String(status.revision),
    keys: String(await client.countKeys(status.revision)),
    ...(equal.includes('hashKv') ? { hash: `${hash} at revision ${promised.revision}` } : {}),
  };
};

const isLoginFailure = (error: unknown): boolean =>
  error instanceof Unrestorable && ['AuthRequiredNotConfigured', 'AuthCredentialsRejected'].includes(error.reason);

/** @param newPassword replaces a root password that is none of the known ones, if the login is optional */
export const checkCommand = async (
  work: string,
  result: string,
  url: string,
  options: CheckOptions,
  newPassword?: string,
): Promise<Opened> => {
  const path = join(work, result);
  const promised = JSON.parse(await readFile(path, 'utf8')) as Fetched;
  const opened = await checkOpenedData(promised, options).catch(async (error: unknown): Promise<Opened> => {
    if (promised.loginOptional !== true || !isLoginFailure(error)) throw error;
    const checked = await withRootToken({ work, url }, (client) => checkOpenedData(promised, { client, roots: [] }));
    if (newPassword === undefined) return checked;
    await resetRootPassword({ work, url }, newPassword);
    const warnings = ['the root password was reset to the one in the Secret', promised.warning];
    return { ...checked, warning: warnings.filter(Boolean).join(', and ') };
  });
  await writeFile(path, JSON.stringify({ ...promised, ...opened }));
  return opened;
};
