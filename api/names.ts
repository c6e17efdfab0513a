/**
 * Names, labels and annotations that the functions, the runtime and people with kubectl share. After a change here, the
 * operator no longer finds the objects of running clusters.
 */
import { fingerprint } from './fingerprint.ts';

export const GROUP = 'etcd-operator.cozystack.io';
export const VERSION = 'v1alpha2';
export const API_VERSION = `${GROUP}/${VERSION}`;

/** Kubernetes makes labels and host names of the names of Pods, Services and Jobs. Neither may be longer. */
const MAX_LABEL_LENGTH = 63;

/** The longest name of an EtcdCluster. With it, the name of a member's Pod has exactly {@link MAX_LABEL_LENGTH} characters. */
export const MAX_CLUSTER_NAME_LENGTH = 55;

/** The longest name of an EtcdSnapshot: its Jobs add five characters. */
export const MAX_SNAPSHOT_NAME_LENGTH = 58;

/**
 * The name with this ending. If both together are too long, the name is cut and gets a fingerprint, so that two long names do not
 * become one. Names that fit never change: the objects of running clusters have them.
 */
export const nameEnding = (name: string, ending: string, longest: number = MAX_LABEL_LENGTH): string => {
  if (name.length + ending.length <= longest) return `${name}${ending}`;
  const mark = `-${fingerprint(name)}`;
  return `${name.slice(0, longest - mark.length - ending.length)}${mark}${ending}`;
};

export const LABELS = {
  /** Name of the EtcdCluster, on every object that belongs to it. */
  cluster: `${GROUP}/cluster`,
  /** Name of the EtcdMember (the slot), on its Pod and its volume. */
  member: `${GROUP}/member`,
  /** Token of the incarnation, on its Pod and its volume. */
  incarnation: `${GROUP}/incarnation`,
  /** `voter` once the runtime has checked the member's identity, absent before. The client Service selects this label. */
  role: `${GROUP}/role`,
  /** What a certificate is for, on its Secret: see {@link CertificatePurpose}. */
  certificate: `${GROUP}/certificate`,
  /** Name of the EtcdCluster, on the Jobs of its snapshots and on their Pods. */
  snapshotOf: `${GROUP}/snapshot-of`,
  /** On a volume that outlived its cluster: the name of that cluster, in place of {@link LABELS.cluster}. */
  retained: `${GROUP}/retained-from`,
  /** On such a volume: when the runtime deletes it, as `2026-01-04T00.00Z`. Without this label only a person deletes it. */
  retainedUntil: `${GROUP}/retained-until`,
} as const;

export const ROLE_VOTER = 'voter';
/** Role of an old member's Pod that is about to leave, so that no new clients come to it. */
export const ROLE_LEAVING = 'leaving';
/** Role of a Pod that fills the volume of a new member before that member starts. It has no clients. */
export const SEED_ROLE = 'seed';
/** Role of a Pod that only lets the scheduler choose a node for the volume of the next member. */
export const PLACEHOLDER_ROLE = 'placeholder';

export const ANNOTATIONS = {
  /** On a Pod: etcd's configuration file. The downward API brings it into the container. */
  config: `${GROUP}/config`,
  /**
   * On a Pod: the authorities (PEM) whose signature its etcd accepts on certificates of clients and of peers. The downward API
   * puts them beside the configuration. They never change during the life of a Pod, since etcd reads them only when it starts.
   */
  clientCA: `${GROUP}/client-ca`,
  peerCA: `${GROUP}/peer-ca`,
  /** On a Pod that was made during a takeover: what its member does not check in the certificates of peers. */
  unchecked: `${GROUP}/unchecked-in-peers`,
  /**
   * On a Pod: the certificates that it should mount. The kubelet reads the Secrets again at once when this annotation changes.
   */
  certificates: `${GROUP}/certificates`,
  /** On a Secret of type {@link IN_USE_TYPE}: when it last got another authority, or a certificate of another authority. */
  changedAt: `${GROUP}/changed-at`,
  /** On a Pod: SHA-256 of the rendered template that it was made from. Rollouts compare this, never the live Pod. */
  template: `${GROUP}/template-hash`,
  /** On a Pod: SHA-256 of the part of the template whose change needs a new Pod. The rest changes in place. */
  restart: `${GROUP}/restart-hash`,
  /** On a Pod, a volume and the disruption budget: the labels and annotations that the runtime last copied there from the claim. */
  metadata: `${GROUP}/applied-metadata`,
  /** On a Pod: ID of the container whose cluster ID, member ID and revision the runtime last checked. */
  verifiedContainer: `${GROUP}/verified-container`,
  /** On a Pod that restores a snapshot: where the snapshot is, and the hash of the template that the Pod was made from. */
  restoring: `${GROUP}/restoring`,
  /** On an EtcdMember and on a volume: UID of the EtcdCluster it was made for. */
  clusterUID: `${GROUP}/cluster-uid`,
  /** On a volume: etcd's cluster ID, hex. It is one of four records which show that this cluster has formed. */
  clusterID: `${GROUP}/cluster-id`,
  /** On a volume: the namespace in which its member runs. A backup tool copies it, so it tells a copy from the original. */
  namespace: `${GROUP}/namespace`,
  /** On a volume: the class and size that it was made with. Until the cluster has formed, a change makes another volume. */
  volume: `${GROUP}/volume`,
  /** On a volume: the runtime made it while the member before it was added. `unused` until its own member gets it. */
  madeEarly: `${GROUP}/made-early`,
  /** On a volume: when the runtime last raised its storage request, RFC 3339. Kubernetes records no such time. */
  resizeRequestedAt: `${GROUP}/resize-requested-at`,
  /** On a volume: etcd's member ID, hex. */
  memberID: `${GROUP}/member-id`,
  /**
   * On an EtcdMember, by a person: start it once although its data was refused, or repair it once more. The runtime removes it.
   */
  retry: `${GROUP}/retry`,
  /** On an EtcdMember, by a person: let it lead once that is safe. The runtime removes it. */
  lead: `${GROUP}/lead`,
  /**
   * On an EtcdMember: a fingerprint of the spec that the function has rendered. By it the function sees whether Crossplane has applied
   * the last change of the claim.
   */
  asked: `${GROUP}/asked`,
  /** On an EtcdQuorum and its EtcdMembers: which rendering of the members the cluster has, as JSON. The function writes and reads it. */
  rendering: `${GROUP}/rendering`,
  /** On an EtcdCluster, by the user: each new value requests a rolling restart. */
  restartedAt: `${GROUP}/restarted-at`,
  /** On an EtcdSnapshot: asks for a proof that it can be restored. Each new value asks for another proof. */
  prove: `${GROUP}/prove`,
  /** On an EtcdCluster, by a person: it may be deleted although that deletes members which another operator made. */
  deleteForeign: `${GROUP}/delete-foreign-members`,
  /** On an EtcdCluster or a namespace, by a person: the API server refuses to delete it. */
  protect: `${GROUP}/protect`,
  /** On an EtcdCluster, by a person: its deletion does not wait for a last snapshot. */
  skipLastSnapshot: `${GROUP}/skip-last-snapshot`,
  /** On a Secret that cert-manager filled for a cluster, by a person: it stays when the cluster is deleted. */
  keep: `${GROUP}/keep`,
  /** On a volume that outlived its cluster: what the member needs to continue on it, as JSON. */
  retainedMember: `${GROUP}/retained-member`,
  /** On a volume: the revision (decimal) below which its member may never start again. */
  revisionFloor: `${GROUP}/revision-floor`,
  /** On every Event of the operator: the members and Pods that it is about, separated by commas. May be empty. */
  eventSubjects: `${GROUP}/subjects`,
  /** On the Events that start and end a membership change: its kind and target, such as `AddMember demo-1`. */
  eventOperation: `${GROUP}/operation`,
  /** On the Event that ends a membership change: its outcome, such as `joined` or `abandoned`. */
  eventOutcome: `${GROUP}/outcome`,
} as const;

/** The runtime sets this finalizer before it makes a member's Pod and volume, and removes it when both are gone. */
export const MEMBER_FINALIZER = `${GROUP}/member`;

/**
 * The runtime sets this finalizer on an EtcdCluster whose data is deleted with it, and removes it once a last snapshot is stored.
 */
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
/** Beside the configuration: the authorities that the member trusts. See {@link ANNOTATIONS.clientCA}. */
export const CLIENT_CA_FILE = 'client-ca.crt';
export const PEER_CA_FILE = 'peer-ca.crt';
/** Where a member's template mounts its Secrets, each with `tls.crt`, `tls.key` and `ca.crt`. */
export const CLIENT_TLS_VOLUME = 'client-tls';
export const CLIENT_TLS_MOUNT = '/etc/etcd/tls/client';
export const PEER_TLS_VOLUME = 'peer-tls';
export const PEER_TLS_MOUNT = '/etc/etcd/tls/peer';

/** Keys of a Secret with a certificate. */
export const TLS_FILES = { cert: 'tls.crt', key: 'tls.key', ca: 'ca.crt' } as const;

/**
 * What a certificate of cert-manager is for. Each Certificate is named `<cluster>-<purpose>`, and its Secret by
 * {@link certificateSecretName}.
 */
export type CertificatePurpose = 'server' | 'peer' | 'operator-client' | 'consumer';

export const certificateName = (cluster: string, purpose: CertificatePurpose): string => `${cluster}-${purpose}`;

export const certificateSecretName = (cluster: string, purpose: CertificatePurpose): string =>
  `${certificateName(cluster, purpose)}-tls`;

/** What the runtime keeps for a cluster in Secrets of its own, named by {@link inUseName}. */
export type InUsePurpose = 'server' | 'peer' | 'operator-client' | 'consumer' | 'root';

/**
 * Type of the runtime's own Secrets, see {@link inUseName}. Kubernetes never changes the type of a Secret, so a Secret of a user
 * cannot become one of them.
 */
export const IN_USE_TYPE = `${GROUP}/in-use`;

/**
 * Name of the Secret with the certificate or password that the cluster uses now. The runtime copies a new one there from the
 * claim's Secret, but only when that is safe.
 */
export const inUseName = (cluster: string, purpose: InUsePurpose): string => `${cluster}-${purpose}-in-use`;

/** ConfigMap with what a client needs to know about the cluster. */
export const connectionName = (cluster: string): string => `${cluster}-connection`;

/** `<cluster>-<ordinal>`: the EtcdMember that holds one incarnation after another. */
export const memberName = (cluster: string, ordinal: number): string => `${cluster}-${ordinal}`;

/**
 * The ordinal in the name of an EtcdMember, or undefined if this cluster has no such names. It has at most four digits, because
 * the Go operator of this API ends its members' names in five random characters. Once in 850 times all of these are digits.
 */
export const ordinalOf = (cluster: string, member: string): number | undefined => {
  const digits = member.startsWith(`${cluster}-`) ? member.slice(cluster.length + 1) : '';
  return /^(0|[1-9]\d{0,3})$/.test(digits) ? Number(digits) : undefined;
};

/** `<cluster>-<ordinal>-<token>`: the Pod, the volume, the hostname and the etcd name of one incarnation. */
export const incarnationName = (member: string, token: string): string => `${member}-${token}`;

export const SEED_ENDING = '-seed';

/** The Pod that fills the volume of an incarnation of this name. */
export const seedOf = (incarnation: string): string => nameEnding(incarnation, SEED_ENDING);

/** The EtcdMember to which a Pod or volume of this name belongs. */
export const memberOfIncarnation = (name: string): string => name.replace(/-[a-z0-9]{5}$/, '');

/** The headless Service. It has every member Pod, also learners and Pods that are starting. */
export const peerServiceName = (cluster: string): string => cluster;

/** The Service for clients. It has the voters whose identity was checked. */
export const clientServiceName = (cluster: string): string => `${cluster}-client`;

/**
 * The name by which members reach each other. It ends at `.svc`, and the DNS search list of each Pod completes it. So the
 * operator need not know the DNS domain of the Kubernetes cluster, which it could guess wrongly.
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
 * Whether one of these peer URLs is that of the incarnation, with or without TLS. A member that changes to TLS stays the same
 * member. If the runtime took it for another one, it would add a second member or delete the volume.
 */
export const hasPeerURL = (
  peerURLs: readonly string[],
  cluster: string,
  namespace: string,
  incarnation: string,
): boolean =>
  peerURLs.includes(peerURL(cluster, namespace, incarnation)) ||
  peerURLs.includes(peerURL(cluster, namespace, incarnation, 'https'));

/** Selects every member Pod: `/scale`'s selector, the headless Service. */
export const memberSelector = (cluster: string): Record<string, string> => ({
  'app.kubernetes.io/name': 'etcd',
  [LABELS.cluster]: cluster,
});

/** Selects the members that may serve: the client Service and the PodDisruptionBudget. */
export const voterSelector = (cluster: string): Record<string, string> => ({
  ...memberSelector(cluster),
  [LABELS.role]: ROLE_VOTER,
});

/** Selects the Pods that take snapshots of a cluster. They connect to its members. */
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
