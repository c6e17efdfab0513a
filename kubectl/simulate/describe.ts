/** Converts planner steps and object changes to the form that `plan` reports. */

import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import type { Rendered } from '../../functions/policy/pipeline.ts';
import type { Observed } from '../../runtime/core/cluster/observed.ts';
import type { Step } from '../../runtime/core/cluster/steps.ts';
import type { SimulatedObject, SimulatedStep } from '../cluster/forecast.ts';
import type { Cause } from '../cluster/health.ts';
import { splitMessage } from '../cluster/message.ts';
import { currentLeaderID } from './apply-step.ts';

export type Objects = Rendered['objects'];

const kindOf = (object: object): string => (object as { kind?: string }).kind ?? '';
export const isMember = (object: object): object is EtcdMember => kindOf(object) === 'EtcdMember';
const isOwn = (object: object): boolean => isMember(object) || kindOf(object) === 'EtcdQuorum';

export const otherObjects = (objects: Objects): Objects =>
  Object.fromEntries(Object.entries(objects).filter(([, object]) => !isOwn(object)));

const leaderFlag = (leader: string | undefined, memberID: string | undefined): { readonly leads?: true } =>
  memberID === leader ? { leads: true } : {};

const stepsForMembers = (
  observed: Observed,
  uids: readonly string[],
  what: SimulatedStep['do'],
  leader?: string,
): SimulatedStep[] =>
  observed.members
    .filter(({ pods, volumes }) => [...pods, ...volumes].some(({ uid }) => uids.includes(uid)))
    .map(({ name, status }) => ({
      do: what,
      member: name,
      ...(what === 'RestartMember' ? leaderFlag(leader, status.memberID) : {}),
    }));

/**
 * A step as `plan` reports it, or none if it has no visible effect. `leader` is set if the previous step transferred
 * leadership away from that member, which counts as part of its restart.
 */
export const describeStep = (
  observed: Observed,
  step: Step,
  leader: string = currentLeaderID(observed),
): SimulatedStep[] => {
  switch (step.do) {
    case 'DeletePods': {
      const uids = step.pods.map(({ uid }) => uid);
      return stepsForMembers(observed, uids, step.reason === 'Paused' ? 'StopMember' : 'RestartMember', leader);
    }
    case 'BringUp':
      return step.placements.map(({ member }) => ({ do: 'StartMember', member: member.name }));
    case 'BeginOperation': {
      const { kind, target } = step;
      if (kind !== 'AddMember' && kind !== 'RemoveMember' && kind !== 'ReplaceMember') return [];
      const standIn = (step.records?.surge ?? observed.quorum?.status.surge)?.standIn;
      if (target === standIn && kind !== 'ReplaceMember') return [{ do: kind, member: target, standIn: true }];
      const { memberID } = observed.members.find(({ name }) => name === target)?.status ?? {};
      return [{ do: kind, member: target, ...(kind === 'AddMember' ? {} : leaderFlag(leader, memberID)) }];
    }
    case 'GrowVolumes':
      return stepsForMembers(
        observed,
        step.volumes.map(({ uid }) => uid),
        'GrowVolume',
      );
    case 'ResizePod':
      return [{ do: 'ResizeMember', member: step.member }];
    case 'WriteMetadata':
      // A paused cluster gets only the operator's own mark on its volumes.
      return observed.quorum?.spec.replicas === 0 ? [] : [{ do: 'WriteMetadata' }];
    case 'Downgrade':
      return [{ do: step.action === 'enable' ? 'PrepareDowngrade' : 'CancelDowngrade' }];
    case 'EnableAuth':
    case 'DisableAuth':
      return [{ do: step.do }];
    default:
      return [];
  }
};

/** The controller replaces a member in two operations, which are shown as one step. */
const collapseReplacements = (steps: readonly SimulatedStep[]): SimulatedStep[] =>
  steps.filter(
    (step, at) =>
      step.do !== 'AddMember' ||
      steps.slice(0, at).findLast(({ member }) => member === step.member)?.do !== 'ReplaceMember',
  );

/** Post-processes the complete list of steps. */
export const finalizeSteps = (steps: readonly SimulatedStep[]): SimulatedStep[] =>
  markUncertainSteps(collapseReplacements(steps));

const LEADER_LAST_STEPS: readonly SimulatedStep['do'][] = ['RestartMember', 'RemoveMember', 'ReplaceMember'];

/** Marks the steps whose member depends on the outcome of an election. */
const markUncertainSteps = (steps: readonly SimulatedStep[]): SimulatedStep[] => {
  const election = steps.findIndex((step) => step.leads === true || step.do === 'StartMember');
  return steps.map(({ leads, ...step }, at) =>
    election >= 0 && at > election && step.standIn !== true && LEADER_LAST_STEPS.includes(step.do)
      ? { ...step, unsure: true }
      : { ...step, ...omitUndefined({ leads }) },
  );
};

/** Why the planner is waiting. Recovery options are omitted because they need the warnings that `explain` prints. */
export const causeOf = (step: Step): Cause | undefined =>
  step.do === 'Settled' || (step.do === 'Wait' && step.reason === 'Paused')
    ? undefined
    : 'message' in step
      ? { reason: step.reason, message: splitMessage(step.message).facts.join('; ') }
      : { reason: step.do, message: `the operator is performing ${step.do}, which the plugin cannot simulate` };

export const diffObjects = (before: Objects, after: Objects): SimulatedObject[] => {
  const describeChange = (change: SimulatedObject['change'], object: object): SimulatedObject => ({
    change,
    kind: kindOf(object),
    name: (object as EtcdMember).metadata.name ?? '',
  });
  const [was, is] = [otherObjects(before), otherObjects(after)];
  return [
    ...Object.entries(is).flatMap(([key, object]) => {
      const old = was[key];
      if (old === undefined) return [describeChange('Created', object)];
      return equalJson(old, object) ? [] : [describeChange('Changed', object)];
    }),
    ...Object.entries(was).flatMap(([key, object]) => (key in is ? [] : [describeChange('Deleted', object)])),
  ];
};
