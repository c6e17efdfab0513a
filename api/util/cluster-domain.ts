/** Reads the text of a Pod's /etc/resolv.conf. */

const searchDomains = (resolvConf: string): readonly string[] =>
  /^search\s+(.*\S)/m.exec(resolvConf)?.[1]?.split(/\s+/) ?? [];

/** The search domains after that of the Pod's namespace, beginning with `svc.<domain>`. Undefined outside a Pod. */
export const sharedSearchDomains = (resolvConf: string): readonly string[] | undefined => {
  const [own = '', ...others] = searchDomains(resolvConf);
  const [services] = others;
  return services?.startsWith('svc.') === true && own.endsWith(`.${services}`) ? others : undefined;
};

/** The DNS domain of the Kubernetes cluster. Undefined outside a Pod. */
export const clusterDomainOf = (resolvConf: string): string | undefined =>
  /^svc\.([a-z\d][a-z\d.-]*?)\.?$/.exec(sharedSearchDomains(resolvConf)?.[0] ?? '')?.[1];

export const MAX_DNS_NAME_LENGTH = 253;

/**
 * The name under which a Pod finds `host`. glibc gives up its search at the first domain that makes a name too long, and
 * the domain of a long namespace does that to the members of a cluster with a long name.
 */
export const resolvableName = (resolvConf: string, host: string): string => {
  const [own = ''] = searchDomains(resolvConf);
  const domain = clusterDomainOf(resolvConf);
  const isTooLong = `${host}.${own}`.length > MAX_DNS_NAME_LENGTH;
  return isTooLong && host.endsWith('.svc') && domain !== undefined ? `${host}.${domain}.` : host;
};
