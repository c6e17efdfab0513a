/**
 * Makes a copy of a live cluster, as the operator's rules see it, from what the operator has written into its objects. A member that is
 * reported as serving answers as it should. Any other one does not answer.
 */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdMember, EtcdMemberSpec } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, CONTAINER, incarnationName, LABELS, ordinalOf, peerURL } from '../../api/names.ts';
import { present } from '../../api/present.ts';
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
import { metadataRecord } from '../../runtime/core/pods/template-metadata.ts';
import type { EtcdMember as ListedMember } from '../../runtime/ports/etcd.ts';

/** The hashes by which the runtime finds outdated Pods. Computing them takes a library, so the caller passes them in. */
export type Hashes = {
  readonly templateHash: (spec: EtcdMemberSpec) => string;
  readonly restartHash: (spec: EtcdMemberSpec) => string;
};

/** What was read of a live cluster. */
export type Live = {
  readonly name: string;
  readonly namespace: string;
  readonly now: number;
  readonly claimUID: string;
  readonly quorum: EtcdQuorum;
  readonly members: readonly EtcdMember[];
  /** Undefined if the person may not see them. Then each Pod counts as made from the present template. */
  readonly pods: readonly Pod[] | undefined;
  /** Nodes that take no new Pods, since they are being drained. */
  readonly cordoned: ReadonlySet<string>;
};

/** The member ID of an incarnation that does not exist yet. */
export const idOf = (incarnation: string): string => `new-${incarnation}`;

/** A Pod whose etcd serves on the right data, started from the present template. */
export const servingPod = (
  observed: Observed,
  member: ObservedMember,
  incarnation: string,
  leaderID: string,
): ObservedPod => {
  const name = incarnationName(member.name, incarnation);
  const uid = `${name} at ${observed.now}`;
  return {
    name,
    uid,
    incarnation,
    deleting: false,
    phase: 'Running',
    node: 'a node',
    ip: undefined,
    ready: true,
    unschedulable: undefined,
    createdAt: observed.now,
    controllerUID: member.controllerUID,
    voterRole: true,
    config: undefined,
    templateHash: member.templateHash,
    restartHash: member.restartHash,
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
      memberId: member.status.incarnation === incarnation ? (member.status.memberID ?? '') : idOf(incarnation),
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

/** The volume that a member gets. Undefined if its data is in memory. */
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
        requested: volumeClaimTemplate?.spec.resources?.requests?.storage,
        metadata: metadataRecord(volumeClaimTemplate?.metadata ?? {}),
        trouble: undefined,
      };
};

/** The line of a member in etcd's list. */
export const entryFor = (observed: Observed, member: ObservedMember, incarnation: string, id: string): ListedMember => {
  const name = incarnationName(member.name, incarnation);
  const scheme = member.spec.tls?.peer === undefined ? 'http' : 'https';
  const url = peerURL(observed.cluster, observed.namespace, name, scheme);
  return { id, name, peerURLs: [url], clientURLs: [url], isLearner: false };
};

/** Without passwords in the claim or in etcd, the rules see none. */
export const authIn = ({ spec, status }: ObservedQuorum): ObservedAuth | undefined =>
  spec.auth === undefined && status.authEnabled !== true
    ? undefined
    : {
        password: { known: true },
        kept: known('alone'),
        accepted: status.authEnabled === true ? 'password' : undefined,
        enabled: known(status.authEnabled === true),
      };

/** An EtcdMember that the functions have made, with the Pods and volumes that it has. */
export const memberFrom = (
  { metadata, spec, status = {} }: EtcdMember,
  { claimUID: clusterUID, hashes, now }: { readonly claimUID: string; readonly hashes: Hashes; readonly now: number },
  before?: ObservedMember,
): ObservedMember => ({
  name: metadata.name ?? '',
  ordinal: ordinalOf(spec.clusterName, metadata.name ?? '') ?? 0,
  uid: before?.uid ?? `EtcdMember ${metadata.name}`,
  generation: 1,
  createdAt: before?.createdAt ?? now,
  deleting: before?.deleting ?? metadata.deletionTimestamp !== undefined,
  composed: true,
  controllerUID: clusterUID,
  finalized: true,
  firstClusterUID: clusterUID,
  retry: false,
  claimedPod: status.incarnation === undefined ? undefined : incarnationName(metadata.name ?? '', status.incarnation),
  spec,
  status,
  templateHash: hashes.templateHash(spec),
  restartHash: hashes.restartHash(spec),
  pods: before?.pods ?? [],
  volumes: before?.volumes ?? [],
});

const readyOf = ({ status }: EtcdMember) => status?.conditions?.find(({ type }) => type === 'Ready');

/** The Pod of a member as it is now. */
const podNow = (
  observed: Observed,
  member: ObservedMember,
  object: EtcdMember,
  live: Live,
  leaderID: string,
): ObservedPod => {
  const { incarnation = '' } = member.status;
  const serving = servingPod(observed, member, incarnation, leaderID);
  const pod = live.pods?.find(({ metadata }) => metadata?.labels?.[LABELS.incarnation] === incarnation);
  const notes = pod?.metadata?.annotations;
  const node = pod?.spec?.nodeName;
  const ready = readyOf(object);
  const version = member.status.version ?? member.spec.version;
  const container = pod?.status?.containerStatuses?.find((one) => one.name === CONTAINER);
  const state = container !== undefined && container.state?.running === undefined ? 'waiting' : 'running';
  return {
    ...serving,
    ...(notes === undefined
      ? {}
      : {
          config: notes[ANNOTATIONS.config],
          templateHash: notes[ANNOTATIONS.template],
          restartHash: notes[ANNOTATIONS.restart],
          metadata: notes[ANNOTATIONS.metadata],
        }),
    ...(node === undefined
      ? {}
      : { node, host: { is: 'ready', ...(live.cordoned.has(node) ? { cordoned: true } : {}) } }),
    ...(ready?.status === 'True'
      ? { etcd: serving.etcd.known ? known({ ...serving.etcd.value, version }) : serving.etcd }
      : {
          ready: false,
          voterRole: false,
          container: { ...serving.container, state },
          etcd: unknown(ready?.message ?? 'it does not serve'),
        }),
  };
};

const listOf = (observed: Observed, members: readonly ObservedMember[]): readonly ListedMember[] =>
  members.flatMap((member) => {
    const { incarnation, memberID } = member.status;
    return incarnation === undefined || memberID === undefined
      ? []
      : [entryFor(observed, member, incarnation, memberID)];
  });

/** Whether a member does not serve now. */
export const hasIll = ({ members }: Observed): boolean => members.some(({ pods }) => pods.some(({ ready }) => !ready));

/** The same cluster once every member serves again, each with the template that its Pod has now. */
export const healed = (observed: Observed): Observed => {
  const clusterId = observed.quorum?.status.clusterID ?? '';
  const leader = observed.members.find(({ name }) => name === observed.quorum?.status.leader) ?? observed.members[0];
  const leaderID = leader?.status.memberID ?? '';
  return {
    ...observed,
    membership: known({ clusterId, members: listOf(observed, observed.members) }),
    members: observed.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => {
        const { config, templateHash, restartHash, metadata } = pod;
        const serving = servingPod(observed, member, pod.incarnation, leaderID);
        return { ...serving, config, templateHash, restartHash, metadata };
      }),
    })),
  };
};

export const copyOf = (live: Live, hashes: Hashes): Observed => {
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
    budget: undefined,
    membership: unknown('fewer than a majority of the members serve'),
  };
  const leaderID = members.find(({ metadata }) => metadata.name === status.leader)?.status?.memberID ?? '';
  const copies = members.map((object) => {
    const member = memberFrom(object, { claimUID: clusterUID, hashes, now });
    const { incarnation } = member.status;
    if (incarnation === undefined) return member;
    const volume = volumeFor(bare, member, incarnation);
    return {
      ...member,
      pods: spec.replicas === 0 && status.phase === 'Paused' ? [] : [podNow(bare, member, object, live, leaderID)],
      volumes: volume === undefined ? [] : [volume],
    };
  });
  const listed = listOf(bare, copies);
  const serving = members.filter((member) => readyOf(member)?.status === 'True').length;
  return {
    ...bare,
    members: copies,
    ...(serving < majority(listed.length) || clusterID === undefined
      ? {}
      : { membership: known({ clusterId: clusterID, members: listed }) }),
    ...present({ auth: bare.quorum === undefined ? undefined : authIn(bare.quorum) }),
  };
};
