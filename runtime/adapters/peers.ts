import { NODATA, NOTFOUND, Resolver } from 'node:dns/promises';
import { once } from 'node:events';
import { isIP } from 'node:net';
import { checkServerIdentity, connect } from 'node:tls';
import { MAX_DNS_NAME_LENGTH, sharedSearchDomains } from '../../api/util/cluster-domain.ts';
import type { Peers } from '../ports/peers.ts';
import { readResolvConf } from './resolv-conf.ts';
import { contextOptions } from './tls-context.ts';

const codeOf = (error: unknown): string => (error instanceof Error && 'code' in error ? String(error.code) : '');

/**
 * The names that a Pod in `namespace` would look up for `host`, given its search domains. Undefined if `resolvConf` is
 * not a Pod's.
 */
export const expandSearchDomains = (
  resolvConf: string,
  host: string,
  namespace: string,
): readonly string[] | undefined => {
  const shared = sharedSearchDomains(resolvConf);
  if (shared === undefined) return undefined;
  const domains = host.endsWith('.') ? [] : [`${namespace}.${shared[0]}`, ...shared];
  return [...domains.map((domain) => `${host}.${domain}`).filter(({ length }) => length <= MAX_DNS_NAME_LENGTH), host];
};

/** Avoids `dns.lookup`, which cannot be cancelled, so one tenant's slow lookups would delay everyone else's. */
const isNameMissing: Peers['isNameMissing'] = async (host, namespace, signal) => {
  const names = expandSearchDomains(readResolvConf(), host, namespace);
  if (names === undefined || isIP(host) !== 0) return false;
  const resolver = new Resolver();
  const cancel = (): void => resolver.cancel();
  signal.addEventListener('abort', cancel);
  try {
    await Promise.any(names.flatMap((name) => [resolver.resolve4(name), resolver.resolve6(name)]));
    return false;
  } catch (error) {
    const errors: unknown[] = error instanceof AggregateError ? error.errors : [error];
    const lookupError = errors.find((error) => codeOf(error) !== NOTFOUND && codeOf(error) !== NODATA);
    if (lookupError !== undefined) throw lookupError;
    return true;
  } finally {
    signal.removeEventListener('abort', cancel);
    cancel();
  }
};

/**
 * If the controller closed immediately, a peer that is also closing would reset the connection and its TLS alert could
 * be lost.
 */
const LISTEN_MS = 500;

const greet: Peers['greet'] = async (address, tls, signal) => {
  const { serverName = address.host } = tls;
  const socket = connect({
    ...address,
    ...contextOptions(tls),
    rejectUnauthorized: false,
    checkServerIdentity: (_, shown) => checkServerIdentity(serverName, shown),
  });
  let distrusted: string | undefined;
  try {
    await once(socket, 'secureConnect', { signal });
    distrusted = socket.authorized ? undefined : String(socket.authorizationError);
    // In TLS 1.3 a client certificate is rejected after the handshake. etcd may also close without an alert because the
    // certificate's names do not resolve to the controller's address, which will not apply to a member.
    socket.setTimeout(LISTEN_MS, () => socket.end());
    await once(socket.resume(), 'end', { signal });
    return { distrusted, refuses: false };
  } catch (error) {
    if (codeOf(error).includes('_ALERT_')) return { distrusted, refuses: true };
    throw error;
  } finally {
    socket.destroy();
  }
};

export const peers: Peers = { isNameMissing, greet };
