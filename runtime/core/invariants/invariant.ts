/** The type of an invariant, and helpers that several invariants share. */
import { incarnationName, seedPodNameFor } from '../../../api/names.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';

/** Returns why a step would violate the invariant, or undefined if it would not. */
export type InvariantCheck<S extends Step = Step> = (s: ClusterState, step: S) => string | undefined;

export type Invariant = { readonly name: string; readonly check: InvariantCheck };

/** Builds the check of an invariant that applies only to some kinds of step. */
export const forSteps =
  (checks: { readonly [K in Step['do']]?: InvariantCheck<Extract<Step, { readonly do: K }>> }): InvariantCheck =>
  (s, step) =>
    (checks[step.do] as InvariantCheck | undefined)?.(s, step);

export const MEMBER_LIST_UNKNOWN = 'the member list is unknown';

type Named = { readonly name: string };

export const allPods = (s: ClusterState): readonly ObservedPod[] => s.slots.flatMap(({ member }) => member.pods);

export const stillExist = (objects: readonly Named[]): string | undefined =>
  objects.length === 0 ? undefined : `${objects.map(({ name }) => name).join(', ')} still exist`;

/** Reports a Pod that clients have been able to reach, if there is one. */
export const servedBefore = (s: ClusterState): string | undefined => {
  const served = allPods(s).find(({ verifiedContainer }) => verifiedContainer !== undefined);
  return served === undefined ? undefined : `${served.name} has served clients`;
};

/** The name of the incarnation that a recovery or restore creates, according to its record. */
export const recordedName = (
  record: { readonly target?: string | undefined; readonly incarnation?: string | undefined } | undefined,
): string => incarnationName(record?.target ?? '', record?.incarnation ?? '');

/** Whether an object is the Pod, volume or seed Pod of this incarnation. */
export const belongsTo =
  (incarnation: string) =>
  ({ name }: Named): boolean =>
    name === incarnation || name === seedPodNameFor(incarnation);

/**
 * Whether a Pod or volume is terminating and only waiting for an unavailable node. Names are never reused, so it cannot
 * interfere with new objects.
 */
export const waitsForNode =
  (pods: readonly ObservedPod[]) =>
  (object: Named & { readonly deleting: boolean }): boolean =>
    object.deleting &&
    pods.some(
      ({ name, deleting, host }) =>
        deleting &&
        host !== undefined &&
        host.is !== 'ready' &&
        (name === object.name || name === seedPodNameFor(object.name)),
    );

/** Steps that remain allowed while a recovery or restore in place replaces the data of a cluster. */
export const ALLOWED_DURING_DATA_REPLACEMENT: readonly Step['do'][] = [
  'Wait',
  'AskHuman',
  'DeleteEarly',
  'Teardown',
  'LetGo',
  'CloseToClients',
  'Adopt',
  'RecordClusterID',
  'DeletePods',
  'BringUp',
  'GiveUpRestore',
];
