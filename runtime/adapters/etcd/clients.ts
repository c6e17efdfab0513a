import { hash } from 'node:crypto';
import type { EtcdClients, EtcdEndpoint, EtcdMemberClient } from '../../ports/etcd.ts';
import { digestOf } from '../tls-context.ts';
import { createMemberClient, type MemberClientOptions } from './member-client.ts';
import { createIdlePolicy } from './shared-channel.ts';

/**
 * Caches one client per endpoint and credentials. A disconnected client takes a few hundred bytes, so caching clients
 * for 1,500 idle members is cheap. `forget` drops the clients of a removed member.
 */
export const createEtcdClients = (options: MemberClientOptions = { idle: createIdlePolicy() }): EtcdClients => {
  const shared = new Map<string, EtcdMemberClient>();
  return {
    at: (endpoint) => {
      const key = cacheKey(endpoint);
      const cached = shared.get(key);
      if (cached !== undefined) return cached;
      const client = createMemberClient(endpoint, options);
      shared.set(key, client);
      return client;
    },
    dial: (endpoint) => createMemberClient(endpoint, options),
    forget: (url) => {
      for (const [key, client] of shared) {
        if (client.url !== url) continue;
        shared.delete(key);
        client.close();
      }
    },
    close: () => {
      for (const client of shared.values()) client.close();
      shared.clear();
    },
  };
};

/** The key contains only digests of secrets. `auth.loginAt` is omitted because it does not affect the client's identity. */
const cacheKey = ({ url, tls, auth, token }: EtcdEndpoint): string => {
  const secrets = [auth?.password, token].map((secret) => secret && hash('sha256', secret));
  return JSON.stringify([url, tls && digestOf(tls), tls?.serverName, auth?.username, secrets]);
};
