/** Builds the result of `lead`: whether a member can become the leader, and the progress of the request. */

import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import { isOutlier } from '../../../api/slowness.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import type { TaskProgress, TaskStage } from '../../advice/progress.ts';
import { isAdoptedInPlace } from '../../cluster/adopted.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { buildStatus, OUTPUT_VERSION } from '../../cluster/status.ts';

export type LeaderChange = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'LeaderChange';
  readonly name: string;
  readonly cluster: string;
  readonly namespace: string;
};

/** The operator removes the annotation before it calls etcd, and reports the new leader a few seconds later. */
const REPORTED_WITHIN_MS = 60_000;

export const hasLeadRequest = ({ metadata }: EtcdMember): boolean =>
  metadata.annotations?.[ANNOTATIONS.lead] !== undefined;

const ADOPTED_REFUSAL = 'Leadership cannot be transferred to a member that was adopted in place.';

/** `requestedAt` is when the request was last observed, or undefined if none has been submitted. */
export const buildLeaderChange = (
  observed: ObservedCluster,
  member: EtcdMember,
  requestedAt: number | undefined,
  kubectl: Kubectl,
): LeaderChange => {
  const name = member.metadata.name ?? '';
  const { name: cluster, namespace } = observed;
  const report = (stage: TaskStage, says: string, ...actions: Action[]): LeaderChange => ({
    apiVersion: OUTPUT_VERSION,
    kind: 'LeaderChange',
    name,
    cluster,
    namespace,
    stage,
    says,
    actions,
  });
  const why = { purpose: 'find out why', command: kubectl(`etcd explain ${cluster}`) };
  const quorum = ifKnown(observed.quorum);
  const stopped = requestedAt === undefined ? 'Refused' : 'Failed';
  if (isAdoptedInPlace(quorum)) return report(stopped, ADOPTED_REFUSAL);
  const own = buildStatus(observed).members?.find((member) => member.name === name && member.adopted !== true);
  if (quorum?.spec.suspend === true && own?.role !== 'Leader')
    return report(stopped, `${cluster} is suspended, so leadership is not transferred until you remove spec.suspend.`);
  if (hasLeadRequest(member)) {
    return report(
      'Running',
      `${name} becomes the leader once all members are serving, no change is in progress and its node is not cordoned.`,
      {
        purpose: 'to cancel the request',
        command: kubectl(`annotate etcdmember ${name} ${ANNOTATIONS.lead}-`),
      },
    );
  }
  if (own?.serving !== true) return report(stopped, `${name} is not serving, so it cannot become the leader.`, why);
  if (own.role === 'Leader') return report('Done', `${name} is the leader until the next election.`);
  const { slowness } = member.status ?? {};
  if (slowness !== undefined && isOutlier(slowness) && quorum?.spec.slowMembers !== 'Report')
    return report(stopped, `${name} is slow, so the operator keeps leadership away from it.`, why);
  if (requestedAt === undefined)
    return report('Ready', `Requesting a leadership transfer to ${name}. Writes pause briefly.`);
  return observed.now - requestedAt < REPORTED_WITHIN_MS
    ? report('Running', 'Waiting for the operator to report the new leader.')
    : report(
        'Failed',
        `The request is no longer pending, but ${name} is not the leader. The operator tries only once, so run this command again.`,
        why,
      );
};
