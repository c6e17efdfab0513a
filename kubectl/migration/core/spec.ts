/** Derives the new spec, except for TLS and authentication, from a StatefulSet or an etcd.aenix.io EtcdCluster. */

import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { compare } from '../../../api/util/quantity.ts';
import { convertClusterSpec, warnUnconverted } from '../../conversion/aenix.ts';
import { convertFlags, type FlagFields, flagOfVariable, VALUE_ELSEWHERE } from '../../conversion/flags.ts';
import { convertImageReference } from '../../conversion/image.ts';
import { DROPPED, type Warn } from '../../conversion/manifest.ts';
import { DEFAULT_SIZE } from '../../conversion/members.ts';
import { isBlank } from '../../conversion/reader.ts';
import { trackFields, withoutNulls } from '../../util/fields.ts';
import { type EtcdProcess, mountOf } from './etcd-process.ts';
import type { Planning } from './migration.ts';
import { find, type Json, type Live } from './objects.ts';
import { convertPodTemplate } from './pod-template.ts';

/** Flags that the operator sets itself or that other parts of the plan carry over, and variables of Bitnami's scripts. */
const HANDLED =
  /^(name|data-dir|listen-(client|peer|metrics)-urls|(initial-)?advertise-\w+-urls|initial-cluster(-state|-token)?|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls)|auth-token|root-password.*|on-k8s|start-from-snapshot|init-snapshot.*|disaster-recovery|cluster-domain|config-file)$/;

/** The rest of the new spec decides whether a flag takes effect. */
const flagFields = (etcd: EtcdProcess, rest: Partial<EtcdClusterSpec>, warn: Warn): FlagFields => {
  const { version = '', storage, tls } = rest;
  for (const { name, value } of etcd.variables) {
    const flag = flagOfVariable(name);
    if (flag !== undefined && value === undefined && !HANDLED.test(flag)) warn(name, VALUE_ELSEWHERE);
  }
  const flags = Object.entries(etcd.flags).flatMap(([name, text]) =>
    HANDLED.test(name) ? [] : [{ name, text, path: `--${name}` }],
  );
  const hasClientTls = tls?.client !== undefined || tls?.managed === true;
  return convertFlags(flags, { version, size: String(storage?.size ?? DEFAULT_SIZE), hasClientTls }, warn);
};

/** The volumes that hold the members' data. Empty if it is not on PersistentVolumeClaims. */
export const dataVolumes = (
  { objects }: Planning,
  etcd: EtcdProcess,
  pods: readonly Live<'pod'>[],
): Live<'volume'>[] => {
  const mounted = mountOf(etcd, 'data-dir')?.volume;
  return pods.flatMap(({ spec }) => {
    const volume = spec?.volumes?.find(({ name, persistentVolumeClaim }) =>
      mounted === undefined ? persistentVolumeClaim : name === mounted,
    );
    return find(objects, 'volume', volume?.persistentVolumeClaim?.claimName) ?? [];
  });
};

/** Read from the volumes, which may have been expanded beyond their template. */
export const storageOf = (volumes: readonly Live<'volume'>[]): Json =>
  omitUndefined({
    size: volumes
      .flatMap(({ spec }) => spec?.resources?.requests?.storage ?? [])
      .toSorted(compare)
      .at(-1),
    storageClassName: volumes[0]?.spec?.storageClassName || undefined,
  });

const MAX_MIN_READY_SECONDS = 600;

/** The settings of the StatefulSet itself. */
const workloadSettings = ({ spec }: Live<'statefulSet'>, warn: Warn): Json => {
  const { minReadySeconds = 0, updateStrategy, volumeClaimTemplates = [] } = spec ?? {};
  if (minReadySeconds > MAX_MIN_READY_SECONDS)
    warn('minReadySeconds', `is ${minReadySeconds} and became the maximum, ${MAX_MIN_READY_SECONDS}`);
  if (updateStrategy?.type === 'OnDelete' || (updateStrategy?.rollingUpdate?.partition ?? 0) > 0)
    warn('updateStrategy', `${DROPPED}; the operator applies a change to all members, one at a time`);
  for (const { metadata: { name, labels, annotations } = {}, spec: claim = {} } of volumeClaimTemplates) {
    const { resources: _size, storageClassName: _class, ...others } = claim;
    for (const [field, value] of Object.entries(others)) {
      if (!['ReadWriteOnce', 'Filesystem'].includes(String(value)))
        warn(`volumeClaimTemplates[${name}].spec.${field}`, DROPPED);
    }
    if (!isBlank(labels) || !isBlank(annotations))
      warn(
        `volumeClaimTemplates[${name}].metadata`,
        `${DROPPED}; use spec.additionalMetadata to set labels and annotations on all objects`,
      );
  }
  const keepsVolumes =
    volumeClaimTemplates.length > 0 && spec?.persistentVolumeClaimRetentionPolicy?.whenDeleted !== 'Delete';
  return omitUndefined({
    storage: { size: DEFAULT_SIZE, ...(keepsVolumes && { retention: 'Retain' }) },
    minReadySeconds: Math.min(minReadySeconds, MAX_MIN_READY_SECONDS) || undefined,
  });
};

export const statefulSetSpec = (
  p: Planning,
  set: Live<'statefulSet'>,
  etcd: EtcdProcess,
  pods: readonly Live<'pod'>[],
  specRest: Json,
): Json => {
  const { image = '' } = etcd.container;
  if (etcd.flags['config-file'] !== undefined)
    p.warn(
      'The configuration file of the old members is not read. Pass its options with --spec and its certificates with --server-secret, --client-secret and --peer-secret.',
    );
  if (etcd.flags['disaster-recovery'] === 'yes')
    p.warn("The chart's snapshot CronJob is not converted. Use the --backup-* flags to keep taking snapshots.");
  const notes: { readonly path: string; readonly why: string }[] = [];
  const warn: Warn = (path, why) => void notes.push({ path, why });
  const imageFields = convertImageReference(image, String(specRest.version), 'image', warn);
  if (imageFields === undefined)
    p.warn(`New members run the upstream image instead of ${image}. For a mirror, set image.repository with --spec.`);
  const spec = {
    ...imageFields,
    ...workloadSettings(set, warn),
    ...flagFields(etcd, specRest, warn),
    ...convertPodTemplate(p, set, etcd, pods, warn),
  };
  // A chart's three probes or five labels share one sentence.
  for (const [why, same] of Map.groupBy(notes, (note) => note.why)) {
    const paths = [...new Set(same.map(({ path }) => path))];
    p.warn(`${paths.length > 1 ? 'Each of ' : ''}${paths.join(', ')} ${why}.`);
  }
  return spec;
};

/** Fields that a migration keeps or reads from the running objects, so the converter's warnings do not apply. */
const SUPERSEDED = /^spec\.(security|serviceTemplate|headlessServiceTemplate|bootstrap)|\[etcd\]\.image$/;

export const aenixSpec = (p: Planning, { metadata, spec }: Live<'aenixCluster'>): Json => {
  const fields = trackFields(withoutNulls({ spec }));
  const warn = (path: string, why: string): void => {
    if (!SUPERSEDED.test(path)) p.warn(`${path} ${why}.`);
  };
  const {
    tls: _tls,
    auth: _auth,
    takeover: _takeover,
    ...converted
  } = convertClusterSpec({
    fields,
    from: metadata.name,
    to: p.target,
    namespace: p.namespace,
    takesOver: true,
    warn,
    reject: (path, why) => p.refuse(`${path.join('.')} ${why}.`),
  });
  warnUnconverted(fields, warn);
  return converted;
};
