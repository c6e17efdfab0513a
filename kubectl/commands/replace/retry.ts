/** Builds the result of `retry`: what the operator will retry, and the outcome. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { TaskProgress, TaskStage } from '../../advice/progress.ts';
import type { Cause } from '../../cluster/health.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { buildStatus, OUTPUT_VERSION } from '../../cluster/status.ts';

export type MemberRetry = TaskProgress & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'MemberRetry';
  readonly name: string;
  readonly cluster: string;
  readonly namespace: string;
  readonly problem?: Cause;
};

/** The reasons for which the operator stops and waits for the user. It retries all others automatically. */
const RETRY_EFFECTS: Readonly<Partial<Record<Reason, string>>> = {
  ForeignData: 'will start it once more and verify its data again. Restore the correct volume first',
  ForeignIdentity: 'will start it once more and verify its data again. Restore the correct volume first',
  RevisionTooLow: 'will start it once more and verify its data again. Restore the correct volume first',
  RepairExhausted: 'will repair it once more. Fix the cause first, or this repair will fail too',
  RolloutFailed: 'will try the change once more. Fix the cause first, or it will fail again',
};

export const hasRetryRequest = ({ metadata }: EtcdMember): boolean =>
  metadata.annotations?.[ANNOTATIONS.retry] !== undefined;

export const buildRetry = (observed: ObservedCluster, member: EtcdMember, isRequested: boolean): MemberRetry => {
  const name = member.metadata.name ?? '';
  const status = buildStatus(observed);
  const { serving = false, problem: own } = status.members?.find((member) => member.name === name) ?? {};
  // Only the cluster's condition reports that repairs are exhausted. The member's condition just reports its problem.
  const exhausted =
    status.waitsFor?.reason === 'RepairExhausted' && status.waitsFor.details?.members?.includes(name) === true;
  // The operator accepts this request from any member that serves.
  const hasFailed = serving && status.waitsFor?.reason === 'RolloutFailed';
  const problem = exhausted || hasFailed ? status.waitsFor : own;
  const effect = problem === undefined ? undefined : RETRY_EFFECTS[problem.reason as Reason];
  const report = (stage: TaskStage, says: string): MemberRetry => ({
    apiVersion: OUTPUT_VERSION,
    kind: 'MemberRetry',
    name,
    cluster: observed.name,
    namespace: observed.namespace,
    stage,
    says,
    ...omitUndefined({ problem }),
  });
  if (hasRetryRequest(member)) return report('Running', `A retry of ${name} has been requested.`);
  if (serving && !exhausted && (isRequested || !hasFailed))
    return report(
      isRequested ? 'Done' : 'Refused',
      `${name} is serving.${isRequested ? '' : ' There is nothing to retry.'}`,
    );
  const why = problem === undefined ? '' : ` ${problem.reason}: ${problem.message}`;
  // The operator removes the annotation after creating the Pod, so if both are missing it has stopped the member again.
  const hasPod = ifKnown(observed.pods)?.some(({ metadata }) => metadata?.labels?.[LABELS.member] === name);
  if (isRequested && effect !== undefined && !exhausted && hasPod === false)
    return report('Failed', `The operator retried ${name} and rejected its data again.${why}`);
  if (isRequested) return report('Running', `${name} is not serving yet.${why}`);
  return effect === undefined
    ? report('Refused', `The operator has not given up on ${name} and continues automatically.${why}`)
    : report('Ready', `The operator ${effect}.${why}`);
};
