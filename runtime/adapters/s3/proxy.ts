/**
 * Translates the proxy variables for the `proxyEnv` option of Node.js agents. Only the store's client and its STS client
 * use the result, so etcd members, the metadata service and the Pod Identity agent are always reached directly.
 */
import { BlockList, isIP } from 'node:net';
import { PROXY_LOGIN_ENV } from '../../core/store/proxy.ts';
import { StoreError } from '../../ports/snapshot-store.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export type ProxyEnv = { readonly HTTP_PROXY: string; readonly HTTPS_PROXY: string; readonly NO_PROXY: string };

const readVariable = (env: Environment, name: string): string => (env[name] || env[name.toLowerCase()] || '').trim();

/** Validates the URL here, because the error from Node.js would quote its password. */
const readProxyUrl = (env: Environment, name: string): string => {
  const text = readVariable(env, name);
  if (text === '') return '';
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url === null || !['http:', 'https:'].includes(url.protocol) || /%(?![0-9a-f]{2})/i.test(text)) {
    const detail = 'it must be an http:// or https:// URL, with special characters in its password percent-encoded';
    throw new StoreError('Unreachable', `use the proxy in ${name}`, detail);
  }
  for (const part of ['username', 'password'] as const) {
    // A Secret that was created from a file often ends with a line break.
    const value = env[PROXY_LOGIN_ENV[part]]?.replace(/\r?\n$/, '');
    if (value !== undefined) url[part] = encodeURIComponent(value);
  }
  return url.href;
};

const isInSubnet = (host: string, cidr: string): boolean => {
  const [network = '', bits = ''] = cidr.split('/');
  const version = isIP(network);
  if (version === 0 || isIP(host) !== version || !/^\d+$/.test(bits)) return false;
  const [family, maxBits] = version === 4 ? (['ipv4', 32] as const) : (['ipv6', 128] as const);
  if (Number(bits) > maxBits) return false;
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(bits), family);
  return subnet.check(host, family);
};

/** Kubernetes users write `NO_PROXY` for Go, which unlike Node.js knows CIDRs and lets a domain match its subdomains. */
const translateNoProxy = (list: string, endpointHost: string): string =>
  list
    .split(/[\s,]+/)
    .flatMap((entry) => {
      if (entry.includes('/')) return isInSubnet(endpointHost, entry) ? [endpointHost] : [];
      const isDomain = /^\w[\w.-]*$/.test(entry) && isIP(entry) === 0;
      return [isDomain ? `.${entry}` : entry];
    })
    .join(',');

/** Returns undefined if no proxy is set. */
export const readProxyEnv = (env: Environment, endpoint: string): ProxyEnv | undefined => {
  const [HTTP_PROXY, HTTPS_PROXY] = [readProxyUrl(env, 'HTTP_PROXY'), readProxyUrl(env, 'HTTPS_PROXY')];
  if (HTTP_PROXY === '' && HTTPS_PROXY === '') return undefined;
  const host = URL.parse(endpoint)?.hostname.replace(/^\[(.*)\]$/, '$1') ?? '';
  return { HTTP_PROXY, HTTPS_PROXY, NO_PROXY: translateNoProxy(readVariable(env, 'NO_PROXY'), host) };
};
