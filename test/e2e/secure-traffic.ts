/** gRPC clients, with or without TLS, that generate write load while certificates are renewed or TLS is enabled. */

import { createHash, X509Certificate } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as tlsConnect } from 'node:tls';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { clientServiceName, connectionName, PORTS, TLS_FILES } from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { createMemberClient } from '../../runtime/adapters/etcd/member-client.ts';
import { EtcdError, type EtcdMemberClient, type EtcdTls } from '../../runtime/ports/etcd.ts';
import { secretBytes } from '../../runtime/ports/secrets.ts';
import { membersBehind, type Written } from './client.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type Place } from './place.ts';

/** How a client connects: with these certificates, or in plaintext if `undefined`. */
export type Way = EtcdTls | undefined;

export type SecureTraffic = AsyncDisposable & {
  sofar(): SecurelyWritten;
  /** Stops the traffic and checks all acknowledged writes with linearizable reads. */
  stop(): Promise<SecurelyWritten & { readonly lost: readonly string[] }>;
};

export type SecurelyWritten = Written & {
  /**
   * The number of failed attempts by reason. A request may need several, because etcd clients fail over to the next
   * member.
   */
  readonly triesFailed: Readonly<Record<string, number>>;
  readonly longestRequestMs: number;
  /** The number of successful requests without and with TLS. */
  readonly served: { readonly http: number; readonly https: number };
};

export type SecureOptions = {
  /** Returns the transports in the order that the client tries them. Called again for each attempt. */
  readonly ways: () => Promise<readonly Way[]>;
  readonly everyMs: number;
  /** Whether each request uses a new connection, and therefore a new handshake with the current certificates. */
  readonly fresh: boolean;
  /** The key prefix, which must be unique among the writers of a cluster. */
  readonly prefix: string;
  /** The timeout for a request, including all of its attempts. */
  readonly patienceMs?: number;
  /** The timeout for one attempt. */
  readonly tryMs?: number;
};

const READ_BACK_MS = 20_000;
/** How many keys are read back concurrently. */
const AT_ONCE = 32;

/** The host name that applications connect to. It must be in the members' certificates. */
const calledAs = (place: Place, cluster: string): string => `${clientServiceName(cluster)}.${place.namespace}.svc`;

/**
 * Writes keys and reads them back. Each request goes to a ready endpoint of the client Service, starting with the
 * transport that last worked there. On failure, the client tries the other transports and members until the request
 * times out.
 */
export const secureTraffic = async (
  place: Place,
  cluster: string,
  { ways, everyMs, fresh, prefix, patienceMs = 5_000, tryMs = 2_000 }: SecureOptions,
): Promise<SecureTraffic> => {
  const open = await membersBehind(place, cluster);
  const kept = new Map<string, EtcdMemberClient>();
  const good = new Map<string, 'http' | 'https'>();
  const acknowledged: string[] = [];
  const served = { http: 0, https: 0 };
  let failed = 0;
  const triesFailed: Record<string, number> = {};
  let lastError: string | undefined;
  let longestGapMs = 0;
  let longestRequestMs = 0;
  let lastSuccess = performance.now();
  let stopped = false;

  const schemeOf = (way: Way): 'http' | 'https' => (way === undefined ? 'http' : 'https');
  const dial = (ip: string, way: Way): EtcdMemberClient => {
    const url = `${schemeOf(way)}://${ip.includes(':') ? `[${ip}]` : ip}:${PORTS.client}`;
    return createMemberClient({ url, ...present({ tls: way }) });
  };

  /** Tries one member with one transport. Closes the client after an error to avoid gRPC's reconnect backoff. */
  const attempt = async (ip: string, way: Way, key: string): Promise<void> => {
    const name = `${schemeOf(way)} ${ip}`;
    const client = (fresh ? undefined : kept.get(name)) ?? dial(ip, way);
    if (!fresh) kept.set(name, client);
    try {
      await client.put(key, key, { deadlineMs: tryMs });
      const back = await client.get(key, { deadlineMs: tryMs });
      if (back === undefined || Buffer.from(back.value).toString() !== key) throw new Error(`${key} was not read back`);
      good.set(ip, schemeOf(way));
    } catch (error) {
      kept.delete(name);
      client.close();
      throw error;
    } finally {
      if (fresh) client.close();
    }
  };

  const request = async (n: number, key: string): Promise<void> => {
    const giveUp = performance.now() + patienceMs;
    for (let round = 0; ; round++) {
      const members = open.members();
      const member = members[(n + round) % Math.max(1, members.length)];
      const now = await ways();
      const known = member === undefined ? undefined : good.get(member.ip);
      const order = now.toSorted((a, b) => Number(schemeOf(b) === known) - Number(schemeOf(a) === known));
      for (const way of member === undefined ? [] : order) {
        try {
          await attempt(member?.ip ?? '', way, key);
          served[schemeOf(way)] += 1;
          return;
        } catch (error) {
          const reason = error instanceof EtcdError ? error.reason : 'Error';
          triesFailed[reason] = (triesFailed[reason] ?? 0) + 1;
          lastError = `${member?.name} over ${schemeOf(way)}: ${error instanceof Error ? error.message : String(error)}`;
        }
      }
      if (performance.now() > giveUp) throw new Error(lastError ?? 'the client Service has no ready endpoint');
      await pause(20);
    }
  };

  const gap = (): void => {
    longestGapMs = Math.max(longestGapMs, performance.now() - lastSuccess);
  };
  const run = async (): Promise<void> => {
    for (let n = 0; !stopped; n++) {
      const key = `${prefix}/${n}`;
      const began = performance.now();
      try {
        await request(n, key);
        acknowledged.push(key);
        gap();
        lastSuccess = performance.now();
      } catch {
        failed += 1;
      }
      longestRequestMs = Math.max(longestRequestMs, performance.now() - began);
      await pause(Math.max(0, began + everyMs - performance.now()));
    }
  };
  const running = run();

  /** Whether etcd still has the key. This read does not count as a request, so it has a longer deadline. */
  const isThere = (key: string, now: readonly Way[]): Promise<boolean> =>
    eventually(`${key} can be read`, async () => {
      const [member] = open.members();
      if (member === undefined) return notYet('the client Service has no ready endpoint');
      const way =
        now[
          Math.max(
            0,
            now.findIndex((each) => schemeOf(each) === good.get(member.ip)),
          )
        ];
      const name = `${schemeOf(way)} ${member.ip}`;
      const client = kept.get(name) ?? dial(member.ip, way);
      kept.set(name, client);
      return (await client.get(key, { deadlineMs: READ_BACK_MS })) !== undefined;
    });

  const sofar = (): SecurelyWritten => {
    gap();
    return {
      acknowledged: acknowledged.length,
      failed,
      triesFailed: { ...triesFailed },
      longestGapMs: Math.round(longestGapMs),
      longestRequestMs: Math.round(longestRequestMs),
      served: { ...served },
      lastError,
    };
  };
  const end = async (): Promise<void> => {
    stopped = true;
    await running;
    for (const client of kept.values()) client.close();
    kept.clear();
    await open[Symbol.asyncDispose]();
  };
  return {
    sofar,
    [Symbol.asyncDispose]: end,
    stop: async () => {
      stopped = true;
      await running;
      const result = sofar();
      const now = await ways();
      const lost: string[] = [];
      for (let from = 0; from < acknowledged.length; from += AT_ONCE) {
        await Promise.all(
          acknowledged.slice(from, from + AT_ONCE).map(async (key) => {
            if (!(await isThere(key, now))) lost.push(key);
          }),
        );
      }
      await end();
      return { ...result, lost };
    },
  };
};

const secretOf = async (place: Place, name: string): Promise<Secret> =>
  (await place.get(allKinds.secrets, name)) ?? notYet(`Secret ${name} not found`);

/**
 * Reads the CA from the ConfigMap and the client certificate from its Secret, as described in docs/guides/clients.md.
 */
export const wayOf = async (place: Place, cluster: string, certificate?: string): Promise<EtcdTls> => {
  const connection = await place.get(allKinds.configmaps, connectionName(cluster));
  const ca = connection?.data?.[TLS_FILES.ca] ?? notYet(`${connectionName(cluster)} has no ${TLS_FILES.ca}`);
  const own = certificate === undefined ? undefined : await secretOf(place, certificate);
  return {
    ca: Buffer.from(ca),
    serverName: calledAs(place, cluster),
    ...(own === undefined
      ? {}
      : { certificate: secretBytes(own, TLS_FILES.cert), key: secretBytes(own, TLS_FILES.key) }),
  };
};

/** The SHA-256 of the certificate that the server at this address currently presents, without verifying it. */
export const shownAt = (ip: string, port: number): Promise<string> =>
  new Promise((resolve, reject) => {
    const socket = tlsConnect({ host: ip, port, rejectUnauthorized: false, timeout: 5_000 });
    socket.once('secureConnect', () => {
      const { raw } = socket.getPeerCertificate();
      socket.destroy();
      resolve(createHash('sha256').update(raw).digest('hex'));
    });
    socket.once('timeout', () => socket.destroy(new Error(`the TLS handshake with ${ip}:${port} timed out after 5 s`)));
    socket.once('error', reject);
  });

/** The SHA-256 of the certificate in a Secret. */
export const heldIn = (secret: Secret): string | undefined => {
  const bytes = secretBytes(secret, TLS_FILES.cert);
  return bytes === undefined ? undefined : createHash('sha256').update(new X509Certificate(bytes).raw).digest('hex');
};
