/**
 * Reconciles EtcdDefrags. The defragmentation itself runs in the cluster's reconciler. This one reports why an
 * EtcdDefrag is waiting, fails it on timeout, and deletes it when its TTL expires.
 */

import { nextDefrag } from '../../core/defragmentation/run.ts';
import { dueAt, isFinished, waitingStatus } from '../../core/defragmentation/waiting.ts';
import { isKubeError } from '../../ports/kube.ts';
import type { ControllerContext } from '../context.ts';
import { originalOf, recordOrigin } from '../origin.ts';
import { observedDefrag, observedDefrags } from './observe.ts';
import { defragKind, writeDefrag } from './status.ts';

const RETRY_MS = 200;
/** Caps the requeue delay, because timers overflow after 24 days. */
const MAX_WAIT_MS = 86_400_000;

/** Returns the requeue delay in milliseconds, or undefined if no requeue is needed. */
export const reconcileDefrag = async (
  ctx: ControllerContext,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { caches, clock, kube } = ctx;
  const cached = caches.defrags.get(namespace, name);
  if (cached === undefined || cached.metadata.deletionTimestamp !== undefined) return undefined;
  const stored = await recordOrigin(ctx, defragKind, caches.defrags, cached, signal);
  if (stored === undefined) return RETRY_MS;
  const { clusterRef, ttlSecondsAfterFinished } = stored.spec;
  const cluster = { namespace, name: clusterRef.name };
  const defrag = observedDefrag(stored);
  const quorum = caches.quorums.get(namespace, clusterRef.name);
  const { defrags = [], ...transfers } = observedDefrags(ctx, cluster);
  const first = nextDefrag(defrags);
  const status = waitingStatus({
    now: clock.now(),
    defrag,
    original: originalOf(stored),
    quorum: quorum === undefined ? undefined : { spec: quorum.spec, status: quorum.status ?? {} },
    first: first?.uid === defrag.uid ? undefined : first?.name,
    ...transfers,
  });
  try {
    if (status !== undefined) {
      await writeDefrag(ctx, namespace, defrag, status, signal);
      return undefined;
    }
    const due = dueAt(defrag.status, ttlSecondsAfterFinished);
    if (due === undefined) return undefined;
    if (due > clock.now()) return Math.min(due - clock.now(), MAX_WAIT_MS);
    if (isFinished(defrag.status))
      await kube.delete({ resource: defragKind, namespace, name }, { uid: defrag.uid, signal });
    return undefined;
  } catch (error) {
    if (isKubeError(error, 'NotFound', 'Conflict')) return RETRY_MS;
    throw error;
  }
};
