/** Finds the clusters that an upgrade to the plugin's version closes, restarts or moves, until that has happened. */
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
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

const patchCommand = ({ name, namespace }: InstalledCluster, spec: Partial<EtcdClusterSpec>): string =>
  `kubectl patch etcdcluster ${name} -n ${namespace} --type=merge -p '${JSON.stringify({ spec })}'`;

const closing = (cluster: InstalledCluster): Check[] => {
  if (!willClose(cluster)) return [];
  const says =
    `${cluster.namespace}/${cluster.name} does not authenticate its clients, so after the upgrade it admits only its own namespace. ` +
    'If it has clients elsewhere, list them in spec.networkPolicy.clients before you upgrade, also in Git';
  const todo = `to admit everyone: ${patchCommand(cluster, { networkPolicy: OPEN_NETWORK_POLICY })}`;
  return [{ name: 'network', result: 'Warning', says, todo }];
};

/** Why the members restart, which they do once for all causes. */
const restartCauses = ({ quorum: { spec, status }, members }: InstalledCluster): readonly string[] => {
  const protectsClients = spec.tls?.client !== undefined || spec.auth?.enabled === true;
  const hasOldMembers = (status?.takingOver?.oldMembers ?? []).length > 0;
  const mayShareNodes = members.some((member) => member.spec.template.spec.affinity?.podAntiAffinity === undefined);
  return [
    ...(protectsClients && spec.tls?.peer === undefined && !hasOldMembers ? ['use TLS among themselves'] : []),
    ...(mayShareNodes ? ['prefer separate nodes'] : []),
  ];
};

const restarting = (cluster: InstalledCluster): Check[] => {
  const { name, namespace, quorum } = cluster;
  const causes = restartCauses(cluster);
  if (causes.length === 0) return [];
  const { replicas, medium } = quorum.spec;
  const when = replicas === 0 ? 'once it has resumed' : 'after the upgrade';
  const says = `${namespace}/${name} restarts its members one at a time ${when}, so that they ${causes.join(' and ')}`;
  if (replicas === 0 || replicas >= 3) return [{ name: 'restart', result: 'Warning', says }];
  const effect = medium === 'Memory' ? 'is Stalled until it has three' : 'is unavailable meanwhile';
  const todo = `to keep serving, first run: ${patchCommand(cluster, { replicas: 3 })}`;
  return [{ name: 'restart', result: 'Warning', says: `${says}. With fewer than three members, it ${effect}`, todo }];
};

const moving = (cluster: InstalledCluster): Check[] => {
  const { name, namespace, quorum } = cluster;
  const placement = quorum.status?.conditions?.find(({ type }) => type === 'PlacementHealthy');
  if (placement?.status !== 'False' || quorum.spec.rebalance !== undefined) return [];
  const says = `${namespace}/${name} would lose its quorum with one node or zone, so a member moves to a new volume once a better node has room`;
  const todo = `to prevent that: ${patchCommand(cluster, { rebalance: false })}`;
  return [{ name: 'placement', result: 'Warning', says, todo }];
};

export const upgradeChecks = (clusters: Read<readonly InstalledCluster[]>): Check[] =>
  clusters.known
    ? clusters.value.flatMap((cluster) => [closing, restarting, moving].flatMap((check) => check(cluster)))
    : [{ name: 'clusters', result: 'Unknown', says: clusters.missing.why }];
