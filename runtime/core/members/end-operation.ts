/**
 * Computes the state after a membership change ends. The planner uses it to find the next step before the end is
 * written, and the write itself and the status in it must be based on the same state.
 */

import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { buildConditions } from '../cluster/conditions.ts';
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

// The report of a member uses the same values. Any difference would cost a second write for each removed member.
export const REMOVED = {
  reason: 'Removed',
  message: 'the member has left the cluster and its volume is gone',
} as const;
export const SYNCED = { status: 'True', reason: 'Settled', message: 'this member is managed by the operator' } as const;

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
  const ready = removed ? REMOVED : ({ reason: 'Replacing', message: 'it is being replaced by a new member' } as const);
  return {
    phase: removed ? 'Removed' : 'Pending',
    ...omitUndefined({ clusterID, clusterUID }),
    observedGeneration: generation,
    conditions: buildConditions([], now, generation, { Ready: { status: 'False', ...ready }, Synced: SYNCED }),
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
