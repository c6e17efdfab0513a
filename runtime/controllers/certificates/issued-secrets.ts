/**
 * Gives the Secrets that cert-manager fills for a cluster an owner, so that Kubernetes deletes them with the cluster. Without
 * one they would stay, with private keys in them.
 *
 * Each Secret has two owners, and Kubernetes deletes it when both are gone. The EtcdCluster keeps it for as long as the
 * cluster lives, even if its Certificates are deleted. The Certificate keeps it until the Certificate is gone. Otherwise
 * cert-manager would see a Certificate without its Secret, and issue it again.
 */

import type { Secret } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import type { EtcdQuorumTls } from '../../../api/generated/etcdquorum.gen.ts';
import { ANNOTATIONS, type CertificatePurpose, certificateSecretName, LABELS } from '../../../api/names.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { apiVersionOf, isKubeError, type KubeObject, type Resource, resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';

/** After a refusal, which is most often a missing permission, and while a Certificate is missing. Asking every second would not help. */
const AGAIN_MS = 60_000;

/** Names of the Secrets that cert-manager fills for a cluster with this spec, whether or not they exist yet. */
export const issuedSecretNames = (cluster: string, tls: EtcdQuorumTls | undefined): readonly string[] => {
  const { client, peer } = tls ?? {};
  const purposes: readonly CertificatePurpose[] = [
    ...(client?.source === 'CertManager' ? (['server'] as const) : []),
    ...(client?.source === 'CertManager' && client.mutual ? (['operator-client', 'consumer'] as const) : []),
    ...(peer?.source === 'CertManager' ? (['peer'] as const) : []),
  ];
  return purposes.map((purpose) => certificateSecretName(cluster, purpose));
};

const CERTIFICATE_NAME = 'cert-manager.io/certificate-name';

/** Checks labels and annotations, because a person may have created a Secret of this name for another purpose. */
const isIssued = ({ metadata: { labels, annotations } }: Stored<Secret>, cluster: string): boolean =>
  labels?.[LABELS.cluster] === cluster &&
  labels[LABELS.certificate] !== undefined &&
  annotations?.[CERTIFICATE_NAME] !== undefined;

const ownerIn = ({ metadata }: Stored<Secret>, resource: Resource): string | undefined =>
  metadata.ownerReferences?.find(
    ({ apiVersion, kind }) => apiVersion === apiVersionOf(resource) && kind === resource.kind,
  )?.uid;

const isKept = ({ metadata }: Stored<Secret>): boolean => metadata.annotations?.[ANNOTATIONS.keep] !== undefined;

const isRight = (secret: Stored<Secret>, clusterUID: string): boolean => {
  const [etcdCluster, certificate] = [resources.etcdclusters, resources.certificates].map((owner) =>
    ownerIn(secret, owner),
  );
  return isKept(secret)
    ? etcdCluster === undefined && certificate === undefined
    : etcdCluster === clusterUID && certificate !== undefined;
};

const referenceTo = (resource: Resource, { metadata: { name, uid } }: Stored<KubeObject>): OwnerReference => ({
  apiVersion: apiVersionOf(resource),
  kind: resource.kind,
  name,
  uid,
  blockOwnerDeletion: false,
});

export type SecretOwnership = {
  /** Logs a refusal instead of throwing it. A Secret without an owner must not delay the care for members. */
  ensure(observed: Observed, signal: AbortSignal): Promise<void>;
  forget(cluster: ClusterName): void;
};

export const createSecretOwnership = ({ kube, secrets, clock, log }: ControllerContext): SecretOwnership => {
  const notBefore = new Map<string, number>();

  const certificateOf = async (secret: Stored<Secret>, namespace: string, signal: AbortSignal) => {
    const name = secret.metadata.annotations?.[CERTIFICATE_NAME] ?? '';
    try {
      return await kube.get({ resource: resources.certificates, namespace, name }, { signal });
    } catch (error) {
      // cert-manager was uninstalled, with all its Certificates.
      if (isKubeError(error, 'NotServed')) return undefined;
      throw error;
    }
  };

  /** Returns false if a Certificate was missing, so that a later pass has to make it an owner. */
  const ensure = async (
    cluster: ClusterName,
    quorum: NonNullable<Observed['quorum']>,
    signal: AbortSignal,
  ): Promise<boolean> => {
    const { controllerUID: clusterUID } = quorum;
    if (quorum.deleting || clusterUID === undefined) return true;
    const wrong = issuedSecretNames(cluster.name, quorum.spec.tls).flatMap((name) => {
      const view = secrets.get(cluster.namespace, name);
      return view.is === 'there' && isIssued(view.secret, cluster.name) && !isRight(view.secret, clusterUID)
        ? [view.secret]
        : [];
    });
    if (wrong.length === 0) return true;
    // Asks the API server and no cache. If the claim was orphaned a moment ago, a reference to it would make Kubernetes
    // delete the Secret of a running cluster.
    const etcdCluster = await kube.get({ resource: resources.etcdclusters, ...cluster }, { signal });
    if (etcdCluster?.metadata.uid !== clusterUID || etcdCluster.metadata.deletionTimestamp !== undefined) return true;
    let complete = true;
    for (const secret of wrong) {
      const ownerReferences: OwnerReference[] = [];
      if (!isKept(secret)) {
        const certificate = await certificateOf(secret, cluster.namespace, signal);
        ownerReferences.push(referenceTo(resources.etcdclusters, etcdCluster));
        if (certificate === undefined) complete = false;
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
    return complete;
  };

  return {
    ensure: async ({ cluster: name, namespace, quorum }, signal) => {
      const key = clusterKey({ name, namespace });
      if (quorum === undefined || clock.elapsed() < (notBefore.get(key) ?? 0)) return;
      try {
        if (!(await ensure({ name, namespace }, quorum, signal))) notBefore.set(key, clock.elapsed() + AGAIN_MS);
      } catch (error) {
        // The Secret changed after it was read. That change starts the next pass.
        if (isKubeError(error, 'Conflict', 'NotFound', 'AlreadyExists', 'Cancelled')) return;
        if (!isKubeError(error)) throw error;
        notBefore.set(key, clock.elapsed() + AGAIN_MS);
        log.warn(
          { cluster: key, message: error.message },
          'cannot set the owners of Secrets that cert-manager issued; they will stay when the cluster is deleted',
        );
      }
    },
    forget: (cluster) => {
      notBefore.delete(clusterKey(cluster));
    },
  };
};
