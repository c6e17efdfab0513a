/**
 * Returns a cluster's clients to plaintext, as `spec.tls.plaintextClients` asks. For the members this is an ordinary
 * rollout. Until its end the controller has to reach those that still serve TLS, and a lost Pod may come back with it,
 * so the accepted spec keeps `tls.client` beside `plaintextClients`. Only the members are rendered without it.
 */

import type { EtcdClusterTls } from '../../api/generated/etcdcluster.gen.ts';
import type { Cluster } from './cluster.ts';
import { observedQuorum } from './cluster-state.ts';
import type { RunFunctionRequest } from './protocol.ts';

/** The cluster with the TLS that its members are to use. */
export const withMemberTls = (cluster: Cluster): Cluster => {
  const { client: _, ...tls } = cluster.spec.tls ?? {};
  return tls.plaintextClients === true ? { ...cluster, spec: { ...cluster.spec, tls } } : cluster;
};

/** The API server cannot see what a policy adds to the spec, or whether a takeover is complete. */
const findRefusal = (request: RunFunctionRequest, { spec: { tls, auth } }: Cluster): string | undefined => {
  if (tls?.client !== undefined) return 'an EtcdPolicy sets spec.tls.client; ask its owner to exempt this cluster';
  if (auth?.enabled === true && auth.allowPlaintext !== true)
    return 'passwords would be sent in plaintext; set spec.auth.enabled to false, or set spec.auth.allowPlaintext';
  return (observedQuorum(request)?.status?.takingOver?.oldMembers.length ?? 0) > 0
    ? 'the old members of the takeover serve TLS; complete the takeover first'
    : undefined;
};

/** Whether the controller could use a member without TLS, to which it sends a password only with `allowPlaintext`. */
const canReachPlaintextMembers = (request: RunFunctionRequest): boolean => {
  const { spec, status } = observedQuorum(request) ?? {};
  if (spec?.tls?.plaintextClients === true) return true;
  return spec?.auth?.enabled === true ? spec.auth.allowPlaintext === true : status?.authEnabled !== true;
};

/**
 * Drops `plaintextClients` while the members must keep serving TLS.
 * @param accepted the desired TLS, together with what the members still use
 */
export const acceptPlaintextClients = (
  request: RunFunctionRequest,
  desired: Cluster,
  accepted: EtcdClusterTls | undefined,
): { readonly tls: EtcdClusterTls | undefined; readonly refusal?: string } => {
  const { plaintextClients, ...tls } = accepted ?? {};
  if (plaintextClients !== true || tls.client === undefined) return { tls: accepted };
  const why = findRefusal(request, desired);
  if (why !== undefined) return { tls, refusal: `spec.tls.plaintextClients is ignored, because ${why}` };
  return { tls: canReachPlaintextMembers(request) ? accepted : tls };
};
