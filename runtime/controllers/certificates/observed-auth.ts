/** Determines whether etcd authentication is enabled, and which members can verify passwords. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import { type Fact, known, unknown, unknownFromError } from '../../core/cluster/fact.ts';
import type { ObservedAuth, ObservedQuorum } from '../../core/cluster/observed.ts';
import { isReplacingData } from '../../core/cluster/seeding-view.ts';
import { isBeforeTakeover } from '../../core/takeover/state/old-members.ts';
import type { Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, type MemberEndpoint } from '../context.ts';
import { isLeader, type ProbedMember, QUORUM_DEADLINE_MS } from '../observe/etcd-status.ts';
import { isServing } from '../observe/pods.ts';

const AUTH_STATUS_TTL_MS = 300_000;

export const isAuthCheckDue = ({ state, clock }: ControllerContext, cluster: ClusterName): boolean =>
  clock.elapsed() - (state.authStatusCache.get(clusterKey(cluster))?.at ?? Number.POSITIVE_INFINITY) >=
  AUTH_STATUS_TTL_MS;

/** Returns the members that serve clients. This excludes learners, which cannot verify passwords. */
export const servingVoters = (pods: readonly Stored<Pod>[]): readonly MemberEndpoint[] =>
  pods.flatMap((pod) => {
    const { metadata, status } = pod;
    return !isServing(pod) || metadata.deletionTimestamp !== undefined || status?.podIP === undefined
      ? []
      : [{ name: metadata.name, ip: status.podIP, config: metadata.annotations?.[ANNOTATIONS.config] }];
  });

const fetchAuthEnabled = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  pods: readonly ProbedMember[],
  signal: AbortSignal,
): Promise<Fact<boolean>> => {
  const leader = pods.find((pod) => isLeader(pod) && pod.ip !== undefined);
  if (leader?.ip === undefined) return unknown('no leader is reachable');
  const { name, ip, config, tlsName } = leader;
  try {
    for (;;) {
      const loginNumber = ctx.clientFactory.loginNumber(cluster);
      const client = ctx.clientFactory.client(cluster, { name, ip, config, tlsName });
      const status = await client.authStatus({ signal, deadlineMs: QUORUM_DEADLINE_MS });
      // etcd mapped the controller's certificate to a user other than root, which can read the status but cannot change
      // anything.
      if (status === 'onForOthers' && ctx.clientFactory.tryNextLogin(cluster, loginNumber)) continue;
      return known(status !== 'off');
    }
  } catch (error) {
    return unknownFromError(error);
  }
};

/**
 * Determines whether authentication is enabled. The request goes through the Raft log, so it is sent only when the
 * result could change the next step, and every five minutes in case a user has toggled authentication.
 */
export const observedAuth = async (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: ObservedQuorum | undefined,
  pods: readonly ProbedMember[],
  signal: AbortSignal,
): Promise<ObservedAuth | undefined> => {
  const { auth, tls } = quorum?.spec ?? {};
  const recorded = quorum?.status.authEnabled === true;
  const observed = (enabled: Fact<boolean>): ObservedAuth => ({ ...ctx.clientFactory.login(cluster), enabled });
  const { accepted } = ctx.clientFactory.login(cluster);
  if (accepted === 'none') return observed(known(true));
  // Older etcd versions return their status to any client, and reject only the request to add a member.
  if (isBeforeTakeover(quorum) && pods.every(({ config }) => config === undefined))
    return observed(await fetchAuthEnabled(ctx, cluster, pods, signal));
  // Without mutual TLS, a member rejects every request that has no password, so enabled authentication is detected
  // without this query.
  const mutualTls = tls?.client?.operatorClientSecretName !== undefined;
  const key = clusterKey(cluster);
  if (auth === undefined && !recorded && !mutualTls) return void ctx.state.authStatusCache.delete(key);
  // The setting is part of the data, and a snapshot may predate it.
  if (isReplacingData(quorum?.status)) {
    ctx.state.authStatusCache.delete(key);
    return observed(await fetchAuthEnabled(ctx, cluster, pods, signal));
  }
  const before = ctx.state.authStatusCache.get(key);
  const now = ctx.clock.elapsed();
  const fresh = before !== undefined && now - before.at < AUTH_STATUS_TTL_MS;
  const agreed = (auth?.enabled ?? false) === recorded && before?.enabled === recorded;
  const expected = auth?.rootCredentialsSecretName === undefined ? 'certificate' : 'password';
  if (fresh && agreed && (!recorded || accepted === expected)) return observed(known(before.enabled));
  const enabled = await fetchAuthEnabled(ctx, cluster, pods, signal);
  if (enabled.known) ctx.state.authStatusCache.set(key, { at: now, enabled: enabled.value });
  return observed(enabled);
};
