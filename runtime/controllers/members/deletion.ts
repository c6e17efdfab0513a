/** Tears down a cluster or one of its members, and removes the EtcdMembers' finalizers. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { LABELS, MEMBER_FINALIZER } from '../../../api/names.ts';
import type { ObjectName, StepOf } from '../../core/cluster/steps.ts';
import { isKubeError, type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { FIELD_MANAGER, kinds } from '../context.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteAll,
  deleteObject,
  type Outcome,
  retainVolume,
  type StepContext,
  updateCache,
} from '../writes.ts';

const removeFinalizer = async ({ ctx, observed, signal }: StepContext, member: ObjectName): Promise<void> => {
  const ref = { resource: kinds.members, namespace: observed.namespace, name: member.name };
  const stored = await ctx.kube.get<EtcdMember>(ref, { signal });
  if (stored === undefined || stored.metadata.uid !== member.uid) return;
  const finalizers = (stored.metadata.finalizers ?? []).filter((name) => name !== MEMBER_FINALIZER);
  try {
    updateCache(
      ctx.caches.members,
      await ctx.kube.mergePatch<EtcdMember>(
        ref,
        { metadata: { uid: member.uid, resourceVersion: stored.metadata.resourceVersion, finalizers } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    if (!isKubeError(error, 'NotFound')) throw error;
  }
};

export const removeFinalizers = async (stepCtx: StepContext, step: StepOf<'LetGo'>): Promise<Outcome> => {
  for (const member of step.members) await removeFinalizer(stepCtx, member);
  return DONE;
};

/**
 * Removes a member's finalizer once the API server confirms that it has no Pods or volumes left. The cache may be
 * missing a new one, which would leak once the finalizer is removed.
 */
const releaseMember = async (stepCtx: StepContext, member: StepOf<'Teardown'>['release'][number]): Promise<void> => {
  const { ctx, observed, signal } = stepCtx;
  const labelSelector = `${LABELS.cluster}=${observed.cluster},${LABELS.member}=${member.name}`;
  const remaining = await Promise.all([
    ctx.kube.list(resources.pods, { namespace: observed.namespace, labelSelector, signal }),
    ctx.kube.list(resources.persistentvolumeclaims, { namespace: observed.namespace, labelSelector, signal }),
  ]);
  const isLeftOnLostNode = ({ metadata: { uid, deletionTimestamp } }: Stored<KubeObject>): boolean =>
    deletionTimestamp !== undefined && member.behind.includes(uid);
  if (!remaining.every(({ items }) => items.every(isLeftOnLostNode))) return;
  await removeFinalizer(stepCtx, member);
};

export const teardown = async (stepCtx: StepContext, step: StepOf<'Teardown'>): Promise<Outcome> => {
  await deleteAll(stepCtx, resources.pods, step.pods);
  await Promise.all(
    step.volumes.map((volume) =>
      volume.retain === undefined
        ? deleteObject(stepCtx, resources.persistentvolumeclaims, volume)
        : retainVolume(stepCtx, volume, volume.retain),
    ),
  );
  if (step.budget !== undefined) await deleteObject(stepCtx, resources.poddisruptionbudgets, step.budget);
  for (const member of step.release) await releaseMember(stepCtx, member);
  return DELETION_REQUESTED;
};
