/** Makes a volume before its member, and hands it to that member. */
import { RETRY_MS } from '../../core/cluster/rule.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { earlyVolume, placeholderPod } from '../../core/pods/placeholder.ts';
import { isFault, resources } from '../../ports/kube.ts';
import { createOnce, DONE, type Outcome, patchVolume, REFUSALS, type Scene } from '../writes.ts';

export const makeVolumeEarly = async (scene: Scene, step: StepOf<'MakeVolumeEarly'>): Promise<Outcome> => {
  const { world, seen, decision } = scene;
  const member = seen.members.find(({ uid }) => uid === step.member.uid);
  if (member === undefined) return DONE;
  const of = {
    namespace: seen.namespace,
    member: member.name,
    memberUID: member.uid,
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
    if (!isFault(error, ...REFUSALS)) throw error;
    // This step only saves time. If the refusal lasts, the claim reports it when the member itself is added.
    return { was: 'early', recheckMs: RETRY_MS, why: error.message };
  }
  return DONE;
};

/** Removes the owner, because the garbage collector must never delete data. Returns false if there is no such early volume. */
export const takeEarlyVolume = async (scene: Scene, name: string): Promise<boolean> => {
  const volume = scene.seen.earlyVolumes?.find((one) => one.name === name);
  return volume !== undefined && (await patchVolume(scene, volume, { ownerReferences: null }));
};
