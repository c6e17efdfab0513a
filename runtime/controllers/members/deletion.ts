/** Deletes a cluster or one of its members, and removes the finalizers of EtcdMembers. */
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { LABELS, MEMBER_FINALIZER } from '../../../api/names.ts';
import type { ObjectName, StepOf } from '../../core/cluster/steps.ts';
import { isFault, type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { FIELD_MANAGER, kinds } from '../context.ts';
import { ASKED_TO_GO, DONE, deleteAll, deleteObject, keep, type Outcome, retain, type Scene } from '../writes.ts';

const dropFinalizer = async ({ world, seen, signal }: Scene, member: ObjectName): Promise<void> => {
  const ref = { resource: kinds.members, namespace: seen.namespace, name: member.name };
  const stored = await world.kube.get<EtcdMember>(ref, { signal });
  if (stored === undefined || stored.metadata.uid !== member.uid) return;
  const finalizers = (stored.metadata.finalizers ?? []).filter((name) => name !== MEMBER_FINALIZER);
  try {
    keep(
      world.caches.members,
      await world.kube.mergePatch<EtcdMember>(
        ref,
        { metadata: { uid: member.uid, resourceVersion: stored.metadata.resourceVersion, finalizers } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    if (!isFault(error, 'NotFound')) throw error;
  }
};

export const letGo = async (scene: Scene, step: StepOf<'LetGo'>): Promise<Outcome> => {
  for (const member of step.members) await dropFinalizer(scene, member);
  return DONE;
};

/**
 * Asks the API server once more for Pods and volumes of the member, since the caches may lack a new one. After the finalizer
 * is gone, the runtime would never delete it.
 */
const releaseMember = async (scene: Scene, member: StepOf<'Teardown'>['release'][number]): Promise<void> => {
  const { world, seen, signal } = scene;
  const labelSelector = `${LABELS.cluster}=${seen.cluster},${LABELS.member}=${member.name}`;
  const left = await Promise.all([
    world.kube.list(resources.pods, { namespace: seen.namespace, labelSelector, signal }),
    world.kube.list(resources.persistentvolumeclaims, { namespace: seen.namespace, labelSelector, signal }),
  ]);
  const isLeftOnLostNode = ({ metadata: { uid, deletionTimestamp } }: Stored<KubeObject>): boolean =>
    deletionTimestamp !== undefined && member.behind.includes(uid);
  if (!left.every(({ items }) => items.every(isLeftOnLostNode))) return;
  await dropFinalizer(scene, member);
};

export const teardown = async (scene: Scene, step: StepOf<'Teardown'>): Promise<Outcome> => {
  await deleteAll(scene, resources.pods, step.pods);
  await Promise.all(
    step.volumes.map((volume) =>
      volume.retain === undefined
        ? deleteObject(scene, resources.persistentvolumeclaims, volume)
        : retain(scene, volume, volume.retain),
    ),
  );
  if (step.budget !== undefined) await deleteObject(scene, resources.poddisruptionbudgets, step.budget);
  for (const member of step.release) await releaseMember(scene, member);
  return ASKED_TO_GO;
};
