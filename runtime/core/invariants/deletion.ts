/** Invariants for deleting a volume and for removing the finalizer of an EtcdMember. */
import { hasPeerURL } from '../../../api/names.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { ObjectName } from '../cluster/steps.ts';
import { allPods, forSteps, type Invariant, MEMBER_LIST_UNKNOWN } from './invariant.ts';

type Deleted = { readonly pods: readonly ObjectName[]; readonly volumes: readonly ObjectName[] };

/** The member IDs that a Pod or volume is known to have had in this cluster. */
const idsOf = (s: ClusterState, { uid, name }: ObjectName, clusterID: string): readonly (string | undefined)[] => {
  const owner = s.slots.find(({ member }) =>
    [...member.pods, ...member.volumes].some((object) => object.uid === uid),
  )?.member;
  return [
    ...(owner?.volumes ?? []).filter((volume) => volume.name === name).map(({ memberID }) => memberID),
    ...(owner?.pods ?? [])
      .filter((pod) => pod.name === name)
      .map(({ etcd }) => (etcd.known && etcd.value.clusterId === clusterID ? etcd.value.memberId : undefined)),
  ];
};

const stillListed = (s: ClusterState, { pods, volumes }: Deleted): string | undefined => {
  if (!s.observed.membership.known) return MEMBER_LIST_UNKNOWN;
  const { members, clusterId } = s.observed.membership.value;
  for (const object of [...pods, ...volumes]) {
    const { name } = object;
    const ids = idsOf(s, object, clusterId);
    const entry = members.find(
      (member) =>
        member.name === name ||
        hasPeerURL(member.peerURLs, s.observed.cluster, s.observed.namespace, name) ||
        ids.includes(member.id),
    );
    if (entry !== undefined) return `etcd lists ${name} as ${entry.id}`;
  }
  return undefined;
};

/** etcd lists a member's name only after its first start. */
const hasJoined = ({ observed: { membership } }: ClusterState, name: string): boolean =>
  membership.known && membership.value.members.some((member) => member.name === name);

export const volumesKept: Invariant = {
  name: 'a volume is deleted only if no member has used it, etcd no longer lists its member, the attempt that created it has failed, or its EtcdCluster is deleted',
  check: forSteps({
    Retire: stillListed,
    DeleteEarly: (s, { volumes }) => {
      const used = volumes.find(({ name }) => allPods(s).some((pod) => pod.name === name) || hasJoined(s, name));
      return used === undefined ? undefined : `a member has started on ${used.name}`;
    },
    EndOperation: (s, step) => (step.pods.length + step.volumes.length > 0 ? stillListed(s, step) : undefined),
    Teardown: (s, { pods, volumes }) => {
      const deleted = new Set([...pods, ...volumes].map(({ uid }) => uid));
      const { namespaceTerminating, etcdCluster } = s.observed;
      if (deleted.size === 0 || (namespaceTerminating.known && namespaceTerminating.value)) return undefined;
      if (!etcdCluster.known) return 'the EtcdCluster cannot be read';
      if (!etcdCluster.value.exists || etcdCluster.value.deleting) return undefined;
      const { uid: present } = etcdCluster.value;
      const current = s.slots.find(
        ({ member }) =>
          (member.firstClusterUID === present || member.firstClusterUID === undefined || !member.deleting) &&
          [...member.pods, ...member.volumes].some(({ uid }) => deleted.has(uid)),
      );
      return current === undefined ? undefined : `${current.member.name} may belong to the current EtcdCluster`;
    },
  }),
};

export const finalizerRemovedLast: Invariant = {
  name: 'the finalizer of an EtcdMember is removed only once its Pods and volumes are gone or being deleted',
  check: forSteps({
    Teardown: (s, { release }) => {
      const left = s.slots
        .filter(({ member }) => release.some(({ uid }) => uid === member.uid))
        .flatMap(({ member }) => [...member.pods, ...member.volumes])
        .find(({ deleting }) => !deleting);
      return left === undefined ? undefined : `${left.name} is not being deleted`;
    },
  }),
};
