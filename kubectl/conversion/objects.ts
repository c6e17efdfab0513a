/** Converts manifests of `etcd.aenix.io/v1alpha1`, the predecessor of this API, and of the CoreOS operator. */
import { API_VERSION, MAX_CLUSTER_NAME_LENGTH, MAX_SNAPSHOT_NAME_LENGTH, withNameSuffix } from '../../api/names.ts';
import { isCronJobSchedule } from '../../api/util/cron.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { type Fields, isString, trackFields, withoutNulls } from '../util/fields.ts';
import { convertClusterSpec, convertStore, warnUnconverted } from './aenix.ts';
import { COREOS_KINDS, COREOS_VERSION, convertCoreOS } from './coreos/objects.ts';
import {
  type Conversion,
  convertMetadata,
  type InputError,
  type Manifest,
  type Reject,
  takeFields,
  type Warn,
} from './manifest.ts';
import { keepClients } from './network.ts';
import { createReader, type NamedReader } from './reader.ts';

export const OLD_VERSION = 'etcd.aenix.io/v1alpha1';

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
  if (schedule !== undefined && !isCronJobSchedule(schedule))
    warn(
      'spec.schedule',
      'is not a schedule that a CronJob accepts, so check that the result does not report ScheduleInvalid',
    );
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
  const coreOS: NamedReader[] = [];
  const rename: Rename = (cluster) => withNameSuffix(cluster, suffix, MAX_CLUSTER_NAME_LENGTH);
  const manifests = objects.flatMap((value, object): Manifest[] => {
    const fields = trackFields(withoutNulls(value));
    const [version, kind, name] = ['apiVersion', 'kind', 'metadata.name'].map((path) => fields.take(path, isString));
    const title = `${kind ?? 'Object'} ${name ?? 'without a name'}`;
    if (version !== OLD_VERSION && version !== COREOS_VERSION) {
      // Values files, JSON patches and most kustomizations have no kind.
      if (kind !== undefined) others.push(title);
      return [];
    }
    const reject: Reject = (path, why) =>
      void errors.push({ object, path, message: `${title}: ${path.join('.')} ${why}.` });
    const kinds = version === COREOS_VERSION ? COREOS_KINDS : Object.keys(CONVERSIONS);
    const isKnown = kind !== undefined && kinds.includes(kind);
    if (!isKnown) reject(['kind'], `must be one of ${kinds.join(', ')}`);
    if (name === undefined)
      reject(['metadata', 'name'], 'must be set, in quotes if it looks like a number or a boolean');
    if (!isKnown || name === undefined) return [];
    const warn: Warn = (path, why) => void warnings.push(`${title}: ${path} ${why}.`);
    if (version === COREOS_VERSION) {
      coreOS.push({ ...createReader(withoutNulls(value), { warn, reject, fields }), kind, name });
      return [];
    }
    const manifest = CONVERSIONS[kind]?.({ kind, name, fields, warn, reject, takesOver }, rename);
    warnUnconverted(fields, warn);
    return manifest === undefined ? [] : [manifest];
  });
  const isOnlyAenix = manifests.length > 0 && coreOS.length === 0;
  manifests.push(...convertCoreOS(coreOS, rename, takesOver));
  if (others.length > 0) {
    const versions = isOnlyAenix ? OLD_VERSION : `${OLD_VERSION} and ${COREOS_VERSION}`;
    warnings.push(`Skipped, because only ${versions} kinds are converted: ${others.join(', ')}.`);
  }
  const reachable = manifests.map((manifest): Manifest => {
    const { kind, metadata, spec } = manifest;
    const say = (text: string): void => void warnings.push(`${kind} ${metadata.name}: ${text}.`);
    return kind === 'EtcdCluster' ? { ...manifest, spec: { ...spec, ...keepClients(spec, say) } } : manifest;
  });
  return { manifests: inlineSchedules(reachable), warnings, errors };
};
