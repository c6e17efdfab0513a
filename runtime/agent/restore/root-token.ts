/** Accesses a temporary etcd as root without a password. That etcd must run with `agentTokenOption`. */
import { createHmac, randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createMemberClient } from '../../adapters/etcd/member-client.ts';
import { TOKEN_KEY } from '../../core/pods/private-etcd.ts';
import type { EtcdMemberClient } from '../../ports/etcd.ts';

export const writeTokenKey = (work: string): Promise<void> =>
  writeFile(join(work, TOKEN_KEY), randomBytes(32).toString('hex'), { mode: 0o600 });

const HOUR_S = 3_600;
const base64url = (value: object): string => Buffer.from(JSON.stringify(value)).toString('base64url');

/** A JWT that authenticates the agent as root, signed like etcd's own. `revision` is the auth store revision. */
const rootToken = (key: string, revision: number): string => {
  const exp = Math.floor(Date.now() / 1_000) + HOUR_S;
  const claims = { username: 'root', revision, exp };
  const signed = `${base64url({ alg: 'HS256', typ: 'JWT' })}.${base64url(claims)}`;
  return `${signed}.${createHmac('sha256', key).update(signed).digest('base64url')}`;
};

export const withRootToken = async <T>(
  { work, url }: { readonly work: string; readonly url: string },
  read: (client: EtcdMemberClient) => Promise<T>,
  waitUntilReady?: (client: EtcdMemberClient) => Promise<unknown>,
): Promise<T> => {
  const key = await readFile(join(work, TOKEN_KEY), 'utf8');
  // Reading data requires a token with the current auth revision. The call that returns that revision accepts a token
  // without it.
  const probeClient = createMemberClient({ url, token: rootToken(key, Number.MAX_SAFE_INTEGER) });
  try {
    await waitUntilReady?.(probeClient);
    const client = createMemberClient({ url, token: rootToken(key, Number(await probeClient.authRevision())) });
    try {
      return await read(client);
    } finally {
      client.close();
    }
  } finally {
    probeClient.close();
  }
};
