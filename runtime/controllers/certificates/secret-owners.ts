/** Repairs the owner references of a cluster's Secrets, following runtime/core/certificates/secret-owners.ts. */

import type { Secret } from 'kubernetes-types/core/v1.js';
import { LABELS } from '../../../api/names.ts';
import {
  isIssued,
  missingCertificateOwner,
  type PossibleOwners,
  repairedOwners,
} from '../../core/certificates/secret-owners.ts';
import type { Observed, ObservedQuorum } from '../../core/cluster/observed.ts';
import { isKubeError, resources, type Stored } from '../../ports/kube.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';
import { secretNames } from './access.ts';
import { clusterVolumes } from './in-use-secrets.ts';
import { issuedSecretNames } from './issued-secrets.ts';

/**
 * The retry delay after a rejected request (usually a missing permission) or while a Certificate is missing. Retrying
 * sooner would not help.
 */
const RETRY_MS = 60_000;

export type SecretOwnership = {
  /** Logs API errors instead of throwing, because a Secret without an owner must not delay member repairs. */
  ensure(observed: Observed, signal: AbortSignal): Promise<void>;
  forget(cluster: ClusterName): void;
};

/** When to try again, by the name of a Secret or a Certificate. One of them must not delay the owners of the others. */
type Retries = Map<string, number>;

type Scope = {
  readonly ctx: ControllerContext;
  readonly cluster: ClusterName;
  readonly retries: Retries;
  readonly signal: AbortSignal;
};

const isDue = ({ ctx, retries }: Scope, name: string): boolean => ctx.clock.elapsed() >= (retries.get(name) ?? 0);

const postpone = ({ ctx, retries }: Scope, name: string): void =>
  void retries.set(name, ctx.clock.elapsed() + RETRY_MS);

/** Logs an API error of the action, and postpones the objects that it was for. */
const attempt = async <T>(scope: Scope, names: readonly string[], action: () => Promise<T>): Promise<T | undefined> => {
  try {
    return await action();
  } catch (error) {
    // The Secret changed after it was read, and that change triggers another reconcile.
    if (isKubeError(error, 'Conflict', 'NotFound', 'Cancelled')) return undefined;
    if (!isKubeError(error)) throw error;
    for (const name of names) postpone(scope, name);
    // cert-manager was uninstalled, along with its Certificates.
    if (error.reason === 'NotServed') return undefined;
    scope.ctx.log.warn(
      { cluster: clusterKey(scope.cluster), objects: names, message: error.message },
      'cannot set the owners of a Secret, so it may be deleted too early or never',
    );
    return undefined;
  }
};

const certificateToRead = (scope: Scope, secret: Stored<Secret>): string | undefined => {
  const name = missingCertificateOwner(secret, scope.cluster.name);
  return name !== undefined && isDue(scope, name) ? name : undefined;
};

const readCertificate = async (scope: Scope, secret: Stored<Secret>): Promise<PossibleOwners['certificate']> => {
  const { ctx, cluster, signal } = scope;
  const name = certificateToRead(scope, secret);
  if (name === undefined) return undefined;
  const ref = { resource: resources.certificates, namespace: cluster.namespace, name };
  const { metadata } = (await attempt(scope, [name], () => ctx.kube.get(ref, { signal }))) ?? {};
  if (metadata !== undefined && metadata.deletionTimestamp === undefined) return metadata;
  postpone(scope, name);
  return undefined;
};

const repairSecret = async (scope: Scope, secret: Stored<Secret>, possible: PossibleOwners): Promise<void> => {
  const { ctx, cluster, signal } = scope;
  const ownerReferences = repairedOwners(secret, { ...possible, certificate: await readCertificate(scope, secret) });
  if (ownerReferences === undefined) return;
  const { name, uid, resourceVersion } = secret.metadata;
  ctx.secrets.keep(
    await ctx.kube.mergePatch<Secret>(
      { resource: resources.secrets, namespace: cluster.namespace, name },
      { metadata: { uid, resourceVersion, ownerReferences } },
      { signal, fieldManager: FIELD_MANAGER },
    ),
  );
};

/**
 * Reads the EtcdCluster from the API server, after the Secrets. If they lack an owner because it has just been deleted with
 * orphaning, a reference to it would get the Secrets of a running cluster garbage collected.
 */
const isAttached = async ({ ctx, cluster, signal }: Scope, { controllerUID }: ObservedQuorum): Promise<boolean> => {
  const { metadata } = (await ctx.kube.get({ resource: resources.etcdclusters, ...cluster }, { signal })) ?? {};
  return metadata !== undefined && metadata.uid === controllerUID && metadata.deletionTimestamp === undefined;
};

/**
 * Makes no request while the watched Secrets have their owners. Otherwise it lists all of the cluster's, because those of
 * an earlier spec, which are not watched, have lost theirs in the same way.
 */
const repairCluster = async (scope: Scope, quorum: ObservedQuorum): Promise<void> => {
  const { ctx, cluster, signal } = scope;
  const { namespace, name } = cluster;
  const volumes = clusterVolumes(ctx, cluster).map(({ metadata }) => metadata);
  const possible = { cluster: name, volumes, quorum: quorum.controllerUID === undefined ? undefined : quorum };
  const watched = secretNames(cluster, quorum);
  const issued = issuedSecretNames(name, quorum.spec.tls);
  // A Secret that cert-manager once issued is the user's own while the spec names it.
  const isSupplied = (secret: Stored<Secret>): boolean =>
    isIssued(secret, name) && watched.includes(secret.metadata.name) && !issued.includes(secret.metadata.name);
  const needsRepair = (secret: Stored<Secret>): boolean =>
    isDue(scope, secret.metadata.name) &&
    !isSupplied(secret) &&
    (repairedOwners(secret, possible) ?? certificateToRead(scope, secret)) !== undefined;
  const outdated = watched.filter((secretName) => {
    const view = ctx.secrets.get(namespace, secretName);
    return view.is === 'there' && needsRepair(view.secret);
  });
  if (outdated.length === 0) return;
  await attempt(scope, outdated, async () => {
    const labelSelector = `${LABELS.cluster}=${name}`;
    const { items } = await ctx.kube.list(resources.secrets, { namespace, labelSelector, signal });
    const confirmed = (await isAttached(scope, quorum)) ? possible : { ...possible, quorum: undefined };
    // The watched ones go last, so that they start the repair again after a crash.
    const order = ({ metadata }: Stored<Secret>): number => Number(watched.includes(metadata.name));
    for (const secret of items.filter(needsRepair).toSorted((a, b) => order(a) - order(b)))
      await attempt(scope, [secret.metadata.name], () => repairSecret(scope, secret, confirmed));
  });
};

export const createSecretOwnership = (ctx: ControllerContext): SecretOwnership => {
  const retriesByCluster = new Map<string, Retries>();
  return {
    ensure: async ({ cluster: name, namespace, quorum }, signal) => {
      if (quorum === undefined || quorum.deleting) return;
      const cluster = { name, namespace };
      const retries: Retries = retriesByCluster.get(clusterKey(cluster)) ?? new Map();
      retriesByCluster.set(clusterKey(cluster), retries);
      await repairCluster({ ctx, cluster, retries, signal }, quorum);
    },
    forget: (cluster) => void retriesByCluster.delete(clusterKey(cluster)),
  };
};
