/**
 * The state after the end of a membership change. The plan needs it to find the next step before the end is written. The report
 * in that write and the write itself need the same state.
 */

import type { EtcdMemberStatus } from '../../../api/generated/etcdmember.gen.ts';
import { present } from '../../../api/present.ts';
import type { Observed, ObservedMember } from '../cluster/observed.ts';
import type { StepOf } from '../cluster/steps.ts';

export type EndOperation = StepOf<'EndOperation'>;

/** Ends a change that leaves no Pod or volume to delete. */
export const endOf = (kind: EndOperation['kind'], target: string, outcome: EndOperation['outcome']): EndOperation => ({
  do: 'EndOperation',
  kind,
  target,
  outcome,
  pods: [],
  volumes: [],
});

/** Whether the slot of the target is empty afterwards. */
export const isEmptied = ({ outcome }: EndOperation): boolean => outcome === 'removed' || outcome === 'emptied';

/** The status of an empty slot. It has no incarnation, so that the next member does not take over the record of the old one. */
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
    ...present({ clusterID, clusterUID }),
    observedGeneration: generation,
    conditions: [
      {
        type: 'Ready',
        status: 'False',
        reason: removed ? 'Removed' : 'Replacing',
        message: removed ? 'it has left the cluster and its volume is gone' : 'a new member takes its place',
        lastTransitionTime,
        observedGeneration: generation,
      },
      {
        type: 'Synced',
        status: 'True',
        reason: 'Settled',
        message: 'the runtime manages this member',
        lastTransitionTime,
        observedGeneration: generation,
      },
    ],
  };
};

/** What the next pass will observe once this step is done. */
export const afterEnd = (observed: Observed, step: EndOperation): Observed => {
  const { quorum } = observed;
  if (quorum === undefined) return observed;
  const { operation: _ended, ...status } = quorum.status;
  const gone = new Set([...step.pods, ...step.volumes].map(({ uid }) => uid));
  const going = <T extends { readonly uid: string; readonly deleting: boolean }>(thing: T): T =>
    gone.has(thing.uid) ? { ...thing, deleting: true } : thing;
  return {
    ...observed,
    quorum: { ...quorum, status },
    members: observed.members.map((member) =>
      member.name === step.target && isEmptied(step)
        ? {
            ...member,
            status: emptiedStatus(member, step.outcome, observed.now),
            pods: member.pods.map(going),
            volumes: member.volumes.map(going),
          }
        : member,
    ),
  };
};
