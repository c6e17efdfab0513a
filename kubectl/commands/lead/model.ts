/** Makes what `lead` answers: whether a member can lead, and what has become of the request. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { Action, Kubectl } from '../../advice/actions.ts';
import type { Stage, Staged } from '../../advice/progress.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION, statusOf } from '../../cluster/status.ts';

export type LeaderChange = Staged & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'LeaderChange';
  readonly name: string;
  readonly cluster: string;
  readonly namespace: string;
};

/** The operator removes the request before it calls etcd, and reports a new leader some seconds later. */
const REPORTED_WITHIN_MS = 60_000;

export const isAskedToLead = ({ metadata }: EtcdMember): boolean =>
  metadata.annotations?.[ANNOTATIONS.lead] !== undefined;

/** `askedAt`: when the request was last known to be there. Undefined before there is one. */
export const leaderChange = (
  observed: ObservedCluster,
  member: EtcdMember,
  askedAt: number | undefined,
  kubectl: Kubectl,
): LeaderChange => {
  const name = member.metadata.name ?? '';
  const { name: cluster, namespace } = observed;
  const report = (stage: Stage, says: string, ...actions: Action[]): LeaderChange => ({
    apiVersion: OUTPUT_VERSION,
    kind: 'LeaderChange',
    name,
    cluster,
    namespace,
    stage,
    says,
    actions,
  });
  const why = { purpose: 'see why', command: kubectl(`etcd explain ${cluster}`) };
  if (isAskedToLead(member)) {
    return report(
      'Running',
      `${name} leads as soon as all members serve, no change is under way, and its node is not cordoned.`,
      {
        purpose: 'to take the request back',
        command: kubectl(`annotate etcdmember ${name} ${ANNOTATIONS.lead}-`),
      },
    );
  }
  const serves = statusOf(observed).members?.some((one) => one.name === name && one.serving) === true;
  if (!serves)
    return report(askedAt === undefined ? 'Refused' : 'Failed', `${name} does not serve, so it cannot lead.`, why);
  if (ifKnown(observed.quorum)?.status?.leader === name)
    return report('Done', `${name} leads, until the next election.`);
  if (askedAt === undefined)
    return report('Ready', `Asks the operator to let ${name} lead. Writes pause for a moment.`);
  return observed.now - askedAt < REPORTED_WITHIN_MS
    ? report('Running', 'Waits until the operator reports the new leader.')
    : report(
        'Failed',
        `The request is gone, and ${name} does not lead. The operator tries only once: run this again.`,
        why,
      );
};
