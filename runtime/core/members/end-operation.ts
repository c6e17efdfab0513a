/**
 * Computes the state after a membership change ends. The planner uses it to find the next step before the end is
 * written, and the write itself and the status in it must be based on the same state.
 */

import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Observed, ObservedMember } from '../cluster/observed.ts';
import type { StepOf } from '../cluster/steps.ts';

export type EndOperation = StepOf<'EndOperation'>;

/** Ends a change that leaves no Pod or volume to delete. */
export const endOperation = (
  kind: EndOperation['kind'],
  target: string,
  outcome: EndOperation['outcome'],
): EndOperation => ({
  do: 'EndOperation',
  kind,
  target,
  outcome,
  pods: [],
  volumes: [],
});

/** Whether the target's slot is empty afterwards. */
export const isEmptied = ({ outcome }: EndOperation): boolean => outcome === 'removed' || outcome === 'emptied';

/**
 * The status of an empty slot. It has no incarnation, so that the next member does not inherit the old one's record.
 */
export const emptiedStatus = (
  { status, generation }: Pick<ObservedMember, 'status' | 'generation'>,
  outcome: EndOperation['outcome'],
  now: number,
): EtcdMemberStatus => {
  const removed = outcome === 'removed';
  const { clusterID, clusterUID } = status;
  const lastTransitionTime = new Date(now).toISOString();
  return {
    phase: removed ? 'Removed' : 'Pending',
    ...omitUndefined({ clusterID, clusterUID }),
    observedGeneration: generation,
    conditions: [
      {
        type: 'Ready',
        status: 'False',
        reason: removed ? 'Removed' : 'Replacing',
        message: removed
          ? 'it was removed from the cluster and its volume is gone'
          : 'it is being replaced by a new member',
        lastTransitionTime,
        observedGeneration: generation,
      },
      {
        type: 'Synced',
        status: 'True',
        reason: 'Settled',
        message: 'the operator manages this member',
        lastTransitionTime,
        observedGeneration: generation,
      },
    ],
  };
};

/** What the next reconcile will observe once this step has been executed. */
export const observedAfterEnd = (observed: Observed, step: EndOperation): Observed => {
  const { quorum } = observed;
  if (quorum === undefined) return observed;
  const { operation: _ended, ...status } = quorum.status;
  const gone = new Set([...step.pods, ...step.volumes].map(({ uid }) => uid));
  const markDeleting = <T extends { readonly uid: string; readonly deleting: boolean }>(object: T): T =>
    gone.has(object.uid) ? { ...object, deleting: true } : object;
  return {
    ...observed,
    quorum: { ...quorum, status },
    members: observed.members.map((member) =>
      member.name === step.target && isEmptied(step)
        ? {
            ...member,
            status: emptiedStatus(member, step.outcome, observed.now),
            pods: member.pods.map(markDeleting),
            volumes: member.volumes.map(markDeleting),
          }
        : member,
    ),
  };
};
