/**
 * Decides who owns the Secrets that the controller writes or has cert-manager issue. **A Secret is owned by everything
 * that needs it**, so Kubernetes deletes it with the last of them, even while the controller is down:
 *
 * - The EtcdCluster and the EtcdQuorum own all of a cluster's Secrets, because either can be recreated while members run.
 * - The volumes also own the root password and the managed CAs, so that clients can log in to an undeleted cluster.
 * - A Certificate also owns its Secret, because cert-manager would reissue one that was deleted before it.
 * - A Secret that exists only for EtcdUsers must not outlive them, so it has one owner: the EtcdUser that it is delivered
 *   for, or the Certificate that it is issued for, which the cluster owns.
 *
 * Backup tools and `--cascade=orphan` drop owner references, so every reconcile adds the missing ones. It leaves their
 * removal to the garbage collector, which knows when an owner no longer exists.
 */

import type { Secret } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import {
  ANNOTATIONS,
  API_VERSION,
  CERTIFICATE_PURPOSES,
  certificateSecretName,
  generatedPeerSecretName,
  generatedRootSecretName,
  IN_USE_TYPE,
  inUseSecretName,
  LABELS,
  MANAGED_CAS,
  managedCASecretName,
} from '../../../api/names.ts';
import type { Stored } from '../../ports/kube.ts';
import type { ObservedQuorum } from '../cluster/observed.ts';

type Identity = { readonly name: string; readonly uid: string };

const reference = (apiVersion: string, kind: string, { name, uid }: Identity): OwnerReference => ({
  apiVersion,
  kind,
  name,
  uid,
  blockOwnerDeletion: false,
});

export const clusterOwners = (
  name: string,
  { uid, controllerUID }: Pick<ObservedQuorum, 'uid' | 'controllerUID'>,
): OwnerReference[] => [
  reference(API_VERSION, 'EtcdQuorum', { name, uid }),
  ...(controllerUID === undefined ? [] : [reference(API_VERSION, 'EtcdCluster', { name, uid: controllerUID })]),
];

export const certificateOwner = (certificate: Identity): OwnerReference =>
  reference('cert-manager.io/v1', 'Certificate', certificate);

export const userOwner = ({ name, uid }: Identity): OwnerReference => ({
  apiVersion: API_VERSION,
  kind: 'EtcdUser',
  name,
  uid,
  controller: true,
});

export const isOwnedBy = ({ metadata }: Secret, { uid }: Pick<Identity, 'uid'>): boolean =>
  metadata?.ownerReferences?.some((owner) => owner.uid === uid) === true;

export const withOwners = (secret: Secret, owners: readonly OwnerReference[]): readonly OwnerReference[] => [
  ...(secret.metadata?.ownerReferences ?? []),
  ...owners.filter((owner) => !isOwnedBy(secret, owner)),
];

export const CERTIFICATE_NAME = 'cert-manager.io/certificate-name';

/** Checks labels and annotations, because a user may have created an unrelated Secret with the same name. */
export const isIssued = ({ metadata: { labels, annotations } }: Stored<Secret>, cluster: string): boolean =>
  labels?.[LABELS.cluster] === cluster &&
  labels[LABELS.certificate] !== undefined &&
  annotations?.[CERTIFICATE_NAME] !== undefined;

export const caSecretNames = (cluster: string): readonly string[] =>
  MANAGED_CAS.map((role) => managedCASecretName(cluster, role));

const rootSecretNames = (cluster: string): readonly string[] => [
  inUseSecretName(cluster, 'root'),
  generatedRootSecretName(cluster),
];

/** Whether the Secret was made for this cluster, under any spec. The name counts, because a user's copy has the labels too. */
const isClusterSecret = (secret: Stored<Secret>, cluster: string): boolean => {
  const { name, labels } = secret.metadata;
  const issued = CERTIFICATE_PURPOSES.map((purpose) => certificateSecretName(cluster, purpose));
  const copies = [...CERTIFICATE_PURPOSES, 'store' as const, 'jwt' as const].map((purpose) =>
    inUseSecretName(cluster, purpose),
  );
  return secret.type === IN_USE_TYPE
    ? labels?.[LABELS.cluster] === cluster &&
        [...copies, generatedPeerSecretName(cluster), ...rootSecretNames(cluster)].includes(name)
    : isIssued(secret, cluster) && [...issued, ...caSecretNames(cluster)].includes(name);
};

const isKept = (secret: Stored<Secret>): boolean =>
  secret.type !== IN_USE_TYPE && secret.metadata.annotations?.[ANNOTATIONS.keep] !== undefined;

/** The name of the Certificate that should own the Secret, if there is one and it does not. */
export const missingCertificateOwner = (secret: Stored<Secret>, cluster: string): string | undefined => {
  const { annotations, ownerReferences = [] } = secret.metadata;
  const isOwned = ownerReferences.some(({ kind }) => kind === 'Certificate');
  return isClusterSecret(secret, cluster) && !isKept(secret) && !isOwned ? annotations?.[CERTIFICATE_NAME] : undefined;
};

/** The objects that may become owners. One that is being deleted must not, because it would take an orphaned Secret along. */
export type PossibleOwners = {
  readonly cluster: string;
  readonly quorum: Pick<ObservedQuorum, 'uid' | 'controllerUID'> | undefined;
  readonly volumes: readonly Identity[];
  readonly certificate?: Identity | undefined;
};

const OWNER_KINDS: readonly string[] = ['EtcdCluster', 'EtcdQuorum', 'Certificate', 'PersistentVolumeClaim'];

/** The owner references that a Secret should have, or undefined if it has them or is not the cluster's. */
export const repairedOwners = (
  secret: Stored<Secret>,
  { cluster, quorum, volumes, certificate }: PossibleOwners,
): readonly OwnerReference[] | undefined => {
  if (!isClusterSecret(secret, cluster)) return undefined;
  const { name, ownerReferences: present = [] } = secret.metadata;
  const outlivesCluster = [
    ...rootSecretNames(cluster),
    ...caSecretNames(cluster),
    generatedPeerSecretName(cluster),
  ].includes(name);
  const owners = isKept(secret)
    ? // With --enable-certificate-owner-ref, cert-manager would put its controller reference back.
      present.filter(({ kind, controller }) => controller === true || !OWNER_KINDS.includes(kind))
    : withOwners(secret, [
        ...(quorum === undefined ? [] : clusterOwners(cluster, quorum)),
        ...(outlivesCluster ? volumes.map((volume) => reference('v1', 'PersistentVolumeClaim', volume)) : []),
        ...(certificate === undefined ? [] : [certificateOwner(certificate)]),
      ]);
  return owners.length === present.length ? undefined : owners;
};
