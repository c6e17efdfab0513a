/** Evaluates `NO_PROXY` by Go's rules, for which Kubernetes users write it. Node.js knows neither CIDRs nor subdomains. */
import { BlockList, isIP } from 'node:net';
import { domainToASCII } from 'node:url';

export const hostOf = ({ hostname }: URL): string => hostname.replace(/^\[|\]$/g, '');

const familyOf = (address: string): 'ipv4' | 'ipv6' => (isIP(address) === 4 ? 'ipv4' : 'ipv6');

/** Without `bits`, whether the two addresses are equal. */
export const isInSubnet = (host: string, network: string, bits?: number): boolean => {
  const length = isIP(network) === 4 ? 32 : 128;
  if (isIP(host) === 0 || isIP(network) === 0 || (bits ?? 0) > length) return false;
  // BlockList would find every IPv4 address in ::/0.
  if (isIP(host) === 4 && length === 128 && (bits ?? length) < 96) return false;
  const list = new BlockList();
  list.addSubnet(network, bits ?? length, familyOf(network));
  return list.check(host, familyOf(host));
};

const matchesEntry = (entry: string, host: string, port: string): boolean => {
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

export const matchesNoProxy = (server: URL, entries: readonly string[]): boolean => {
  const port = server.port || (server.protocol === 'https:' ? '443' : '80');
  return entries.some((entry) => matchesEntry(entry.trim().toLowerCase(), hostOf(server), port));
};
