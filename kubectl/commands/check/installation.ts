/** What `check` reads about the Kubernetes cluster and the installation of the operator. */
import type { StorageClass } from 'kubernetes-types/storage/v1.js';
import type { Condition } from '../../cluster/health.ts';
import type { Read } from '../../cluster/observed.ts';

/** A Deployment: who it runs as, and from which image. */
export type ObservedDeployment = {
  readonly namespace: string;
  readonly account: string;
  readonly image: string;
  readonly wanted: number;
  readonly ready: number;
};

/** What every installation needs. */
export type ObservedGround = {
  readonly now: number;
  /** The version of this program. */
  readonly client: string;
  readonly kubernetes: Read<string>;
  /** Groups of the API with their versions, such as `cert-manager.io/v1`. */
  readonly served: Read<ReadonlySet<string>>;
  /** Deployments of Crossplane itself. */
  readonly crossplane: Read<readonly ObservedDeployment[]>;
  readonly storageClasses: Read<readonly StorageClass[]>;
  /** Undefined if nodes could not be read. */
  readonly zones: number | undefined;
  /** The DNS domain by the settings of CoreDNS. Undefined inside a known value: there is no CoreDNS where it usually is. */
  readonly domain: Read<string | undefined>;
  /** Whether the person has all rights in the whole cluster. */
  readonly isAdmin: Read<boolean>;
};

/** The package with the composition functions. */
export type ObservedFunction = { readonly package: string; readonly conditions: readonly Condition[] };

/** `to` is a verb with a resource. */
export type ObservedPermission = { readonly account: string; readonly to: string; readonly allowed: boolean };

/** What the installation of the operator has brought. */
export type ObservedOperator = {
  /** Kinds of the operator that the API server does not know. */
  readonly missingKinds: Read<readonly string[]>;
  /** The domain that certificates are made for. Undefined inside a known value: there is no Composition for EtcdClusters. */
  readonly composition: Read<{ readonly clusterDomain: string } | undefined>;
  readonly function: Read<ObservedFunction | undefined>;
  readonly runtime: Read<ObservedDeployment | undefined>;
  readonly runtimeSeenAt: Read<string | undefined>;
  /** Accounts that may write members, by the admission policy. Undefined inside a known value: the policy is gone. */
  readonly guardFor: Read<readonly string[] | undefined>;
  /** Whether Crossplane may make members, and the runtime Pods. */
  readonly rights: Read<readonly ObservedPermission[]>;
  readonly policies: Read<number>;
  /** How many clusters get their certificates from cert-manager. */
  readonly certificateSets: Read<number>;
};
