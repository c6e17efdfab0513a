/**
 * Selects the proxy for an API server by Go's rules, which kubectl follows. Node.js differs: it proxies loopback
 * addresses, prefers the lower-case variables, requires a scheme, and matches neither CIDRs nor subdomains of a name.
 */
import { hostOf, isInSubnet, matchesNoProxy } from '../../runtime/adapters/no-proxy.ts';
import { KubeconfigError } from './kubeconfig.ts';

const isDirect = (server: URL, noProxy: string): boolean => {
  const host = hostOf(server);
  if (host === 'localhost' || isInSubnet(host, '127.0.0.0', 8) || isInSubnet(host, '::1')) return true;
  return matchesNoProxy(server, noProxy.split(','));
};

/** The error does not quote the URL, which may contain a password. */
const parseProxy = (text: string, origin: string): URL => {
  const url = URL.parse(text);
  if (url !== null && url.hostname !== '' && /^(https?|socks5h?):$/.test(url.protocol)) return url;
  throw new KubeconfigError(`${origin} is not a proxy URL. Write http://HOST:PORT, https://… or socks5://….`);
};

/** The kubeconfig's `proxyUrl` always applies, even to loopback addresses and to hosts in NO_PROXY. */
export const selectProxy = (server: URL, proxyUrl: string | undefined, env: NodeJS.ProcessEnv): URL | undefined => {
  if (proxyUrl !== undefined) return parseProxy(proxyUrl, 'The proxy-url in your kubeconfig');
  const read = (name: string): string => env[name] || env[name.toLowerCase()] || '';
  const variable = server.protocol === 'https:' ? 'HTTPS_PROXY' : 'HTTP_PROXY';
  const proxy = read(variable);
  if (proxy === '' || isDirect(server, read('NO_PROXY'))) return undefined;
  return parseProxy(proxy.includes('://') ? proxy : `http://${proxy}`, variable);
};
