/**
 * Selects the proxy for an API server by Go's rules, which kubectl follows. Node.js differs: it proxies loopback
 * addresses, prefers the lower-case variables, requires a scheme, and matches neither CIDRs nor subdomains of a name.
 */
import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';
import { KubeconfigError } from './kubeconfig.ts';

export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 4 ? 'ipv4' : 'ipv6');

/** Without `bits`, whether the two addresses are equal. */
const isInSubnet = (host: string, network: string, bits?: number): boolean => {
  const length = isIP(network) === 4 ? 32 : 128;
  if (isIP(host) === 0 || isIP(network) === 0 || (bits ?? 0) > length) return false;
  // BlockList would find every IPv4 address in ::/0.
  if (isIP(host) === 4 && length === 128 && (bits ?? length) < 96) return false;
  const list = new BlockList();
  list.addSubnet(network, bits ?? length, familyOf(network));
  return list.check(host, familyOf(host));
};

const matchesNoProxy = (entry: string, host: string, port: string): boolean => {
  if (entry === '*') return true;
  const [, network, bits] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (network !== undefined) return isInSubnet(host, network, Number(bits));
  const [, name = entry, onlyPort = ''] = /^\[(.+)\]:(\d*)$/.exec(entry) ?? /^([^:]*):(\d*)$/.exec(entry) ?? [];
  if (name === '' || (onlyPort !== '' && onlyPort !== port)) return false;
  if (isIP(host) !== 0 || isIP(name) !== 0) return isInSubnet(host, name);
  // `example.com` matches itself and its subdomains, `.example.com` and `*.example.com` only the subdomains.
  const bare = name.replace(/^\*?\./, '');
  const domain = domainToASCII(bare) || bare;
  return host.endsWith(`.${domain}`) || (bare === name && host === domain);
};

const isDirect = (server: URL, noProxy: string): boolean => {
  const host = hostOf(server);
  const port = server.port || (server.protocol === 'https:' ? '443' : '80');
  if (host === 'localhost' || isInSubnet(host, '127.0.0.0', 8) || isInSubnet(host, '::1')) return true;
  return noProxy.split(',').some((entry) => matchesNoProxy(entry.trim().toLowerCase(), host, port));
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
