/** Finds the clusters that an upgrade to the plugin's version changes. It reports nothing once the upgrade is done. */
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { voterSelector } from '../../../api/names.ts';
import { OPEN_NETWORK_POLICY, restrictsIngress } from '../../../api/network-access.ts';
import type { Read } from '../../cluster/observed.ts';
import type { Check } from './result.ts';

/** What the installed operator has composed for a cluster, which includes the defaults and patches of EtcdPolicies. */
export type InstalledCluster = {
  readonly name: string;
  readonly namespace: string;
  readonly quorum: EtcdQuorum;
  readonly members: readonly EtcdMember[];
  /** All NetworkPolicies of the namespace. */
  readonly networkPolicies: readonly NetworkPolicy[];
};

const authenticatesClients = ({ spec: { tls, auth }, status }: EtcdQuorum): boolean =>
  (tls?.client?.mutual === true && tls.plaintextClients !== true) ||
  (status?.authEnabled === true && auth?.enabled !== false);

/** Nobody loses access where a NetworkPolicy restricts the members already, be it the cluster's own or another. */
const willClose = ({ name, quorum, members, networkPolicies }: InstalledCluster): boolean => {
  const labels = { ...members[0]?.spec.template.metadata?.labels, ...voterSelector(name) };
  return (
    !authenticatesClients(quorum) &&
    quorum.spec.takeover === undefined &&
    !networkPolicies.some((policy) => restrictsIngress(policy, labels))
  );
};

const KEEP_CLIENTS = JSON.stringify({ spec: { networkPolicy: OPEN_NETWORK_POLICY } });

const closing = ({ name, namespace }: InstalledCluster): Check => ({
  name: 'network',
  result: 'Warning',
  says:
    `${namespace}/${name} does not authenticate its clients, so after the upgrade it admits only its own namespace. ` +
    'If it has clients elsewhere, list them in spec.networkPolicy.clients before you upgrade, also in Git',
  todo: `to admit everyone: kubectl patch etcdcluster ${name} -n ${namespace} --type=merge -p '${KEEP_CLIENTS}'`,
});

export const upgradeChecks = (clusters: Read<readonly InstalledCluster[]>): Check[] =>
  clusters.known
    ? clusters.value.filter(willClose).map(closing)
    : [{ name: 'clusters', result: 'Unknown', says: clusters.missing.why }];
