/**
 * Handles the Secrets that were restored along with an EtcdUser. Those from another namespace are deleted, because they
 * have the original's credentials and address, and the others get their owner back.
 */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import { userSecretName } from '../../../api/users.ts';
import { userOwner } from '../../core/certificates/secret-owners.ts';
import { nameOfUser, type User } from '../../core/users/admission.ts';
import { isCopiedSecret, isUnownedSecret } from '../../core/users/secret.ts';
import { waitingReport } from '../../core/users/status.ts';
import type { ObservedUser } from '../../core/users/user-plan.ts';
import { isKubeError, isRejection, resources, type Stored } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { type UserContext, userKind, writeReport } from './apply.ts';
import type { Task } from './backlog.ts';

/** Includes those from before a change of `spec.secret.name`. The current one goes last, so that a crash loses no work. */
const listSecrets = async ({ kube }: UserContext, user: User, signal: AbortSignal): Promise<Stored<Secret>[]> => {
  const { namespace, name } = nameOfUser(user);
  const { items } = await kube.list(resources.secrets, { namespace, labelSelector: `${LABELS.user}=${name}`, signal });
  const isCurrent = ({ metadata }: Stored<Secret>): number => Number(metadata.name === userSecretName(user));
  return items.toSorted((a, b) => isCurrent(a) - isCurrent(b));
};

const deleteCopies = async (ctx: UserContext, user: User, signal: AbortSignal): Promise<void> => {
  const { namespace } = nameOfUser(user);
  for (const secret of await listSecrets(ctx, user, signal)) {
    const { name, uid } = secret.metadata;
    if (isCopiedSecret(user, secret))
      await ctx.kube.delete({ resource: resources.secrets, namespace, name }, { uid, signal });
  }
};

/**
 * Returns whether the user still exists. That is read after the Secrets, because they also lose their owner when it is
 * deleted with orphaning, and a new reference would then get them garbage collected.
 */
const adoptSecrets = async (ctx: UserContext, user: User, signal: AbortSignal): Promise<boolean> => {
  const { namespace, name } = nameOfUser(user);
  const secrets = await listSecrets(ctx, user, signal);
  const { metadata } = (await ctx.kube.get({ resource: userKind, namespace, name }, { signal })) ?? {};
  if (metadata?.uid !== user.metadata.uid || metadata.deletionTimestamp !== undefined) return false;
  for (const secret of secrets.filter((candidate) => isUnownedSecret(user, candidate))) {
    const { name, uid, resourceVersion } = secret.metadata;
    ctx.userSecrets.keep(
      await ctx.kube.mergePatch<Secret>(
        { resource: resources.secrets, namespace, name },
        { metadata: { uid, resourceVersion, ownerReferences: [userOwner(metadata)] } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  }
  return true;
};

/**
 * Replaces the user's next task while it has a copied Secret, and precedes it while a Secret has no owner. The Secret of a
 * user without a cluster, or that its cluster refuses, is not watched, so it is read once, and `checked` then has the
 * user's UID.
 */
export const withRestoredSecrets = (
  ctx: UserContext,
  { user, secrets }: ObservedUser,
  checked: Set<string>,
  next: Task | undefined,
  signal: AbortSignal,
): Task | undefined => {
  const { uid, namespace } = user.metadata;
  const task = { owner: nameOfUser(user), kind: 'removal', inputs: uid } as const;
  const watched = [...secrets.values()].flatMap((view) => (view.is === 'there' ? [view.secret] : []));
  if (watched.some((secret) => isCopiedSecret(user, secret))) {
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
  if (watched.some((secret) => isUnownedSecret(user, secret))) {
    const run = async (): Promise<boolean> => {
      try {
        if (!(await adoptSecrets(ctx, user, signal))) return false;
      } catch (error) {
        // A tenant must not be able to keep a revoked permission by making this fail.
        if (isKubeError(error)) await next?.run();
        throw error;
      }
      return next?.run() ?? true;
    };
    return { ...task, kind: 'change', ...next, run };
  }
  if (secrets.size > 0 || checked.has(uid)) return next;
  const run = async (): Promise<boolean> => {
    try {
      const fieldSelector = `metadata.name=${userSecretName(user)}`;
      const { items } = await ctx.kube.list(resources.secrets, { namespace, fieldSelector, signal });
      if (items.some((secret) => isCopiedSecret(user, secret))) await deleteCopies(ctx, user, signal);
      else if (items.some((secret) => isUnownedSecret(user, secret))) await adoptSecrets(ctx, user, signal);
    } catch (error) {
      // The controller may have no permissions in a namespace that no cluster allows.
      if (!isRejection(error)) throw error;
    }
    checked.add(uid);
    return next?.run() ?? true;
  };
  return { ...task, kind: 'change', ...next, run };
};
