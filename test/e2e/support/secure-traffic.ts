/** gRPC clients, with or without TLS, that generate write load while certificates are renewed or TLS is enabled. */

import { createHash, X509Certificate } from 'node:crypto';
import { setTimeout as pause } from 'node:timers/promises';
import { connect as tlsConnect } from 'node:tls';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { clientServiceName, connectionConfigMapName, PORTS, TLS_FILES } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { type EtcdAuth, EtcdError, type EtcdMemberClient, type EtcdTls } from '../../../runtime/ports/etcd.ts';
import { secretBytes } from '../../../runtime/ports/secrets.ts';
import { type WriteStats, watchReadyEndpoints } from './client.ts';
import { eventually, notYet } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

/** How a client connects: with these certificates, or in plaintext if `undefined`. */
export type Transport = EtcdTls | undefined;

export type SecureTraffic = AsyncDisposable & {
  stats(): SecureWriteStats;
  /** Stops the traffic and checks all acknowledged writes with linearizable reads. */
  stop(): Promise<SecureWriteStats & { readonly lost: readonly string[] }>;
};

export type SecureWriteStats = WriteStats & {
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
  readonly transports: () => Promise<readonly Transport[]>;
  readonly everyMs: number;
  /** Whether each request uses a new connection, and therefore a new handshake with the current certificates. */
  readonly fresh: boolean;
  /** The key prefix, which must be unique among the writers of a cluster. */
  readonly prefix: string;
  /** The timeout for a request, including all of its attempts. */
  readonly timeoutMs?: number;
  /** The timeout for one attempt. */
  readonly tryMs?: number;
  /** Defaults to the cluster's client Service. */
  readonly service?: string | undefined;
  readonly auth?: EtcdAuth | undefined;
};

const READ_BACK_MS = 20_000;
/** How many keys are read back concurrently. */
const CONCURRENCY = 32;

/** The host name that applications connect to. It must be in the members' certificates. */
const serviceHost = (ns: TestNamespace, cluster: string): string => `${clientServiceName(cluster)}.${ns.namespace}.svc`;

/**
 * Writes keys and reads them back. Each request goes to a ready endpoint of the client Service, starting with the
 * transport that last worked there. On failure, the client tries the other transports and members until the request
 * times out.
 */
export const secureTraffic = async (
  ns: TestNamespace,
  cluster: string,
  { transports, everyMs, fresh, prefix, timeoutMs = 5_000, tryMs = 2_000, service, auth }: SecureOptions,
): Promise<SecureTraffic> => {
  const open = await watchReadyEndpoints(ns, cluster, service);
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

  const schemeOf = (transport: Transport): 'http' | 'https' => (transport === undefined ? 'http' : 'https');
  const dial = (ip: string, transport: Transport): EtcdMemberClient => {
    const url = `${schemeOf(transport)}://${ip.includes(':') ? `[${ip}]` : ip}:${PORTS.client}`;
    return createMemberClient({ url, ...omitUndefined({ tls: transport, auth }) });
  };

  /** Tries one member with one transport. Closes the client after an error to avoid gRPC's reconnect backoff. */
  const attempt = async (ip: string, transport: Transport, key: string): Promise<void> => {
    const name = `${schemeOf(transport)} ${ip}`;
    const client = (fresh ? undefined : kept.get(name)) ?? dial(ip, transport);
    if (!fresh) kept.set(name, client);
    try {
      await client.put(key, key, { deadlineMs: tryMs });
      const back = await client.get(key, { deadlineMs: tryMs });
      if (back === undefined || Buffer.from(back.value).toString() !== key) throw new Error(`${key} was not read back`);
      good.set(ip, schemeOf(transport));
    } catch (error) {
      kept.delete(name);
      client.close();
      throw error;
    } finally {
      if (fresh) client.close();
    }
  };

  const request = async (n: number, key: string): Promise<void> => {
    const deadline = performance.now() + timeoutMs;
    for (let round = 0; ; round++) {
      const members = open.members();
      const member = members[(n + round) % Math.max(1, members.length)];
      const now = await transports();
      const known = member === undefined ? undefined : good.get(member.ip);
      const order = now.toSorted((a, b) => Number(schemeOf(b) === known) - Number(schemeOf(a) === known));
      for (const transport of member === undefined ? [] : order) {
        try {
          await attempt(member?.ip ?? '', transport, key);
          served[schemeOf(transport)] += 1;
          return;
        } catch (error) {
          const reason = error instanceof EtcdError ? error.reason : 'Error';
          triesFailed[reason] = (triesFailed[reason] ?? 0) + 1;
          lastError = `${member?.name} over ${schemeOf(transport)}: ${error instanceof Error ? error.message : String(error)}`;
        }
      }
      if (performance.now() > deadline) throw new Error(lastError ?? 'the client Service has no ready endpoint');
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
  const keyExists = (key: string, now: readonly Transport[]): Promise<boolean> =>
    eventually(`${key} can be read`, async () => {
      const [member] = open.members();
      if (member === undefined) return notYet('the client Service has no ready endpoint');
      const transport =
        now[
          Math.max(
            0,
            now.findIndex((each) => schemeOf(each) === good.get(member.ip)),
          )
        ];
      const name = `${schemeOf(transport)} ${member.ip}`;
      const client = kept.get(name) ?? dial(member.ip, transport);
      kept.set(name, client);
      return (await client.get(key, { deadlineMs: READ_BACK_MS })) !== undefined;
    });

  const stats = (): SecureWriteStats => {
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
    stats,
    [Symbol.asyncDispose]: end,
    stop: async () => {
      stopped = true;
      await running;
      const result = stats();
      const now = await transports();
      const lost: string[] = [];
      for (let from = 0; from < acknowledged.length; from += CONCURRENCY) {
        await Promise.all(
          acknowledged.slice(from, from + CONCURRENCY).map(async (key) => {
            if (!(await keyExists(key, now))) lost.push(key);
          }),
        );
      }
      await end();
      return { ...result, lost };
    },
  };
};

const secretOf = async (ns: TestNamespace, name: string): Promise<Secret> =>
  (await ns.get(allKinds.secrets, name)) ?? notYet(`Secret ${name} not found`);

/**
 * Reads the CA from the ConfigMap and the client certificate from its Secret, as described in docs/guides/clients.md.
 */
export const readClientTls = async (ns: TestNamespace, cluster: string, certificate?: string): Promise<EtcdTls> => {
  const connection = await ns.get(allKinds.configmaps, connectionConfigMapName(cluster));
  const ca = connection?.data?.[TLS_FILES.ca] ?? notYet(`${connectionConfigMapName(cluster)} has no ${TLS_FILES.ca}`);
  const own = certificate === undefined ? undefined : await secretOf(ns, certificate);
  return {
    ca: Buffer.from(ca),
    serverName: serviceHost(ns, cluster),
    ...(own === undefined
      ? {}
      : { certificate: secretBytes(own, TLS_FILES.cert), key: secretBytes(own, TLS_FILES.key) }),
  };
};

/** The SHA-256 of the certificate that the server at this address currently presents, without verifying it. */
export const servedFingerprint = (ip: string, port: number): Promise<string> =>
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
export const secretFingerprint = (secret: Secret): string | undefined => {
  const bytes = secretBytes(secret, TLS_FILES.cert);
  return bytes === undefined ? undefined : createHash('sha256').update(new X509Certificate(bytes).raw).digest('hex');
};
