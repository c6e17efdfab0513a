/**
 * Executes the identity steps, which determine the EtcdCluster that owns the cluster and the Pods that hold its data
 * and may serve clients.
 */

import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import { ANNOTATIONS, LABELS, ROLE_DIVERTED, ROLE_LEAVING, ROLE_UNVERIFIED, ROLE_VOTER } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { stoppedAnnotation } from '../../core/members/stopped-volumes.ts';
import { advertisedPeerURL } from '../../core/pods/member-config.ts';
import { controlledBy, incarnationRefs } from '../../core/pods/member-pod.ts';
import { allPods, hasPodOrVolume } from '../../core/pods/member-predicates.ts';
import { memberStatus } from '../../core/report/member-report.ts';
import { resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import {
  DELETION_REQUESTED,
  DONE,
  deleteObject,
  type Outcome,
  patchPod,
  patchQuorumStatus,
  patchVolume,
  raiseRevisionFloor,
  reserveSlot,
  type StepContext,
  updateCache,
  writeMemberStatus,
  writeQuorumStatus,
} from '../writes.ts';
import { openedNow } from './divert.ts';

export const adopt = async (stepCtx: StepContext, { clusterUID }: StepOf<'Adopt'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const owner = [controlledBy(observed.cluster, clusterUID)];
  const pods = observed.members
    .flatMap((member) => member.pods)
    .filter((pod) => !pod.deleting && pod.controllerUID !== clusterUID);
  await Promise.all(pods.map((pod) => patchPod(stepCtx, pod, { ownerReferences: owner })));
  for (const slot of stepCtx.decision.clusterState.slots) {
    const { member, incarnation } = slot;
    if (member.deleting) continue;
    if (member.hasFinalizer) await reserveSlot(stepCtx, member, member.spec.resourceRefs ?? []);
    else if (incarnation !== undefined && hasPodOrVolume(slot)) {
      await reserveSlot(
        stepCtx,
        member,
        incarnationRefs({ member: member.name, token: incarnation, spec: member.spec }),
      );
    }
  }
  // Orphaned members that still have Pods have stayed in service. Otherwise the data may have moved on elsewhere.
  const hasStopped = observed.members.every((member) => member.pods.every(({ deleting }) => deleting));
  for (const volume of observed.members.flatMap((member) => member.volumes)) {
    if (volume.clusterUID === clusterUID || volume.deleting) continue;
    const stopped = hasStopped && volume.clusterUID !== undefined ? stoppedAnnotation(observed.now) : {};
    await patchVolume(stepCtx, volume, { annotations: { [ANNOTATIONS.clusterUID]: clusterUID, ...stopped } });
  }
  if (observed.budget !== undefined && observed.budget.controllerUID !== clusterUID) {
    updateCache(
      ctx.caches.budgets,
      await ctx.kube.mergePatch<PodDisruptionBudget>(
        { resource: resources.poddisruptionbudgets, namespace: observed.namespace, name: observed.cluster },
        { metadata: { uid: observed.budget.uid, ownerReferences: owner } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  }
  await patchQuorumStatus(stepCtx, { clusterUID });
  return DONE;
};

export const clearQuorumStatus = async (stepCtx: StepContext): Promise<Outcome> => {
  const { ctx, observed, signal, decision } = stepCtx;
  if (decision.clusterState.quorum?.status.returning !== undefined) {
    // Another controller replica may already have reattached the volumes. Acting on a stale cache would bootstrap a second
    // cluster.
    const labelSelector = `${LABELS.cluster}=${observed.cluster}`;
    const { namespace } = observed;
    const { items } = await ctx.kube.list(resources.persistentvolumeclaims, { namespace, labelSelector, signal });
    if (items.length > 0)
      return { was: 'requeue', recheckMs: 1_000, why: 'the cache does not have the reattached volumes yet' };
  }
  await writeQuorumStatus(stepCtx, {});
  return DONE;
};

export const configure = async (stepCtx: StepContext, step: StepOf<'Configure'>): Promise<Outcome> => {
  await Promise.all(
    step.pods.map((pod) => patchPod(stepCtx, pod, { annotations: { [ANNOTATIONS.config]: pod.config } })),
  );
  return DONE;
};

const openPod = async (stepCtx: StepContext, pod: StepOf<'OpenToClients'>['pods'][number]): Promise<void> => {
  const { decision, observed } = stepCtx;
  const clusterUID = decision.clusterState.quorum?.controllerUID;
  if (pod.volume !== undefined) {
    const volume = observed.members.flatMap(({ volumes }) => volumes).find(({ name }) => name === pod.volume);
    if (volume === undefined) return;
    const floor = volume.revisionFloor ?? 0n;
    const config = allPods(decision.clusterState).find(({ uid }) => uid === pod.uid)?.config;
    // Record the identity on the volume before the member serves clients, or it could later be started on an empty
    // volume.
    const annotated = await patchVolume(stepCtx, volume, {
      annotations: {
        [ANNOTATIONS.clusterID]: pod.clusterID,
        [ANNOTATIONS.memberID]: pod.memberID,
        [ANNOTATIONS.servedUID]: volume.uid,
        [ANNOTATIONS.stoppedAt]: null,
        [ANNOTATIONS.peerTls]: String(advertisedPeerURL(config ?? '')?.startsWith('https:') === true),
        [ANNOTATIONS.revisionFloor]: String(pod.revision > floor ? pod.revision : floor),
        ...(clusterUID === undefined ? {} : { [ANNOTATIONS.clusterUID]: clusterUID }),
      },
    });
    if (!annotated) return;
  }
  await patchPod(stepCtx, pod, {
    labels: { [LABELS.role]: pod.diverted === true ? ROLE_DIVERTED : ROLE_VOTER },
    annotations: { [ANNOTATIONS.verifiedContainer]: pod.container, ...openedNow(stepCtx) },
  });
};

export const openToClients = async (stepCtx: StepContext, step: StepOf<'OpenToClients'>): Promise<Outcome> => {
  await Promise.all(step.pods.map((pod) => openPod(stepCtx, pod)));
  return DONE;
};

export const closeToClients = async (stepCtx: StepContext, step: StepOf<'CloseToClients'>): Promise<Outcome> => {
  const metadata = {
    labels: { [LABELS.role]: ROLE_UNVERIFIED },
    annotations: { [ANNOTATIONS.verifiedContainer]: null },
  };
  await Promise.all(step.pods.map((pod) => patchPod(stepCtx, pod, metadata)));
  await Promise.all(step.pods.map((pod) => raiseRevisionFloor(stepCtx, pod.name)));
  return DONE;
};

export const labelOldMember = async (
  stepCtx: StepContext,
  { pod, uid, leaves }: StepOf<'LabelOldMember'>,
): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const role = leaves ? ROLE_LEAVING : ROLE_VOTER;
  // Do not use `patchPod`, which would add the Pod to the cache of this operator's own Pods.
  const labelled = await ctx.kube.mergePatch(
    { resource: resources.pods, namespace: observed.namespace, name: pod },
    { metadata: { ...omitUndefined({ uid }), labels: { [LABELS.cluster]: observed.cluster, [LABELS.role]: role } } },
    { signal, fieldManager: FIELD_MANAGER },
  );
  ctx.caches.foreignPods.observe(labelled);
  return DONE;
};

export const stopWrongData = async (stepCtx: StepContext, step: StepOf<'StopWrongData'>): Promise<Outcome> => {
  const { clusterState } = stepCtx.decision;
  // Write the status first, so that after a crash between the two writes the next reconcile does not start another Pod
  // on this volume.
  const slot = clusterState.slots.find(({ member }) => member.uid === step.member.uid);
  const status = slot === undefined ? undefined : memberStatus(clusterState, slot);
  if (status !== undefined) await writeMemberStatus(stepCtx, step.member, status);
  await deleteObject(stepCtx, resources.pods, step.pod);
  return DELETION_REQUESTED;
};
