/**
 * The dependencies of a reconcile: the ports, the informer caches, and the in-memory state that is kept between
 * reconciles.
 */

import type { Node, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { PodDisruptionBudget } from 'kubernetes-types/policy/v1.js';
import type { EventDetails } from '../../api/event-details.ts';
import type { EtcdDefrag } from '../../api/generated/etcddefrag.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum, EtcdQuorumSpec, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import type { EtcdRestore } from '../../api/generated/etcdrestore.gen.ts';
import type { EtcdSnapshot } from '../../api/generated/etcdsnapshot.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { LABELS } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { WatchCache } from '../adapters/kube/watch-cache.ts';
import type { HashVerdict, Observed, ObservedAuth, ObservedPod, Timeouts } from '../core/cluster/observed.ts';
import type { Step } from '../core/cluster/steps.ts';
import type { ObservedCertificate } from '../core/cluster/trust.ts';
import type { Decision } from '../core/plan.ts';
import type { Installation } from '../core/store/installation.ts';
import type { Clock } from '../ports/clock.ts';
import type { EtcdCall, EtcdClients, EtcdHealthProbe, EtcdMemberClient } from '../ports/etcd.ts';
import type { Handshake } from '../ports/handshake.ts';
import type { Kube, KubeObject, Resource, Stored } from '../ports/kube.ts';
import { resources } from '../ports/kube.ts';
import type { Peers } from '../ports/peers.ts';
import type { NamedSecrets } from '../ports/secrets.ts';
import type { Tracing } from '../ports/tracing.ts';
import type { ProcessState } from './process-state.ts';

/** An informer cache of one resource type, indexed by cluster. */
export type Cache<T extends KubeObject> = {
  get(namespace: string, name: string): Stored<T> | undefined;
  /** Lists the objects of the cluster with the given {@link clusterKey}. */
  byIndex(key: string): readonly Stored<T>[];
  /**
   * Stores the object returned by a write, so that the next reconcile sees it even if the watch event has not arrived
   * yet.
   */
  observe(object: Stored<T>): void;
};

export type Caches = {
  readonly members: Cache<EtcdMember>;
  readonly quorums: Cache<EtcdQuorum>;
  readonly pods: Cache<Pod>;
  readonly volumes: Cache<PersistentVolumeClaim>;
  /** Pods with a cluster label but no member label, which this operator did not create. */
  readonly foreignPods: Cache<Pod>;
  /** Volumes with a cluster label but no member label. */
  readonly foreignVolumes: Pick<Cache<PersistentVolumeClaim>, 'byIndex'>;
  /** Volumes retained after their cluster was deleted, indexed by that cluster's name. */
  readonly retainedVolumes: Pick<Cache<PersistentVolumeClaim>, 'byIndex'>;
  /** Indexed by namespace. */
  readonly budgets: Cache<PodDisruptionBudget>;
  readonly nodes: Pick<WatchCache<Node>, 'get' | 'list' | 'onChange'>;
  /** Indexed by `spec.clusterRef`. */
  readonly restores: Cache<EtcdRestore>;
  readonly defrags: Cache<EtcdDefrag>;
  readonly snapshots: Cache<EtcdSnapshot>;
  readonly schedules: Pick<Cache<EtcdSnapshotSchedule>, 'byIndex'>;
  readonly users: Cache<EtcdUser>;
};

/** Whether the cluster's EtcdQuorum and EtcdMembers have all been deleted. Retained volumes may still exist. */
export const isClusterDeleted = (
  { quorums, members }: Pick<Caches, 'quorums' | 'members'>,
  cluster: ClusterName,
): boolean =>
  quorums.get(cluster.namespace, cluster.name) === undefined && members.byIndex(clusterKey(cluster)).length === 0;

/** Label selectors for the Pod and volume caches. */
export const SELECTORS = {
  pods: LABELS.member,
  // The cluster label excludes retained volumes, which keep their member label.
  volumes: `${LABELS.cluster},${LABELS.member}`,
  foreign: `${LABELS.cluster},!${LABELS.member}`,
  retained: LABELS.retained,
} as const;

export type EventTarget = {
  readonly kind: string;
  readonly name: string;
  readonly namespace: string;
  readonly uid: string;
};

/** Records a Kubernetes Event, for users who have kubectl access but cannot read the controller's log. */
export type RecordEvent = (
  about: EventTarget,
  event: {
    readonly type: 'Normal' | 'Warning';
    readonly reason: Reason;
    readonly message: string;
    readonly action: string;
    /** Exempts the Event from the event recorder's per-object rate limit. */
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

/** The details of a Pod that are needed to connect to its etcd member. */
export type MemberEndpoint = {
  readonly name: string;
  readonly ip: string;
  /** Unset for members that this operator did not create. */
  readonly config?: string | undefined;
  /**
   * The name to verify in the server certificate. Set only for members that serve TLS and were not created by this
   * operator.
   */
  readonly tlsName?: string | undefined;
};

/** The parts of an EtcdQuorum that the client factory reads. */
export type QuorumConfig = { readonly spec: EtcdQuorumSpec; readonly status: EtcdQuorumStatus };

/** The result of the request that the current reconcile sent to a member. */
export type TlsCheck = {
  /** ID of the member's container. */
  readonly container: string;
  /** Monotonic milliseconds. */
  readonly now: number;
  /** The request's error. Undefined on success, although the request may have reused an existing connection. */
  readonly error: unknown;
};

export type EtcdClientFactory = {
  /** Loads the cluster's Secrets. Must be called at the start of every reconcile. */
  prepare(
    cluster: ClusterName,
    quorum: QuorumConfig | undefined,
    alsoWatch?: readonly string[],
  ): Promise<readonly ObservedCertificate[]>;
  /**
   * Switches new clients to the next credentials after a member has rejected those at index `loginNumber`. Returns
   * false if none are left.
   */
  tryNextLogin(cluster: ClusterName, loginNumber: number): boolean;
  /** The index of the credentials that clients currently use. */
  loginNumber(cluster: ClusterName): number;
  /** Reports which password or certificate the members accept from the controller. */
  login(cluster: ClusterName): Pick<ObservedAuth, 'password' | 'kept' | 'isCopyTaken' | 'accepted'>;
  /** The root password from the user's Secret. */
  password(cluster: ClusterName): string | undefined;
  /**
   * The data for the controller's in-use Secret, before (`next`) or after (`inForce`) the password from the user's
   * Secret is set in etcd.
   */
  inUseSecretData(cluster: ClusterName, as: 'next' | 'inForce'): Readonly<Record<string, string>>;
  /**
   * Switches new clients to the next CA bundle after the member's certificate failed verification. `tried` is the
   * number of earlier calls. Returns false once every bundle has been tried.
   */
  tryNextCABundle(cluster: ClusterName, pod: MemberEndpoint, tried: number): boolean;
  /** Throws `TlsRefused` if a certificate required for the connection is missing from the Secrets. */
  client(cluster: ClusterName, pod: MemberEndpoint): EtcdMemberClient;
  /**
   * Returns the reason why new TLS connections to the member fail, if they do. Must be called on every reconcile, but
   * connects only when a probe is due.
   */
  probeTls(cluster: ClusterName, pod: MemberEndpoint, check: TlsCheck, call: EtcdCall): Promise<string | undefined>;
  isTlsProbeDue(cluster: ClusterName, container: string, now: number): boolean;
  /**
   * Sets the members that serve clients. A learner cannot verify passwords, so its clients get their auth token from
   * these.
   */
  setVoters(cluster: ClusterName, pods: readonly MemberEndpoint[]): void;
  forget(cluster: ClusterName): void;
  /** Lists the expiry time of each certificate in use. */
  expiries(): readonly { readonly cluster: ClusterName; readonly secret: string; readonly notAfter: number }[];
};

/**
 * An expensive member probe that runs only after an alarm and caches its results per cluster. Returns the given Pods
 * with the results added.
 */
export type AlarmProbe = (
  cluster: string,
  pods: readonly ObservedPod[],
  clientOf: (pod: ObservedPod) => EtcdMemberClient | undefined,
  signal: AbortSignal,
) => Promise<readonly ObservedPod[]>;

export type HashCheckContext = Pick<ControllerContext, 'probe' | 'log'> & {
  readonly clientFactory: Pick<EtcdClientFactory, 'client'>;
};

/** The periodic comparison of the members' hashes. */
export type HashCheck = {
  /** Starts a round in the background if one is due, and returns the cluster's last confirmed verdict. */
  poll(ctx: HashCheckContext, observed: Observed): HashVerdict | undefined;
  /** Whether `poll` would start a round, or may have a difference to report. */
  isDue(key: string, now: number): boolean;
  /** Hashes a large member that has just restarted. It must follow `poll`, and precede opening the member to clients. */
  scanRestarted(ctx: HashCheckContext, observed: Observed, signal: AbortSignal): Promise<void>;
  /** When this process last found all members in agreement, in milliseconds since the epoch, by {@link clusterKey}. */
  lastAgreed(): ReadonlyMap<string, number>;
};

/** The step to execute, or the observation with which to plan again. */
export type Verdict = { readonly step: Step; readonly observed?: Observed | undefined };

/** Holds a rollout back while too many are in progress. Otherwise it returns the verdict of `check`. */
export type RolloutLimit = (decision: Decision, check: () => Promise<Verdict>, signal: AbortSignal) => Promise<Verdict>;

/** The controller's access to the outside. Tests replace it with fakes. */
type Ports = {
  readonly kube: Kube;
  /** Whether this process still holds its Lease. Unset if it needs none. */
  readonly leads?: () => boolean;
  readonly caches: Caches;
  readonly etcd: EtcdClients;
  readonly probe: EtcdHealthProbe;
  readonly handshake: Handshake;
  readonly peers: Peers;
  /**
   * The Secrets that the client factory watches. A step that copies a Secret carries only its name, and the data is
   * read from here.
   */
  readonly secrets: Pick<NamedSecrets, 'get' | 'keep'>;
  /** Creates etcd clients with the certificates and passwords from the cluster's Secrets. */
  readonly clientFactory: EtcdClientFactory;
  readonly clock: Clock;
  readonly recordEvent: RecordEvent;
  readonly log: Log;
  /** Unset when tracing is disabled. */
  readonly tracing?: Tracing | undefined;
  /** Generates a new incarnation token of five lowercase alphanumeric characters. */
  readonly generateToken: () => string;
};

/** Fixed when the process starts. */
type Settings = {
  /** The controller's own image, from which seed Pods run the agent. */
  readonly agentImage: string | undefined;
  readonly installation: Installation;
  /** The DNS domain of the Kubernetes cluster. Unset outside a Pod. */
  readonly clusterDomain?: string | undefined;
  /** The API server's URL, for span attributes. */
  readonly apiServer?: string | undefined;
  /** Unset if the defaults apply. */
  readonly timeouts?: Timeouts | undefined;
};

/** Features that keep their own state across clusters. */
type Features = {
  /** Whether a CA rotation must wait for the Secrets of EtcdUsers. Unset if no EtcdUsers are reconciled. */
  readonly observeUserSecrets?: (ctx: ControllerContext, observed: Observed) => Observed['userSecrets'];
  /** Whether an archiver of the cluster was taking a base snapshot when it was last polled. */
  readonly isTakingBase?: (cluster: ClusterName) => boolean;
  /** Run in this order. */
  readonly alarmProbes: readonly AlarmProbe[];
  /** Unset if hashes are compared only after an alarm. */
  readonly hashCheck?: HashCheck;
  /**
   * Acquires permission to defragment a member for an EtcdDefrag. Returns the release function, or undefined if the
   * concurrency limit has been reached. Unset if there is no limit.
   */
  readonly acquireDefragPermit?: () => (() => void) | undefined;
  /** Unset if there is no limit. */
  readonly limitRollouts?: RolloutLimit | undefined;
  /** Called once when an EtcdDefrag finishes. */
  readonly onDefragEnd?: (outcome: string, reason: string) => void;
};

export type ControllerContext = Ports &
  Settings &
  Features & {
    readonly state: ProcessState;
    /** The trace ID of the change recorded in the EtcdQuorum. Set only during a reconcile. */
    readonly traceID?: string | undefined;
  };

export type ClusterName = { readonly namespace: string; readonly name: string };

export const clusterKey = ({ namespace, name }: ClusterName): string => `${namespace}/${name}`;
export const parseClusterKey = (key: string): ClusterName => {
  const [namespace = '', name = ''] = key.split('/');
  return { namespace, name };
};

/** The operator's resources, with their generated types. */
export const kinds = {
  members: resources.etcdmembers as Resource<EtcdMember>,
  quorums: resources.etcdquorums as Resource<EtcdQuorum>,
} as const;

/** The field manager for all of the controller's writes. */
export const FIELD_MANAGER = 'etcd-operator-runtime';
