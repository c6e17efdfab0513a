/** The result of an EtcdSnapshot as recorded in its origin annotation, from which a recreated copy gets its status. */
import type { EtcdSnapshotSpec, EtcdSnapshotStatus } from '../../../api/generated/etcdsnapshot.gen.ts';
import type { Original } from '../cluster/recreated.ts';
import {
  artifactKey,
  artifactUID,
  ManifestUnreadable,
  parseManifest,
  type SnapshotManifest,
} from '../store/manifest.ts';
import { readLocation, storeOf } from '../store/stores.ts';

type Proof = NonNullable<EtcdSnapshotStatus['proof']>;

/** Stored in users' backups, so every later release must read it. Most fields are named as in the manifest. */
export const recordedResult = (status: EtcdSnapshotStatus): object | undefined => {
  const { phase, artifact, clusterID, member, memberID, etcdVersion, revision, startTime, completionTime, proof } =
    status;
  if (phase !== 'Complete' || artifact === undefined) return undefined;
  const { uri, sizeBytes, checksum, encryptionKeyID: keyID } = artifact;
  return {
    snapshotUID: artifactUID(uri),
    clusterID,
    member,
    memberID,
    etcdVersion,
    revision,
    sizeBytes: String(sizeBytes),
    sha256: checksum?.replace(/^sha256:/, ''),
    encryption: keyID === undefined ? undefined : { keyID },
    startTime,
    takenAt: completionTime,
    proof: proof && { request: proof.request, result: proof.result, reason: proof.reason, time: proof.time },
  };
};

export type RecordedSnapshot = {
  readonly uri: string;
  readonly manifest: SnapshotManifest;
  readonly startTime: string | undefined;
  readonly proof: Proof | undefined;
};

const isMatch = (pattern: RegExp, value: unknown): value is string => typeof value === 'string' && pattern.test(value);
const isTime = (value: unknown): value is string =>
  isMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,9})?Z$/, value) && !Number.isNaN(Date.parse(value));

const readProof = (value: unknown): Proof | undefined => {
  const { request, result, reason, time } = (value ?? {}) as Record<string, unknown>;
  if (result !== 'Passed' && result !== 'Failed' && result !== 'Blocked') return undefined;
  if (!isMatch(/^.{0,200}$/su, request) || !isMatch(/^[A-Za-z]{1,63}$/, reason) || !isTime(time)) return undefined;
  return { request, result, reason, time, message: 'the result from before this EtcdSnapshot was recreated' };
};

/**
 * Returns undefined unless the record is valid. The location is derived rather than read, so a tenant who edits the
 * annotation cannot point it outside the cluster's own directory in `spec.destination`, whose credentials may be
 * shared. A restore verifies the stored data against the checksum.
 */
export const readRecordedResult = (
  { isComplete, result }: Original,
  { namespace, name: snapshot }: { readonly namespace: string; readonly name: string },
  { clusterRef, destination }: EtcdSnapshotSpec,
): RecordedSnapshot | undefined => {
  const fields = (result ?? {}) as Record<string, unknown>;
  const { snapshotUID, startTime, takenAt, proof } = fields;
  const location = readLocation(destination);
  if (!isComplete || !isMatch(/^[a-z0-9-]{8}$/, snapshotUID) || !isTime(takenAt) || location.kind === 'unclear')
    return undefined;
  // The API server accepts any text here, and the cluster need not exist.
  if (!isMatch(/^[a-z0-9][-a-z0-9.]*$/, clusterRef.name)) return undefined;
  const identity = { namespace, cluster: clusterRef.name, snapshot, snapshotUID };
  try {
    const manifest = parseManifest(JSON.stringify({ ...fields, ...identity, format: 1, clusterUID: 'unknown' }));
    const { uri, key: prefix } = storeOf(location);
    return {
      uri: `${uri}/${artifactKey(prefix, identity)}`,
      manifest,
      startTime: isTime(startTime) ? startTime : undefined,
      proof: readProof(proof),
    };
  } catch (error) {
    if (error instanceof ManifestUnreadable) return undefined;
    throw error;
  }
};
