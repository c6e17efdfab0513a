/** Looks up the meaning of a reason and its remedy for the affected object. */

import { REASONS, type Reason } from '../../api/reasons.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { type ActionBuilder, editField, fix, inspect, type Kubectl, type Suggestion } from './actions.ts';
import { REMEDIES, type RemedyDefinition } from './remedies.ts';
import type { Situation } from './situation.ts';

export type Remedy = { readonly actions: readonly Suggestion[]; readonly page?: string };

/** Reasons that Crossplane sets on an EtcdCluster. They are described here because only the plugin uses them. */
const CROSSPLANE_REASONS: Readonly<Record<string, { readonly description: string; readonly suggest: ActionBuilder }>> =
  {
    ReconcilePaused: {
      description:
        'Crossplane reconciliation is paused for this EtcdCluster, so edits have no effect. The members keep running.',
      suggest: ({ cluster }, kubectl) => [
        fix(
          'resumeCrossplane',
          'resume reconciliation',
          kubectl(`annotate etcdcluster ${cluster} crossplane.io/paused-`),
        ),
      ],
    },
    ReconcileError: {
      description:
        'Crossplane cannot reconcile the EtcdCluster, so edits have no effect. Existing members keep running.',
      suggest: (subject, kubectl) =>
        subject.details?.rejectedByFunction === true
          ? editField('correctField', 'what the message names')(subject, kubectl)
          : [
              inspect(
                'check that the composition function is healthy',
                kubectl('get functions.pkg.crossplane.io', null),
              ),
              inspect(
                'check the Crossplane logs',
                kubectl('logs deployment/crossplane --tail=50', 'crossplane-system'),
              ),
            ],
    },
  };

const isReason = (reason: string): reason is Reason => Object.hasOwn(REASONS, reason);

const findCrossplaneReason = (reason: string) =>
  Object.hasOwn(CROSSPLANE_REASONS, reason) ? CROSSPLANE_REASONS[reason] : undefined;

/** The description of a reason from api/reasons.ts. Undefined for reasons that other components set. */
export const describeReason = (reason: string, member: string | undefined): string | undefined =>
  isReason(reason)
    ? REASONS[reason].replaceAll(/\bNAME\b/g, member ?? 'NAME')
    : findCrossplaneReason(reason)?.description;

/**
 * Drops anything that is not a valid object name. Status fields are untrusted text, and these names end up in commands
 * that the user pastes into a shell.
 */
export const safeName = (name: string | undefined): string | undefined =>
  name !== undefined && /^[a-z0-9.-]+$/.test(name) ? name : undefined;

export const remedyFor = (reason: string, subject: Situation, kubectl: Kubectl): Remedy => {
  // A Pod that is waiting for its volume's node is unscheduled, so only the details name that node.
  const { member, pod, node = subject.details?.node } = subject;
  const safe = { ...subject, member: safeName(member), pod: safeName(pod), node: safeName(node) };
  const remedies: Readonly<Partial<Record<Reason, RemedyDefinition>>> = REMEDIES;
  const remedy: RemedyDefinition | undefined = isReason(reason) ? remedies[reason] : findCrossplaneReason(reason);
  return { actions: remedy?.suggest(safe, kubectl) ?? [], ...omitUndefined({ page: remedy?.page }) };
};
