/** Asks the API server whether the successors of a step could start. It changes nothing, so `kubectl etcd plan` uses it too. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { RETRY_MS, wait } from '../core/cluster/rule.ts';
import type { Decision } from '../core/plan.ts';
import { fitsAfterRelease, isQuotaExceeded } from '../core/pods/resource-quota.ts';
import { placementConflict } from '../core/pods/scheduling.ts';
import { type Refusal, type Successors, stepAfterRefusal, successorsOf } from '../core/successors.ts';
import { isFault, isRejection, type Kube, type KubeObject, type Resource, resources } from '../ports/kube.ts';
import { nodesOfVolume } from './observe/nodes.ts';
import type { World } from './world.ts';

type Check = (kube: Kube, successors: Successors, signal: AbortSignal) => Promise<Refusal | undefined>;

/** Submits each object in a dry run, which passes validation, LimitRanges, Pod Security, admission policies, webhooks and quotas. */
export const checkAdmission: Check = async (kube, { namespace, pods, volumes, replaced }, signal) => {
  const getAll = async <T extends KubeObject>(resource: Resource<T>, names: readonly string[]): Promise<T[]> => {
    const found = await Promise.all(names.map((name) => kube.get({ resource, namespace, name }, { signal })));
    return found.filter((object) => object !== undefined);
  };
  const fitsLater = async (message: string): Promise<boolean> =>
    isQuotaExceeded(message) &&
    fitsAfterRelease(message, {
      pods: await getAll<Pod>(resources.pods, replaced.pods),
      volumes: await getAll<PersistentVolumeClaim>(resources.persistentvolumeclaims, replaced.volumes),
    });
  const objects = [
    ...volumes.map((volume): [Resource, KubeObject] => [resources.persistentvolumeclaims, volume]),
    ...pods.map((pod): [Resource, KubeObject] => [resources.pods, pod]),
  ];
  for (const [resource, object] of objects) {
    try {
      await kube.dryRunCreate(resource, object, { signal });
    } catch (error) {
      // A restarted member keeps the name of its Pod. The API server notices that only after admission has passed.
      if (isFault(error, 'AlreadyExists')) continue;
      // A missing permission says nothing about the object: the user of the plugin may lack one that the operator has.
      if (!isRejection(error) || error.message.includes('cannot create resource')) throw error;
      if (!(await fitsLater(error.message))) return { reason: 'PodRefused', message: error.message };
    }
  }
  return undefined;
};

/** Compares the constraints of each Pod with the nodes of the bound volumes that it mounts. */
export const checkPlacement: Check = async (kube, { namespace, pods }, signal) => {
  for (const { spec } of pods) {
    for (const { persistentVolumeClaim } of spec?.volumes ?? []) {
      if (spec === undefined || persistentVolumeClaim === undefined) continue;
      const { claimName: name } = persistentVolumeClaim;
      const volume = await kube.get({ resource: resources.persistentvolumeclaims, namespace, name }, { signal });
      const bound = volume?.spec?.volumeName ?? '';
      const found = bound === '' ? undefined : await nodesOfVolume(kube, bound, signal);
      const conflict = found?.known && found.value !== undefined ? placementConflict(spec, found.value) : undefined;
      if (conflict !== undefined) return { reason: 'Unschedulable', message: `volume ${name} ${conflict}` };
    }
  }
  return undefined;
};

/** Returns the decision itself, or another step if the members that it stops could not be started again. */
export const preflight = async (
  { kube, installation }: World,
  decision: Decision,
  signal: AbortSignal,
): Promise<Decision> => {
  const { situation, step } = decision;
  const successors = successorsOf(situation, step, installation);
  if (successors === undefined) return decision;
  try {
    const refusal =
      (await checkAdmission(kube, successors, signal)) ?? (await checkPlacement(kube, successors, signal));
    return refusal === undefined
      ? decision
      : { ...decision, step: stepAfterRefusal(situation, step, successors, refusal) };
  } catch (error) {
    if (!isFault(error) || signal.aborted) throw error;
    // An exception would skip the status update, and the cluster would stall without a visible cause.
    const message = `no member is stopped until the new Pod of ${successors.member} can be checked: ${error.message}`;
    return { ...decision, step: wait('WriteRefused', message, RETRY_MS) };
  }
};
