/** The plan of one migration, which is stored in the cluster before the first change. */
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import type { Id, Json, Manifest, Objects } from './objects.ts';

export const SOURCES = ['aenix', 'cozystack', 'bitnami', 'statefulset'] as const;
export type Source = (typeof SOURCES)[number];
export type Mode = 'InPlace' | 'Join';

export { MIGRATION } from '../../cluster/adopted.ts';
export const recordName = (target: string): string => `${target}-migration`;

export type Settings = {
  readonly mode?: Mode | undefined;
  readonly name?: string | undefined;
  readonly version?: string | undefined;
  readonly serverSecret?: string | undefined;
  readonly peerSecret?: string | undefined;
  readonly clientSecret?: string | undefined;
  readonly authSecret?: string | undefined;
  readonly rootWithoutPassword: boolean;
  readonly backup?: Json | undefined;
  readonly skipBackup: boolean;
  readonly specPatch: Json;
  readonly oldOperatorNamespace?: string | undefined;
  readonly skipControllerCheck: boolean;
  readonly operatorNamespace: string;
  /** Whether the user named the cluster, rather than letting the command find it. */
  readonly isNamed: boolean;
  readonly allNamespaces: boolean;
  /** Whether the defaults are those of cozystack/etcd-operator's command. */
  readonly isDropIn: boolean;
};

/** What planning needs, and where it reports. Planning continues after a refusal, so that all reasons are listed. */
export type Planning = {
  readonly namespace: string;
  readonly target: string;
  readonly objects: Objects;
  readonly settings: Settings;
  /** The DNS names in a Base64-encoded certificate. */
  dnsNames(certificate: string | undefined): readonly string[];
  /** The Jobs that an encoded Helm release runs as this hook. Undefined if it cannot be decoded. */
  hookJobs(release: string, event: 'pre-upgrade' | 'pre-delete' | 'post-delete'): readonly string[] | undefined;
  warn(text: string): void;
  refuse(text: string): void;
  /** For a loss that the user accepts by naming the cluster, which makes it a warning. */
  refuseUnlessNamed(text: string): void;
};

/** The scripts of Bitnami's image that a migration turns off, in that order. */
export const SCRIPTS = ['preStop', 'start'] as const;
export type Script = (typeof SCRIPTS)[number];

export type Edit = Id & { readonly patch: Json; readonly undo: Json };

export type Plan = {
  readonly source: Source;
  /** The names of the old cluster and of the new EtcdCluster. */
  readonly name: string;
  readonly target: string;
  readonly mode: Mode;
  readonly pods: readonly string[];
  /** The EtcdCluster to create, or the edit of one that cozystack/etcd-operator managed. */
  readonly cluster: Manifest | Edit;
  /** Created in this order before the EtcdCluster. */
  readonly prerequisites: readonly Manifest[];
  /** Applied once the checks have passed, so that these objects outlive what installed them. */
  readonly kept: readonly Edit[];
  /** Turned off in this order before the cluster ID is confirmed. */
  readonly scripts?: readonly Script[];
  /** The original owners of the kept objects that belonged to the etcd.aenix.io EtcdCluster. */
  readonly owned: readonly (Id & { readonly owners: readonly OwnerReference[] })[];
  readonly helmReleases: readonly string[];
  readonly services: readonly Edit[];
  /** Deleted once the operator has taken over, and recreated by an undo. A Service among them is replaced. */
  readonly retired: readonly (Manifest & { readonly uid: string })[];
  readonly schedules: readonly Manifest[];
  /** Applied, and then deleted, when no old member remains. */
  readonly detached: readonly Edit[];
  readonly leftovers: readonly (Id & { readonly uid: string })[];
  readonly volumes: readonly string[];
  readonly warnings: readonly string[];
};

/** `Refusing` removes what was created for the checks, after one has failed. */
export const PHASES = ['Checking', 'Refusing', 'Applying', 'Done', 'Undoing'] as const;

export type Migration = {
  readonly plan: Plan;
  readonly phase: (typeof PHASES)[number];
  /** The cluster that passed the checks. */
  readonly clusterID?: string;
  readonly refusal?: string;
};
