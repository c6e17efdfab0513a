/** Deletes the Secrets that were copied along with an EtcdUser, and that have the original's credentials and address. */
import { LABELS } from '../../../api/names.ts';
import { userSecretName } from '../../../api/users.ts';
import { nameOfUser, type User } from '../../core/users/admission.ts';
import { isCopiedSecret } from '../../core/users/secret.ts';
import { waitingReport } from '../../core/users/status.ts';
import type { ObservedUser } from '../../core/users/user-plan.ts';
import { isRejection, resources } from '../../ports/kube.ts';
import { type UserContext, writeReport } from './apply.ts';
import type { Task } from './backlog.ts';

/** Includes those from before a change of `spec.secret.name`. The current one goes last, so that a crash loses no work. */
const deleteCopies = async ({ kube }: UserContext, user: User, signal: AbortSignal): Promise<void> => {
  const { namespace, name } = nameOfUser(user);
  const { items } = await kube.list(resources.secrets, { namespace, labelSelector: `${LABELS.user}=${name}`, signal });
  const copies = items.filter((secret) => isCopiedSecret(user, secret)).map(({ metadata }) => metadata);
  const isCurrent = (secret: { readonly name: string }): number => Number(secret.name === userSecretName(user));
  for (const { name, uid } of copies.toSorted((a, b) => isCurrent(a) - isCurrent(b)))
    await kube.delete({ resource: resources.secrets, namespace, name }, { uid, signal });
};

/**
 * Replaces the user's next task while it has a copied Secret. The Secret of a user without a cluster, or that its cluster
 * refuses, is not watched, so it is read once, and `checked` then has the user's UID.
 */
export const withoutCopiedSecrets = (
  ctx: UserContext,
  { user, secrets }: ObservedUser,
  checked: Set<string>,
  next: Task | undefined,
  signal: AbortSignal,
): Task | undefined => {
  const { uid, namespace } = user.metadata;
  const task = { owner: nameOfUser(user), kind: 'removal', inputs: uid } as const;
  if ([...secrets.values()].some((view) => view.is === 'there' && isCopiedSecret(user, view.secret))) {
    const run = async (): Promise<boolean> => {
      try {
        await deleteCopies(ctx, user, signal);
        return true;
      } catch (error) {
        if (!isRejection(error)) throw error;
        const message = `the operator cannot delete the Secret, which was copied from another namespace: ${error.message}`;
        const ready = { status: 'False', reason: 'WriteRefused', message } as const;
        await writeReport(ctx, user, waitingReport(user, ready, false), signal);
        return false;
      }
    };
    return { ...task, run };
  }
  if (secrets.size > 0 || checked.has(uid)) return next;
  const run = async (): Promise<boolean> => {
    try {
      const fieldSelector = `metadata.name=${userSecretName(user)}`;
      const { items } = await ctx.kube.list(resources.secrets, { namespace, fieldSelector, signal });
      if (items.some((secret) => isCopiedSecret(user, secret))) await deleteCopies(ctx, user, signal);
    } catch (error) {
      // The controller may have no permissions in a namespace that no cluster allows.
      if (!isRejection(error)) throw error;
    }
    checked.add(uid);
    return next?.run() ?? true;
  };
  return { ...task, kind: 'change', ...next, run };
};
