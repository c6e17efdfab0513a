/** The kinds of snapshot store. A table keyed by {@link StoreKind} fails to compile if a kind is missing. */
import type { EtcdSnapshotDestination } from '../generated/etcdsnapshot.gen.ts';

/** The fields of each kind, keyed by its API field name. */
export type Stores = Required<Omit<EtcdSnapshotDestination, 'encryption'>>;

export type StoreKind = keyof Stores;
