/**
 * Preflight checks for taking over an existing etcd cluster, which run before anything is changed. Each one guards
 * against a way in which a takeover could damage the old cluster or get stuck halfway.
 */

import { compareVersions, needsDowngrade, validateVersionChange } from '../../../api/upgrade-path.ts';
import type { EtcdMemberStatus, EtcdMembership } from '../../ports/etcd.ts';
import type { ObservedOldMember } from '../cluster/observed.ts';
import type { Recorded } from '../cluster/state.ts';
import { firstCertificateProblem } from '../cluster/trust.ts';
import { authProblem, loginProblem, tokenProblem } from './auth.ts';
import { capacityProblem } from './capacity.ts';
import { operatorProblem } from './old-operators.ts';
import { peerProblem } from './peers.ts';
import { oldService } from './state/old-members.ts';
import { statefulSetProblem } from './stateful-set-checks.ts';

type RespondingMember = ObservedOldMember & { readonly answer: EtcdMemberStatus };

export type CheckResult =
  | { readonly is: 'ready'; readonly membership: EtcdMembership; readonly versions: string }
  /** The user has to change something. */
  | { readonly is: 'blocked'; readonly why: string };

const blocked = (why: string): CheckResult => ({ is: 'blocked', why });

/** The members' version, or the range from lowest to highest. Undefined if a member reports no version. */
const versionRange = (responding: readonly RespondingMember[]): string | undefined => {
  const versions = responding
    .flatMap(({ answer }) => /^\d+\.\d+\.\d+/.exec(answer.version) ?? [])
    .toSorted(compareVersions);
  return versions.length < responding.length ? undefined : [...new Set([versions[0], versions.at(-1)])].join('-');
};

const versionProblem = (running: string, wanted: string): string | undefined =>
  validateVersionChange(running, wanted) ??
  (needsDowngrade(running, wanted)
    ? `the old members run etcd ${running} and the spec requests ${wanted}, but a lower version cannot join; set spec.version to ${running}`
    : undefined);

const checkCluster = (s: Recorded, responding: readonly RespondingMember[], service: string): CheckResult => {
  const { membership } = s.observed;
  if (!membership.known) return blocked(`the old members have no quorum: ${membership.why}`);
  const { members } = membership.value;
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined)
    return blocked(`old member ${learner.name || learner.id} is a learner; promote or remove it first`);
  const missing = members.find(
    ({ id }) => !responding.some(({ answer }) => answer.memberId === id && answer.leaderId !== undefined),
  );
  if (missing !== undefined) {
    return blocked(
      `old member ${missing.name || missing.id} does not respond, and etcd adds no member while one is down; start it, or add it to the endpoints of Service ${service}`,
    );
  }
  const statuses = responding.map(({ answer }) => answer);
  const [alarm] = statuses.flatMap(({ errors }) => errors);
  if (alarm !== undefined) return blocked(`the old cluster has an alarm, which has to be cleared first: ${alarm}`);
  const versions = versionRange(responding);
  if (versions === undefined) return blocked('an old member does not report its etcd version');
  const problem =
    versionProblem(versions, s.quorum.spec.version) ??
    statefulSetProblem(s, responding, versions) ??
    peerProblem(s, members) ??
    authProblem(s, versions) ??
    tokenProblem(s, statuses) ??
    capacityProblem(s, statuses);
  return problem === undefined ? { is: 'ready', membership: membership.value, versions } : blocked(problem);
};

export const checkTakeover = (s: Recorded): CheckResult => {
  const { oldMembers, certificates, cluster, namespace, now } = s.observed;
  const service = oldService(s.quorum, cluster);
  if (oldMembers?.known !== true) return blocked(`cannot read the endpoints of Service ${service}: ${oldMembers?.why}`);
  const endpoints = oldMembers.value;
  if (endpoints.length === 0) {
    return blocked(
      `Service ${service} has no endpoints; set spec.takeover.service to a Service in this namespace that points to all old members, or remove spec.takeover to bootstrap a new cluster`,
    );
  }
  const problem =
    operatorProblem(s, endpoints) ??
    firstCertificateProblem(certificates, cluster, namespace, now)?.message ??
    loginProblem(s);
  if (problem !== undefined) return blocked(problem);
  const responding = endpoints.flatMap((endpoint) =>
    endpoint.etcd.known ? [{ ...endpoint, answer: endpoint.etcd.value }] : [],
  );
  const [first] = responding;
  const unreachable = endpoints.find(({ etcd }) => !etcd.known);
  if (first === undefined) {
    return blocked(
      `no old member responds behind Service ${service}; ${unreachable?.name}: ${unreachable?.etcd.known === false ? unreachable.etcd.why : ''}. They must serve on port 2379, using TLS with the CA of spec.tls.client if that is set and plaintext otherwise`,
    );
  }
  const other = responding.find(({ answer }) => answer.clusterId !== first.answer.clusterId);
  if (other !== undefined) {
    return blocked(
      `Service ${service} points to members of two clusters: ${first.name} is in ${first.answer.clusterId}, ${other.name} in ${other.answer.clusterId}`,
    );
  }
  return checkCluster(s, responding, service);
};
