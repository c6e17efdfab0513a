/** Makes the objects that the members still need outlive the old EtcdCluster, Helm release or GitOps application. */
import type { PodSpec } from 'kubernetes-types/core/v1.js';
import type { KubeObject, Stored } from '../../../runtime/ports/kube.ts';
import { isRecord } from '../../util/fields.ts';
import { inverse } from '../../util/merge-patch.ts';
import { certificateOf } from './certificates.ts';
import type { Edit, Plan, Planning } from './migration.ts';
import {
  ALL_KINDS,
  all,
  distinct,
  find,
  type Id,
  idOf,
  isOwnedBy,
  type Json,
  type Kind,
  type Live,
  newestRevision,
  type Objects,
  releaseRevisions,
  title,
} from './objects.ts';

export const HELM_KEEP = { 'helm.sh/resource-policy': 'keep' };
const ARGO_OPTIONS = 'argocd.argoproj.io/sync-options';
const FLUX_PRUNE = 'kustomize.toolkit.fluxcd.io/prune';
export const KEEP_KEYS = [...Object.keys(HELM_KEEP), ARGO_OPTIONS, FLUX_PRUNE];

export const edit = (kind: Kind, object: Stored<KubeObject>, patch: Json): Edit => ({
  ...idOf(kind, object),
  patch,
  undo: inverse(object, patch),
});

export const withoutOwners = ({ metadata }: Stored<KubeObject>, owners: readonly Stored<KubeObject>[]): Json => {
  const others = (metadata.ownerReferences ?? []).filter(
    ({ uid }) => !owners.some((owner) => owner.metadata.uid === uid),
  );
  return { ownerReferences: others.length === 0 ? null : others };
};

const named = (kind: Kind, names: readonly (string | undefined)[]): Id[] =>
  names.flatMap((name) => (name === undefined ? [] : [{ kind, name }]));

/** What a Pod needs in order to start again. */
export const podDependencies = ({
  volumes = [],
  containers,
  initContainers = [],
  imagePullSecrets = [],
  serviceAccountName,
}: PodSpec): Id[] => {
  const projected = volumes.flatMap((volume) => volume.projected?.sources ?? []);
  const env = [...containers, ...initContainers]
    .flatMap((container) => container.env ?? [])
    .map(({ valueFrom }) => valueFrom);
  const envFrom = [...containers, ...initContainers].flatMap((container) => container.envFrom ?? []);
  return [
    ...named('secret', [
      ...volumes.map((volume) => volume.secret?.secretName),
      ...projected.map((source) => source.secret?.name),
      ...env.map((source) => source?.secretKeyRef?.name),
      ...envFrom.map((source) => source.secretRef?.name),
      ...imagePullSecrets.map((reference) => reference.name),
    ]),
    ...named('configMap', [
      ...[...volumes, ...projected].map((source) => source.configMap?.name),
      ...env.map((source) => source?.configMapKeyRef?.name),
      ...envFrom.map((source) => source.configMapRef?.name),
    ]),
    ...named(
      'volume',
      volumes.map((volume) => volume.persistentVolumeClaim?.claimName),
    ),
    ...named('serviceAccount', serviceAccountName === 'default' ? [] : [serviceAccountName]),
  ];
};

/** The Secrets, volumes and service accounts that backup settings refer to, at any depth. */
export const backupDependencies = (settings: unknown): Id[] =>
  Object.entries(isRecord(settings) ? settings : {}).flatMap(([key, value]) => {
    if (key === 'claimName') return named('volume', [String(value)]);
    if (key === 'serviceAccountName') return named('serviceAccount', [String(value)]);
    return key.endsWith('SecretRef') && isRecord(value)
      ? named('secret', [String(value.name)])
      : backupDependencies(value);
  });

const releaseOf = (object: Stored<KubeObject> | undefined): string | undefined =>
  object?.metadata.annotations?.['meta.helm.sh/release-name'];

/** Adds the Certificates, Issuers and CAs that renew these Secrets, and the client Certificates of the same release. */
const withIssuers = (objects: Objects, ids: readonly Id[]): readonly Id[] => {
  const more = ids.flatMap(({ kind, name }) => {
    if (kind === 'secret') {
      const signers = all(objects, 'issuer').filter(({ spec }) => spec.ca?.secretName === name);
      return [
        ...named('certificate', [certificateOf(objects, name)?.metadata.name]),
        ...signers.map((issuer) => idOf('issuer', issuer)),
      ];
    }
    if (kind === 'certificate') return named('issuer', [find(objects, kind, name)?.spec.issuerRef.name]);
    const ca = kind === 'issuer' ? find(objects, kind, name)?.spec.ca?.secretName : undefined;
    const release = releaseOf(find(objects, kind, name));
    const issued = all(objects, 'certificate').filter(
      (certificate) =>
        certificate.spec.issuerRef.name === name && release !== undefined && releaseOf(certificate) === release,
    );
    return ca === undefined
      ? []
      : [...named('secret', [ca]), ...issued.map((certificate) => idOf('certificate', certificate))];
  });
  const next = distinct([...ids, ...more]);
  return next.length === ids.length ? ids : withIssuers(objects, next);
};

const keepAnnotations = ({ metadata }: Stored<KubeObject>): Json => {
  const options =
    metadata.annotations?.[ARGO_OPTIONS]?.split(',').filter((option) => !/^\s*(Prune|Delete)=/.test(option)) ?? [];
  return {
    ...HELM_KEEP,
    [ARGO_OPTIONS]: [...options, 'Prune=false', 'Delete=false'].join(),
    [FLUX_PRUNE]: 'disabled',
  };
};

/**
 * Owner references are removed here rather than by an orphaning deletion, for which the garbage collector would have to
 * update the old EtcdCluster through the webhook of its stopped operator.
 */
export const planKeeping = (
  { objects, target, hookJobs, warn }: Planning,
  needed: readonly Id[],
  aenix: Live<'aenixCluster'> | undefined,
  retired: readonly Id[],
): Pick<Plan, 'kept' | 'owned' | 'helmReleases'> => {
  const owned = ALL_KINDS.flatMap((kind) =>
    all(objects, kind)
      .filter((object) => isOwnedBy(object, aenix))
      .map((object) => ({ ...idOf(kind, object), owners: object.metadata.ownerReferences ?? [] })),
  );
  const stays = (id: Id): boolean => !retired.map(title).includes(title(id));
  const ids = withIssuers(objects, distinct([...needed, ...owned]).filter(stays));
  const kept = ids.flatMap(({ kind, name }): Edit[] => {
    const object = find(objects, kind, name);
    if (object === undefined) return [];
    const retention =
      kind === 'statefulSet' ? find(objects, kind, name)?.spec?.persistentVolumeClaimRetentionPolicy : undefined;
    const spec = Object.values(retention ?? {}).includes('Delete') && {
      spec: { persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Retain' } },
    };
    const metadata = { annotations: keepAnnotations(object) };
    const owners = aenix !== undefined && isOwnedBy(object, aenix) && withoutOwners(object, [aenix]);
    // The inverse omits the owner, because a reference to its old UID would get the object garbage-collected.
    return [{ ...edit(kind, object, { metadata, ...spec }), patch: { metadata: { ...metadata, ...owners }, ...spec } }];
  });
  const helmReleases = [...new Set(kept.flatMap(({ kind, name }) => releaseOf(find(objects, kind, name)) ?? []))];
  const keepsName = aenix?.metadata.name === target;
  const otherwise = keepsName
    ? 'upgrade it with --take-ownership to a chart that declares the new EtcdCluster'
    : 'disable etcd in its values';
  for (const release of helmReleases) {
    const stored = newestRevision(releaseRevisions(objects, release));
    const isStored = stored !== undefined;
    const jobs = (['pre-delete', 'post-delete'] as const).flatMap(
      (hook) => hookJobs(stored?.data?.release ?? '', hook) ?? [],
    );
    if (jobs.length > 0)
      warn(
        `Uninstall Helm release ${release} only with --no-hooks, because Job ${jobs.join(', ')} may delete certificates or volumes that are still in use.`,
      );
    warn(
      isStored
        ? `After the migration, uninstall Helm release ${release} or ${otherwise}. Any other upgrade or rollback restores the old objects.`
        : `Helm release ${release} is not stored in a Secret of this namespace, so "helm uninstall" would delete the members. First upgrade it with the annotation helm.sh/resource-policy=keep on every object.`,
    );
  }
  // Once the next chart has taken the EtcdCluster over, a rollback would delete it. An uninstall still does.
  const cluster: Edit = { kind: 'cluster', name: target, patch: { metadata: { annotations: HELM_KEEP } }, undo: {} };
  return { kept: keepsName && helmReleases.length > 0 ? [...kept, cluster] : kept, owned, helmReleases };
};
