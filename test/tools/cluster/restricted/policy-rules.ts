/** Translates NetworkPolicies into firewall rules. Named ports and `except` are not supported. */
import { isIP } from 'node:net';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { NetworkPolicy, NetworkPolicyPeer, NetworkPolicyPort } from 'kubernetes-types/networking/v1.js';
import { matchesSelector } from '../../../../api/selectors.ts';
import { hostIP, isIPv6, podNetwork } from '../layout.ts';

export type Network = {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly Pod[];
};

export type Direction = 'Ingress' | 'Egress';

/** A Pod's address or a CIDR, and ports such as `tcp/2379`. Undefined matches all. */
export type Allowance = { readonly peer: string | undefined; readonly port: string | undefined };

const labelsOf = ({ metadata }: Pod): Readonly<Record<string, string>> => metadata?.labels ?? {};

function addressesOf(peer: NetworkPolicyPeer, own: string | undefined, pods: readonly Pod[]): string[] {
  const { ipBlock, podSelector = {}, namespaceSelector } = peer;
  if (ipBlock?.except !== undefined) throw new Error('ipBlock.except is not supported');
  if (ipBlock !== undefined) return [ipBlock.cidr];
  // A namespace can be selected only by its name.
  const isSelected = (namespace = ''): boolean =>
    namespaceSelector === undefined
      ? namespace === own
      : matchesSelector({ 'kubernetes.io/metadata.name': namespace }, namespaceSelector);
  return pods
    .filter((pod) => isSelected(pod.metadata?.namespace) && matchesSelector(labelsOf(pod), podSelector))
    .flatMap(({ status }) => status?.podIP ?? []);
}

function portOf({ protocol = 'TCP', port = 0, endPort }: NetworkPolicyPort): string {
  if (typeof port === 'string') throw new Error(`the named port ${port} is not supported`);
  const last = port === 0 ? 65_535 : endPort;
  return `${protocol.toLowerCase()}/${port}${last === undefined ? '' : `:${last}`}`;
}

/** An empty list of peers or ports matches all. */
const expand = <T>(list: readonly T[] | undefined, each: (item: T) => string | string[]): (string | undefined)[] =>
  list === undefined || list.length === 0 ? [undefined] : list.flatMap(each);

export function allowances(pod: Pod, direction: Direction, { policies, pods }: Network): Allowance[] {
  const { namespace } = pod.metadata ?? {};
  const applying = policies.filter(
    ({ metadata, spec }) =>
      metadata?.namespace === namespace &&
      spec?.policyTypes?.includes(direction) === true &&
      matchesSelector(labelsOf(pod), spec.podSelector ?? {}),
  );
  if (applying.length === 0) return [{ peer: undefined, port: undefined }];
  return applying
    .flatMap(({ spec }) =>
      direction === 'Ingress'
        ? (spec?.ingress ?? []).map(({ from, ports }) => ({ peers: from, ports }))
        : (spec?.egress ?? []).map(({ to, ports }) => ({ peers: to, ports })),
    )
    .flatMap(({ peers, ports }) =>
      expand(peers, (peer) => addressesOf(peer, namespace, pods)).flatMap((peer) =>
        expand(ports, portOf).map((port) => ({ peer, port })),
      ),
    );
}

export const chains = { Ingress: 'POLICY-INGRESS', Egress: 'POLICY-EGRESS' } as const;

const isOwnFamily = (peer: string | undefined): boolean =>
  peer === undefined || isIP(peer.replace(/\/.*/, '')) === isIP(hostIP);

/** Pods on one bridge find each other with these messages, which pass through the firewall, unlike ARP in IPv4. */
const neighborDiscovery = isIPv6 ? ['neighbor-solicitation', 'neighbor-advertisement'] : [];

/** The input for `iptables-restore --noflush`. A Pod that is not in the list has no network. */
export function firewallRules({ policies, pods: all }: Network): string {
  // The address of a Pod that has ended may belong to another.
  const pods = all.filter(({ status }) => status?.podIP && status.phase !== 'Succeeded' && status.phase !== 'Failed');
  const rules = (direction: Direction, own: string, other: string): string[] =>
    [
      '-m conntrack --ctstate ESTABLISHED,RELATED -j RETURN',
      ...neighborDiscovery.map((type) => `-p icmpv6 --icmpv6-type ${type} -j RETURN`),
      // Tests and the API server connect from the host.
      `-s ${hostIP} -j RETURN`,
      ...pods.flatMap((pod) =>
        allowances(pod, direction, { policies, pods })
          .filter(({ peer }) => isOwnFamily(peer))
          .map(({ peer, port }) =>
            [`${own} ${pod.status?.podIP}`, peer && `${other} ${peer}`, port && `-p ${port.replace('/', ' --dport ')}`]
              .concat('-j RETURN')
              .filter(Boolean)
              .join(' '),
          ),
      ),
      `${own} ${podNetwork} -j REJECT`,
    ].map((rule) => `-A ${chains[direction]} ${rule}`);
  const declarations = Object.values(chains).map((chain) => `:${chain} - [0:0]`);
  const lines = ['*filter', ...declarations, ...rules('Ingress', '-d', '-s'), ...rules('Egress', '-s', '-d'), 'COMMIT'];
  return `${lines.join('\n')}\n`;
}
