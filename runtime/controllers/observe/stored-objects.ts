/**
 * Migrates what earlier releases stored, so that the core sees only today's shape. This happens on every read, because a
 * retained volume or a backup tool can bring an old object back at any time. See docs/design/packaging.md#stored-objects.
 */
import type { ObjectMeta } from 'kubernetes-types/meta/v1.js';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, canonicalID, generatedPeerSecretName } from '../../../api/names.ts';
import { VELERO_LABEL } from '../../core/cluster/recreated.ts';

/** The cluster ID used to be copied from the EtcdCluster with its leading zeros. */
export const migrateQuorumStatus = (status: EtcdQuorumStatus): EtcdQuorumStatus =>
  status.clusterID?.startsWith('0') ? { ...status, clusterID: canonicalID(status.clusterID) } : status;

/** The annotations of a member's volume. They are only for reading, and must not be written back. */
export const migrateVolumeAnnotations = (
  { uid, labels, annotations }: ObjectMeta,
  member: Pick<EtcdMemberSpec, 'clusterName' | 'tls'> | undefined,
): Readonly<Record<string, string>> => {
  const migrated = { ...annotations };
  // Volumes did not record their UID, so only Velero's label shows that a member served from another object.
  if (labels?.[VELERO_LABEL] !== undefined) migrated[ANNOTATIONS.servedUID] ??= 'unknown';
  // The releases that did not record the peer protocol generated no certificates either. If the spec of a recreated
  // volume names no peer certificate of its own, the member therefore served without peer TLS.
  const isRecreated = (migrated[ANNOTATIONS.servedUID] ?? uid) !== uid;
  if (isRecreated && member && member.tls?.peer?.secretName === generatedPeerSecretName(member.clusterName))
    migrated[ANNOTATIONS.peerTls] ??= 'false';
  return migrated;
};

/** The operator's Secrets did not record their namespace. Such a Secret comes from the same place as the volumes. */
export const migrateSecretNamespace = (
  recorded: string | undefined,
  ofVolumes: readonly string[],
): string | undefined => recorded ?? ofVolumes[0];
