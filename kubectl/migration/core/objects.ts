/** The kinds that a migration reads and writes, all within one namespace. */
import type { NetworkPolicy } from 'kubernetes-types/networking/v1.js';
import { apiVersionOf, type KubeObject, type Resource, resources, type Stored } from '../../../runtime/ports/kube.ts';

type Certificate = KubeObject & {
  readonly spec: {
    readonly secretName: string;
    readonly dnsNames?: readonly string[];
    readonly ipAddresses?: readonly string[];
    readonly issuerRef: { readonly name: string; readonly kind?: string };
  };
  readonly status?: { readonly conditions?: readonly { readonly message?: string }[] };
};
type Issuer = KubeObject & { readonly spec: { readonly ca?: { readonly secretName: string } } };
type AenixCluster = KubeObject & {
  readonly spec: {
    readonly security?: { readonly enableAuth?: boolean; readonly tls?: { readonly clientSecret?: string } };
  };
};
type AenixSchedule = KubeObject & { readonly spec: { readonly clusterRef?: { readonly name?: string } } };

const namespaced = <T extends KubeObject>(
  group: string,
  version: string,
  plural: string,
  kind: string,
): Resource<T> => ({ group, version, plural, kind, namespaced: true });

export const KINDS = {
  aenixCluster: namespaced<AenixCluster>('etcd.aenix.io', 'v1alpha1', 'etcdclusters', 'EtcdCluster'),
  aenixSchedule: namespaced<AenixSchedule>('etcd.aenix.io', 'v1alpha1', 'etcdbackupschedules', 'EtcdBackupSchedule'),
  budget: resources.poddisruptionbudgets,
  certificate: resources.certificates as Resource<Certificate>,
  cluster: resources.etcdclusters,
  configMap: resources.configmaps,
  issuer: namespaced<Issuer>('cert-manager.io', 'v1', 'issuers', 'Issuer'),
  member: resources.etcdmembers,
  networkPolicy: namespaced<NetworkPolicy>('networking.k8s.io', 'v1', 'networkpolicies', 'NetworkPolicy'),
  pod: resources.pods,
  quorum: resources.etcdquorums,
  schedule: resources.etcdsnapshotschedules,
  secret: resources.secrets,
  service: resources.services,
  serviceAccount: namespaced('', 'v1', 'serviceaccounts', 'ServiceAccount'),
  statefulSet: resources.statefulsets,
  volume: resources.persistentvolumeclaims,
} as const;

export type Kind = keyof typeof KINDS;
export const ALL_KINDS = Object.keys(KINDS) as readonly Kind[];
export type Live<K extends Kind> = Stored<NonNullable<(typeof KINDS)[K]['shape']>>;

/** The objects of a namespace. A kind is absent if it was not read or the API server does not serve it. */
export type Objects = { readonly [K in Kind]?: readonly Stored<KubeObject>[] };
export type Id = { readonly kind: Kind; readonly name: string };
export type Json = Readonly<Record<string, unknown>>;
export type Manifest = Id & { readonly body: Json & KubeObject };

export const all = <K extends Kind>(objects: Objects, kind: K): readonly Live<K>[] =>
  (objects[kind] ?? []) as readonly Live<K>[];

export const find = <K extends Kind>(objects: Objects, kind: K, name: string | undefined): Live<K> | undefined =>
  all(objects, kind).find(({ metadata }) => metadata.name === name);

export const releaseRevisions = (objects: Objects, release: string | undefined): Live<'secret'>[] =>
  all(objects, 'secret').filter(({ metadata: { labels } }) => labels?.owner === 'helm' && labels.name === release);

/** The Secret with the newest revision of a Helm release, which is the one that Helm upgrades and uninstalls. */
export const newestRevision = (revisions: readonly Live<'secret'>[]): Live<'secret'> | undefined =>
  revisions.toSorted((a, b) => Number(a.metadata.labels?.version) - Number(b.metadata.labels?.version)).at(-1);

export const idOf = (kind: Kind, { metadata }: Stored<KubeObject>): Id => ({ kind, name: metadata.name });

export const distinct = (ids: readonly Id[]): Id[] => [
  ...new Map(ids.map(({ kind, name }) => [`${kind}/${name}`, { kind, name }])).values(),
];

export const title = ({ kind, name }: Id): string =>
  `${KINDS[kind].kind}${kind === 'aenixCluster' ? '.etcd.aenix.io' : ''} ${name}`;

export const isOwnedBy = ({ metadata }: Stored<KubeObject>, owner: Stored<KubeObject> | undefined): boolean =>
  metadata.ownerReferences?.some(({ uid }) => uid === owner?.metadata.uid) === true;

export const toObject = (
  { kind, name, body: { metadata, ...rest } }: Manifest,
  namespace: string,
): Json & KubeObject => ({
  apiVersion: apiVersionOf(KINDS[kind]),
  kind: KINDS[kind].kind,
  metadata: { ...metadata, name, namespace },
  ...rest,
});
