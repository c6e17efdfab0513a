/**
 * The writes that steps consist of. Each is safe to repeat, and guarded by a UID or a resource version. `act.ts` and the files
 * that it calls decide which step makes which writes.
 */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember, EtcdMemberResourceRef, EtcdMemberStatus } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, API_VERSION, LABELS, MEMBER_FINALIZER } from '../../api/names.ts';
import { memberNote, untilLabel } from '../../api/retained-notes.ts';
import type { Observed } from '../core/cluster/observed.ts';
import { classify, type Situation } from '../core/cluster/situation.ts';
import type { ObjectName, Retention } from '../core/cluster/steps.ts';
import type { Decision } from '../core/plan.ts';
import { withPastChange } from '../core/report/past-changes.ts';
import type { Cause } from '../core/report/picture.ts';
import { quorumStatus } from '../core/report/report.ts';
import { isFault, KubeFault, type KubeObject, type Resource, resources, type Stored } from '../ports/kube.ts';
import { type Cache, FIELD_MANAGER, kinds, type World } from './context.ts';
import { mergeTo } from './status-patch.ts';

export const DONE: Outcome = { was: 'done' };
/**
 * For steps that delete objects. The watch reports the deletion and starts the next pass. A pass at once would only repeat the
 * step.
 */
export const ASKED_TO_GO: Outcome = { was: 'done', recheckMs: 200 };
const DELETED_REMEMBERED = 2_000;

export type Outcome =
  /** The step is done. The next pass follows at once, or after `recheckMs`. */
  | { readonly was: 'done'; readonly recheckMs?: number }
  /** It was too early for the step. The runtime tries again after `recheckMs`. */
  | { readonly was: 'early'; readonly recheckMs: number; readonly why: string }
  /** The API server or etcd refused the step. The pass reports that and waits longer before the next try. */
  | { readonly was: 'refused'; readonly fault: Cause };

export type Scene = {
  readonly world: World;
  readonly decision: Decision;
  readonly seen: Observed;
  readonly signal: AbortSignal;
};

/** Stores the answer to a write in the cache, so that the next pass sees what this one did. */
export const keep = <T extends KubeObject>(cache: Cache<T>, object: Stored<T>): void => cache.observe(object);

export const patchPod = async (
  { world, seen, signal }: Scene,
  pod: ObjectName,
  metadata: Record<string, unknown>,
): Promise<void> => {
  try {
    keep(
      world.caches.pods,
      await world.kube.mergePatch<Pod>(
        { resource: resources.pods, namespace: seen.namespace, name: pod.name },
        { metadata: { uid: pod.uid, ...metadata } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    // The Pod is gone, and the next pass sees that.
    if (!isFault(error, 'NotFound')) throw error;
  }
};

/** Returns false if the volume does not exist, and throws if the write failed for another reason. */
export const patchVolume = async (
  { world, seen, signal }: Scene,
  { name, uid }: ObjectName,
  metadata: Record<string, unknown>,
): Promise<boolean> => {
  try {
    keep(
      world.caches.volumes,
      await world.kube.mergePatch<PersistentVolumeClaim>(
        { resource: resources.persistentvolumeclaims, namespace: seen.namespace, name },
        { metadata: { uid, ...metadata } },
        { signal, fieldManager: FIELD_MANAGER },
      ),
    );
    return true;
  } catch (error) {
    if (!isFault(error, 'NotFound')) throw error;
    return false;
  }
};

/** Writes on the volume how far its member has come: it must never start with a lower revision. The value can only rise. */
export const raiseFloor = async (scene: Scene, volume: string): Promise<void> => {
  const highest = scene.world.revisions.get(volume);
  const present = scene.seen.members.flatMap(({ volumes }) => volumes).find(({ name }) => name === volume);
  if (highest === undefined || present === undefined || highest <= (present.revisionFloor ?? -1n)) return;
  if (present.memberID === undefined) return;
  await patchVolume(scene, present, { annotations: { [ANNOTATIONS.revisionFloor]: String(highest) } });
};

export const deleteObject = async (
  { world, seen, signal }: Scene,
  resource: Resource,
  { name, uid }: ObjectName,
): Promise<void> => {
  const done = await world.kube.delete({ resource, namespace: seen.namespace, name }, { uid, signal });
  if (done === 'conflict') return;
  world.deleted.add(uid);
  // A Set keeps the order of insertion. The watches reported the oldest deletions long ago, so those can be forgotten.
  for (const old of world.deleted) {
    if (world.deleted.size <= DELETED_REMEMBERED) break;
    world.deleted.delete(old);
  }
};

export const deleteAll = async (scene: Scene, resource: Resource, objects: readonly ObjectName[]): Promise<void> => {
  await Promise.all(objects.map((object) => deleteObject(scene, resource, object)));
};

/**
 * Replaces the whole status of the quorum. The API server refuses the write if the object has changed since this pass read it.
 * So two processes can never both record an attempt or an operation.
 */
export const writeQuorum = async (
  { world, seen, signal }: Pick<Scene, 'world' | 'seen' | 'signal'>,
  status: EtcdQuorumStatus,
): Promise<void> => {
  const stored = world.caches.quorums.get(seen.namespace, seen.cluster);
  if (stored === undefined) throw new KubeFault('NotFound', `EtcdQuorum ${seen.namespace}/${seen.cluster} is gone`);
  keep(
    world.caches.quorums,
    await world.kube.mergePatch<EtcdQuorum>(
      { resource: kinds.quorums, namespace: seen.namespace, name: seen.cluster },
      {
        // The version that the plan has seen. The cache may have a newer one by now, which the plan did not see.
        metadata: {
          uid: stored.metadata.uid,
          resourceVersion: seen.quorum?.resourceVersion ?? stored.metadata.resourceVersion,
        },
        status: mergeTo(stored.status ?? {}, status),
      },
      { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

export const writeMember = async (
  { world, seen, signal }: Pick<Scene, 'world' | 'seen' | 'signal'>,
  member: ObjectName,
  status: EtcdMemberStatus,
): Promise<void> => {
  const stored = world.caches.members.get(seen.namespace, member.name);
  if (stored === undefined || stored.metadata.uid !== member.uid) return;
  try {
    keep(
      world.caches.members,
      await world.kube.mergePatch<EtcdMember>(
        { resource: kinds.members, namespace: seen.namespace, name: member.name },
        {
          // The API server ignores the UID in a write to the status of a custom resource. Crossplane may have created a new
          // member with the same name. Without the resource version it would get the status of the deleted one.
          metadata: { uid: member.uid, resourceVersion: stored.metadata.resourceVersion },
          status: mergeTo(stored.status ?? {}, status),
        },
        { subresource: 'status', signal, fieldManager: FIELD_MANAGER },
      ),
    );
  } catch (error) {
    if (!isFault(error, 'NotFound')) throw error;
  }
};

/** The fields to write; undefined removes a field. */
type QuorumChange = { readonly [Field in keyof EtcdQuorumStatus]?: EtcdQuorumStatus[Field] | undefined };

/** Adds the report of the pass to a change of the status. A separate write of the report would cost the claim more tokens. */
const reportedStatus = (decision: Decision, situation: Situation, change: QuorumChange): EtcdQuorumStatus => {
  const { quorum } = situation;
  const written = (status: QuorumChange): EtcdQuorumStatus =>
    Object.fromEntries(Object.entries(status).filter(([, value]) => value !== undefined));
  if (quorum === undefined) return written(change);
  const changed = { ...quorum, status: written({ ...quorum.status, ...change }) };
  // After a recovery or a restore, other members belong to the slots. The report would call them foreign or lost if it compared them
  // with the former record.
  const isSwitched =
    situation.clusterID !== undefined &&
    (changed.status.clusterID !== situation.clusterID ||
      (quorum.status.operation?.kind === 'RestoreInPlace' && changed.status.operation === undefined));
  const after = isSwitched ? classify({ ...situation.seen, quorum: changed }) : { ...situation, quorum: changed };
  const said = quorumStatus({ ...decision, situation: after });
  return written({ ...(said?.status ?? changed.status), ...change });
};

/** Writes a change of the status. `situation` differs from the one that the plan saw if the step itself has changed it. */
export const changeQuorum = (
  scene: Scene,
  change: QuorumChange,
  situation: Situation = scene.decision.situation,
): Promise<void> => {
  const { world, decision } = scene;
  return writeQuorum(scene, withPastChange(decision, reportedStatus(decision, situation, change), world.traceID));
};

/**
 * Writes into the EtcdMember, in one request: its finalizer, the names of its Pod and volume, and the claim's UID. This must come
 * before Pod and volume exist: the finalizer is what gets them deleted.
 */
export const claimSlot = async (
  scene: Scene,
  member: ObjectName,
  refs: readonly EtcdMemberResourceRef[],
): Promise<void> => {
  const { world, seen, signal, decision } = scene;
  const clusterUID =
    decision.situation.quorum?.controllerUID ?? seen.members.find(({ name }) => name === member.name)?.firstClaim;
  keep(
    world.caches.members,
    await world.kube.apply<EtcdMember>(
      kinds.members,
      {
        apiVersion: API_VERSION,
        kind: 'EtcdMember',
        metadata: {
          name: member.name,
          namespace: seen.namespace,
          uid: member.uid,
          finalizers: [MEMBER_FINALIZER],
          ...(clusterUID === undefined ? {} : { annotations: { [ANNOTATIONS.clusterUID]: clusterUID } }),
        },
        spec: { resourceRefs: [...refs] },
      } as unknown as EtcdMember,
      { fieldManager: FIELD_MANAGER, force: true, signal },
    ),
  );
};

export const createOnce = async <T extends KubeObject>(
  { world, signal }: Scene,
  resource: Resource<T>,
  cache: Cache<T>,
  object: T,
): Promise<void> => {
  try {
    keep(cache, await world.kube.create(resource, object, { signal, fieldManager: FIELD_MANAGER }));
  } catch (error) {
    // Names are never used twice, so an earlier try of this step has created the object.
    if (!isFault(error, 'AlreadyExists')) throw error;
  }
};

/** Without the cluster's label, the volume belongs to no member. With `of`, a later cluster of this name can continue on it. */
export const retain = (scene: Scene, volume: ObjectName, { until, of }: Partial<Retention> = {}): Promise<boolean> =>
  patchVolume(scene, volume, {
    labels: {
      [LABELS.cluster]: null,
      [LABELS.retained]: scene.seen.cluster,
      ...(until === undefined ? {} : { [LABELS.retainedUntil]: untilLabel(until) }),
    },
    ...(of === undefined ? {} : { annotations: { [ANNOTATIONS.retainedMember]: memberNote(of) } }),
  });

export const deletePods = async (scene: Scene, pods: readonly ObjectName[]): Promise<void> => {
  await Promise.all(
    pods.map(async (pod) => {
      await raiseFloor(scene, pod.name);
      await deleteObject(scene, resources.pods, pod);
    }),
  );
};
