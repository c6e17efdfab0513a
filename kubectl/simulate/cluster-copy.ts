/**
 * Builds the planner's view of a live cluster from the status of its objects. Members reported as serving are modelled
 * as healthy, and all others as unreachable.
 */

import type { Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, CONTAINER, incarnationName, LABELS, parseOrdinal, peerURL } from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { compare } from '../../api/util/quantity.ts';
import { known, unknown } from '../../runtime/core/cluster/fact.ts';
import type {
  Observed,
  ObservedAuth,
  ObservedMember,
  ObservedPod,
  ObservedQuorum,
  ObservedVolume,
} from '../../runtime/core/cluster/observed.ts';
import { majority } from '../../runtime/core/cluster/state.ts';
import { volumeRecord } from '../../runtime/core/cluster/volume-record.ts';
import { TOPOLOGY_KEYS } from '../../runtime/core/placement/domains.ts';
import { readResources } from '../../runtime/core/pods/pod-resources.ts';
import { isSchedulable, mayRunOn } from '../../runtime/core/pods/scheduling.ts';
import { metadataRecord } from '../../runtime/core/rollout/state/template-metadata.ts';
import type { EtcdMember as ListedMember } from '../../runtime/ports/etcd.ts';

/**
 * The hashes with which the controller detects outdated Pods. They are injected because computing them needs a library.
 */
export type Hashes = {
  readonly templateHash: (spec: EtcdMemberSpec) => string;
  readonly restartHash: (spec: EtcdMemberSpec) => string;
  readonly fixedHash: (spec: EtcdMemberSpec) => string;
};

/** The objects read from a live cluster. */
export type LiveCluster = {
  readonly name: string;
  readonly namespace: string;
  readonly now: number;
  readonly claimUID: string;
  readonly quorum: EtcdQuorum;
  readonly members: readonly EtcdMember[];
  /** Undefined if the user cannot read Pods, in which case each is assumed to match the current template. */
  readonly pods: readonly Pod[] | undefined;
  /** Undefined if the user cannot read them. */
  readonly volumes?: readonly PersistentVolumeClaim[] | undefined;
  /** Undefined if the user cannot read them. */
  readonly nodes?: readonly Node[] | undefined;
};

/** The member ID of an incarnation that does not exist yet. */
export const simulatedMemberID = (incarnation: string): string => `new-${incarnation}`;

/** A healthy, verified Pod created from the current template. */
export const servingPod = (
  observed: Observed,
  member: ObservedMember,
  incarnation: string,
  leaderID: string,
): ObservedPod => {
  const name = incarnationName(member.name, incarnation);
  const uid = `${name} at ${observed.now}`;
  // A restarted member is assumed to stay where it is, and a new one to get a node of its own.
  const { node = `the node of ${name}`, zone } = member.pods.find((pod) => pod.name === name) ?? {};
  return {
    name,
    uid,
    incarnation,
    deleting: false,
    phase: 'Running',
    node,
    zone,
    ip: undefined,
    ready: true,
    unschedulable: undefined,
    createdAt: observed.now,
    controllerUID: member.controllerUID,
    voterRole: true,
    config: undefined,
    templateHash: member.templateHash,
    restartHash: member.restartHash,
    fixedHash: member.fixedHash,
    metadata: metadataRecord(member.spec.template.metadata),
    verifiedContainer: uid,
    container: {
      id: uid,
      state: 'running',
      ready: true,
      restarts: 0,
      waitingReason: undefined,
      waitingMessage: undefined,
      startedAt: observed.now,
      lastExit: undefined,
    },
    etcd: known({
      clusterId: observed.quorum?.status.clusterID ?? '',
      memberId:
        member.status.incarnation === incarnation ? (member.status.memberID ?? '') : simulatedMemberID(incarnation),
      leaderId: leaderID,
      version: member.spec.version,
      storageVersion: undefined,
      dbSize: 0n,
      dbSizeInUse: 0n,
      dbSizeQuota: undefined,
      raftIndex: 1n,
      raftAppliedIndex: 1n,
      raftTerm: 1n,
      isLearner: false,
      revision: 1n,
      errors: [],
    }),
  };
};

/** A member's volume. Undefined for in-memory storage. */
export const volumeFor = (
  observed: Observed,
  member: ObservedMember,
  incarnation: string,
): ObservedVolume | undefined => {
  const { storage, volumeClaimTemplate } = member.spec;
  const name = incarnationName(member.name, incarnation);
  return storage.medium === 'Memory'
    ? undefined
    : {
        name,
        uid: `volume ${name}`,
        incarnation,
        deleting: false,
        phase: 'Bound',
        createdAt: observed.now,
        clusterUID: member.controllerUID,
        clusterID: observed.quorum?.status.clusterID,
        memberID: undefined,
        revisionFloor: undefined,
        namespace: observed.namespace,
        createdWith: volumeRecord(member.spec),
        requested: volumeClaimTemplate?.spec.resources?.requests?.storage,
        metadata: metadataRecord(volumeClaimTemplate?.metadata ?? {}),
        problem: undefined,
      };
};

/** A member's entry in etcd's member list. */
export const memberListEntry = (
  observed: Observed,
  member: ObservedMember,
  incarnation: string,
  id: string,
): ListedMember => {
  const name = incarnationName(member.name, incarnation);
  const scheme = member.spec.tls?.peer === undefined ? 'http' : 'https';
  const url = peerURL(observed.cluster, observed.namespace, name, scheme);
  return { id, name, peerURLs: [url], clientURLs: [url], isLearner: false };
};

/** Undefined if authentication is neither configured in the spec nor enabled in etcd. */
export const simulatedAuth = ({ spec, status }: ObservedQuorum): ObservedAuth | undefined =>
  spec.auth === undefined && status.authEnabled !== true
    ? undefined
    : {
        password: { known: true },
        kept: known('alone'),
        accepted: status.authEnabled === true ? 'password' : undefined,
        enabled: known(status.authEnabled === true),
      };

/** Converts a rendered EtcdMember, keeping the Pods and volumes of `before`. */
export const memberFrom = (
  { metadata, spec, status = {} }: EtcdMember,
  { claimUID: clusterUID, hashes, now }: { readonly claimUID: string; readonly hashes: Hashes; readonly now: number },
  before?: ObservedMember,
): ObservedMember => ({
  name: metadata.name ?? '',
  ordinal: parseOrdinal(spec.clusterName, metadata.name ?? '') ?? 0,
  uid: before?.uid ?? `EtcdMember ${metadata.name}`,
  generation: 1,
  createdAt: before?.createdAt ?? now,
  deleting: before?.deleting ?? metadata.deletionTimestamp !== undefined,
  composed: true,
  controllerUID: clusterUID,
  hasFinalizer: true,
  firstClusterUID: clusterUID,
  requests: [],
  recordedPod: status.incarnation === undefined ? undefined : incarnationName(metadata.name ?? '', status.incarnation),
  spec,
  status,
  templateHash: hashes.templateHash(spec),
  restartHash: hashes.restartHash(spec),
  fixedHash: hashes.fixedHash(spec),
  pods: before?.pods ?? [],
  volumes: before?.volumes ?? [],
});

const readyCondition = ({ status }: EtcdMember) => status?.conditions?.find(({ type }) => type === 'Ready');

const zoneOf = (node: Node | undefined): string | undefined => node?.metadata?.labels?.[TOPOLOGY_KEYS.zone];

const currentPlaces = ({ nodes, members: [member] }: LiveCluster): Observed['places'] => {
  const pod = member?.spec.template.spec;
  return (
    pod &&
    nodes
      ?.filter((node) => mayRunOn(pod, node))
      .map((node) => ({ node: node.metadata?.name ?? '', zone: zoneOf(node), available: isSchedulable(pod, node) }))
  );
};

/** A member's Pod in its current state. */
const currentPod = (
  observed: Observed,
  member: ObservedMember,
  object: EtcdMember,
  live: LiveCluster,
  leaderID: string,
): ObservedPod => {
  const { incarnation = '' } = member.status;
  const serving = servingPod(observed, member, incarnation, leaderID);
  const pod = live.pods?.find(({ metadata }) => metadata?.labels?.[LABELS.incarnation] === incarnation);
  const annotations = pod?.metadata?.annotations;
  const node = pod?.spec?.nodeName;
  const host = live.nodes?.find(({ metadata }) => metadata?.name === node);
  const ready = readyCondition(object);
  const version = member.status.version ?? member.spec.version;
  const container = pod?.status?.containerStatuses?.find((containerStatus) => containerStatus.name === CONTAINER);
  const state = container !== undefined && container.state?.running === undefined ? 'waiting' : 'running';
  return {
    ...serving,
    ...(annotations === undefined
      ? {}
      : {
          config: annotations[ANNOTATIONS.config],
          templateHash: annotations[ANNOTATIONS.template],
          restartHash: annotations[ANNOTATIONS.restart],
          fixedHash: annotations[ANNOTATIONS.fixed] ?? serving.fixedHash,
          resources: annotations[ANNOTATIONS.fixed] === undefined ? undefined : pod && readResources(pod),
          metadata: annotations[ANNOTATIONS.metadata],
        }),
    ...(node === undefined
      ? {}
      : {
          node,
          zone: zoneOf(host),
          host: { is: 'ready', ...(host?.spec?.unschedulable === true ? { cordoned: true } : {}) },
        }),
    ...(ready?.status === 'True'
      ? { etcd: serving.etcd.known ? known({ ...serving.etcd.value, version }) : serving.etcd }
      : {
          ready: false,
          voterRole: false,
          container: { ...serving.container, state },
          etcd: unknown(ready?.message ?? 'it is not serving'),
        }),
  };
};

/** The size of a volume, which is below that in the spec while an expansion is incomplete. */
const actualSize = ({ volumes, quorum }: LiveCluster, { name, requested }: ObservedVolume): string | undefined => {
  if (volumes === undefined) return quorum.status?.smallestVolumeSize ?? requested;
  const { spec, status } = volumes.find(({ metadata }) => metadata?.name === name) ?? {};
  const sizes = [spec?.resources?.requests?.storage, status?.capacity?.storage].filter((size) => size !== undefined);
  return sizes.toSorted(compare)[0] ?? requested;
};

/** What the controller has requested for a volume, which decides whether `replaceVolumes` applies to it. */
const volumeHistory = ({ volumes }: LiveCluster, { name }: ObservedVolume): Partial<ObservedVolume> => {
  const annotations = volumes?.find(({ metadata }) => metadata?.name === name)?.metadata?.annotations;
  if (annotations === undefined) return {};
  const resized = annotations[ANNOTATIONS.resizeRequestedAt];
  return {
    createdWith: annotations[ANNOTATIONS.volume],
    resizeRequestedAt: resized === undefined ? undefined : Date.parse(resized),
  };
};

const buildMemberList = (observed: Observed, members: readonly ObservedMember[]): readonly ListedMember[] =>
  members.flatMap((member) => {
    const { incarnation, memberID } = member.status;
    return incarnation === undefined || memberID === undefined
      ? []
      : [memberListEntry(observed, member, incarnation, memberID)];
  });

/** Whether any member is not serving. */
export const hasUnreadyMember = ({ members }: Observed): boolean =>
  members.some(({ pods }) => pods.some(({ ready }) => !ready));

/** The same cluster once every member is serving again, each with its Pod's current template. */
export const withAllServing = (observed: Observed): Observed => {
  const clusterId = observed.quorum?.status.clusterID ?? '';
  const leader = observed.members.find(({ name }) => name === observed.quorum?.status.leader) ?? observed.members[0];
  const leaderID = leader?.status.memberID ?? '';
  return {
    ...observed,
    membership: known({ clusterId, members: buildMemberList(observed, observed.members) }),
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => {
        const { config, templateHash, restartHash, fixedHash, resources, metadata } = pod;
        const serving = servingPod(observed, member, pod.incarnation, leaderID);
        return { ...serving, config, templateHash, restartHash, fixedHash, resources, metadata };
      }),
    })),
  };
};

export const copyCluster = (live: LiveCluster, hashes: Hashes): Observed => {
  const { name: cluster, namespace, now, claimUID: clusterUID, quorum, members } = live;
  const { spec, status = {} } = quorum;
  const { clusterID } = status;
  const bare: Observed = {
    namespace,
    cluster,
    now,
    namespaceTerminating: known(false),
    etcdCluster: known({ exists: true, uid: clusterUID, deleting: false, clusterID }),
    quorum: {
      uid: quorum.metadata.uid ?? '',
      generation: 1,
      deleting: false,
      controllerUID: clusterUID,
      spec,
      status: { ...status, clusterUID, observedGeneration: 1 },
    },
    members: [],
    foreign: [],
    places: currentPlaces(live),
    budget: undefined,
    membership: unknown('fewer than a majority of the members are serving'),
  };
  const leaderID = members.find(({ metadata }) => metadata.name === status.leader)?.status?.memberID ?? '';
  const copies = members.map((object) => {
    const member = memberFrom(object, { claimUID: clusterUID, hashes, now });
    const { incarnation } = member.status;
    if (incarnation === undefined) return member;
    const volume = volumeFor(bare, member, incarnation);
    return {
      ...member,
      pods: spec.replicas === 0 && status.phase === 'Paused' ? [] : [currentPod(bare, member, object, live, leaderID)],
      volumes:
        volume === undefined
          ? []
          : [{ ...volume, requested: actualSize(live, volume), ...volumeHistory(live, volume) }],
    };
  });
  const listed = buildMemberList(bare, copies);
  const serving = members.filter((member) => readyCondition(member)?.status === 'True').length;
  return {
    ...bare,
    members: copies,
    ...(serving < majority(listed.length) || clusterID === undefined
      ? {}
      : { membership: known({ clusterId: clusterID, members: listed }) }),
    ...omitUndefined({ auth: bare.quorum === undefined ? undefined : simulatedAuth(bare.quorum) }),
  };
};
