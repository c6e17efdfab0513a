/** The DNS domain of the Kubernetes cluster, from the text of a Pod's /etc/resolv.conf. Undefined outside a Pod. */
export const clusterDomainOf = (resolvConf: string): string | undefined => {
  const [own = '', services = ''] = /^search\s+(.*\S)/m.exec(resolvConf)?.[1]?.split(/\s+/) ?? [];
  return own.endsWith(`.${services}`) ? /^svc\.([a-z\d][a-z\d.-]*?)\.?$/.exec(services)?.[1] : undefined;
};
