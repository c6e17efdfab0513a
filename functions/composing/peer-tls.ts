/**
 * Decides whether members use TLS among themselves. The peer port gives access to all data, so it is never less protected
 * than the client port. If the spec names no certificate for it, the controller generates one.
 */

import type { EtcdClusterTls } from '../../api/generated/etcdcluster.gen.ts';
import { generatedPeerSecretName } from '../../api/names.ts';
import { asRecord, type Cluster } from './cluster.ts';
import { hasBootstrapped, isTlsPending, observedQuorum } from './cluster-state.ts';
import type { RunFunctionRequest } from './protocol.ts';
import { activeMembers } from './slots.ts';

/** In these phases, members start from existing data and must reach each other at the URLs in etcd's member list. */
const STARTING_PHASES: readonly unknown[] = ['Paused', 'Resuming', 'QuorumLost'];

/** Whether the objects that exist have peer TLS. Undefined if there are none. */
const hasComposedPeerTls = (request: RunFunctionRequest, cluster: Cluster): boolean | undefined => {
  const quorum = observedQuorum(request);
  const objects = quorum === undefined ? activeMembers(request, cluster) : [quorum];
  return objects.length === 0 ? undefined : objects.some(({ spec }) => asRecord(asRecord(spec).tls).peer !== undefined);
};

/**
 * Peer TLS changes the peer URLs, and updating etcd's member list requires quorum. Members that all started with it at
 * once could never reach each other again, so they switch only in a rollout, which restarts lost Pods as they last served.
 */
const canRollOut = (request: RunFunctionRequest, cluster: Cluster): boolean => {
  const { phase, servedSettings } = observedQuorum(request)?.status ?? {};
  return cluster.replicas > 0 && servedSettings !== undefined && !STARTING_PHASES.includes(phase);
};

/** The old members of a takeover would not trust a generated certificate. */
const mayHaveOldMembers = (request: RunFunctionRequest, { spec }: Cluster): boolean => {
  const { spec: composed, status: { takingOver, servedSettings, phase } = {} } = observedQuorum(request) ?? {};
  if (takingOver?.oldMembers !== undefined) return takingOver.oldMembers.length > 0;
  // The field may outlast the takeover and its record, which the controller writes again only while old members exist.
  const isOver = servedSettings !== undefined && (phase === 'Running' || composed?.tls?.peer !== undefined);
  return spec.takeover !== undefined && !isOver;
};

/** @param desired the spec's TLS, together with the client TLS that members still use */
export const acceptPeerTls = (
  request: RunFunctionRequest,
  cluster: Cluster,
  desired: EtcdClusterTls | undefined,
): EtcdClusterTls | undefined => {
  const { peer, ...others } = desired ?? {};
  const composed = hasBootstrapped(request, cluster) === 'no' ? undefined : hasComposedPeerTls(request, cluster);
  const ofVolumes = observedQuorum(request)?.status?.volumesUsePeerTLS;
  const mustWait = ofVolumes === undefined ? composed === false && !canRollOut(request, cluster) : !ofVolumes;
  if (mustWait) return peer === undefined ? desired : others;
  if (peer !== undefined) return desired;
  // A member without TLS could not reach those that have it, so it stays once any member has used it.
  const isInUse = ofVolumes ?? (composed === true && !isTlsPending(request, 'Peer'));
  const protectsClients = others.client !== undefined || cluster.spec.auth?.enabled === true;
  return isInUse || (protectsClients && !mayHaveOldMembers(request, cluster))
    ? { ...others, peer: { secretRef: { name: generatedPeerSecretName(cluster.name) } } }
    : desired;
};
