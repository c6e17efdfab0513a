/**
 * Checks whether an etcd cluster that runs already can be taken over. Nothing has been changed by then. Each check stands for a way in
 * which a takeover ruins the old cluster, or gets stuck half-way.
 */
import { compareVersions, needsDowngrade, upgradeRefusal } from '../../../api/upgrade-path.ts';
import type { EtcdMemberStatus, EtcdMembership } from '../../ports/etcd.ts';
import type { ObservedOldMember } from '../cluster/observed.ts';
import { oldService } from '../cluster/old-members.ts';
import type { Recorded } from '../cluster/state.ts';
import { firstProblem } from '../cluster/trust.ts';
import { operatorProblem } from './old-operators.ts';
import { peerProblem } from './peers.ts';
import { authProblem, loginProblem, tokenProblem } from './rights.ts';
import { roomProblem } from './room.ts';

type Answering = ObservedOldMember & { readonly answer: EtcdMemberStatus };

export type Checked =
  | { readonly is: 'ready'; readonly membership: EtcdMembership; readonly versions: string }
  /** A person has to change something. */
  | { readonly is: 'blocked'; readonly why: string };

const blocked = (why: string): Checked => ({ is: 'blocked', why });

/** One version, or the lowest and the highest. Undefined if a member does not tell its version. */
const rangeOf = (answering: readonly Answering[]): string | undefined => {
  const versions = answering
    .flatMap(({ answer }) => /^\d+\.\d+\.\d+/.exec(answer.version) ?? [])
    .toSorted(compareVersions);
  return versions.length < answering.length ? undefined : [...new Set([versions[0], versions.at(-1)])].join('-');
};

const versionProblem = (running: string, wanted: string): string | undefined =>
  upgradeRefusal(running, wanted) ??
  (needsDowngrade(running, wanted)
    ? `etcd ${running} runs and the claim asks for ${wanted}: a lower version cannot join; set spec.version to ${running}`
    : undefined);

const checkCluster = (s: Recorded, answering: readonly Answering[], service: string): Checked => {
  const { membership } = s.observed;
  if (!membership.known) return blocked(`the old members have no quorum: ${membership.why}`);
  const { members } = membership.value;
  const learner = members.find(({ isLearner }) => isLearner);
  if (learner !== undefined)
    return blocked(`old member ${learner.name || learner.id} is a learner; promote or remove it first`);
  const missing = members.find(
    ({ id }) => !answering.some(({ answer }) => answer.memberId === id && answer.leaderId !== undefined),
  );
  if (missing !== undefined) {
    return blocked(
      `old member ${missing.name || missing.id} does not answer, and etcd adds no member while one is away; start it, or make Service ${service} lead to it`,
    );
  }
  const answers = answering.map(({ answer }) => answer);
  const [alarm] = answers.flatMap(({ errors }) => errors);
  if (alarm !== undefined) return blocked(`the old cluster has an alarm, which has to be cleared first: ${alarm}`);
  const versions = rangeOf(answering);
  if (versions === undefined) return blocked('an old member does not tell which version of etcd it runs');
  const problem =
    versionProblem(versions, s.quorum.spec.version) ??
    peerProblem(s, members) ??
    authProblem(s, versions) ??
    tokenProblem(answers) ??
    roomProblem(s, answers);
  return problem === undefined ? { is: 'ready', membership: membership.value, versions } : blocked(problem);
};

export const check = (s: Recorded): Checked => {
  const { oldMembers, certificates, cluster, namespace, now } = s.observed;
  const service = oldService(s.quorum, cluster);
  if (oldMembers?.known !== true)
    return blocked(`the runtime cannot read where Service ${service} leads: ${oldMembers?.why}`);
  const places = oldMembers.value;
  if (places.length === 0) {
    return blocked(
      `Service ${service} leads to no member; set spec.takeover.service to a Service in this namespace that leads to all old members, or remove spec.takeover to form a new cluster`,
    );
  }
  const problem =
    operatorProblem(s, places) ?? firstProblem(certificates, cluster, namespace, now)?.message ?? loginProblem(s);
  if (problem !== undefined) return blocked(problem);
  const answering = places.flatMap((place) => (place.etcd.known ? [{ ...place, answer: place.etcd.value }] : []));
  const [first] = answering;
  const silent = places.find(({ etcd }) => !etcd.known);
  if (first === undefined) {
    return blocked(
      `no old member answers behind Service ${service}; ${silent?.name}: ${silent?.etcd.known === false ? silent.etcd.why : ''}. They have to serve at port 2379, with TLS exactly if the claim has spec.tls.client, and then with its CA`,
    );
  }
  const other = answering.find(({ answer }) => answer.clusterId !== first.answer.clusterId);
  if (other !== undefined) {
    return blocked(
      `Service ${service} leads to members of two clusters: ${first.name} is of ${first.answer.clusterId}, ${other.name} of ${other.answer.clusterId}`,
    );
  }
  return checkCluster(s, answering, service);
};
