/** Makes a volume before its member, and hands it to that member or deletes it. */
import { ANNOTATIONS } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { earlyVolume, placeholderPod, USED } from '../../core/pods/placeholder.ts';
import { KubeFault, resources } from '../../ports/kube.ts';
import { createOnce, DONE, deleteAll, type Outcome, patchVolume, type Scene } from '../writes.ts';

export const makeVolumeEarly = async (scene: Scene, step: StepOf<'MakeVolumeEarly'>): Promise<Outcome> => {
  const { world, seen, decision } = scene;
  const member = world.caches.members.get(seen.namespace, step.member);
  if (member === undefined) return DONE;
  const of = {
    namespace: seen.namespace,
    member: step.member,
    spec: member.spec,
    token: world.drawToken(),
    clusterUID: decision.situation.quorum?.controllerUID,
  };
  const volume = earlyVolume(of);
  if (volume === undefined) return DONE;
  try {
    await createOnce(scene, resources.persistentvolumeclaims, world.caches.volumes, volume);
    await createOnce(scene, resources.pods, world.caches.pods, placeholderPod(of));
  } catch (error) {
    if (!(error instanceof KubeFault)) throw error;
    // This step only saves time. If the fault lasts, the claim reports it when the member itself is added.
    world.failedEarly.set(member, world.clock.now());
    world.log.info({ namespace: seen.namespace, member: step.member, why: error.message }, 'volume not made early');
  }
  return DONE;
};

/** Marks the early volume of this name as used. Returns false if there is none. */
export const takeEarlyVolume = async (scene: Scene, name: string): Promise<boolean> => {
  const volume = scene.seen.early?.volumes.find((one) => one.name === name);
  return volume !== undefined && (await patchVolume(scene, volume, { annotations: { [ANNOTATIONS.madeEarly]: USED } }));
};

export const deleteEarly = async (scene: Scene, step: StepOf<'DeleteEarly'>): Promise<Outcome> => {
  await deleteAll(scene, resources.pods, step.pods);
  await deleteAll(scene, resources.persistentvolumeclaims, step.volumes);
  return DONE;
};
