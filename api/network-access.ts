/** What the function and the plugin both need to know about the NetworkPolicies of a cluster. */
import type { NetworkPolicy, NetworkPolicyPeer } from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterNetworkPolicy } from './generated/etcdcluster.gen.ts';
import { matchesSelector } from './selectors.ts';
import { equalJson } from './util/equal-json.ts';

/** Every source. Some network plugins never match a Pod by its address, so the address ranges are not enough. */
export const EVERYONE = [
  { namespaceSelector: {} },
  { ipBlock: { cidr: '0.0.0.0/0' } },
  { ipBlock: { cidr: '::/0' } },
] satisfies EtcdClusterNetworkPolicy['clients'];

/** The `spec.networkPolicy` that cuts off no client and no metrics scraper. */
export const OPEN_NETWORK_POLICY = { clients: EVERYONE, metrics: EVERYONE } satisfies EtcdClusterNetworkPolicy;

export const includesEveryone = (sources: readonly NetworkPolicyPeer[]): boolean =>
  EVERYONE.every((required) => sources.some((source) => equalJson(source, required)));

/** Whether the policy blocks the connections to a Pod with these labels that no policy allows. */
export const restrictsIngress = ({ spec }: NetworkPolicy, labels: Readonly<Record<string, string>>): boolean =>
  (spec?.policyTypes ?? ['Ingress']).includes('Ingress') && matchesSelector(labels, spec?.podSelector ?? {});
