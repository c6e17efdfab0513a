/** Builds the result of `replace`: whether a member can be replaced safely, and the progress of the replacement. */

import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { hasTrait } from '../../../api/reason-traits.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type Action, type Kubectl, startRecovery } from '../../advice/actions.ts';
import type { Refusal, TaskProgress, TaskStage } from '../../advice/progress.ts';
import { isAdoptedInPlace } from '../../cluster/adopted.ts';
import type { Cause } from '../../cluster/health.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { buildStatus, type ClusterStatus, OUTPUT_VERSION } from '../../cluster/status.ts';

export type MemberReplacement = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'MemberReplacement';
  readonly name: string;
  readonly cluster: string;
  readonly namespace: string;
  /** The other serving voters. */
  readonly others?: readonly string[];
  /** The token in the names of the Pod and the volume. The new member gets a different one. */
  readonly incarnation?: string;
  /** Warnings to show before the replacement starts. */
  readonly remarks?: readonly string[];
};

type Votes = { readonly staying: readonly string[]; readonly serving: readonly string[]; readonly needed: number };

/** The voters that remain once the member is removed. etcd computes quorum only from the voters in its member list. */
const votesWithout = ({ members = [] }: ClusterStatus, voters: readonly string[], member: string): Votes => {
  const staying = voters.filter((name) => name !== member);
  return {
    staying,
    serving: staying.filter((name) => members.some((member) => member.name === name && member.serving)),
    needed: Math.floor(staying.length / 2) + 1,
  };
};

const list = (names: readonly string[]): string => names.join(' and ') || 'none';

export const REPLACE_ADOPTED = 'To replace all adopted members, set spec.takeover.mode to Join.';

/** Why the member cannot be replaced now. */
const findBlocker = (
  observed: ObservedCluster,
  member: EtcdMember,
  votes: Votes,
  isServing: boolean,
  kubectl: Kubectl,
): Refusal | undefined => {
  const { name: cluster } = observed;
  const name = member.metadata.name ?? '';
  const quorum = ifKnown(observed.quorum);
  const { phase, operation, restoring, clusterID } = quorum?.status ?? {};
  const follow = { purpose: 'wait until that has finished', command: kubectl(`etcd status ${cluster} --watch`) };
  if (clusterID === undefined)
    return [`${cluster} has not bootstrapped yet. Until then, the operator replaces its members automatically.`];
  if (phase === 'QuorumLost') {
    return [
      `${cluster} has lost quorum, and ${name} may have the only copy of some data.`,
      ...startRecovery({ cluster, serving: false }, kubectl),
    ];
  }
  if (quorum?.spec.suspend === true) return [`${cluster} is suspended. Remove spec.suspend first.`];
  if (isAdoptedInPlace(quorum))
    return [`${name} is empty, because the members were adopted in place. ${REPLACE_ADOPTED}`];
  if (phase === 'Paused') {
    return [`${cluster} is paused, so a new member could not replicate the data. Raise spec.replicas first.`];
  }
  if (operation !== undefined) {
    return [`The operator is changing ${cluster}: ${operation.kind} ${operation.target ?? ''}.`, follow];
  }
  if (restoring !== undefined) return [`${cluster} is being restored, which replaces every member.`, follow];
  if (votes.staying.length === 0) {
    if (isServing) return undefined;
    const command = kubectl(`etcd explain ${cluster}`);
    return [
      `${name} is the only voter and is not serving, so no new member could replicate its data.`,
      { purpose: 'find out what is wrong with it', command },
    ];
  }
  if (votes.serving.length < votes.needed) {
    const command = kubectl(`etcd explain ${cluster}`);
    return [
      `Without ${name}, ${cluster} would lose quorum: ${votes.needed} of ${list(votes.staying)} must be serving (serving now: ${list(votes.serving)}).`,
      { purpose: 'find out what is wrong with the others', command },
    ];
  }
  return undefined;
};

const problemRemarks = (name: string, { reason, message }: Cause): string[] => [
  `${name} currently has a problem: ${reason}: ${message}`,
  ...(hasTrait(reason, 'dataRefused')
    ? ['Its volume will be deleted. First make sure that no other cluster needs the data on it.']
    : []),
];

type MemberRef = Pick<MemberReplacement, 'name' | 'cluster' | 'namespace'>;

const buildReport = (
  ref: MemberRef,
  stage: TaskStage,
  says: string,
  ...actions: readonly Action[]
): MemberReplacement => ({
  apiVersion: OUTPUT_VERSION,
  kind: 'MemberReplacement',
  ...ref,
  stage,
  says,
  ...(actions.length === 0 ? {} : { actions }),
});

const memberRef = ({ name: cluster, namespace }: ObservedCluster, member: string): MemberRef => ({
  name: member,
  cluster,
  namespace,
});

const describeQuorumMargin = ({ serving, needed }: Votes): string => {
  const spare = serving.length - needed;
  return `${list(serving)} ${serving.length === 1 ? 'keeps' : 'keep'} serving, so quorum is maintained. Until the new member has joined, ${spare === 0 ? 'none of them' : `${spare} of them`} can fail without losing quorum.`;
};

const describeStandIn = (name: string, votes: Votes): string =>
  `A stand-in joins first${votes.serving.length < votes.staying.length ? ', once all members are healthy' : ''}, so the number of voters does not drop. If there is no room for it, ${name} ${votes.staying.length === 0 ? 'keeps running.' : `leaves first: ${describeQuorumMargin(votes)}`}`;

/** The operations on the member's own slot. */
const REPLACING = new Set(['ReplaceMember', 'AddMember']);

/** `member` must belong to the observed cluster. */
export const planReplacement = (observed: ObservedCluster, member: EtcdMember, kubectl: Kubectl): MemberReplacement => {
  const name = member.metadata.name ?? '';
  const ref = memberRef(observed, name);
  // The replacement was already requested, perhaps with kubectl delete.
  const { operation, surge } = ifKnown(observed.quorum)?.status ?? {};
  const isMoving = surge?.member === name && surge.noRoom === undefined;
  const isInProgress = isMoving || (operation?.target === name && REPLACING.has(operation.kind));
  if (isInProgress || member.metadata.deletionTimestamp !== undefined)
    return followReplacement(observed, name, undefined);
  const status = buildStatus(observed);
  const votes = votesWithout(status, ifKnown(observed.quorum)?.status?.voters ?? [], name);
  const { problem, serving = false } = status.members?.find((member) => member.name === name) ?? {};
  const why = findBlocker(observed, member, votes, serving, kubectl);
  const rest = {
    ...omitUndefined({ others: votes.serving, incarnation: member.status?.incarnation }),
    remarks: problem === undefined ? [] : problemRemarks(name, problem),
  };
  return {
    ...(why === undefined
      ? buildReport(ref, 'Ready', serving ? describeStandIn(name, votes) : describeQuorumMargin(votes))
      : buildReport(ref, 'Refused', ...why)),
    ...rest,
  };
};

/**
 * Reports the progress of a replacement. `former` is the incarnation being replaced, or undefined if that is no longer
 * known.
 */
export const followReplacement = (
  observed: ObservedCluster,
  name: string,
  former: string | undefined,
): MemberReplacement => {
  const ref = memberRef(observed, name);
  const member = ifKnown(observed.members)?.find(({ metadata }) => metadata.name === name);
  const { operation, surge, conditions, voters } = ifKnown(observed.quorum)?.status ?? {};
  const status = buildStatus(observed);
  const { pod, phase = 'Pending', serving, problem } = status.members?.find((member) => member.name === name) ?? {};
  const isLeaving = member === undefined || member.metadata.deletionTimestamp !== undefined;
  const incarnation = member?.status?.incarnation;
  // The status of a recreated EtcdMember can stay empty until its member has joined.
  const isRecreated = !isLeaving && (incarnation === undefined || incarnation !== (former ?? surge?.incarnation));
  const isNew = isRecreated && incarnation !== undefined;
  const rest = omitUndefined({ incarnation });
  if (isNew && serving === true && operation === undefined && surge?.member !== name) {
    const says = `${name} was replaced. The new member is serving from a new volume${pod === undefined ? '' : `, as Pod ${pod}`}.`;
    return { ...buildReport(ref, 'Done', says), ...rest };
  }
  const stalled = conditions?.find((condition) => condition.type === 'Stalled' && condition.status === 'True');
  if (stalled !== undefined && isLeaving)
    return { ...buildReport(ref, 'Running', `Waiting: ${stalled.reason}: ${stalled.message}`), ...rest };
  const isReady = conditions?.some((condition) => condition.type === 'Ready' && condition.status === 'True') === true;
  if (member === undefined && observed.members.known && isReady && surge === undefined)
    return buildReport(ref, 'Done', `${name} was replaced by a member with another name.`);
  const problemText = problem === undefined ? '' : ` ${problem.reason}: ${problem.message}`;
  if (isRecreated && voters?.includes(name) === true && operation?.target !== name) {
    const says = `The new ${name} has joined. Waiting for the operator to finish.${problemText}`;
    return { ...buildReport(ref, 'Running', says), ...rest };
  }
  const isRemoving = operation?.target === name || member === undefined || voters?.includes(name) === false;
  if (!isRecreated && !isRemoving && surge?.member === name && serving === true) {
    const says =
      surge.noRoom === undefined
        ? `Adding a stand-in while ${name} keeps serving.`
        : `There is no room for a stand-in: ${surge.noRoom}`;
    return { ...buildReport(ref, 'Running', says), ...rest };
  }
  // The steps are not numbered, because a short one can pass between two polls.
  const isAdding = isRecreated || (operation?.target === name && operation.kind === 'AddMember');
  const says = isAdding
    ? phase === 'Learner'
      ? `The new ${name} is replicating the data from the others.${problemText}`
      : `Adding the new ${name}.${problemText}`
    : isRemoving
      ? `Removing the old ${name} and deleting its volume.`
      : `Waiting for the operator to begin the replacement.${problemText}`;
  return { ...buildReport(ref, 'Running', says), ...rest };
};
