/** Executes the updates to a running cluster that need no member restart. */
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS } from '../../../api/names.ts';
import type { StepOf } from '../../core/cluster/steps.ts';
import { EtcdError } from '../../ports/etcd.ts';
import { isRejection, resources } from '../../ports/kube.ts';
import { FIELD_MANAGER } from '../context.ts';
import { callFirstAccepting, verifiedClients } from '../member-calls.ts';
import { DONE, type Outcome, patchPod, patchVolume, type StepContext, updateCache } from '../writes.ts';

export const writeMetadata = async (stepCtx: StepContext, step: StepOf<'WriteMetadata'>): Promise<Outcome> => {
  await Promise.all([
    ...step.pods.map(({ labels, annotations, ...pod }) => patchPod(stepCtx, pod, { labels, annotations })),
    ...step.volumes.map(({ labels, annotations, ...volume }) => patchVolume(stepCtx, volume, { labels, annotations })),
  ]);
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
    return { was: 'early', recheckMs: DOWNGRADE_RETRY_MS, why: error.message };
  }
};
