/** Converts manifests of `etcd.aenix.io/v1alpha1`, the predecessor of this API, for `kubectl etcd convert`. */
import { API_VERSION, MAX_CLUSTER_NAME_LENGTH, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';
import { type Fields, isRecord, isString, trackFields, withoutNulls } from '../../util/fields.ts';
import { convertClusterSpec, convertStore, type Reject, takeFields, type Warn, warnUnconverted } from './cluster.ts';

export const OLD_VERSION = 'etcd.aenix.io/v1alpha1';

export type Manifest = {
  readonly apiVersion: string;
  readonly kind: 'EtcdCluster' | 'EtcdSnapshot' | 'EtcdSnapshotSchedule';
  readonly metadata: { readonly name: string } & Readonly<Record<string, unknown>>;
  readonly spec: Readonly<Record<string, unknown>>;
};

type InputError = { readonly object: number; readonly path: Parameters<Reject>[0]; readonly message: string };

export type Conversion = {
  readonly manifests: readonly Manifest[];
  /** One sentence for each field that was dropped or changed its meaning, and for the objects that were skipped. */
  readonly warnings: readonly string[];
  /** Mistakes in the input, by the index of the object. The manifests are incomplete if there are any. */
  readonly errors: readonly InputError[];
};

/** Metadata that the API server sets, which is not part of the desired state. */
const SERVER_FIELDS = ['uid', 'resourceVersion', 'generation', 'creationTimestamp', 'managedFields', 'selfLink'];
/**
 * With these annotations, kubectl, Helm or Argo CD would mistake the new object for the old one and might delete it.
 */
const TOOL_ANNOTATIONS = /^(kubectl\.kubernetes\.io|meta\.helm\.sh|argocd\.argoproj\.io)\//;

const convertMetadata = (fields: Fields, name: string): Manifest['metadata'] => {
  takeFields(fields, 'metadata', SERVER_FIELDS);
  fields.take('status', isRecord);
  const { annotations = {}, ...others } = takeFields(fields, 'metadata', ['namespace', 'labels', 'annotations']) ?? {};
  const own = Object.entries(annotations as object).filter(([key]) => !TOOL_ANNOTATIONS.test(key));
  return { name, ...others, ...(own.length === 0 ? {} : { annotations: Object.fromEntries(own) }) };
};

type OldObject = {
  readonly kind: string;
  readonly name: string;
  readonly fields: Fields;
  readonly warn: Warn;
  readonly reject: Reject;
  readonly takesOver: boolean;
};
type Rename = (cluster: string) => string;

const convertCluster = ({ name, fields, warn, reject, takesOver }: OldObject, rename: Rename): Manifest => {
  const to = rename(name);
  const metadata = convertMetadata(fields, to);
  const namespace = String(metadata.namespace ?? 'NAMESPACE');
  const spec = convertClusterSpec({ fields, from: name, to, namespace, warn, reject, takesOver });
  return { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec };
};

const convertBackupSpec = ({ fields }: OldObject, rename: Rename) => ({
  clusterRef: { name: rename(fields.take('spec.clusterRef.name', isString) ?? '') },
  destination: convertStore(fields, 'spec.destination'),
});

const convertBackup = (old: OldObject, rename: Rename): Manifest => {
  old.warn('spec', 'runs again: the EtcdSnapshot takes a new snapshot of the new cluster');
  const metadata = convertMetadata(old.fields, withNameSuffix(old.name, '', MAX_SNAPSHOT_NAME_LENGTH));
  return { apiVersion: API_VERSION, kind: 'EtcdSnapshot', metadata, spec: convertBackupSpec(old, rename) };
};

const LIMITS = ['successfulJobsHistoryLimit', 'failedJobsHistoryLimit'];

const convertSchedule = (old: OldObject, rename: Rename): Manifest => {
  const { fields, warn, name } = old;
  for (const limit of Object.keys(takeFields(fields, 'spec', LIMITS) ?? {})) {
    warn(
      `spec.${limit}`,
      'applied to finished Jobs and was dropped; use retention to control which snapshots are kept',
    );
  }
  const schedule = fields.take('spec.schedule', isString);
  const metadata = convertMetadata(fields, withNameSuffix(name, '', MAX_CLUSTER_NAME_LENGTH));
  const spec = omitUndefined({ ...convertBackupSpec(old, rename), schedule });
  return { apiVersion: API_VERSION, kind: 'EtcdSnapshotSchedule', metadata, spec };
};

const CONVERSIONS: Readonly<Record<string, (old: OldObject, rename: Rename) => Manifest>> = {
  EtcdCluster: convertCluster,
  EtcdBackup: convertBackup,
  EtcdBackupSchedule: convertSchedule,
};

/**
 * Moves a schedule into its cluster's spec.backup, so that the EtcdCluster reports backup health. Only one schedule
 * fits there.
 */
const inlineSchedules = (manifests: readonly Manifest[]): Manifest[] => {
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

/**
 * `suffix` is appended to cluster names. The new cluster needs a different name to run next to the old one, because the
 * Service with the old name has a different purpose here, and the old Services select every Pod labelled with the old
 * name.
 */
export const convert = (objects: readonly unknown[], suffix: string, takesOver = false): Conversion => {
  const warnings: string[] = [];
  const errors: InputError[] = [];
  const others: string[] = [];
  const rename: Rename = (cluster) => withNameSuffix(cluster, suffix, MAX_CLUSTER_NAME_LENGTH);
  const manifests = objects.flatMap((value, object): Manifest[] => {
    const fields = trackFields(withoutNulls(value));
    const [version, kind, name] = ['apiVersion', 'kind', 'metadata.name'].map((path) => fields.take(path, isString));
    const title = `${kind ?? 'Object'} ${name ?? 'without a name'}`;
    if (version !== OLD_VERSION) {
      // Values files, JSON patches and most kustomizations have no kind.
      if (kind !== undefined) others.push(title);
      return [];
    }
    const reject: Reject = (path, why) =>
      void errors.push({ object, path, message: `${title}: ${path.join('.')} ${why}.` });
    const conversion = kind !== undefined && Object.hasOwn(CONVERSIONS, kind) ? CONVERSIONS[kind] : undefined;
    if (conversion === undefined) reject(['kind'], `must be one of ${Object.keys(CONVERSIONS).join(', ')}`);
    if (name === undefined)
      reject(['metadata', 'name'], 'must be set, in quotes if it looks like a number or a boolean');
    if (conversion === undefined || kind === undefined || name === undefined) return [];
    const warn: Warn = (path, why) => void warnings.push(`${title}: ${path} ${why}.`);
    const manifest = conversion({ kind, name, fields, warn, reject, takesOver }, rename);
    warnUnconverted(fields, warn);
    return [manifest];
  });
  if (others.length > 0) {
    warnings.push(`Skipped, because only ${OLD_VERSION} kinds are converted: ${others.join(', ')}.`);
  }
  return { manifests: inlineSchedules(manifests), warnings, errors };
};
