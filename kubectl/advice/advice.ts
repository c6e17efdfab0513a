/** Finds the meaning and the remedy of a reason, for the object that has it. */
import { present } from '../../api/present.ts';
import { REASONS, type Reason } from '../../api/reasons.ts';
import type { Action, Kubectl, Offer, Subject } from './actions.ts';
import { REMEDIES, type RemedyDefinition } from './remedies.ts';

export type Remedy = { readonly actions: readonly Action[]; readonly page?: string };

/** Reasons of Crossplane, which only a claim has. The rest of the project does not use them, so their texts are here. */
const CROSSPLANE: Readonly<Record<string, { readonly means: string; readonly offer: Offer }>> = {
  ReconcilePaused: {
    means: 'A person has paused Crossplane for this claim, so edits of it have no effect. The members keep running.',
    offer: ({ cluster }, kubectl) => [
      { purpose: 'let it go on', command: kubectl(`annotate etcdcluster ${cluster} crossplane.io/paused-`) },
    ],
  },
  ReconcileError: {
    means: 'Crossplane cannot carry out the claim, so edits of it have no effect. The members keep running.',
    offer: (_, kubectl) => [
      { purpose: 'see whether the function is healthy', command: kubectl('get functions.pkg.crossplane.io', null) },
      {
        purpose: 'read what Crossplane says',
        command: kubectl('logs deployment/crossplane --tail=50', 'crossplane-system'),
      },
    ],
  },
};

const isReason = (reason: string): reason is Reason => Object.hasOwn(REASONS, reason);

const ofCrossplane = (reason: string) => (Object.hasOwn(CROSSPLANE, reason) ? CROSSPLANE[reason] : undefined);

/** What a reason means and asks for, in the words that the whole project uses. Undefined for reasons of other programs. */
export const meaningOf = (reason: string, member: string | undefined): string | undefined =>
  isReason(reason) ? REASONS[reason].replaceAll(/\bNAME\b/g, member ?? 'NAME') : ofCrossplane(reason)?.means;

/**
 * Names of objects have only these characters. A status is free text: what stands there could end in a command that a person
 * copies into a shell.
 */
const ifName = (name: string | undefined): string | undefined =>
  name !== undefined && /^[a-z0-9.-]+$/.test(name) ? name : undefined;

export const remedyFor = (reason: string, subject: Subject, kubectl: Kubectl): Remedy => {
  // A Pod that waits for the node of its volume is not on a node, so only the details name that node.
  const { member, pod, node = subject.details?.node } = subject;
  const safe = { ...subject, member: ifName(member), pod: ifName(pod), node: ifName(node) };
  const remedies: Readonly<Partial<Record<Reason, RemedyDefinition>>> = REMEDIES;
  const remedy: RemedyDefinition | undefined = isReason(reason) ? remedies[reason] : ofCrossplane(reason);
  return { actions: remedy?.offer(safe, kubectl) ?? [], ...present({ page: remedy?.page }) };
};
