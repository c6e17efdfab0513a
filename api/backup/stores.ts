/** The kinds of snapshot store. A table keyed by {@link StoreKind} fails to compile if a kind is missing. */
import type { EtcdSnapshotDestination } from '../generated/etcdsnapshot.gen.ts';

/** The fields of each kind, keyed by its API field name. */
export type Stores = Required<Omit<EtcdSnapshotDestination, 'encryption'>>;

export type StoreKind = keyof Stores;
export type BucketKind = Exclude<StoreKind, 'pvc'>;

export const GCS_ENDPOINT = 'https://storage.googleapis.com';

/** The scheme of each kind's URIs, and the fields that a URI's host and path stand for. */
export const URI_PARTS = {
  s3: ['s3', 'bucket', 'key'],
  azure: ['az', 'container', 'key'],
  gcs: ['gs', 'bucket', 'key'],
  pvc: ['pvc', 'claimName', 'subPath'],
} as const satisfies { [Kind in StoreKind]: readonly [string, keyof Stores[Kind], keyof Stores[Kind]] };

export const STORE_KINDS = Object.keys(URI_PARTS) as readonly StoreKind[];

/** Where a store is, without how to access it. */
export type StoreAddress = {
  readonly kind: StoreKind;
  /** The display form, such as `s3://bucket`. An object's URI appends a slash and its key. */
  readonly uri: string;
  readonly key: string | undefined;
  /** Undefined for a volume. */
  readonly server: string | undefined;
};

export const storeURI = (kind: StoreKind, name: string): string => `${URI_PARTS[kind][0]}://${name}`;

/** Undefined if the fields have no store of a known kind. */
export const addressOf = (fields: Partial<Stores>): StoreAddress | undefined => {
  const kind = STORE_KINDS.find((candidate) => fields[candidate] !== undefined);
  if (kind === undefined) return undefined;
  const [, name, key] = URI_PARTS[kind];
  const store = fields[kind] as Partial<Record<typeof name | typeof key | 'endpoint', string>>;
  const endpoint = store.endpoint ?? (kind === 'gcs' ? GCS_ENDPOINT : undefined);
  return { kind, uri: storeURI(kind, store[name] ?? ''), key: store[key], server: endpoint?.replace(/\/+$/, '') };
};

export type ObjectURI = { readonly kind: StoreKind; readonly name: string; readonly key: string };

export const parseObjectURI = (uri: string): ObjectURI | undefined => {
  const [, scheme, name = '', key = ''] = /^(\w+):\/\/([^/]+)\/(.+)$/.exec(uri) ?? [];
  const kind = STORE_KINDS.find((candidate) => URI_PARTS[candidate][0] === scheme);
  return kind && { kind, name, key };
};

/** The fields of a source that reads the object with the endpoint and credentials of a destination. */
export const sourceFields = ({ kind, name, key }: ObjectURI, destination: Partial<Stores> = {}): Partial<Stores> => {
  const [, nameField, keyField] = URI_PARTS[kind];
  const { serverSideEncryption: _, ...access } = { serverSideEncryption: undefined, ...destination[kind] };
  return { [kind]: { ...access, [nameField]: name, [keyField]: key } };
};
