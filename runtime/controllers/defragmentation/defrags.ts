/**
 * Passes over EtcdDefrags. The passes over the cluster carry out an EtcdDefrag. These here tell why one waits, end one that takes too
 * long, and delete it when its time is over.
 */

import { nextDefrag } from '../../core/defragmentation/run.ts';
import { dueAt, isOver, waitingStatus } from '../../core/defragmentation/waiting.ts';
import { isFault } from '../../ports/kube.ts';
import type { World } from '../context.ts';
import { seenDefrag, seenDefrags } from '../observe/defrags.ts';
import { defragKind, writeDefrag } from './status.ts';

const RETRY_MS = 200;
/** A timer cannot wait for longer than 24 days. */
const LONGEST_WAIT_MS = 86_400_000;

/** One pass. Returns after how many milliseconds the EtcdDefrag needs another one, or undefined. */
export const passOverDefrag = async (
  world: World,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const { caches, clock, kube } = world;
  const stored = caches.defrags.get(namespace, name);
  if (stored === undefined || stored.metadata.deletionTimestamp !== undefined) return undefined;
  const { clusterRef, ttlSecondsAfterFinished } = stored.spec;
  const cluster = { namespace, name: clusterRef.name };
  const defrag = seenDefrag(stored);
  const quorum = caches.quorums.get(namespace, clusterRef.name);
  const { defrags = [], snapshotting } = seenDefrags(world, cluster);
  const first = nextDefrag(defrags);
  const status = waitingStatus({
    now: clock.now(),
    defrag,
    quorum: quorum === undefined ? undefined : { spec: quorum.spec, status: quorum.status ?? {} },
    first: first?.uid === defrag.uid ? undefined : first?.name,
    snapshotting,
  });
  try {
    if (status !== undefined) {
      await writeDefrag(world, namespace, defrag, status, signal);
      return undefined;
    }
    const due = dueAt(defrag.status, ttlSecondsAfterFinished);
    if (due === undefined) return undefined;
    if (due > clock.now()) return Math.min(due - clock.now(), LONGEST_WAIT_MS);
    if (isOver(defrag.status))
      await kube.delete({ resource: defragKind, namespace, name }, { uid: defrag.uid, signal });
    return undefined;
  } catch (error) {
    if (isFault(error, 'NotFound', 'Conflict')) return RETRY_MS;
    throw error;
  }
};
