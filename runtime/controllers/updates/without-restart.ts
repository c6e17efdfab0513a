/** Executes the updates to a running cluster that need no member restart. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, CONTAINER } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { isKubeError, isRejection, KubeError, resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import {
  DONE,
  type Outcome,
  patchPod,
  patchQuorumStatus,
  patchVolume,
  type StepContext,
  updateCache,
} from '../writes.ts';

export const writeMetadata = async (stepCtx: StepContext, step: StepOf<'WriteMetadata'>): Promise<Outcome> => {
  await Promise.all([
    ...step.pods.map(({ labels, annotations, ...pod }) => patchPod(stepCtx, pod, { labels, annotations })),
    ...step.volumes.map(({ labels, annotations, ...volume }) => patchVolume(stepCtx, volume, { labels, annotations })),
  ]);
  return DONE;
};

/** Matches no spec, so that the Pod is resized back if the edit is reverted. */
const RESIZING = 'resizing';

export const resizePod = async (stepCtx: StepContext, step: StepOf<'ResizePod'>): Promise<Outcome> => {
  const { ctx, observed, signal } = stepCtx;
  const { name, uid } = step.pod;
  await patchPod(stepCtx, step.pod, {
    annotations: {
      [ANNOTATIONS.template]: RESIZING,
      [ANNOTATIONS.restart]: RESIZING,
      [ANNOTATIONS.resizeRequestedAt]: new Date(observed.now).toISOString(),
    },
  });
  const { metadata, spec } = ctx.caches.pods.get(observed.namespace, name) ?? {};
  // A merge patch replaces the whole list.
  const containers = spec?.containers.map((container) =>
    container.name === CONTAINER ? { ...container, resources: step.resources } : container,
  );
  if (containers === undefined) return DONE;
  const resized = await ctx.kube
    .mergePatch<Pod>(
      { resource: resources.pods, namespace: observed.namespace, name },
      // Without the version, the API server may first try its stale copy, and charge a ResourceQuota for both attempts.
      { metadata: { uid, resourceVersion: metadata?.resourceVersion }, spec: { containers } },
      { subresource: 'resize', signal, fieldManager: FIELD_MANAGER },
    )
    .catch((error: unknown) => {
      // Kubernetes 1.31 can report a Pod's resources without having this subresource, which is not a stale read.
      throw isKubeError(error, 'NotFound', 'NotServed') ? new KubeError('Forbidden', error.message) : error;
    });
  updateCache(ctx.caches.pods, resized);
  return DONE;
};

export const recordGrowth = async (stepCtx: StepContext, { growth }: StepOf<'RecordGrowth'>): Promise<Outcome> => {
  await patchQuorumStatus(stepCtx, { growth });
  return DONE;
};

export const updatePeer = async (stepCtx: StepContext, step: StepOf<'UpdatePeer'>): Promise<Outcome> =>
  callFirstAccepting(verifiedClients(stepCtx), (client) =>
    client.memberUpdate(step.memberID, [step.peerURL], { signal: stepCtx.signal }),
  );

export const growVolumes = async (
  { ctx, observed, signal }: StepContext,
  { volumes }: StepOf<'GrowVolumes'>,
): Promise<Outcome> => {
  const annotations = { [ANNOTATIONS.resizeRequestedAt]: new Date(observed.now).toISOString() };
  for (const { name, uid, size } of volumes) {
    try {
      updateCache(
        ctx.caches.volumes,
        await ctx.kube.mergePatch<PersistentVolumeClaim>(
          { resource: resources.persistentvolumeclaims, namespace: observed.namespace, name },
          { metadata: { uid, annotations }, spec: { resources: { requests: { storage: size } } } },
          { signal, fieldManager: FIELD_MANAGER },
        ),
      );
    } catch (error) {
      if (!isRejection(error)) throw error;
      return { was: 'refused', cause: { reason: 'VolumeNotGrown', message: error.message } };
    }
  }
  return DONE;
};

/** etcd updates its cluster version shortly after its members change theirs, and rejects a downgrade until then. */
const DOWNGRADE_RETRY_MS = 1_000;

export const downgrade = async (stepCtx: StepContext, { action, target }: StepOf<'Downgrade'>): Promise<Outcome> => {
  const { signal } = stepCtx;
  const [client] = verifiedClients(stepCtx);
  if (client === undefined) return DONE;
  try {
    if (action === 'enable') await client.downgrade('validate', target, { signal });
    await client.downgrade(action, target, { signal });
    return DONE;
  } catch (error) {
    if (!(error instanceof EtcdError)) throw error;
    // A cancellation that timed out has still taken effect, which the next reconcile sees in the members' status.
    return { was: 'requeue', recheckMs: DOWNGRADE_RETRY_MS, why: error.message };
  }
};
