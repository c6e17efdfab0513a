/** What an invariant is, and what several of them ask. */
import { incarnationName, seedOf } from '../../../api/names.ts';
import type { ObservedPod } from '../cluster/observed.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';

/** Tells why a step would break the invariant. Undefined if it would not. */
export type Broken<S extends Step = Step> = (s: ClusterState, step: S) => string | undefined;

export type Invariant = { readonly name: string; readonly broken: Broken };

/** For an invariant that concerns only a few steps. */
export const forSteps =
  (checks: { readonly [K in Step['do']]?: Broken<Extract<Step, { readonly do: K }>> }): Broken =>
  (s, step) =>
    (checks[step.do] as Broken | undefined)?.(s, step);

export const UNLISTED = 'the member list is not known';

type Named = { readonly name: string };

export const allPods = (s: ClusterState): readonly ObservedPod[] => s.slots.flatMap(({ member }) => member.pods);

export const stillExist = (things: readonly Named[]): string | undefined =>
  things.length === 0 ? undefined : `${things.map(({ name }) => name).join(', ')} still exist`;

/** The Pod that clients could reach, if there was one. */
export const servedBefore = (s: ClusterState): string | undefined => {
  const served = allPods(s).find(({ verifiedContainer }) => verifiedContainer !== undefined);
  return served === undefined ? undefined : `${served.name} has served clients`;
};

/** The incarnation that a recovery or a restore makes, as its record names it. */
export const recordedName = (
  record: { readonly target?: string | undefined; readonly incarnation?: string | undefined } | undefined,
): string => incarnationName(record?.target ?? '', record?.incarnation ?? '');

/** Whether something is the Pod or volume of this incarnation, or the Pod that fills its volume. */
export const isOf =
  (incarnation: string) =>
  ({ name }: Named): boolean =>
    name === incarnation || name === seedOf(incarnation);

/**
 * Whether a Pod or volume is being deleted and only waits for an unavailable node. Names are never used twice, so it cannot
 * disturb what the runtime makes now.
 */
export const waitsForNode =
  (pods: readonly ObservedPod[]) =>
  (thing: Named & { readonly deleting: boolean }): boolean =>
    thing.deleting &&
    pods.some(
      ({ name, deleting, host }) =>
        deleting && host !== undefined && host.is !== 'ready' && (name === thing.name || name === seedOf(thing.name)),
    );

/** Steps that stay possible while a recovery or a restore in place exchanges the data of a cluster. */
export const WHILE_EXCHANGING: readonly Step['do'][] = [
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
