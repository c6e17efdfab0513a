/**
 * Names, labels and annotations shared by the functions, the controller and kubectl users. Changing one makes the
 * operator lose track of the objects of running clusters.
 */
import { fingerprint } from './util/fingerprint.ts';

export const GROUP = 'etcd-operator.cozystack.io';
export const VERSION = 'v1alpha2';
export const API_VERSION = `${GROUP}/${VERSION}`;

/** The limit for label values and hostnames, which Kubernetes derives from the names of Pods, Services and Jobs. */
const MAX_LABEL_LENGTH = 63;

/** At this length, the name of a member Pod has exactly {@link MAX_LABEL_LENGTH} characters. */
export const MAX_CLUSTER_NAME_LENGTH = 55;

/** The limit that X.509 sets on a certificate's common name. */
export const MAX_COMMON_NAME_LENGTH = 64;

/** The names of an EtcdSnapshot's Jobs add five characters. */
export const MAX_SNAPSHOT_NAME_LENGTH = 58;

/**
 * Appends a suffix to a name. If the result is too long, the name is truncated and gets a hash so that long names do
 * not collide. Names that fit must stay unchanged, because the objects of running clusters use them.
 */
export const withNameSuffix = (name: string, suffix: string, maxLength: number = MAX_LABEL_LENGTH): string => {
  if (name.length + suffix.length <= maxLength) return `${name}${suffix}`;
  const hash = `-${fingerprint(name)}`;
  return `${name.slice(0, maxLength - hash.length - suffix.length)}${hash}${suffix}`;
};

export const LABELS = {
  /** Name of the EtcdCluster, on every object that belongs to it. */
  cluster: `${GROUP}/cluster`,
  /** Name of the EtcdMember (the slot), on its Pod and its volume. */
  member: `${GROUP}/member`,
  /** Token of the incarnation, on its Pod and its volume. */
  incarnation: `${GROUP}/incarnation`,
  /**
   * Set to `voter` once the controller has verified the member's identity. The client Service selects on this label.
   */
  role: `${GROUP}/role`,
  /** On a certificate's Secret: its {@link CertificatePurpose}. */
  certificate: `${GROUP}/certificate`,
  /** Name of the EtcdUser, on the Secret that the controller delivers for it. */
  user: `${GROUP}/user`,
  /** Set by the user on a Secret: the name of the EtcdUser that may take its password from it. */
  passwordFor: `${GROUP}/password-for`,
  /** Set to `true` on every helper Pod and its scratch volume, for NetworkPolicies and backup tools. */
  helper: `${GROUP}/helper`,
  /** Name of the EtcdCluster, on its snapshot Jobs and their Pods. */
  snapshotOf: `${GROUP}/snapshot-of`,
  /** On an EtcdSnapshot: the name of the EtcdSnapshotSchedule that created it. */
  schedule: `${GROUP}/snapshot-schedule`,
  /** On an archiver Pod: the name of its EtcdSnapshotSchedule. */
  archiver: `${GROUP}/archiver`,
  /** On the Pods that must share a node because they mount the same store: a hash of the volume's name. */
  storeVolume: `${GROUP}/store-volume`,
  /** On a retained volume: the name of the deleted cluster. Replaces {@link LABELS.cluster}. */
  retained: `${GROUP}/retained-from`,
  /**
   * On a retained volume: when the controller deletes it, as `2026-01-04T00.00Z`. Without this label it is kept
   * indefinitely.
   */
  retainedUntil: `${GROUP}/retained-until`,
  /** On the EtcdSnapshots and schedules that the operator creates, which admission must not block. */
  generated: `${GROUP}/generated`,
  /** On an EtcdQuorum whose rollout counts against the controller's `--max-rollouts`. */
  rollingOut: `${GROUP}/rolling-out`,
} as const;

export const ROLE_VOTER = 'voter';
/** Role of a voter that is closed to clients until it is verified again. The PodDisruptionBudget still protects it. */
export const ROLE_UNVERIFIED = 'unverified';
/** Role of a verified voter that gets no new clients, because it is slow, or about to block or stop. */
export const ROLE_DIVERTED = 'diverted';
/** Role of an old member's Pod that is about to be removed, so that it receives no new clients. */
export const ROLE_LEAVING = 'leaving';
/** A role that no Pod has. The external Service selects it to keep its address without routing to any member. */
export const ROLE_NONE = 'none';
/** Role of a Pod that seeds a new member's volume before the member starts. It serves no clients. */
export const SEED_ROLE = 'seed';
/** Role of a Pod that exists only so that the scheduler picks a node for the next member's volume. */
export const PLACEHOLDER_ROLE = 'placeholder';
/** Role of a Pod that pulls and starts a new etcd image on a member's node before that member restarts. */
export const IMAGE_CHECK_ROLE = 'image-check';

/** Annotations with which the user requests something once for an EtcdMember. The controller removes them. */
const MEMBER_REQUEST_ANNOTATIONS = {
  /** Allows one more repair, or one start despite rejected data. */
  retry: `${GROUP}/retry`,
  /** Transfers leadership to the member once that is safe. */
  lead: `${GROUP}/lead`,
} as const;

export type MemberRequest = keyof typeof MEMBER_REQUEST_ANNOTATIONS;

export const MEMBER_REQUESTS = Object.keys(MEMBER_REQUEST_ANNOTATIONS) as readonly MemberRequest[];

export const ANNOTATIONS = {
  ...MEMBER_REQUEST_ANNOTATIONS,
  /** On a Pod: etcd's configuration file, projected into the container by the downward API. */
  config: `${GROUP}/config`,
  /**
   * On a Pod: the CAs (PEM) that its etcd trusts for client and peer certificates, projected next to the configuration
   * by the downward API. They never change during a Pod's lifetime, because etcd reads them only at startup.
   */
  clientCA: `${GROUP}/client-ca`,
  peerCA: `${GROUP}/peer-ca`,
  /** On a Pod created during a takeover: the peer certificate checks that its member skips. */
  unchecked: `${GROUP}/unchecked-in-peers`,
  /**
   * On a Pod: the certificates that it should mount. Changing the annotation makes the kubelet refresh the Secrets
   * immediately.
   */
  certificates: `${GROUP}/certificates`,
  /**
   * On a Secret of type {@link IN_USE_TYPE}: when it last received a different CA, or a certificate from a different
   * CA.
   */
  changedAt: `${GROUP}/changed-at`,
  /**
   * On a Pod: SHA-256 of the rendered template that it was created from. Rollouts compare this hash, never the live
   * Pod.
   */
  template: `${GROUP}/template-hash`,
  /** On a Pod: SHA-256 of the template fields that require a new Pod when they change. The rest is updated in place. */
  restart: `${GROUP}/restart-hash`,
  /** On a Pod: the same without etcd's CPU and memory, which Kubernetes can resize. */
  fixed: `${GROUP}/fixed-hash`,
  /**
   * On a Pod, a volume and the PodDisruptionBudget: the labels and annotations that the controller last applied from
   * the spec.
   */
  metadata: `${GROUP}/applied-metadata`,
  /** On a Pod whose labels or annotations from the spec have changed since it was created. */
  relabelled: `${GROUP}/relabelled`,
  /** On a Pod: the annotations for node autoscalers that the controller has set, as JSON. Any others are the user's. */
  eviction: `${GROUP}/applied-eviction`,
  /** On a Pod: when it left the client Service because it was about to be stopped. */
  divertedAt: `${GROUP}/diverted-at`,
  /** On a Pod: permissions were revoked while it ran, so the controller restarts it at this time to end all watches. */
  restartAt: `${GROUP}/restart-at`,
  /** On a Pod: when the client Service last began to select it. */
  openedAt: `${GROUP}/opened-at`,
  /** On a Pod: ID of the container whose cluster ID, member ID and revision the controller last verified. */
  verifiedContainer: `${GROUP}/verified-container`,
  /** On a Pod that restores a snapshot: the snapshot's location and the hash of the Pod's template. */
  restoring: `${GROUP}/restoring`,
  /** On an EtcdMember and a volume: UID of the EtcdCluster that it was created for. */
  clusterUID: `${GROUP}/cluster-uid`,
  /** On a volume: the etcd cluster ID in hex. One of four records which show that the cluster has bootstrapped. */
  clusterID: `${GROUP}/cluster-id`,
  /**
   * On a volume and a Secret of type {@link IN_USE_TYPE}: its cluster's namespace. Backup tools preserve it, so it
   * distinguishes a copy from the original.
   */
  namespace: `${GROUP}/namespace`,
  /**
   * On a volume: the class and size that it was created with. Before bootstrap completes, a change recreates the
   * volume.
   */
  volume: `${GROUP}/volume`,
  /** On a volume: the EtcdQuorum's `status.growth` as JSON, because the data outlives that object. */
  growth: `${GROUP}/growth`,
  /**
   * On a volume that was provisioned while the previous member was being added. `unused` until its own member takes it.
   */
  madeEarly: `${GROUP}/made-early`,
  /**
   * On a volume or Pod: when the controller last asked to resize it (RFC 3339), which Kubernetes does not record.
   */
  resizeRequestedAt: `${GROUP}/resize-requested-at`,
  /** On a volume: the etcd member ID in hex. */
  memberID: `${GROUP}/member-id`,
  /**
   * On an EtcdMember and the external Service: a hash of the rendered spec, from which the function detects whether
   * Crossplane has applied the latest change.
   */
  specHash: `${GROUP}/asked`,
  /** On a generated EtcdSnapshotSchedule: a hash of the destination in `spec.backup`, before any policy has patched it. */
  destinationHash: `${GROUP}/destination-hash`,
  /**
   * On an EtcdQuorum and its EtcdMembers: the cluster's current rendering of its members, as JSON. Only the function
   * uses it.
   */
  rendering: `${GROUP}/rendering`,
  /** Set by the user on an EtcdCluster. Each new value requests a rolling restart. */
  restartedAt: `${GROUP}/restarted-at`,
  /** On an EtcdSnapshot: each new value requests a restore test. */
  prove: `${GROUP}/prove`,
  /**
   * On an EtcdSnapshot, EtcdRestore and EtcdDefrag: the UID under which it ran and its result, as JSON. Backup tools
   * preserve it, so a recreated object does not run again.
   */
  origin: `${GROUP}/origin`,
  /** On an archiver Pod: the node on which a restore was using the store's volume when the Pod was created. */
  storeNode: `${GROUP}/store-node`,
  /** On a Job: a hash of its Pod template. A Job that cannot start is recreated when the template changes. */
  jobTemplate: `${GROUP}/job-template-hash`,
  /**
   * Set by the user on an EtcdCluster to allow its deletion even though that deletes members created by another
   * operator.
   */
  deleteForeign: `${GROUP}/delete-foreign-members`,
  /** Set by the user on an EtcdCluster or a namespace to make the API server reject its deletion. */
  protect: `${GROUP}/protect`,
  /** Set by the user on an EtcdCluster to delete it without waiting for a final snapshot. */
  skipLastSnapshot: `${GROUP}/skip-last-snapshot`,
  /** On an EtcdQuorum: when the deletion of its EtcdCluster asked to block writes, for the last snapshot and the archive. */
  closeArchive: `${GROUP}/close-archive`,
  /** Set by the user on a cluster's cert-manager Secret to keep it when the cluster is deleted. */
  keep: `${GROUP}/keep`,
  /** On an EtcdQuorum: the EtcdPolicies whose changes the cluster may receive now. */
  policyWaves: `${GROUP}/policy-waves`,
  /** On a retained volume: the URI of a snapshot that has all of its data, or empty if there is none. */
  finalSnapshot: `${GROUP}/final-snapshot`,
  /** On a retained volume: what its member needs to resume, as JSON. */
  retainedMember: `${GROUP}/retained-member`,
  /** On a volume: the minimum revision (decimal) at which its member may start. */
  revisionFloor: `${GROUP}/revision-floor`,
  /** On a volume: its UID when its member last served. Backup tools preserve it, but give the volume a new UID. */
  servedUID: `${GROUP}/served-uid`,
  /** On a volume: `true` if its member last served with peer TLS, and otherwise `false`. */
  peerTls: `${GROUP}/peer-tls`,
  /** On a volume: since when its cluster has been paused or deleted. Removed when its member serves again. */
  stoppedAt: `${GROUP}/stopped-at`,
  /** On every Event of the operator: the members and Pods that it is about, separated by commas. May be empty. */
  eventSubjects: `${GROUP}/subjects`,
  /** On the Events that start and end a membership change: its kind and target, such as `AddMember demo-1`. */
  eventOperation: `${GROUP}/operation`,
  /** On the Event that ends a membership change: its outcome, such as `joined` or `abandoned`. */
  eventOutcome: `${GROUP}/outcome`,
} as const;

/** The Pod annotations with which cluster-autoscaler and Karpenter decide whether they may remove a node. */
export const EVICTION_ANNOTATIONS = {
  safeToEvict: 'cluster-autoscaler.kubernetes.io/safe-to-evict',
  doNotDisrupt: 'karpenter.sh/do-not-disrupt',
} as const;

/** Added before the controller creates a member's Pod and volume, and removed when both are gone. */
export const MEMBER_FINALIZER = `${GROUP}/member`;

/** Added to an EtcdCluster whose data would be deleted with it, and removed once a final snapshot is stored. */
export const LAST_SNAPSHOT_FINALIZER = `${GROUP}/last-snapshot`;

/** Value of the label app.kubernetes.io/name on the Pods that take snapshots. */
export const SNAPSHOT_APP = 'etcd-snapshot';

export const PORTS = { client: 2379, peer: 2380, metrics: 2381 } as const;

export const CONTAINER = 'etcd';
export const DATA_VOLUME = 'data';
export const DATA_MOUNT = '/var/lib/etcd';
export const CONFIG_VOLUME = 'config';
export const CONFIG_MOUNT = '/etc/etcd';
export const CONFIG_FILE = 'etcd.yaml';
/** The member's trusted CAs, next to the configuration file. See {@link ANNOTATIONS.clientCA}. */
export const CLIENT_CA_FILE = 'client-ca.crt';
export const PEER_CA_FILE = 'peer-ca.crt';
/** Where a member's template mounts its Secrets, each with `tls.crt`, `tls.key` and `ca.crt`. */
export const CLIENT_TLS_VOLUME = 'client-tls';
export const CLIENT_TLS_MOUNT = '/etc/etcd/tls/client';
export const PEER_TLS_VOLUME = 'peer-tls';
export const PEER_TLS_MOUNT = '/etc/etcd/tls/peer';
/** The client certificate of etcd's JSON gateway, which the controller adds to a Pod. */
export const GATEWAY_TLS_VOLUME = 'json-gateway-tls';
export const GATEWAY_TLS_MOUNT = '/etc/etcd/tls/json-gateway';
/** The key with which members sign tokens. */
export const JWT_VOLUME = 'jwt';
export const JWT_MOUNT = '/etc/etcd/jwt';
export const JWT_KEY_FILE = 'key';

/** Keys of a TLS Secret. */
export const TLS_FILES = { cert: 'tls.crt', key: 'tls.key', ca: 'ca.crt' } as const;

/**
 * The purpose of a cert-manager certificate. Each Certificate is named `<cluster>-<purpose>`; see
 * {@link certificateSecretName} for its Secret.
 */
export type CertificatePurpose = (typeof CERTIFICATE_PURPOSES)[number];

export const CERTIFICATE_PURPOSES = ['server', 'peer', 'operator-client', 'consumer', 'json-gateway'] as const;

export const certificateName = (cluster: string, purpose: CertificatePurpose): string => `${cluster}-${purpose}`;

export const certificateSecretName = (cluster: string, purpose: CertificatePurpose): string =>
  `${certificateName(cluster, purpose)}-tls`;

export const MANAGED_CAS = ['client', 'peer'] as const;

/** Name of a CA's Certificate and Issuer, with `spec.tls.managed`. */
export const managedCAName = (cluster: string, role: (typeof MANAGED_CAS)[number]): string =>
  `${cluster}-managed-${role}-ca`;

export const managedCASecretName: typeof managedCAName = (cluster, role) => `${managedCAName(cluster, role)}-tls`;

/** Name of the Secret with the root password, if the spec names none. */
export const generatedRootSecretName = (cluster: string): string => `${cluster}-generated-root`;

/** The Secret with the peer certificate that the controller generates if the spec names none. */
export const generatedPeerSecretName = (cluster: string): string => `${cluster}-generated-peer`;

/** The Pod that searches a store for backups. Each store has its own, because a Pod has only one workload identity. */
export const searchPodName = (cluster: string, isSecond: boolean): string =>
  withNameSuffix(cluster, isSecond ? '-backup-search-2' : '-backup-search');

/** The credentials that the controller copies into its own Secrets. See {@link inUseSecretName}. */
export type InUsePurpose = CertificatePurpose | 'root' | 'store' | 'jwt';

/**
 * Type of the controller's own Secrets (see {@link inUseSecretName}). A Secret's type is immutable, so a user's Secret can
 * never become one of them.
 */
export const IN_USE_TYPE = `${GROUP}/in-use`;

/**
 * Name of the Secret with the certificate or password that the cluster currently uses. The controller updates it from
 * the user's Secret only when that is safe.
 */
export const inUseSecretName = (cluster: string, purpose: InUsePurpose): string => `${cluster}-${purpose}-in-use`;

/** Name of the ConfigMap with the connection details for clients. */
export const connectionConfigMapName = (cluster: string): string => `${cluster}-connection`;

/** `<cluster>-<ordinal>`: the name of an EtcdMember, which is stable across incarnations. */
export const memberName = (cluster: string, ordinal: number): string => `${cluster}-${ordinal}`;

/**
 * The ordinal in an EtcdMember's name, or undefined if the name does not follow this cluster's pattern. Ordinals are
 * limited to four digits because cozystack/etcd-operator ends member names with five random characters, which are all
 * digits once in 850 times.
 */
export const parseOrdinal = (cluster: string, member: string): number | undefined => {
  const digits = member.startsWith(`${cluster}-`) ? member.slice(cluster.length + 1) : '';
  return /^(0|[1-9]\d{0,3})$/.test(digits) ? Number(digits) : undefined;
};

/** `<cluster>-<ordinal>-<token>`: the Pod, the volume, the hostname and the etcd name of one incarnation. */
export const incarnationName = (member: string, token: string): string => `${member}-${token}`;

export const SEED_SUFFIX = '-seed';

/** Name of the Pod that seeds this incarnation's volume. */
export const seedPodNameFor = (incarnation: string): string => withNameSuffix(incarnation, SEED_SUFFIX);

/** The EtcdMember to which a Pod or volume of this name belongs. */
export const memberOfIncarnation = (name: string): string => name.replace(/-[a-z0-9]{5}$/, '');

/** The headless Service. It selects every member Pod, including learners and Pods that are still starting. */
export const peerServiceName = (cluster: string): string => cluster;

/** The client Service. It selects the voters whose identity has been verified. */
export const clientServiceName = (cluster: string): string => `${cluster}-client`;

export const clientServiceHost = (cluster: string, namespace: string): string =>
  `${clientServiceName(cluster)}.${namespace}.svc`;

/** The `host:port` for applications. The EtcdQuorum's status names another host if the server certificate requires it. */
export const clientAddress = (
  cluster: string,
  namespace: string,
  status: { readonly clientHost?: string | undefined } | undefined,
): string => `${status?.clientHost ?? clientServiceHost(cluster, namespace)}:${PORTS.client}`;

/** The Service for clients outside the Kubernetes cluster. */
export const externalServiceName = (cluster: string): string => withNameSuffix(cluster, '-external');

/**
 * The hostname that peers use. It ends at `.svc` and relies on the Pod's DNS search list, so the operator does not have
 * to guess the Kubernetes cluster domain.
 */
export const peerHost = (cluster: string, namespace: string, incarnation: string): string =>
  `${incarnation}.${peerServiceName(cluster)}.${namespace}.svc`;

export type Scheme = 'http' | 'https';

/** URL of a Pod by its IPv4 or IPv6 address. */
export const addressURL = (scheme: Scheme, ip: string, port: number): string =>
  `${scheme}://${ip.includes(':') ? `[${ip}]` : ip}:${port}`;

export const peerURL = (cluster: string, namespace: string, incarnation: string, scheme: Scheme = 'http'): string =>
  `${scheme}://${peerHost(cluster, namespace, incarnation)}:${PORTS.peer}`;

export const clientURL = (cluster: string, namespace: string, incarnation: string, scheme: Scheme = 'http'): string =>
  `${scheme}://${peerHost(cluster, namespace, incarnation)}:${PORTS.client}`;

/**
 * Whether any of these peer URLs belongs to the incarnation, with either scheme. A member that switches to TLS is still
 * the same member, and mistaking it for another would make the controller add a second member or delete the volume.
 */
export const hasPeerURL = (
  peerURLs: readonly string[],
  cluster: string,
  namespace: string,
  incarnation: string,
): boolean =>
  peerURLs.includes(peerURL(cluster, namespace, incarnation)) ||
  peerURLs.includes(peerURL(cluster, namespace, incarnation, 'https'));

/** Selects every member Pod. Used by the scale subresource and the headless Service. */
export const memberSelector = (cluster: string): Record<string, string> => ({
  'app.kubernetes.io/name': 'etcd',
  [LABELS.cluster]: cluster,
});

/** Selects the members that may serve clients. The PodDisruptionBudget also selects the other voters. */
export const voterSelector = (cluster: string): Record<string, string> => ({
  ...memberSelector(cluster),
  [LABELS.role]: ROLE_VOTER,
});

/** The same, including the Pods of an adopted StatefulSet, whose own selector may need another application name. */
export const adoptedVoterSelector = (cluster: string): Record<string, string> => ({
  [LABELS.cluster]: cluster,
  [LABELS.role]: ROLE_VOTER,
});

/** The manager of the EndpointSlice that keeps the DNS names of replaced StatefulSet Pods. */
export const OLD_NAMES_MANAGER = `old-names.${GROUP}`;

/** Selects a cluster's snapshot and archiver Pods, which connect to its members. */
export const snapshotSelector = (cluster: string): Record<string, string> => ({
  'app.kubernetes.io/name': SNAPSHOT_APP,
  [LABELS.snapshotOf]: cluster,
});

export const networkPolicyName = (cluster: string): string => `${cluster}-members`;

/** Labels of every object that belongs to a cluster. */
export const clusterLabels = (cluster: string): Record<string, string> => ({
  ...memberSelector(cluster),
  'app.kubernetes.io/instance': cluster,
  'app.kubernetes.io/managed-by': 'etcd-operator',
});

export const DEFAULT_IMAGE_REPOSITORY = 'quay.io/coreos/etcd';

/** The user and group ID of the operator's images and, by default, of its Pods. */
export const NON_ROOT_ID = 65532;

export const ZONE_LABEL = 'topology.kubernetes.io/zone';

/** An etcd ID as etcd prints it. cozystack/etcd-operator pads the IDs in its status to 16 digits. */
export const canonicalID = (id: string): string => id.replace(/^0+(?=.)/, '');

export const isClusterID = (text: string): boolean => /^[0-9a-f]{1,16}$/.test(text);
