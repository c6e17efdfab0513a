/** Records the namespace on a cluster's Secrets, and deletes those that were copied from another one. */
import type { Secret } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, IN_USE_TYPE, LABELS } from '../../../api/names.ts';
import { hasVerifiedMember, originOfSecrets } from '../../core/certificates/copied-secrets.ts';
import { isIssued } from '../../core/certificates/secret-owners.ts';
import type { Observed } from '../../core/cluster/observed.ts';
import { isKubeError, type KubeObject, resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, FIELD_MANAGER, type QuorumConfig } from '../context.ts';
import { migrateSecretNamespace } from '../observe/stored-objects.ts';
import { DONE, type Outcome, type StepContext } from '../writes.ts';
import { secretNames } from './access.ts';
import { clusterVolumes } from './in-use-secrets.ts';

const recordedNamespace = ({ metadata }: Stored<KubeObject>): string | undefined =>
  metadata.annotations?.[ANNOTATIONS.namespace];

/** The watched Secrets that the controller wrote, but that do not record this namespace. */
const unconfirmedSecrets = (
  { secrets }: ControllerContext,
  cluster: ClusterName,
  quorum: QuorumConfig | undefined,
): readonly Stored<Secret>[] =>
  (quorum === undefined ? [] : secretNames(cluster, quorum)).flatMap((name) => {
    const view = secrets.get(cluster.namespace, name);
    return view.is === 'there' && isUnconfirmed(view.secret, cluster) ? [view.secret] : [];
  });

const isUnconfirmed = (secret: Stored<Secret>, { namespace, name }: ClusterName): boolean =>
  secret.type === IN_USE_TYPE &&
  secret.metadata.labels?.[LABELS.cluster] === name &&
  recordedNamespace(secret) !== namespace;

export const observeSecretsOrigin = (
  ctx: ControllerContext,
  cluster: ClusterName,
  quorum: QuorumConfig | undefined,
): Observed['secretsCopiedFrom'] => {
  const volumes = clusterVolumes(ctx, cluster).flatMap((volume) => recordedNamespace(volume) ?? []);
  const secrets = unconfirmedSecrets(ctx, cluster, quorum).flatMap(
    (secret) => migrateSecretNamespace(recordedNamespace(secret), volumes) ?? [],
  );
  return originOfSecrets(cluster.namespace, secrets, volumes);
};

/**
 * Records this namespace on the Secrets that a verified member runs with. An API error is only logged, because it must not
 * delay repairs, and the next reconcile tries again.
 */
export const recordNamespace = async (
  ctx: ControllerContext,
  observed: Observed,
  signal: AbortSignal,
): Promise<void> => {
  const { namespace, cluster, quorum } = observed;
  if (!hasVerifiedMember(observed)) return;
  for (const { metadata } of unconfirmedSecrets(ctx, { namespace, name: cluster }, quorum)) {
    const { name, uid } = metadata;
    const patch = { metadata: { uid, annotations: { [ANNOTATIONS.namespace]: namespace } } };
    const ref = { resource: resources.secrets, namespace, name };
    try {
      ctx.secrets.keep(await ctx.kube.mergePatch<Secret>(ref, patch, { signal, fieldManager: FIELD_MANAGER }));
    } catch (error) {
      if (!isKubeError(error)) throw error;
      ctx.log.warn(
        { secret: `${namespace}/${name}`, message: error.message },
        'cannot record the namespace of a Secret',
      );
    }
  }
};

/**
 * The CAs go first, or cert-manager would reissue the other certificates with them. The controller's own Secrets go last,
 * because they are how it recognizes the copy again after a crash.
 */
export const deleteCopiedSecrets = async ({ ctx, observed, signal }: StepContext): Promise<Outcome> => {
  const { namespace, cluster: name } = observed;
  const labelSelector = `${LABELS.cluster}=${name}`;
  const { items } = await ctx.kube.list(resources.secrets, { namespace, labelSelector, signal });
  const own = items.filter((secret) => isUnconfirmed(secret, { namespace, name }));
  const issued = own.length === 0 ? [] : items.filter((secret) => isIssued(secret, name));
  const isCA = ({ metadata }: Stored<Secret>): number => Number(metadata.labels?.[LABELS.certificate]?.endsWith('-ca'));
  for (const { metadata } of [...issued.toSorted((a, b) => isCA(b) - isCA(a)), ...own])
    await ctx.kube.delete(
      { resource: resources.secrets, namespace, name: metadata.name },
      { uid: metadata.uid, signal },
    );
  // Each Secret has its own watch, and one that is behind would put a deleted certificate back into use.
  ctx.clientFactory.forget({ namespace, name });
  return DONE;
};
