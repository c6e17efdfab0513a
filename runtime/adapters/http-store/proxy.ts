/**
 * Translates the proxy variables for the `proxyEnv` option of Node.js agents. Only the store's client and its token service's
 * use the result, so etcd members, the metadata service and the Pod Identity agent are always reached directly.
 */
import { isIP } from 'node:net';
import { PROXY_LOGIN_ENV } from '../../core/store/proxy.ts';
import { StoreError } from '../../ports/snapshot-store.ts';
import { hostOf, matchesNoProxy } from '../no-proxy.ts';
import { unquotePassword } from '../pasted-credential.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export type ProxyEnv = { readonly HTTP_PROXY: string; readonly HTTPS_PROXY: string; readonly NO_PROXY: string };

const readVariable = (env: Environment, name: string): string => (env[name] || env[name.toLowerCase()] || '').trim();

/**
 * Validates the URL here, because the error from Node.js would quote its password. An unusable URL is ignored unless the
 * store needs it, because the platform may have set it for other programs.
 */
const readProxyUrl = (env: Environment, name: string, isNeeded: boolean): string => {
  const text = readVariable(env, name);
  if (text === '') return '';
  const url = URL.parse(text.includes('://') ? text : `http://${text}`);
  if (url === null || !['http:', 'https:'].includes(url.protocol) || /%(?![0-9a-f]{2})/i.test(text)) {
    if (!isNeeded) return '';
    const detail = 'it must be an http:// or https:// URL, with special characters in its password percent-encoded';
    throw new StoreError('Unreachable', `use the proxy in ${name}`, detail);
  }
  for (const part of ['username', 'password'] as const) {
    // A Secret that was created from a file may have a byte order mark and a line break. Spaces may be meant.
    const value = env[PROXY_LOGIN_ENV[part]]?.replaceAll(/^\ufeff|[\r\n]+$/g, '');
    if (value !== undefined) url[part] = encodeURIComponent(unquotePassword(value));
  }
  return url.href;
};

/** Whether the name resolves only inside Kubernetes, so that no proxy could reach it, whatever `NO_PROXY` says. */
const isServiceName = (host: string): boolean =>
  /\.(?:svc|cluster\.local)\.?$/.test(host) || (/^[\w-]+$/.test(host) && host !== 'localhost');

/** Node.js matches the subdomains of a name, such as a bucket's, only if it has a leading dot. */
const withSubdomains = (entry: string): string =>
  /^\w[\w.-]*$/.test(entry) && isIP(entry) === 0 ? `.${entry}` : entry;

/** Returns undefined if no proxy is set. */
export const readProxyEnv = (env: Environment, endpoint: string): ProxyEnv | undefined => {
  const url = URL.parse(endpoint);
  // The SDK reports the invalid endpoint.
  if (url === null) return undefined;
  const entries = readVariable(env, 'NO_PROXY').split(/[\s,]+/);
  const isDirect = isServiceName(hostOf(url)) || matchesNoProxy(url, entries);
  const HTTP_PROXY = readProxyUrl(env, 'HTTP_PROXY', !isDirect && url.protocol === 'http:');
  const HTTPS_PROXY = readProxyUrl(env, 'HTTPS_PROXY', !isDirect && url.protocol === 'https:');
  if (HTTP_PROXY === '' && HTTPS_PROXY === '') return undefined;
  // Node.js still needs the other entries, for STS and for a bucket's own host name.
  const direct = [...entries.filter((entry) => !entry.includes('/')), ...(isDirect ? [hostOf(url)] : [])];
  return { HTTP_PROXY, HTTPS_PROXY, NO_PROXY: direct.map(withSubdomains).join(',') };
};
