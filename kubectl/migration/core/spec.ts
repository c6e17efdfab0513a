/** Derives the new spec, except for TLS and authentication, from a StatefulSet or an etcd.aenix.io EtcdCluster. */

import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { clusterLabels, DEFAULT_IMAGE_REPOSITORY } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { compare } from '../../../api/util/quantity.ts';
import { convertClusterSpec, warnUnconverted } from '../../conversion/aenix.ts';
import { buildOptions } from '../../conversion/flags.ts';
import { trackFields, withoutNulls } from '../../util/fields.ts';
import { type EtcdProcess, imageVersion, mountOf } from './etcd-process.ts';
import type { Planning } from './migration.ts';
import { selected } from './network.ts';
import { find, type Json, type Live } from './objects.ts';

/** Flags that the operator sets itself or that other parts of the plan carry over, and variables of Bitnami's scripts. */
const HANDLED =
  /^(name|data-dir|(listen|advertise|initial)-.*|(peer-)?(cert-file|key-file|trusted-ca-file|client-cert-auth|auto-tls)|auth-token|root-password.*|on-k8s|start-from-snapshot|disaster-recovery|cluster-domain|config-file)$/;

const DEFAULT_SIZE = '8Gi';

/** The rest of the new spec decides whether an option takes effect. */
const optionsOf = ({ warn }: Planning, etcd: EtcdProcess, rest: Partial<EtcdClusterSpec>): Json => {
  const { version = '', storage, tls } = rest;
  const flags = Object.entries(etcd.flags).flatMap(([name, text]) =>
    HANDLED.test(name) ? [] : [{ name, text, path: `--${name}` }],
  );
  const hasClientTls = tls?.client !== undefined || tls?.managed === true;
  const context = { version, size: String(storage?.size ?? DEFAULT_SIZE), hasClientTls };
  return buildOptions(flags, context, (path, why) => warn(`${path} ${why}.`)) ?? {};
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

export const statefulSetSpec = (p: Planning, etcd: EtcdProcess, pods: readonly Live<'pod'>[], specRest: Json): Json => {
  const { affinity, topologySpreadConstraints, nodeSelector, tolerations, priorityClassName, imagePullSecrets } =
    etcd.pod;
  const { image = '', resources } = etcd.container;
  if (etcd.flags['config-file'] !== undefined)
    p.warn(
      'The configuration file of the old members is not read. Pass its options with --spec and its certificates with --server-secret, --client-secret and --peer-secret.',
    );
  if (etcd.flags['disaster-recovery'] === 'yes')
    p.warn("The chart's snapshot CronJob is not converted. Use the --backup-* flags to keep taking snapshots.");
  // Only an image with upstream's tags can be assumed to be a mirror of upstream.
  const [repository, rest] = image.split(`:v${imageVersion(etcd.container)}`);
  if (rest !== '')
    p.warn(`New members run the upstream image instead of ${image}. For a mirror, set image.repository with --spec.`);
  // Rules that spread the old members must spread the new ones, which have other labels.
  const scheduling = JSON.parse(JSON.stringify({ affinity, topologySpreadConstraints }), (key, value) =>
    key === 'labelSelector' && selected(pods, value).length > 0 ? { matchLabels: clusterLabels(p.target) } : value,
  );
  return {
    ...(rest === '' && repository !== DEFAULT_IMAGE_REPOSITORY && { image: { repository } }),
    storage: { size: DEFAULT_SIZE },
    options: optionsOf(p, etcd, specRest),
    ...scheduling,
    ...omitUndefined({ resources, nodeSelector, tolerations, priorityClassName, imagePullSecrets }),
  };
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
