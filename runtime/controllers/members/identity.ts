/** Carries out the steps about identity: which claim owns the cluster, and which Pods run its data and may serve clients. */
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import { ANNOTATIONS, LABELS, ROLE_LEAVING, ROLE_VOTER } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { controlledBy, incarnationRefs } from '../../core/pods/member-pod.ts';
import { isStanding } from '../../core/pods/member-predicates.ts';
import { memberStatus } from '../../core/report/member-report.ts';
import { resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import {
  ASKED_TO_GO,
  changeQuorum,
  claimSlot,
  DONE,
  deleteObject,
  keep,
  type Outcome,
  patchPod,
  patchVolume,
  raiseFloor,
  type Scene,
  writeMember,
  writeQuorum,
} from '../writes.ts';

export const adopt = async (scene: Scene, { clusterUID }: StepOf<'Adopt'>): Promise<Outcome> => {
  const { world, seen, signal } = scene;
  const owner = [controlledBy(seen.cluster, clusterUID)];
  const pods = seen.members
    .flatMap((member) => member.pods)
    .filter((pod) => !pod.deleting && pod.controllerUID !== clusterUID);
  await Promise.all(pods.map((pod) => patchPod(scene, pod, { ownerReferences: owner })));
  for (const slot of scene.decision.situation.slots) {
    const { member, incarnation } = slot;
    if (member.deleting) continue;
    if (member.finalized) await claimSlot(scene, member, member.spec.resourceRefs ?? []);
    else if (incarnation !== undefined && isStanding(slot)) {
      await claimSlot(scene, member, incarnationRefs({ member: member.name, token: incarnation, spec: member.spec }));
    }
  }
  for (const volume of seen.members.flatMap((member) => member.volumes)) {
    if (volume.clusterUID === clusterUID || volume.deleting) continue;
    await patchVolume(scene, volume, { annotations: { [ANNOTATIONS.clusterUID]: clusterUID } });
  }
  if (seen.budget !== undefined && seen.budget.controllerUID !== clusterUID) {
    keep(
      world.caches.budgets,
      await world.kube.mergePatch<PodDisruptionBudget>(
        { resource: resources.poddisruptionbudgets, namespace: seen.namespace, name: seen.cluster },
        { metadata: { uid: seen.budget.uid, ownerReferences: owner } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  }
  await changeQuorum(scene, { clusterUID });
  return DONE;
};

export const forgetRecord = async (scene: Scene): Promise<Outcome> => {
  const { world, seen, signal, decision } = scene;
  if (decision.situation.quorum?.status.returning !== undefined) {
    // A former leader may have given the volumes back already. If this process does not know that yet, another cluster would form.
    const labelSelector = `${LABELS.cluster}=${seen.cluster}`;
    const { namespace } = seen;
    const { items } = await world.kube.list(resources.persistentvolumeclaims, { namespace, labelSelector, signal });
    if (items.length > 0)
      return { was: 'early', recheckMs: 1_000, why: 'the cache lacks volumes that are back already' };
  }
  await writeQuorum(scene, {});
  return DONE;
};

export const configure = async (scene: Scene, step: StepOf<'Configure'>): Promise<Outcome> => {
  await Promise.all(
    step.pods.map((pod) => patchPod(scene, pod, { annotations: { [ANNOTATIONS.config]: pod.config } })),
  );
  return DONE;
};

const openPod = async (scene: Scene, pod: StepOf<'OpenToClients'>['pods'][number]): Promise<void> => {
  const { decision, seen } = scene;
  const clusterUID = decision.situation.quorum?.controllerUID;
  if (pod.volume !== undefined) {
    const volume = seen.members.flatMap(({ volumes }) => volumes).find(({ name }) => name === pod.volume);
    if (volume === undefined) return;
    const floor = volume.revisionFloor ?? 0n;
    // A member that serves without its identity on its volume could later be started on an empty one.
    const noted = await patchVolume(scene, volume, {
      annotations: {
        [ANNOTATIONS.clusterID]: pod.clusterID,
        [ANNOTATIONS.memberID]: pod.memberID,
        [ANNOTATIONS.revisionFloor]: String(pod.revision > floor ? pod.revision : floor),
        ...(clusterUID === undefined ? {} : { [ANNOTATIONS.clusterUID]: clusterUID }),
      },
    });
    if (!noted) return;
  }
  await patchPod(scene, pod, {
    labels: { [LABELS.role]: ROLE_VOTER },
    annotations: { [ANNOTATIONS.verifiedContainer]: pod.container },
  });
};

export const openToClients = async (scene: Scene, step: StepOf<'OpenToClients'>): Promise<Outcome> => {
  await Promise.all(step.pods.map((pod) => openPod(scene, pod)));
  return DONE;
};

export const closeToClients = async (scene: Scene, step: StepOf<'CloseToClients'>): Promise<Outcome> => {
  const metadata = { labels: { [LABELS.role]: null }, annotations: { [ANNOTATIONS.verifiedContainer]: null } };
  await Promise.all(step.pods.map((pod) => patchPod(scene, pod, metadata)));
  await Promise.all(step.pods.map((pod) => raiseFloor(scene, pod.name)));
  return DONE;
};

export const labelOldMember = async (scene: Scene, { pod, leaves }: StepOf<'LabelOldMember'>): Promise<Outcome> => {
  const { world, seen, signal } = scene;
  const role = leaves ? ROLE_LEAVING : ROLE_VOTER;
  // Not by `patchPod`: that would put the Pod among those of this operator.
  await world.kube.mergePatch(
    { resource: resources.pods, namespace: seen.namespace, name: pod },
    { metadata: { labels: { [LABELS.role]: role } } },
    { signal, fieldManager: FIELD_MANAGER },
  );
  return DONE;
};

export const stopWrongData = async (scene: Scene, step: StepOf<'StopWrongData'>): Promise<Outcome> => {
  const { situation } = scene.decision;
  // The status is written first. After a crash between the two writes, it keeps the next pass from starting another Pod on this
  // volume.
  const slot = situation.slots.find(({ member }) => member.uid === step.member.uid);
  const status = slot === undefined ? undefined : memberStatus(situation, slot);
  if (status !== undefined) await writeMember(scene, step.member, status);
  await deleteObject(scene, resources.pods, step.pod);
  return ASKED_TO_GO;
};
