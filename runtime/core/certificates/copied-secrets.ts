/**
 * A backup tool can restore a namespace under another name, with Secrets that give access to the original cluster. The
 * controller deletes those that it created or had issued, and they are then created anew like any missing Secret.
 */
import type { Observed } from '../cluster/observed.ts';
import type { Rule } from '../cluster/rule.ts';
import { isVerifiedStart } from '../pods/member-predicates.ts';

/**
 * The namespace that a cluster's Secrets were copied from, given the namespaces that they and its volumes record. A
 * cluster with data of its own is no copy, whatever its Secrets record, because that data needs their password.
 */
export const originOfSecrets = (
  own: string,
  secrets: readonly string[],
  volumes: readonly string[],
): string | undefined => (volumes.includes(own) ? undefined : secrets.find((namespace) => namespace !== own));

/** Whether a member has been verified in this namespace, and so runs with the Secrets as they are. */
export const hasVerifiedMember = ({ members }: Observed): boolean =>
  members.some(({ pods }) => pods.some(isVerifiedStart));

export const deleteCopiedSecrets: Rule = {
  whileSuspended: 'act',
  evaluate: ({ observed }) =>
    observed.secretsCopiedFrom === undefined || hasVerifiedMember(observed)
      ? undefined
      : { do: 'DeleteCopiedSecrets', from: observed.secretsCopiedFrom },
};
