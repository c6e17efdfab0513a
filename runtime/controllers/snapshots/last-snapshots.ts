/** Passes over EtcdClusters: each sees to it that a cluster is not deleted with its data before a last snapshot is stored. */
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { ANNOTATIONS, API_VERSION, clusterLabels, LAST_SNAPSHOT_FINALIZER } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import {
  type LastSnapshotObserved,
  type LastSnapshotStep,
  lastSnapshotName,
  losesData,
  planLastSnapshot,
} from '../../core/snapshots/last-snapshot.ts';
import type { SeenCluster } from '../../core/snapshots/snapshot-plan.ts';
import { isFault, resources, type Stored } from '../../ports/kube.ts';
import { type Cache, clusterKey, FIELD_MANAGER, type World } from '../context.ts';
import { isTerminating } from '../observe/claim.ts';
import { LOOK_AGAIN_MS, recorded, type SnapshotWorld, snapshotKind } from './snapshot-jobs.ts';
import { seenCluster } from './snapshots.ts';

export type LastSnapshotWorld = SnapshotWorld & {
  readonly caches: { readonly claims: Pick<Cache<EtcdCluster>, 'get' | 'observe'> };
};

/** Keeps only what a pass reads. The spec and status of all EtcdClusters would take much memory. */
export const trimClaim = (claim: Stored<EtcdCluster>): void => {
  const { name, namespace, uid, resourceVersion, deletionTimestamp, finalizers, annotations } = claim.metadata;
  const skip = annotations?.[ANNOTATIONS.skipLastSnapshot];
  Object.assign(claim, {
    metadata: {
      ...{ name, namespace, uid, resourceVersion, deletionTimestamp, finalizers },
      annotations: skip === undefined ? undefined : { [ANNOTATIONS.skipLastSnapshot]: skip },
    },
    spec: undefined,
    status: undefined,
  });
};

const deletionOf = (
  { metadata }: Stored<EtcdCluster>,
  members: readonly Stored<EtcdMember>[],
): LastSnapshotObserved['deletion'] => {
  if (metadata.deletionTimestamp === undefined) return undefined;
  // Kubernetes notes the kind of a deletion in these finalizers. It removes `orphan` once no object belongs to the EtcdCluster any more.
  const isFree = ({ metadata: { ownerReferences = [] } }: Stored<EtcdMember>): boolean =>
    !ownerReferences.some(({ controller }) => controller === true);
  if (metadata.finalizers?.includes('orphan') === true || members.some(isFree)) return 'orphan';
  return metadata.finalizers?.includes('foregroundDeletion') === true ? 'foreground' : 'background';
};

const stateOf = (cluster: SeenCluster | undefined): LastSnapshotObserved['members'] => {
  if (cluster === undefined) return 'formed';
  if (cluster.paused) return 'paused';
  return cluster.clusterID === undefined ? 'unformed' : 'formed';
};

const observeClaim = async (
  world: LastSnapshotWorld,
  claim: Stored<EtcdCluster>,
  signal: AbortSignal,
): Promise<LastSnapshotObserved> => {
  const { caches } = world;
  const { name, namespace = '', uid, finalizers = [], annotations = {} } = claim.metadata;
  const key = clusterKey({ namespace, name });
  const members = caches.members.byIndex(key);
  const cluster = seenCluster(world, namespace, name);
  const schedule = caches.schedules
    .byIndex(key)
    .find(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.controller === true && owner.uid === uid));
  const snapshot = caches.snapshots.get(namespace, lastSnapshotName(name, uid));
  const held = finalizers.includes(LAST_SNAPSHOT_FINALIZER);
  const deletion = deletionOf(claim, members);
  return {
    now: world.clock.now(),
    cluster: name,
    uid,
    held,
    deletion,
    declined: annotations[ANNOTATIONS.skipLastSnapshot] !== undefined,
    namespaceTerminating: held && deletion !== undefined && (await isTerminating(world, namespace, signal)),
    destination: schedule?.spec.destination,
    losesData: members.length === 0 ? undefined : members.some(({ spec }) => losesData(spec.storage)),
    members: stateOf(cluster),
    snapshot:
      snapshot === undefined
        ? undefined
        : { createdAt: Date.parse(snapshot.metadata.creationTimestamp ?? ''), status: snapshot.status ?? {} },
  };
};

const setFinalizers = async (
  { kube, caches }: LastSnapshotWorld,
  { metadata }: Stored<EtcdCluster>,
  finalizers: readonly string[],
  signal: AbortSignal,
): Promise<void> => {
  const { name, namespace = '', uid, resourceVersion } = metadata;
  caches.claims.observe(
    await kube.mergePatch(
      { resource: resources.etcdclusters, namespace, name },
      { metadata: { uid, resourceVersion, finalizers: [...finalizers] } },
      { signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

/** Makes an EtcdSnapshot that only a person deletes. */
export const makeLastingSnapshot = async (
  { kube, caches }: Pick<World, 'kube'> & { readonly caches: Pick<World['caches'], 'snapshots'> },
  { namespace, name }: { readonly namespace?: string | undefined; readonly name: string },
  step: Omit<Extract<LastSnapshotStep, { do: 'Begin' }>, 'do'>,
  signal: AbortSignal,
): Promise<void> => {
  const snapshot: EtcdSnapshot = {
    apiVersion: API_VERSION,
    kind: 'EtcdSnapshot',
    // Without an owner, so that it outlives the cluster. Without the label of the schedule, whose retention would delete it.
    metadata: {
      name: step.name,
      ...present({ namespace }),
      labels: { ...clusterLabels(name), 'app.kubernetes.io/name': 'etcd-snapshot' },
    },
    spec: { clusterRef: { name }, destination: step.destination },
  };
  try {
    caches.snapshots.observe(await kube.create(snapshotKind, snapshot, { signal, fieldManager: FIELD_MANAGER }));
  } catch (error) {
    // An earlier pass has made it, and the cache does not have it yet.
    if (!isFault(error, 'AlreadyExists')) throw error;
  }
};

/** One pass. Returns after how many milliseconds the EtcdCluster needs another one, or undefined. */
export const passOverClaim = async (
  world: LastSnapshotWorld,
  namespace: string,
  name: string,
  signal: AbortSignal,
): Promise<number | undefined> => {
  const claim = world.caches.claims.get(namespace, name);
  if (claim === undefined) return undefined;
  const { step, event } = planLastSnapshot(await observeClaim(world, claim, signal));
  const { uid, finalizers = [] } = claim.metadata;
  const tell = (): void => {
    if (event === undefined) return;
    world.announce({ kind: 'EtcdCluster', name, namespace, uid }, { ...event, action: 'Delete', essential: true });
  };
  switch (step.do) {
    case 'Nothing':
      return undefined;
    case 'Wait':
      tell();
      return step.recheckMs;
    case 'Begin':
      await makeLastingSnapshot(world, claim.metadata, step, signal);
      tell();
      return LOOK_AGAIN_MS;
    case 'Hold':
    case 'Release': {
      const others = finalizers.filter((one) => one !== LAST_SNAPSHOT_FINALIZER);
      const next = step.do === 'Hold' ? [...others, LAST_SNAPSHOT_FINALIZER] : others;
      if (!(await recorded(setFinalizers(world, claim, next, signal)))) return LOOK_AGAIN_MS;
      tell();
      return undefined;
    }
  }
};
