/** Converts manifests of `etcd.aenix.io/v1alpha1`, the predecessor of this API, for `kubectl etcd convert`. */
import { API_VERSION, MAX_CLUSTER_NAME_LENGTH, MAX_SNAPSHOT_NAME_LENGTH, nameEnding } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { type Fields, fieldsOf, isList, isRecord, isText } from '../../util/fields.ts';
import { clusterSpec, some, storeOf, type Warn, warnOfRest } from './cluster.ts';

const OLD_VERSION = 'etcd.aenix.io/v1alpha1';

export type Manifest = {
  readonly apiVersion: string;
  readonly kind: 'EtcdCluster' | 'EtcdSnapshot' | 'EtcdSnapshotSchedule';
  readonly metadata: { readonly name: string } & Readonly<Record<string, unknown>>;
  readonly spec: Readonly<Record<string, unknown>>;
};

export type Conversion = {
  readonly manifests: readonly Manifest[];
  /** One sentence for each field that was dropped or changed its meaning, and for the objects that were skipped. */
  readonly warnings: readonly string[];
};

/** Metadata that the API server sets, which is not part of the desired state. */
const OF_SERVER = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'selfLink'];
/**
 * With these annotations, kubectl, Helm or Argo CD would mistake the new object for the old one and might delete it.
 */
const OF_TOOLS = /^(kubectl\.kubernetes\.io|meta\.helm\.sh|argocd\.argoproj\.io)\//;

const metadataOf = (fields: Fields, name: string): Manifest['metadata'] => {
  some(fields, 'metadata', OF_SERVER);
  fields.take('status', isRecord);
  const { annotations = {}, ...others } = some(fields, 'metadata', ['namespace', 'labels', 'annotations']) ?? {};
  const own = Object.entries(annotations as object).filter(([key]) => !OF_TOOLS.test(key));
  return { name, ...others, ...(own.length === 0 ? {} : { annotations: Object.fromEntries(own) }) };
};

type Old = {
  readonly kind: string;
  readonly name: string;
  readonly fields: Fields;
  readonly warn: Warn;
  readonly takesOver: boolean;
};
type Rename = (cluster: string) => string;

const convertCluster = ({ name, fields, warn, takesOver }: Old, rename: Rename): Manifest => {
  const to = rename(name);
  const metadata = metadataOf(fields, to);
  const namespace = String(metadata.namespace ?? 'NAMESPACE');
  const spec = clusterSpec({ fields, from: name, to, namespace, warn, takesOver });
  return { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec };
};

const backupOf = ({ fields }: Old, rename: Rename) => ({
  clusterRef: { name: rename(fields.take('spec.clusterRef.name', isText) ?? '') },
  destination: storeOf(fields, 'spec.destination'),
});

const convertBackup = (old: Old, rename: Rename): Manifest => {
  old.warn('spec', 'runs again: the EtcdSnapshot takes a new snapshot of the new cluster');
  const metadata = metadataOf(old.fields, nameEnding(old.name, '', MAX_SNAPSHOT_NAME_LENGTH));
  return { apiVersion: API_VERSION, kind: 'EtcdSnapshot', metadata, spec: backupOf(old, rename) };
};

const LIMITS = ['successfulJobsHistoryLimit', 'failedJobsHistoryLimit'];

const convertSchedule = (old: Old, rename: Rename): Manifest => {
  const { fields, warn, name } = old;
  for (const limit of Object.keys(some(fields, 'spec', LIMITS) ?? {})) {
    warn(
      `spec.${limit}`,
      'applied to finished Jobs and was dropped; use retention to control which snapshots are kept',
    );
  }
  const schedule = fields.take('spec.schedule', isText);
  const metadata = metadataOf(fields, nameEnding(name, '', MAX_CLUSTER_NAME_LENGTH));
  const spec = present({ ...backupOf(old, rename), schedule });
  return { apiVersion: API_VERSION, kind: 'EtcdSnapshotSchedule', metadata, spec };
};

const CONVERSIONS: Readonly<Record<string, (old: Old, rename: Rename) => Manifest>> = {
  EtcdCluster: convertCluster,
  EtcdBackup: convertBackup,
  EtcdBackupSchedule: convertSchedule,
};

/**
 * Moves a schedule into its cluster's spec.backup, so that the EtcdCluster reports backup health. Only one schedule
 * fits there.
 */
const joined = (manifests: readonly Manifest[]): Manifest[] => {
  const schedules = manifests.filter(({ kind }) => kind === 'EtcdSnapshotSchedule');
  const moved = new Set<Manifest>();
  const all = manifests.map((manifest): Manifest => {
    if (manifest.kind !== 'EtcdCluster') return manifest;
    const { name, namespace } = manifest.metadata;
    const own = schedules.find(
      ({ metadata, spec }) => metadata.namespace === namespace && (spec.clusterRef as { name: string }).name === name,
    );
    if (own === undefined) return manifest;
    moved.add(own);
    const { clusterRef: _, ...backup } = own.spec;
    return { ...manifest, spec: { ...manifest.spec, backup } };
  });
  return all.filter((manifest) => !moved.has(manifest));
};

/** `kubectl get -o yaml` prints several objects as one list. */
const objectsIn = (document: unknown): readonly unknown[] =>
  isRecord(document) && isList(document.items) ? document.items.flatMap(objectsIn) : [document];

/**
 * `ending` is appended to cluster names. The new cluster needs a different name to run next to the old one, because the
 * Service with the old name has a different purpose here, and the old Services select every Pod labelled with the old
 * name.
 */
export const convert = (documents: readonly unknown[], ending: string, takesOver = false): Conversion => {
  const warnings: string[] = [];
  const others: string[] = [];
  const rename: Rename = (cluster) => nameEnding(cluster, ending, MAX_CLUSTER_NAME_LENGTH);
  const manifests = documents.flatMap(objectsIn).flatMap((document): Manifest[] => {
    if (document === null) return [];
    const fields = fieldsOf(document);
    const [version, kind, name] = ['apiVersion', 'kind', 'metadata.name'].map((path) => fields.take(path, isText));
    const conversion = version === OLD_VERSION && kind !== undefined ? CONVERSIONS[kind] : undefined;
    if (conversion === undefined || kind === undefined || name === undefined) {
      others.push(`${kind ?? 'an object without a kind'} ${name ?? 'without a name'}`);
      return [];
    }
    const warn: Warn = (path, why) => void warnings.push(`${kind} ${name}: ${path} ${why}.`);
    const manifest = conversion({ kind, name, fields, warn, takesOver }, rename);
    warnOfRest(fields, warn);
    return [manifest];
  });
  if (others.length > 0) {
    warnings.push(`Skipped, because only ${OLD_VERSION} kinds are converted: ${others.join(', ')}.`);
  }
  return { manifests: joined(manifests), warnings };
};
