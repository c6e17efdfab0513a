/** Reads this Pod's DNS settings. */
import { existsSync, readFileSync } from 'node:fs';
import { clusterDomainOf, resolvableName } from '../../api/util/cluster-domain.ts';

const RESOLV_CONF = '/etc/resolv.conf';

export const readResolvConf = (): string => (existsSync(RESOLV_CONF) ? readFileSync(RESOLV_CONF, 'utf8') : '');

export const readClusterDomain = (): string | undefined => clusterDomainOf(readResolvConf());

/** The URL with a host that this Pod can resolve. A certificate must still be checked against the original one. */
export const resolvableURL = (url: string): string =>
  url.replace(/[\w.-]+\.svc(?=:\d+$)/, (host) => resolvableName(readResolvConf(), host));
