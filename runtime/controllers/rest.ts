/** Remembers that one cluster is at rest, so that its next reconciles can end after the observation. */
import { isAtRest, isOnTheWay, project } from '../core/at-rest.ts';
import type { Observed } from '../core/cluster/observed.ts';
import { type Decision, plan } from '../core/plan.ts';

export type Rest = {
  /** Records that a full reconcile had nothing to do and left nothing for later. */
  begin(observed: Observed, decision: Decision): void;
  /** Returns the decision with which the rest began if it holds for this observation too, and otherwise ends the rest. */
  continueWith(observed: Observed): Decision | undefined;
};

export const createRest = (): Rest => {
  let rest: { readonly from: Observed; readonly decision: Decision; isConfirmed?: true } | undefined;
  /** Something falls due before this time, so planning ahead again would only double the work. */
  let dueBefore = Number.NEGATIVE_INFINITY;

  /** The projection is planned only once it is needed, so a cluster that changes at every poll never pays for it. */
  const holdsFor = (current: NonNullable<typeof rest>, observed: Observed): boolean => {
    const to = project(current.from);
    if (!isOnTheWay(observed, current.from, to)) return false;
    if (current.isConfirmed ?? isAtRest(plan(to))) current.isConfirmed = true;
    else dueBefore = to.now;
    return current.isConfirmed === true;
  };

  return {
    begin: (from, decision) => {
      rest = from.now < dueBefore ? undefined : { from, decision };
    },
    continueWith: (observed) => {
      if (rest !== undefined && !holdsFor(rest, observed)) rest = undefined;
      return rest?.decision;
    },
  };
};
