/** What a pass works with: the ports, the caches, and what the runtime remembers between passes. */

import type { Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { EventDetails } from '../../api/event-details.ts';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumSpec, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { LABELS } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Observed, ObservedAuth, ObservedPod, Patience, WrittenEntries } from '../core/cluster/observed.ts';
import type { ObservedCertificate } from '../core/cluster/trust.ts';
import type { Installation } from '../core/store/installation.ts';
import type { Clock } from '../ports/clock.ts';
import type { EtcdCall, EtcdClients, EtcdHealthProbe, EtcdMemberClient } from '../ports/etcd.ts';
import type { Handshake } from '../ports/handshake.ts';
import type { Kube, KubeObject, Resource, Stored } from '../ports/kube.ts';
import { resources } from '../ports/kube.ts';
import type { Peers } from '../ports/peers.ts';
import type { NamedSecrets } from '../ports/secrets.ts';
import type { Tracing } from '../ports/tracing.ts';

/** A watched collection, indexed by cluster. */
export type Cache<T extends KubeObject> = {
  get(namespace: string, name: string): Stored<T> | undefined;
  /** All objects of the cluster with this key, see {@link clusterKey}. */
  byIndex(key: string): readonly Stored<T>[];
  /** Stores the answer to a write of the runtime, so that the next pass sees it before the watch reports it. */
  observe(object: Stored<T>): void;
};

export type Caches = {
  readonly members: Cache<EtcdMember>;
  readonly quorums: Cache<EtcdQuorum>;
  readonly pods: Cache<Pod>;
  readonly volumes: Cache<PersistentVolumeClaim>;
  /** Pods that carry the label of a cluster but not that of a member: this operator did not make them. */
  readonly foreignPods: Pick<Cache<Pod>, 'byIndex'>;
  /** Volumes that have the label of a cluster but not that of a member. */
  readonly foreignVolumes: Pick<Cache<PersistentVolumeClaim>, 'byIndex'>;
  /** Volumes that outlived their cluster, indexed by the name that it had. */
  readonly retainedVolumes: Pick<Cache<PersistentVolumeClaim>, 'byIndex'>;
  readonly budgets: Cache<PodDisruptionBudget>;
  readonly nodes: Pick<Cache<Node>, 'get'>;
  /** Indexed by the cluster that they name. */
  readonly restores: Cache<EtcdRestore>;
  readonly defrags: Cache<EtcdDefrag>;
  readonly snapshots: Cache<EtcdSnapshot>;
  readonly schedules: Pick<Cache<EtcdSnapshotSchedule>, 'byIndex'>;
};

/** Whether Kubernetes has nothing left of the cluster, except volumes that stay for a while. */
export const isGone = ({ quorums, members }: Pick<Caches, 'quorums' | 'members'>, cluster: ClusterName): boolean =>
  quorums.get(cluster.namespace, cluster.name) === undefined && members.byIndex(clusterKey(cluster)).length === 0;

/** Label selectors of the caches of Pods and volumes. */
export const SELECTORS = {
  pods: LABELS.member,
  // Without the first label, this would find volumes that outlived their cluster: they keep the label of their member.
  volumes: `${LABELS.cluster},${LABELS.member}`,
  foreign: `${LABELS.cluster},!${LABELS.member}`,
  retained: LABELS.retained,
} as const;

export type About = { readonly kind: string; readonly name: string; readonly namespace: string; readonly uid: string };

/** Writes a Kubernetes Event, for people who can use kubectl but cannot read the runtime's log. */
export type Announce = (
  about: About,
  event: {
    readonly type: 'Normal' | 'Warning';
    readonly reason: Reason;
    readonly message: string;
    readonly action: string;
    /** As in an EventNote: the Event is written even if the object has had too many others. */
    readonly essential?: boolean;
    readonly details?: EventDetails;
  },
) => void;

export type Log = {
  debug(fields: object, message: string): void;
  info(fields: object, message: string): void;
  warn(fields: object, message: string): void;
  error(fields: object, message: string): void;
};

/** What the runtime has to know of a Pod to connect to the member in it. */
export type Dialled = {
  readonly name: string;
  readonly ip: string;
  /** Absent for a member that this operator did not make. */
  readonly config?: string | undefined;
  /** Only for a member that this operator did not make: the name that its certificate must have, if it serves TLS. */
  readonly tlsName?: string | undefined;
};

/** What the dialler reads of an EtcdQuorum. */
export type Prepared = { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus };

/** The result of the request that a pass has sent to a member. */
export type TlsCheck = {
  /** ID of the member's container. */
  readonly container: string;
  /** Monotonic milliseconds. */
  readonly now: number;
  /** Why the request has failed. Undefined if it succeeded, which it may have done on an old connection. */
  readonly error: unknown;
};

export type EtcdClientFactory = {
  /** Reads the cluster's Secrets. Must be called at the beginning of each pass. */
  prepare(cluster: ClusterName, quorum: Prepared | undefined): Promise<readonly ObservedCertificate[]>;
  /**
   * Must be called when a member has refused the login with this number. The next clients use the next login. Returns false if
   * none is left.
   */
  tryNextLogin(cluster: ClusterName, loginNumber: number): boolean;
  /** The number of the login that clients use now. */
  loginNumber(cluster: ClusterName): number;
  /** By which password or certificate the members let the runtime in. */
  login(cluster: ClusterName): Pick<ObservedAuth, 'password' | 'kept' | 'accepted'>;
  /** Root's password from the claim's Secret. */
  password(cluster: ClusterName): string | undefined;
  /**
   * The contents for the runtime's own Secret, before (`next`) and after (`inForce`) etcd gets the password of the claim's
   * Secret.
   */
  toKeep(cluster: ClusterName, as: 'next' | 'inForce'): Readonly<Record<string, string>>;
  /**
   * Must be called when the runtime does not trust the certificate of this member. The next clients use the next list of
   * authorities. `tried` counts the earlier calls. Returns false if every list was tried.
   */
  tryNextAuthorities(cluster: ClusterName, pod: Dialled, tried: number): boolean;
  /** Throws `TlsRefused` if the Secrets lack a certificate that the connection needs. */
  client(cluster: ClusterName, pod: Dialled): EtcdMemberClient;
  /** Why a new TLS connection to the member fails. Must be called in each pass, and opens a connection only when one is due. */
  probeTls(cluster: ClusterName, pod: Dialled, check: TlsCheck, call: EtcdCall): Promise<string | undefined>;
  /** Sets the members that serve clients. A learner cannot check passwords, so clients of a learner get their token from these. */
  setVoters(cluster: ClusterName, pods: readonly Dialled[]): void;
  forget(cluster: ClusterName): void;
  /** When each certificate in use expires. */
  expiries(): readonly { readonly cluster: ClusterName; readonly secret: string; readonly notAfter: number }[];
};

/**
 * Asks members a question whose answer costs them much work, but only after an alarm. It remembers the answers of each cluster.
 * Returns the same Pods, with the answers added.
 */
export type DeeperLook = (
  cluster: string,
  pods: readonly ObservedPod[],
  clientOf: (pod: ObservedPod) => EtcdMemberClient | undefined,
  signal: AbortSignal,
) => Promise<readonly ObservedPod[]>;

export type ControllerContext = {
  readonly kube: Kube;
  readonly caches: Caches;
  readonly etcd: EtcdClients;
  readonly probe: EtcdHealthProbe;
  readonly handshake: Handshake;
  readonly peers: Peers;
  /** Image of this runtime. The Pods that fill volumes run the agent from it. */
  readonly agentImage: string | undefined;
  readonly installation: Installation;
  /** The Secrets that the dialler watches. A step only names the Secret that it copies, and the content is read here. */
  readonly secrets: Pick<NamedSecrets, 'get' | 'keep'>;
  /** Makes clients for members, with the certificates and passwords from the cluster's Secrets. */
  readonly clientFactory: EtcdClientFactory;
  readonly clock: Clock;
  readonly announce: Announce;
  readonly log: Log;
  /** Absent if tracing is off. Then the runtime records no spans. */
  readonly tracing?: Tracing | undefined;
  /** During a pass: the trace of the change that the EtcdQuorum records. */
  readonly traceID?: string | undefined;
  /** URL of the API server, for the spans of calls to it. */
  readonly apiServer?: string | undefined;
  /** Five lower-case alphanumerics that were never used before. */
  readonly drawToken: () => string;
  /**
   * The highest revision at which this process has seen each incarnation. When the member stops, the runtime writes it on the
   * volume as the lowest revision that is accepted there. Earlier writes would repeat with each change of the data.
   */
  readonly revisions: Map<string, bigint>;
  /**
   * The revision at which this process last saw each cluster, by {@link clusterKey}. The runtime reports it when quorum is
   * lost.
   */
  readonly lastSeen: Map<string, NonNullable<Observed['lastSeen']>>;
  /**
   * Members that did not answer in the last pass, by container ID, and how often the runtime has written to etcd's log to wake
   * them.
   */
  readonly silent: Map<string, WrittenEntries>;
  /**
   * Whether etcd asked for passwords when the runtime last inquired, by {@link clusterKey}, and when that was. Each inquiry goes
   * through raft's log, so a settled cluster must not get one in each pass.
   */
  readonly authAnswers: Map<string, { readonly at: number; readonly enabled: boolean }>;
  /** The runtime asks these questions in this order. */
  readonly deeperLooks: readonly DeeperLook[];
  /**
   * UIDs of objects that the API server has accepted to delete. Until the watch reports the deletion, a cache shows them
   * unchanged. A rollout would then see all members serving, and restart the next one too early.
   */
  readonly deleted: Set<string>;
  /** When the runtime last failed to make the early volume of this EtcdMember. */
  readonly failedEarly: WeakMap<Stored<KubeObject>, number>;
  /**
   * Called before a member is defragmented for an EtcdDefrag. Returns a function to call at the end, or undefined if enough other
   * clusters are being defragmented. Absent if there is no limit.
   */
  readonly takeDefragTurn?: () => (() => void) | undefined;
  /** Called once for each EtcdDefrag, when it has ended. */
  readonly onDefragEnd?: (outcome: string, reason: string) => void;
  /** Absent if the defaults apply. */
  readonly patience?: Patience | undefined;
};

export type ClusterName = { readonly namespace: string; readonly name: string };

export const clusterKey = ({ namespace, name }: ClusterName): string => `${namespace}/${name}`;
export const clusterOf = (key: string): ClusterName => {
  const [namespace = '', name = ''] = key.split('/');
  return { namespace, name };
};

/** Our kinds with their generated types. */
export const kinds = {
  members: resources.etcdmembers as Resource<EtcdMember>,
  quorums: resources.etcdquorums as Resource<EtcdQuorum>,
} as const;

/** Field manager of everything the runtime applies. */
export const FIELD_MANAGER = 'etcd-operator-runtime';
