/**
 * Writes the controller's in-use Secrets. Their data is copied from another Secret or from memory and is never part of
 * a step, because steps may be logged.
 */

import type { PersistentVolumeClaim, Secret } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorumSpec, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { IN_USE_TYPE, inUseSecretName } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { type InUse, inUseSecret } from '../../core/certificates/in-use-secret.ts';
import { withOwners } from '../../core/certificates/secret-owners.ts';
import { KubeError, resources, type Stored } from '../../ports/kube.ts';
import { type NamedSecrets, secretBytes } from '../../ports/secrets.ts';
import { type ClusterName, type ControllerContext, clusterKey, FIELD_MANAGER } from '../context.ts';

/**
 * Returns the name of the Secret from which the controller's Pods read the root password. This is the in-use copy,
 * because the user may since have edited or emptied their own Secret, which is used only until the copy exists.
 */
export const rootSecretName = (
  secrets: Pick<NamedSecrets, 'get'>,
  { namespace, name }: ClusterName,
  quorum: { readonly spec: EtcdQuorumSpec; readonly status?: EtcdQuorumStatus },
): string | undefined => {
  if (quorum.status?.authEnabled !== true) return undefined;
  const own = inUseSecretName(name, 'root');
  const view = secrets.get(namespace, own);
  const kept = view.is === 'there' && secretBytes(view.secret, 'password') !== undefined;
  return kept ? own : quorum.spec.auth?.rootCredentialsSecretName;
};

/**
 * Creates the Secret or replaces all of its data. If another process has written it since it was read, the write fails
 * with `Conflict` or `AlreadyExists` and the next reconcile plans again. The Secret must be watched by `ctx.secrets`.
 */
export const writeInUseSecret = async (
  {
    ctx,
    observed,
    signal,
  }: {
    readonly ctx: Pick<ControllerContext, 'kube' | 'secrets'>;
    readonly observed: Pick<InUse, 'namespace' | 'cluster'> & { readonly quorum?: InUse['quorum'] | undefined };
    readonly signal: AbortSignal;
  },
  contents: Pick<InUse, 'purpose' | 'name' | 'data' | 'annotations'>,
): Promise<void> => {
  const { namespace, cluster, quorum } = observed;
  if (quorum === undefined) return;
  const wanted = inUseSecret({ namespace, cluster, quorum, ...contents });
  const { name } = wanted.metadata;
  const view = ctx.secrets.get(namespace, name);
  if (view.is === 'unread') throw new KubeError('Unavailable', `Secret ${namespace}/${name}: ${view.why}`);
  const options = { signal, fieldManager: FIELD_MANAGER };
  if (view.is === 'absent') {
    ctx.secrets.keep(await ctx.kube.create(resources.secrets, wanted, options));
    return;
  }
  const { metadata, type, data } = view.secret;
  // The operator's admission policy also forbids this write, but it may not be installed.
  if (type !== IN_USE_TYPE) {
    throw new KubeError('Forbidden', `Secret ${namespace}/${name} has type ${type}, so the operator did not create it`);
  }
  const removedKeys = Object.fromEntries(Object.keys(data ?? {}).map((key) => [key, null]));
  const { labels } = wanted.metadata;
  const ownerReferences = withOwners(view.secret, wanted.metadata.ownerReferences);
  ctx.secrets.keep(
    await ctx.kube.mergePatch<Secret>(
      { resource: resources.secrets, namespace, name },
      {
        metadata: {
          uid: metadata.uid,
          resourceVersion: metadata.resourceVersion,
          labels,
          ownerReferences,
          ...omitUndefined({ annotations: contents.annotations }),
        },
        data: { ...removedKeys, ...wanted.data },
      },
      options,
    ),
  );
};

export const clusterVolumes = (
  { caches }: Pick<ControllerContext, 'caches'>,
  cluster: ClusterName,
): readonly Stored<PersistentVolumeClaim>[] =>
  caches.volumes.byIndex(clusterKey(cluster)).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
