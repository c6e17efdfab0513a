/** Deletes clusters and members, and keeps the Pods and volumes that must outlive them. */

import { LABELS } from '../../../api/names.ts';
import type { RetainedMember } from '../../../api/retained-volume.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { wait } from '../cluster/hold.ts';
import type { ObservedMember, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { ObjectName, Retention, Step } from '../cluster/steps.ts';
import { retentionFor } from '../cluster/volume-retention.ts';
import { allPods } from '../pods/member-predicates.ts';
import { isAbandoned } from '../repair/lost-nodes.ts';

/**
 * A member's Pods and volumes that are terminating on an unavailable node, which the finalizer does not wait for. A
 * volume is included only if its Pod is, because a running Pod can still write to it.
 */
const abandonedObjects = (s: ClusterState, { pods, volumes }: ObservedMember): readonly ObjectName[] => {
  const lost = pods.filter((pod) => isAbandoned(s, pod));
  return [...lost, ...volumes.filter(({ deleting, name }) => deleting && lost.some((pod) => pod.name === name))];
};

const isCleanedUp = (s: ClusterState, { member, lostVolumes, prepared }: Slot): boolean =>
  abandonedObjects(s, member).length === member.pods.length + member.volumes.length &&
  lostVolumes.length + prepared.pods.length + prepared.volumes.length === 0;

const released = (s: ClusterState, member: ObservedMember): ObjectName & { readonly behind: readonly string[] } => ({
  ...named(member),
  behind: abandonedObjects(s, member).map(({ uid }) => uid),
});

/** Includes the volumes of a former cluster, which are otherwise kept until the current one has all its members. */
const volumesOf = ({ member, lostVolumes, prepared }: Slot) => [...member.volumes, ...lostVolumes, ...prepared.volumes];

const podsOf = ({ member, prepared }: Slot) => [...member.pods, ...prepared.pods];

/**
 * What a later EtcdCluster needs in order to resume from the volume. The controller annotates a volume with both IDs
 * before clients can reach the member, so a volume without them has no data worth keeping.
 *
 * During a recovery or restore, the slot has a new volume without these annotations, and the older one has the only
 * copy of the data.
 */
const retainedMemberOn = (s: ClusterState, slot: Slot, volume: ObservedVolume): RetainedMember | undefined => {
  const { clusterID, memberID, uid } = volume;
  const { version, tls, derivedQuota, options } = slot.member.spec;
  const isReplaced = slot.volume !== undefined && slot.volume.uid !== uid && slot.volume.clusterID === clusterID;
  return isReplaced || clusterID === undefined || memberID === undefined
    ? undefined
    : {
        clusterID,
        memberID,
        version,
        peerTls: volume.peerTls ?? tls?.peer !== undefined,
        deletedAt: s.observed.now,
        source: slot.member.status.bootstrapSource ?? '',
        ...omitUndefined({ quota: derivedQuota === true ? options?.quotaBackendBytes : undefined }),
      };
};

/** How the volume outlives the cluster. Undefined if it is deleted with it. */
const retentionOf = (s: ClusterState, slot: Slot, volume: ObservedVolume): Retention | undefined => {
  const { spec, finalSnapshot } = slot.member;
  const { namespaceTerminating, now } = s.observed;
  const of = retainedMemberOn(s, slot, volume);
  // A volume of a former cluster may hold the only copy of some data. Other volumes without a member hold none.
  const hasData = of !== undefined || slot.lostVolumes.includes(volume);
  // Kubernetes deletes the volumes of a terminating namespace regardless.
  const isDoomed = namespaceTerminating.known && namespaceTerminating.value;
  if (spec.storage.retention !== 'Retain' && (!hasData || isDoomed)) return undefined;
  const uri = finalSnapshot?.clusterID === volume.clusterID ? finalSnapshot?.uri : undefined;
  const retention = retentionFor(spec.storage, now, uri);
  return retention && { ...retention, of };
};

const teardown = (s: ClusterState, slots: readonly Slot[], why: string): Step => {
  const { budget } = s.observed;
  const step = {
    pods: slots.flatMap((slot) =>
      podsOf(slot)
        .filter((pod) => !pod.deleting)
        .map(named),
    ),
    // Delete a volume only after the last Pod of its slot, which could still write to it.
    volumes: slots
      .filter((slot) => podsOf(slot).every((pod) => isAbandoned(s, pod)))
      .flatMap((slot) =>
        volumesOf(slot)
          .filter((volume) => !volume.deleting)
          .map((volume) => ({ ...named(volume), retain: retentionOf(s, slot, volume) })),
      ),
    release: slots
      .filter((slot) => slot.member.hasFinalizer && isCleanedUp(s, slot))
      .map(({ member }) => released(s, member)),
    // If another operator's Pods have this cluster's label, its PodDisruptionBudget has the same name as ours and still
    // protects them.
    budget:
      budget !== undefined && !budget.deleting && s.observed.foreign.length === 0
        ? { name: s.observed.cluster, uid: budget.uid }
        : undefined,
  };
  const idle = step.pods.length + step.volumes.length + step.release.length === 0 && step.budget === undefined;
  return idle
    ? wait('Deleting', `${why}; waiting for its Pods and volumes to be deleted`, RETRY_MS)
    : { do: 'Teardown', of: 'cluster', why, ...step };
};

/**
 * Whether the EtcdCluster was deleted with `--cascade=orphan`, in which case its Pods and volumes must be kept.
 *
 * Kubernetes may delete the EtcdMembers regardless. A Crossplane reconcile that started before the deletion writes the
 * old owner reference back to the composed objects, which the garbage collector then deletes as dependents of a missing
 * owner.
 *
 * Crossplane does not compose the Pods or the PodDisruptionBudget, so they remain without a controller, which is the
 * evidence of orphaning. A paused cluster has only the PodDisruptionBudget. In a background or foreground deletion, all
 * of them keep their owner reference and are deleted with the EtcdCluster.
 */
const wasOrphaned = (s: ClusterState): boolean =>
  [...allPods(s), ...(s.observed.budget === undefined ? [] : [s.observed.budget])].some(
    ({ deleting, controllerUID }) => !deleting && controllerUID === undefined,
  );

const releaseMembers = (slots: readonly Slot[]): Step => {
  const members = slots.filter(({ member }) => member.hasFinalizer).map(({ member }) => named(member));
  const why =
    'the EtcdCluster was deleted with --cascade=orphan: Pods and volumes are kept, and are adopted if the same EtcdCluster is applied again';
  return members.length > 0 ? { do: 'LetGo', why, members } : wait('Deleting', why, RETRY_MS);
};

/**
 * Determines from uncached reads why EtcdMembers are being deleted. The namespace is checked first, because Kubernetes
 * deletes the Pods of a terminating namespace before the EtcdMembers. The EtcdCluster comes next. If it is reapplied
 * while EtcdMembers are terminating, the new object becomes their owner, so what counts is the EtcdCluster that a
 * member was created for, not its current owner.
 */
export const deleteCluster: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const { namespaceTerminating, etcdCluster } = s.observed;
    const marked = s.slots.filter(({ member }) => member.deleting);
    if (namespaceTerminating.known && namespaceTerminating.value) {
      const why = 'the namespace is being deleted';
      return marked.length > 0 ? teardown(s, marked, why) : wait('Deleting', `${why}; repairs are suspended`, RETRY_MS);
    }
    if (etcdCluster.known && etcdCluster.value.exists && etcdCluster.value.deleting && marked.length === 0) {
      return wait('Deleting', 'the EtcdCluster is being deleted; repairs are suspended', RETRY_MS);
    }
    if (
      etcdCluster.known &&
      !etcdCluster.value.exists &&
      s.quorum?.controllerUID !== undefined &&
      marked.length === 0
    ) {
      return wait(
        'Deleting',
        'the EtcdCluster is gone and Kubernetes is deleting its objects; repairs are suspended',
        RETRY_MS,
      );
    }
    if (marked.length === 0) return undefined;
    if (!namespaceTerminating.known) {
      return wait('Deleting', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
    }
    if (!etcdCluster.known) return wait('Deleting', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
    const now = etcdCluster.value;
    // The cluster survives if other members remain, owned by the current EtcdCluster or, after orphaning, by none.
    // replaceMember then replaces the deleted member, because deleting its Pod here could cost the others their quorum.
    const owner = now.exists ? now.uid : undefined;
    // The garbage collector is deleting these EtcdMembers because their owner is gone. Their Pods have no controller,
    // so the cluster was orphaned and only the EtcdMember objects may be deleted.
    const collected = marked.filter(
      ({ member, pod }) =>
        member.controllerUID !== undefined &&
        member.controllerUID !== owner &&
        pod?.deleting === false &&
        pod.controllerUID === undefined,
    );
    if (collected.length > 0) return releaseMembers(collected);
    const stays = ({ member }: Slot): boolean =>
      !member.deleting && (member.controllerUID === undefined || member.controllerUID === owner);
    if (!(now.exists && now.deleting) && s.occupied.some(stays)) return undefined;
    if (!now.exists || now.deleting) {
      return wasOrphaned(s) ? releaseMembers(marked) : teardown(s, marked, 'the EtcdCluster was deleted');
    }
    const old = marked.filter(
      ({ member }) => member.firstClusterUID !== undefined && member.firstClusterUID !== now.uid,
    );
    if (old.length > 0 && wasOrphaned(s)) return releaseMembers(old);
    return old.length > 0 ? teardown(s, old, 'they belong to a deleted EtcdCluster of the same name') : undefined;
  },
};

/**
 * Reassigns the volumes of a former cluster to another member if theirs is being deleted. These volumes are kept until
 * the current cluster has all its members, so this avoids a deadlock: the deleted member's finalizer would wait for the
 * volumes, which would wait for a new member in its slot.
 */
export const keepLostVolumes: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const newOwner = s.slots.find(({ member }) => !member.deleting);
    const volumes = s.slots.flatMap((slot) => (slot.member.deleting ? slot.lostVolumes : []));
    return newOwner === undefined || volumes.length === 0
      ? undefined
      : {
          do: 'WriteMetadata',
          pods: [],
          volumes: volumes.map((volume) => ({
            ...named(volume),
            labels: { [LABELS.member]: newOwner.member.name },
            annotations: {},
          })),
        };
  },
};

/** Removes the finalizer of a deleted EtcdMember once etcd no longer lists it and its Pods and volumes are gone. */
export const dropFinalizer: Rule = {
  whileSuspended: 'act',
  evaluate: (s) => {
    const gone = s.slots.filter(
      (slot) =>
        slot.member.deleting &&
        slot.member.hasFinalizer &&
        isCleanedUp(s, slot) &&
        (s.clusterID === undefined ||
          // The member resumes from its retained volume, which is waiting for an EtcdMember that is not terminating.
          s.quorum?.status.returning !== undefined ||
          (slot.entry.known && slot.entry.value === undefined)),
    );
    return gone.length === 0
      ? undefined
      : {
          do: 'Teardown',
          of: 'member',
          why: 'the member has been cleaned up',
          pods: [],
          volumes: [],
          release: gone.map(({ member }) => released(s, member)),
          budget: undefined,
        };
  },
};
