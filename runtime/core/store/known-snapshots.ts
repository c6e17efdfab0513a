/** Derives restorable snapshots from their EtcdSnapshot objects. */
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { StoreFields, StoreLocation } from './location.ts';
import { readLocation, storeOf } from './stores.ts';

export type KnownSnapshot = {
  readonly name: string;
  /** The display form: `s3://bucket/key` or `pvc://CLAIM_NAME/path`. */
  readonly uri: string;
  /** Includes the exact key or path. */
  readonly location: StoreLocation;
  /** The snapshot has all data up to this revision. */
  readonly revision: bigint;
  /** RFC 3339. The snapshot may lack writes after this time. */
  readonly takenAt: string | undefined;
  /** etcd's cluster ID. */
  readonly clusterID: string | undefined;
  readonly etcdVersion: string | undefined;
  /** SHA-256 of the stored bytes, in lower-case hexadecimal. */
  readonly sha256: string | undefined;
};

/** A stored snapshot as referenced in the spec. */
export type StoredSource = {
  readonly location: StoreLocation;
  readonly uri: string;
  /** Name of its EtcdSnapshot. This and the following fields are undefined if the spec gives a location instead. */
  readonly name?: string;
  readonly revision?: bigint;
  readonly takenAt?: string;
  readonly sha256?: string;
};

/** The exact location of a stored snapshot. An EtcdSnapshot's destination contains only the key prefix. */
const exactLocation = (destination: StoreFields, stored: string): StoreLocation | undefined => {
  const location = readLocation(destination);
  if (location.kind === 'unclear') return undefined;
  const { uri, withKey } = storeOf(location);
  const key = stored.slice(uri.length + 1);
  return key !== '' && stored === `${uri}/${key}` ? withKey(key) : undefined;
};

/**
 * The stored snapshot of an EtcdSnapshot. Undefined unless it is complete, because the store may hold only part of it.
 */
export const knownSnapshot = ({ metadata, spec, status }: EtcdSnapshot): KnownSnapshot | undefined => {
  const { artifact, revision, startTime, completionTime, clusterID, etcdVersion } = status ?? {};
  if (status?.phase !== 'Complete' || artifact === undefined || metadata.deletionTimestamp !== undefined)
    return undefined;
  if (revision === undefined || !/^\d{1,19}$/.test(revision)) return undefined;
  const location = exactLocation(spec.destination, artifact.uri);
  if (location === undefined) return undefined;
  return {
    name: metadata.name ?? '',
    uri: artifact.uri,
    location,
    revision: BigInt(revision),
    takenAt: startTime ?? completionTime,
    clusterID,
    etcdVersion,
    sha256: artifact.checksum?.replace(/^sha256:/, ''),
  };
};

/** Sorts by descending revision, then newest first. */
export const byRevision = (a: KnownSnapshot, b: KnownSnapshot): number =>
  a.revision === b.revision
    ? (b.takenAt ?? '').localeCompare(a.takenAt ?? '') || (a.name < b.name ? -1 : 1)
    : a.revision > b.revision
      ? -1
      : 1;
