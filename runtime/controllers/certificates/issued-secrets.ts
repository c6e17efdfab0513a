/**
 * Sets owner references on the Secrets that cert-manager issues for a cluster, so that they and their private keys are
 * garbage collected with it.
 *
 * Each Secret has two owners and is deleted once both are. The EtcdCluster keeps it for the cluster's lifetime, even if
 * the Certificate is deleted. The Certificate keeps it because cert-manager would reissue a Secret that was deleted
 * before its Certificate. The volumes also own a CA's Secret, so that clients still trust an undeleted cluster.
 */

import type { Secret } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import type { EtcdQuorumTls } from '../../../api/generated/etcdquorum.gen.ts';
import {
  ANNOTATIONS,
  type CertificatePurpose,
  certificateSecretName,
  LABELS,
  MANAGED_CAS,
  managedCASecretName,
} from '../../../api/names.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { apiVersionOf, isKubeError, type KubeObject, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';
import { clusterVolumes, ensureRootSecretOwners } from './in-use-secrets.ts';

/**
 * The retry delay after a rejected request (usually a missing permission) or while a Certificate is missing. Retrying
 * sooner would not help.
 */
const RETRY_MS = 60_000;

const caSecretNames = (cluster: string, tls: EtcdQuorumTls | undefined): readonly string[] =>
  tls?.managedCAs === true ? MANAGED_CAS.map((role) => managedCASecretName(cluster, role)) : [];

/** Lists the names of the Secrets that cert-manager issues for this spec, whether or not they exist yet. */
export const issuedSecretNames = (cluster: string, tls: EtcdQuorumTls | undefined): readonly string[] => {
  const { client, peer } = tls ?? {};
  const purposes: readonly CertificatePurpose[] = [
    ...(client?.source === 'CertManager' ? (['server'] as const) : []),
    ...(client?.source === 'CertManager' && client.mutual ? (['operator-client', 'consumer'] as const) : []),
    ...(client?.source === 'CertManager' && client.gatewayClientSecretName !== undefined
      ? (['json-gateway'] as const)
      : []),
    ...(peer?.source === 'CertManager' ? (['peer'] as const) : []),
  ];
  return [...purposes.map((purpose) => certificateSecretName(cluster, purpose)), ...caSecretNames(cluster, tls)];
};

export const CERTIFICATE_NAME = 'cert-manager.io/certificate-name';

/** Checks labels and annotations, because a user may have created an unrelated Secret with the same name. */
export const isIssued = ({ metadata: { labels, annotations } }: Stored<Secret>, cluster: string): boolean =>
  labels?.[LABELS.cluster] === cluster &&
  labels[LABELS.certificate] !== undefined &&
  annotations?.[CERTIFICATE_NAME] !== undefined;

/**
 * Whether cert-manager must not overwrite a Secret in {@link issuedSecretNames}, which secret-policy.yaml enforces. The
 * Secrets of cozystack/etcd-operator have no labels, but its Certificates have our names.
 */
export const isUnrelated = ({ metadata: { name, labels, annotations } }: Stored<Secret>): boolean =>
  labels?.[LABELS.certificate] === undefined && `${annotations?.[CERTIFICATE_NAME]}-tls` !== name;

const ownerUID = ({ metadata }: Stored<Secret>, resource: Resource): string | undefined =>
  metadata.ownerReferences?.find(
    ({ apiVersion, kind }) => apiVersion === apiVersionOf(resource) && kind === resource.kind,
  )?.uid;

const hasKeepAnnotation = ({ metadata }: Stored<Secret>): boolean =>
  metadata.annotations?.[ANNOTATIONS.keep] !== undefined;

/** The owners that a Secret should have. It needs no Certificate while that is known to be missing. */
type Owners = { readonly uids: readonly string[]; readonly needsCertificate: boolean };

const hasExpectedOwners = (secret: Stored<Secret>, { uids, needsCertificate }: Owners): boolean => {
  const [etcdCluster, certificate] = [resources.etcdclusters, resources.certificates].map((owner) =>
    ownerUID(secret, owner),
  );
  return hasKeepAnnotation(secret)
    ? etcdCluster === undefined && certificate === undefined
    : (certificate !== undefined || !needsCertificate) &&
        uids.every((uid) => secret.metadata.ownerReferences?.some((owner) => owner.uid === uid));
};

export const referenceTo = (resource: Resource, { metadata: { name, uid } }: Stored<KubeObject>): OwnerReference => ({
  apiVersion: apiVersionOf(resource),
  kind: resource.kind,
  name,
  uid,
  blockOwnerDeletion: false,
});

export type SecretOwnership = {
  /** Logs API errors instead of throwing, because a Secret without an owner must not delay member repairs. */
  ensure(observed: Observed, signal: AbortSignal): Promise<void>;
  forget(cluster: ClusterName): void;
};

/** Also maintains the owners of the root password's Secret. */
export const createSecretOwnership = (ctx: ControllerContext): SecretOwnership => {
  const { kube, secrets, clock, log } = ctx;

  const getCertificate = async (secret: Stored<Secret>, namespace: string, signal: AbortSignal) => {
    const name = secret.metadata.annotations?.[CERTIFICATE_NAME] ?? '';
    try {
      return await kube.get({ resource: resources.certificates, namespace, name }, { signal });
    } catch (error) {
      // cert-manager was uninstalled, along with its Certificates.
      if (isKubeError(error, 'NotServed')) return undefined;
      throw error;
    }
  };

  /** When to look again for a Certificate that was missing. That must not delay the owners that keep the Secret. */
  const certificateRetries = new Map<string, number>();

  const ensure = async (
    cluster: ClusterName,
    quorum: NonNullable<Observed['quorum']>,
    signal: AbortSignal,
  ): Promise<void> => {
    const { controllerUID: clusterUID } = quorum;
    if (quorum.deleting || clusterUID === undefined) return;
    const key = clusterKey(cluster);
    const volumeOwners = ({ metadata: { name, ownerReferences = [] } }: Stored<Secret>): OwnerReference[] => {
      if (!caSecretNames(cluster.name, quorum.spec.tls).includes(name)) return [];
      const { persistentvolumeclaims } = resources;
      const own = clusterVolumes(ctx, cluster).map((volume) => referenceTo(persistentvolumeclaims, volume));
      // An undeleted cluster has not claimed its retained volumes yet.
      const retained = ownerReferences.filter(
        ({ kind, uid }) => kind === persistentvolumeclaims.kind && !own.some((one) => one.uid === uid),
      );
      return [...own, ...retained];
    };
    const ownersOf = (secret: Stored<Secret>): Owners => ({
      uids: [clusterUID, ...volumeOwners(secret).map(({ uid }) => uid)],
      needsCertificate: clock.elapsed() >= (certificateRetries.get(key) ?? 0),
    });
    const outdated = issuedSecretNames(cluster.name, quorum.spec.tls).flatMap((name) => {
      const view = secrets.get(cluster.namespace, name);
      return view.is === 'there' &&
        isIssued(view.secret, cluster.name) &&
        !hasExpectedOwners(view.secret, ownersOf(view.secret))
        ? [view.secret]
        : [];
    });
    if (outdated.length === 0) return;
    // Read from the API server rather than the cache. If the EtcdCluster was just deleted with orphaning, a reference
    // to it would get the Secret of a running cluster garbage collected.
    const etcdCluster = await kube.get({ resource: resources.etcdclusters, ...cluster }, { signal });
    if (etcdCluster?.metadata.uid !== clusterUID || etcdCluster.metadata.deletionTimestamp !== undefined) return;
    for (const secret of outdated) {
      const ownerReferences: OwnerReference[] = [];
      if (!hasKeepAnnotation(secret)) {
        const certificate = await getCertificate(secret, cluster.namespace, signal);
        ownerReferences.push(referenceTo(resources.etcdclusters, etcdCluster), ...volumeOwners(secret));
        if (certificate === undefined) certificateRetries.set(key, clock.elapsed() + RETRY_MS);
        else ownerReferences.push(referenceTo(resources.certificates, certificate));
      }
      const { name, uid } = secret.metadata;
      const metadata = { name, namespace: cluster.namespace, uid, ownerReferences };
      secrets.keep(
        await kube.apply<Secret>(
          resources.secrets,
          { apiVersion: 'v1', kind: 'Secret', metadata },
          { fieldManager: FIELD_MANAGER, force: true, signal },
        ),
      );
    }
  };

  /** Each task has its own retry delay, so that an error in the other does not leave the root password unprotected. */
  const tasks = [
    {
      run: (...args: Parameters<typeof ensure>): Promise<void> => ensureRootSecretOwners(ctx, ...args),
      notBefore: new Map<string, number>(),
      warning: "cannot set owner references on the root password's Secret; it will not be kept with retained volumes",
    },
    {
      run: ensure,
      notBefore: new Map<string, number>(),
      warning:
        'cannot set owner references on Secrets issued by cert-manager; they will not be deleted with the cluster',
    },
  ];

  return {
    ensure: async ({ cluster: name, namespace, quorum }, signal) => {
      const key = clusterKey({ name, namespace });
      for (const { run, notBefore, warning } of tasks) {
        if (quorum === undefined || clock.elapsed() < (notBefore.get(key) ?? 0)) continue;
        try {
          await run({ name, namespace }, quorum, signal);
        } catch (error) {
          // The Secret changed after it was read, and that change triggers another reconcile.
          if (isKubeError(error, 'Conflict', 'NotFound', 'AlreadyExists', 'Cancelled')) continue;
          if (!isKubeError(error)) throw error;
          notBefore.set(key, clock.elapsed() + RETRY_MS);
          log.warn({ cluster: key, message: error.message }, warning);
        }
      }
    },
    forget: (cluster) => {
      for (const { notBefore } of tasks) notBefore.delete(clusterKey(cluster));
      certificateRetries.delete(clusterKey(cluster));
    },
  };
};
