/** The types for places of snapshots, and for the facts that each kind of store must provide. */
import type { EnvVar, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshotSpec } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { StoreKind, Stores } from '../../../api/stores.ts';

/** The fields of the API. Their type also allows no store, or several at once. `readLocation` in `stores.ts` refuses that. */
export type StoreFields = EtcdSnapshotSpec['destination'];
type Encryption = Pick<StoreFields, 'encryption'>;

export type LocationOf<K extends StoreKind> = {
  [Kind in K]: { readonly kind: Kind } & Readonly<Stores[Kind] & Encryption>;
}[K];

/** One store, with a prefix for new snapshots or with the exact key of a stored one. */
export type StoreLocation = LocationOf<StoreKind>;

/** What a Pod needs to reach a store. */
export type StoreAccess = {
  readonly serviceAccountName?: string | undefined;
  readonly env: readonly EnvVar[];
  readonly mounts: readonly VolumeMount[];
  readonly volumes: readonly Volume[];
};

/** Everything that the core has to know about a store. Each kind has a module that provides it. */
export type Store = {
  /** The form for people: `s3://bucket` or `pvc://claim`. For an object, a slash and its key follow. */
  readonly uri: string;
  readonly key: string | undefined;
  /** The same store with another key. */
  readonly withKey: (key: string) => StoreLocation;
  readonly access: StoreAccess;
};
