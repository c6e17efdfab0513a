/** The kinds of stores for snapshots. If a table has an entry for each {@link StoreKind}, it does not compile while one is missing. */
import type { EtcdSnapshotDestination } from './generated/etcdsnapshot.gen.ts';

/** The fields of each kind, by its name in the API. */
export type Stores = Required<Omit<EtcdSnapshotDestination, 'encryption'>>;

export type StoreKind = keyof Stores;
