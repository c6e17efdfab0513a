/** Makes what `retry` answers: what the operator tries once more, and what has become of it. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Stage, Staged } from '../../advice/progress.ts';
import type { Cause } from '../../cluster/health.ts';
import { ifKnown, type ObservedCluster } from '../../cluster/observed.ts';
import { OUTPUT_VERSION, statusOf } from '../../cluster/status.ts';

export type MemberRetry = Staged & {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'MemberRetry';
  readonly name: string;
  readonly cluster: string;
  readonly namespace: string;
  readonly problem?: Cause;
};

/** For these the operator has stopped trying, and waits for a person. It goes on with all others by itself. */
const TRIED: Readonly<Partial<Record<Reason, string>>> = {
  ForeignData: 'starts it once more, and checks its data again. Put the right volume back first',
  ForeignIdentity: 'starts it once more, and checks its data again. Put the right volume back first',
  RevisionTooLow: 'starts it once more, and checks its data again. Put the right volume back first',
  RepairExhausted: 'repairs it once more. Remove the cause first, or this will not help either',
};

export const isMarked = ({ metadata }: EtcdMember): boolean => metadata.annotations?.[ANNOTATIONS.retry] !== undefined;

export const retryOf = (observed: ObservedCluster, member: EtcdMember, isAsked: boolean): MemberRetry => {
  const name = member.metadata.name ?? '';
  const status = statusOf(observed);
  const { serving = false, problem: own } = status.members?.find((one) => one.name === name) ?? {};
  // The condition of the cluster tells that repairs have ended. That of the member only repeats its trouble.
  const exhausted =
    status.waitsFor?.reason === 'RepairExhausted' && status.waitsFor.details?.members?.includes(name) === true;
  const problem = exhausted ? status.waitsFor : own;
  const tried = problem === undefined ? undefined : TRIED[problem.reason as Reason];
  const report = (stage: Stage, says: string): MemberRetry => ({
    apiVersion: OUTPUT_VERSION,
    kind: 'MemberRetry',
    name,
    cluster: observed.name,
    namespace: observed.namespace,
    stage,
    says,
    ...present({ problem }),
  });
  if (isMarked(member)) return report('Running', `The operator has been asked to try ${name} once more.`);
  if (serving && !exhausted)
    return report(isAsked ? 'Done' : 'Refused', `${name} serves.${isAsked ? '' : ' There is nothing to try again.'}`);
  const why = problem === undefined ? '' : ` ${problem.reason}: ${problem.message}`;
  // The operator removes the mark after it has made the Pod. So without mark and Pod, it has stopped the member again.
  const hasPod = ifKnown(observed.pods)?.some(({ metadata }) => metadata?.labels?.[LABELS.member] === name);
  if (isAsked && tried !== undefined && !exhausted && hasPod === false)
    return report('Failed', `The operator has tried ${name}, and has refused its data again.${why}`);
  if (isAsked) return report('Running', `${name} does not serve yet.${why}`);
  return tried === undefined
    ? report('Refused', `The operator has not given ${name} up, and goes on by itself.${why}`)
    : report('Ready', `The operator ${tried}.${why}`);
};
