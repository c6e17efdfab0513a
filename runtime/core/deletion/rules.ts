/** Deletes clusters and members, and keeps the Pods and volumes that must survive them. */

import { ageMs } from '../../../api/age.ts';
import { LABELS } from '../../../api/names.ts';
import type { RetainedMember } from '../../../api/retained-notes.ts';
import type { ObservedMember, ObservedVolume } from '../cluster/observed.ts';
import { named, RETRY_MS, type Rule, wait } from '../cluster/rule.ts';
import type { ClusterState, Slot } from '../cluster/state.ts';
import type { ObjectName, Retention, Step } from '../cluster/steps.ts';
import { allPods } from '../pods/member-predicates.ts';
import { isAbandoned } from '../repair/lost-nodes.ts';

/**
 * Pods and volumes of a member that are being deleted on an unavailable node. The finalizer does not wait for them. A volume
 * counts only if its Pod counts, because a Pod that still runs can write to it.
 */
const abandoned = (s: ClusterState, { pods, volumes }: ObservedMember): readonly ObjectName[] => {
  const lost = pods.filter((pod) => isAbandoned(s, pod));
  return [...lost, ...volumes.filter(({ deleting, name }) => deleting && lost.some((pod) => pod.name === name))];
};

const isOver = (s: ClusterState, { member, lostVolumes, prepared }: Slot): boolean =>
  abandoned(s, member).length === member.pods.length + member.volumes.length &&
  lostVolumes.length + prepared.pods.length + prepared.volumes.length === 0;

const released = (s: ClusterState, member: ObservedMember): ObjectName & { readonly behind: readonly string[] } => ({
  ...named(member),
  behind: abandoned(s, member).map(({ uid }) => uid),
});

/**
 * Includes the volumes of a former cluster. They stay until the present cluster is complete, which a deleted one never will be.
 */
const volumesOf = ({ member, lostVolumes, prepared }: Slot) => [...member.volumes, ...lostVolumes, ...prepared.volumes];

const podsOf = ({ member, prepared }: Slot) => [...member.pods, ...prepared.pods];

/**
 * What a later EtcdCluster has to know to continue on the volume. The runtime notes both IDs there before clients can reach the
 * member, so without them there is no data to keep.
 *
 * During a recovery or a restore, the slot has a new volume without notes. The older one then has the only copy of the data.
 */
const memberOn = (s: ClusterState, slot: Slot, volume: ObservedVolume): RetainedMember | undefined => {
  const { clusterID, memberID, uid } = volume;
  const { version, tls } = slot.member.spec;
  const isReplaced = slot.volume !== undefined && slot.volume.uid !== uid && slot.volume.clusterID === clusterID;
  return isReplaced || clusterID === undefined || memberID === undefined
    ? undefined
    : { clusterID, memberID, version, peerTls: tls?.peer !== undefined, deletedAt: s.observed.now };
};

/** How the volume outlives the cluster. Undefined if it is deleted with it. */
const retentionOf = (s: ClusterState, slot: Slot, volume: ObservedVolume): Retention | undefined => {
  const { retention, retainFor } = slot.member.spec.storage;
  const of = memberOn(s, slot, volume);
  if (retention === 'Retain') return { until: undefined, of };
  const stayMs = ageMs(retainFor) ?? 0;
  const { namespaceTerminating } = s.observed;
  // Kubernetes deletes the volumes of such a namespace in any case.
  if (stayMs === 0 || (namespaceTerminating.known && namespaceTerminating.value)) return undefined;
  // A volume of a former cluster may hold the only copy of some data. Other volumes without a member have none.
  return of !== undefined || slot.lostVolumes.includes(volume) ? { until: s.observed.now + stayMs, of } : undefined;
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
    release: slots.filter((slot) => slot.member.finalized && isOver(s, slot)).map(({ member }) => released(s, member)),
    // Pods of another operator have this cluster's label. Its budget has the same name as ours, and still protects those Pods.
    budget:
      budget !== undefined && !budget.deleting && s.observed.foreign.length === 0
        ? { name: s.observed.cluster, uid: budget.uid }
        : undefined,
  };
  const idle = step.pods.length + step.volumes.length + step.release.length === 0 && step.budget === undefined;
  return idle
    ? wait('Deleting', `${why}; waiting until its Pods and volumes are gone`, RETRY_MS)
    : { do: 'Teardown', of: 'cluster', why, ...step };
};

/**
 * Whether a person deleted the claim with `--cascade=orphan`. Then Pods and volumes must stay.
 *
 * Kubernetes may delete the EtcdMembers nevertheless. A reconcile of Crossplane that began before the deletion writes the old
 * owner reference back to the objects that it composes. The garbage collector then deletes them as children of a claim that is
 * gone.
 *
 * Crossplane does not compose Pods and the disruption budget, so they stay without a controller, and that proves the orphaning. A
 * paused cluster has only its disruption budget. In a background or foreground deletion, all of them keep their owner reference
 * and are deleted with it.
 */
const wasOrphaned = (s: ClusterState): boolean =>
  [...allPods(s), ...(s.observed.budget === undefined ? [] : [s.observed.budget])].some(
    ({ deleting, controllerUID }) => !deleting && controllerUID === undefined,
  );

const letGo = (slots: readonly Slot[]): Step => {
  const members = slots.filter(({ member }) => member.finalized).map(({ member }) => named(member));
  const why =
    'the EtcdCluster was deleted with --cascade=orphan: Pods and volumes stay, and the same claim takes them over if it is applied again';
  return members.length > 0 ? { do: 'LetGo', why, members } : wait('Deleting', why, RETRY_MS);
};

/**
 * Finds out why EtcdMembers are being deleted, from facts that were read without any cache. First comes the namespace: Kubernetes
 * deletes the Pods of a terminating namespace before it marks the EtcdMembers. Then comes the claim. If a person applies it again
 * while EtcdMembers terminate, the new claim becomes their owner. So the claim counts for which a member was made, not its
 * present owner.
 */
export const deleteCluster: Rule = {
  answer: (s) => {
    const { namespaceTerminating, etcdCluster } = s.observed;
    const marked = s.slots.filter(({ member }) => member.deleting);
    if (namespaceTerminating.known && namespaceTerminating.value) {
      const why = 'the namespace is being deleted';
      return marked.length > 0 ? teardown(s, marked, why) : wait('Deleting', `${why}; nothing is repaired`, RETRY_MS);
    }
    if (etcdCluster.known && etcdCluster.value.exists && etcdCluster.value.deleting && marked.length === 0) {
      return wait('Deleting', 'the EtcdCluster is being deleted; nothing is repaired', RETRY_MS);
    }
    if (
      etcdCluster.known &&
      !etcdCluster.value.exists &&
      s.quorum?.controllerUID !== undefined &&
      marked.length === 0
    ) {
      return wait(
        'Deleting',
        'the EtcdCluster is gone and Kubernetes deletes its objects; nothing is repaired',
        RETRY_MS,
      );
    }
    if (marked.length === 0) return undefined;
    if (!namespaceTerminating.known) {
      return wait('Deleting', `the namespace cannot be read: ${namespaceTerminating.why}`, RETRY_MS);
    }
    if (!etcdCluster.known) return wait('Deleting', `the EtcdCluster cannot be read: ${etcdCluster.why}`, RETRY_MS);
    const now = etcdCluster.value;
    // If other members stay, the cluster lives on. They belong to the present claim, or to none after an orphaning. A member that
    // is being deleted is then replaced by the rule replaceMember. Deleting its Pod here could cost the others their quorum.
    const owner = now.exists ? now.uid : undefined;
    // The garbage collector deletes these EtcdMembers for a claim that is gone. Their Pods have no controller, so the cluster was
    // orphaned: only the EtcdMember objects may go.
    const collected = marked.filter(
      ({ member, pod }) =>
        member.controllerUID !== undefined &&
        member.controllerUID !== owner &&
        pod?.deleting === false &&
        pod.controllerUID === undefined,
    );
    if (collected.length > 0) return letGo(collected);
    const stays = ({ member }: Slot): boolean =>
      !member.deleting && (member.controllerUID === undefined || member.controllerUID === owner);
    if (!(now.exists && now.deleting) && s.occupied.some(stays)) return undefined;
    if (!now.exists || now.deleting) {
      return wasOrphaned(s) ? letGo(marked) : teardown(s, marked, 'the EtcdCluster was deleted');
    }
    const old = marked.filter(
      ({ member }) => member.firstClusterUID !== undefined && member.firstClusterUID !== now.uid,
    );
    if (old.length > 0 && wasOrphaned(s)) return letGo(old);
    return old.length > 0 ? teardown(s, old, 'they belong to an EtcdCluster of this name that was deleted') : undefined;
  },
};

/**
 * Gives the volumes of a former cluster to another member if theirs is being deleted. These volumes stay until the present
 * cluster has all its members. The finalizer of the deleted member would wait for them, and they would wait for a new member in
 * its slot.
 */
export const keepLostVolumes: Rule = {
  answer: (s) => {
    const heir = s.slots.find(({ member }) => !member.deleting);
    const volumes = s.slots.flatMap((slot) => (slot.member.deleting ? slot.lostVolumes : []));
    return heir === undefined || volumes.length === 0
      ? undefined
      : {
          do: 'WriteMetadata',
          pods: [],
          volumes: volumes.map((volume) => ({
            ...named(volume),
            labels: { [LABELS.member]: heir.member.name },
            annotations: {},
          })),
        };
  },
};

/** Removes the finalizer of a deleted EtcdMember once etcd does not list it and its Pods and volumes are gone. */
export const dropFinalizer: Rule = {
  answer: (s) => {
    const gone = s.slots.filter(
      (slot) =>
        slot.member.deleting &&
        slot.member.finalized &&
        isOver(s, slot) &&
        (s.clusterID === undefined ||
          // The member comes back on its volume, which waits for an EtcdMember that is not being deleted.
          s.quorum?.status.returning !== undefined ||
          (slot.entry.known && slot.entry.value === undefined)),
    );
    return gone.length === 0
      ? undefined
      : {
          do: 'Teardown',
          of: 'member',
          why: 'nothing is left of the member',
          pods: [],
          volumes: [],
          release: gone.map(({ member }) => released(s, member)),
          budget: undefined,
        };
  },
};
