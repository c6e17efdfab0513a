/** Reads the text of a Pod's /etc/resolv.conf. */

/** The search domains after that of the Pod's namespace, beginning with `svc.<domain>`. Undefined outside a Pod. */
export const sharedSearchDomains = (resolvConf: string): readonly string[] | undefined => {
  const [own = '', ...others] = /^search\s+(.*\S)/m.exec(resolvConf)?.[1]?.split(/\s+/) ?? [];
  const [services] = others;
  return services?.startsWith('svc.') === true && own.endsWith(`.${services}`) ? others : undefined;
};

/** The DNS domain of the Kubernetes cluster. Undefined outside a Pod. */
export const clusterDomainOf = (resolvConf: string): string | undefined =>
  /^svc\.([a-z\d][a-z\d.-]*?)\.?$/.exec(sharedSearchDomains(resolvConf)?.[0] ?? '')?.[1];
