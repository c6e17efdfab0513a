/** Sends the etcd requests of a step: selects the member to call and maps etcd's errors to step outcomes. */
import { knownOr } from '../core/cluster/fact.ts';
import type { ObjectName } from '../core/cluster/steps.ts';
import { healthyOldMember, listedOldMembers } from '../core/takeover/state/old-members.ts';
import { EtcdError, type EtcdMemberClient } from '../ports/etcd.ts';
import { KubeError } from '../ports/kube.ts';
import type { MemberEndpoint } from './context.ts';
import { DONE, type Outcome, type StepContext } from './writes.ts';

const LEARNER_RETRY_MS = 200;
const UNHEALTHY_RETRY_MS = 1_000;

export const clientsFor = (
  { ctx, observed }: StepContext,
  member: (Omit<MemberEndpoint, 'ip'> & { readonly ip: string | undefined }) | undefined,
): readonly EtcdMemberClient[] => {
  if (member?.ip === undefined) return [];
  const { name, ip, config, tlsName } = member;
  return [
    ctx.clientFactory.client({ namespace: observed.namespace, name: observed.cluster }, { name, ip, config, tlsName }),
  ];
};

/** The client for the member, new or old, that runs in this Pod. */
export const clientForPod = (stepCtx: StepContext, { name, uid }: ObjectName): EtcdMemberClient | undefined => {
  const { members, oldMembers } = stepCtx.observed;
  const own = members.flatMap(({ pods }) => pods).find((pod) => pod.uid === uid);
  return clientsFor(stepCtx, own ?? knownOr(oldMembers, []).find((old) => old.name === name))[0];
};

/**
 * Returns clients for the members with a verified identity, the leader first and the subject of the request last. Each
 * member decides from its own peer connections whether the cluster is healthy enough for a change, so one with a hung
 * connection to a restarted peer rejects a request that another member would accept.
 */
export const verifiedClients = (stepCtx: StepContext, subjectID?: string): readonly EtcdMemberClient[] => {
  const { clusterState } = stepCtx.decision;
  const last = (id: string | undefined): number => (id === subjectID ? 2 : id === clusterState.leaderID ? 0 : 1);
  const verified = clusterState.occupied
    .filter(({ pod, identity }) => pod?.ip !== undefined && !pod.deleting && identity.is === 'verified')
    .map(({ pod, memberID }) => ({ memberID, place: pod }));
  const old = listedOldMembers(clusterState).map(({ id }) => ({
    memberID: id,
    place: healthyOldMember(clusterState, id),
  }));
  const clients = [...verified, ...old]
    .toSorted((a, b) => last(a.memberID) - last(b.memberID))
    .flatMap(({ place }) => clientsFor(stepCtx, place));
  if (clients.length === 0) throw new KubeError('Unavailable', 'no member with a verified identity is reachable');
  return clients;
};

const retryOutcome = (error: EtcdError): Outcome | undefined =>
  error.reason === 'LearnerNotReady'
    ? { was: 'requeue', recheckMs: LEARNER_RETRY_MS, why: error.message }
    : error.reason === 'UnhealthyCluster' || error.reason === 'NotEnoughStarted' || error.retry === 'soon'
      ? { was: 'requeue', recheckMs: UNHEALTHY_RETRY_MS, why: error.message }
      : undefined;

/**
 * Tries the members in order until one accepts the request. The trailing arguments list the errors which mean that an
 * earlier attempt has already made the change.
 */
export const callFirstAccepting = async (
  clients: readonly EtcdMemberClient[],
  call: (client: EtcdMemberClient) => Promise<unknown>,
  ...alreadyDoneReasons: readonly EtcdError['reason'][]
): Promise<Outcome> => {
  let last: EtcdError | undefined;
  for (const client of clients) {
    try {
      await call(client);
      return DONE;
    } catch (error) {
      if (!(error instanceof EtcdError)) throw error;
      if (alreadyDoneReasons.includes(error.reason)) return DONE;
      last = error;
      // Try another member only after an error that guarantees that nothing was changed.
      if (error.reason !== 'UnhealthyCluster') break;
    }
  }
  if (last === undefined) return DONE;
  const reason = ['Timeout', 'Cancelled', 'TlsRefused'].includes(last.reason) ? 'ClusterUnreachable' : 'EtcdRefused';
  return retryOutcome(last) ?? { was: 'refused', cause: { reason, message: last.message } };
};
