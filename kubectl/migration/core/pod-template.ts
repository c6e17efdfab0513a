/** Carries the settings of a StatefulSet's Pods over to the new spec, and names each one that it cannot. */
import type { Container, PodTemplateSpec } from 'kubernetes-types/core/v1.js';
import { clusterLabels, LABELS } from '../../../api/names.ts';
import { toRequirements } from '../../../api/selectors.ts';
import { equalJson } from '../../../api/util/equal-json.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { Warn } from '../../conversion/manifest.ts';
import { convertRules, type OldCluster } from '../../conversion/members.ts';
import { convertPodMetadata, whyDropped } from '../../conversion/pod-settings.ts';
import { createReader, isBlank } from '../../conversion/reader.ts';
import { isList, isRecord } from '../../util/fields.ts';
import { commandLine, type EtcdProcess, mountOf, tokenOptions } from './etcd-process.ts';
import type { Planning } from './migration.ts';
import { selected, servicesOf } from './network.ts';
import type { Json, Live } from './objects.ts';

/** The defaults of the API server and of Bitnami's chart, and what members have too. Nobody misses these. */
const UNREMARKABLE: Readonly<Record<string, readonly unknown[]>> = {
  allowPrivilegeEscalation: [false],
  automountServiceAccountToken: [false],
  capabilities: [{ drop: ['ALL'] }],
  dnsPolicy: ['ClusterFirst'],
  enableServiceLinks: [false],
  fsGroup: [1001],
  fsGroupChangePolicy: ['Always', 'OnRootMismatch'],
  imagePullPolicy: ['IfNotPresent'],
  privileged: [false],
  readOnlyRootFilesystem: [true],
  restartPolicy: ['Always'],
  runAsGroup: [1001],
  runAsNonRoot: [true],
  runAsUser: [1001],
  schedulerName: ['default-scheduler'],
  seccompProfile: [{ type: 'RuntimeDefault' }],
  serviceAccountName: ['default'],
  terminationGracePeriodSeconds: [30],
  terminationMessagePath: ['/dev/termination-log'],
  terminationMessagePolicy: ['File', 'FallbackToLogsOnError'],
};

/** The paths of all fields but the `handled` and the unremarkable ones, so that one that Kubernetes adds is named too. */
const otherFields = (object: object, handled: readonly string[], prefix: string): string[] =>
  Object.entries(object).flatMap(([key, value]) => {
    if (handled.includes(key) || isBlank(value) || UNREMARKABLE[key]?.some((usual) => equalJson(usual, value)))
      return [];
    return key === 'securityContext' ? otherFields(value, [], `${prefix}${key}.`) : [`${prefix}${key}`];
  });

const ETCD = 'containers[etcd].';

/** The variables of Bitnami's scripts and of etcdctl. Those of etcd are converted as flags. */
const NOT_FOR_ETCD = /^(ETCDCTL_|BITNAMI_DEBUG$|ALLOW_NONE_AUTHENTICATION$|MY_STS_NAME$|ETCD_)/;

/** Leaves out the variables that tell the command line the Pod's name or address. */
const otherVariables = ({ container, variables }: EtcdProcess): string[] => {
  const identifies = (name: string): boolean =>
    container.env?.some((variable) => variable.name === name && variable.valueFrom?.fieldRef !== undefined) === true;
  const isArgument = (name: string): boolean =>
    commandLine(container)
      .split(/\$[({]?(\w+)/)
      .includes(name);
  return variables
    .map(({ name }) => name)
    .filter((name) => !NOT_FOR_ETCD.test(name) && !identifies(name) && !isArgument(name))
    .map((name) => `${ETCD}env[${name}]`);
};

/** Leaves out scratch space, and the volumes with the data and with the files that other parts of the plan carry over. */
const otherMounts = (etcd: EtcdProcess, dataVolume: string | undefined): string[] => {
  const flags = { ...etcd.flags, ...tokenOptions(etcd) };
  const used = Object.keys(flags)
    .filter((flag) => /-file$|^priv-key$|^data-dir$/.test(flag))
    .map((flag) => mountOf({ ...etcd, flags }, flag)?.volume);
  const scratch = (etcd.pod.volumes ?? []).filter(({ emptyDir }) => emptyDir !== undefined).map(({ name }) => name);
  return (etcd.container.volumeMounts ?? [])
    .filter(({ name }) => ![dataVolume, ...used, ...scratch].includes(name))
    .map(({ name }) => `${ETCD}volumeMounts[${name}]`);
};

/** The plan has its own step or refusal for a preStop hook that removes the member. */
const otherHooks = ({ lifecycle = {} }: Container): string[] =>
  Object.entries(lifecycle)
    .filter(([, hook]) => !/prestop/.test(JSON.stringify(hook)))
    .map(([name]) => `${ETCD}lifecycle.${name}`);

const droppedSettings = (etcd: EtcdProcess, carried: Json, dataVolume: string | undefined): string[] => [
  // The API server copies serviceAccountName to the deprecated serviceAccount.
  ...otherFields(etcd.pod, [...Object.keys(carried), 'containers', 'volumes', 'serviceAccount'], ''),
  ...otherFields(
    etcd.container,
    ['name', 'image', 'command', 'args', 'env', 'envFrom', 'ports', 'resources', 'volumeMounts', 'lifecycle'],
    ETCD,
  ),
  ...(etcd.container.ports ?? []).flatMap(({ hostPort }) => (hostPort ? [`${ETCD}ports[hostPort=${hostPort}]`] : [])),
  ...otherVariables(etcd),
  ...otherMounts(etcd, dataVolume),
  ...otherHooks(etcd.container),
];

/**
 * The labels that new members must not have. With them, the old Services and NetworkPolicies would take new
 * members for old ones, and the old Pods' anti-affinity would keep them off their nodes.
 */
const identifyingKeys = (p: Planning, { spec }: Live<'statefulSet'>, pods: readonly Live<'pod'>[]): string[] => {
  const apart = spec?.template.spec?.affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const selectors = [
    spec?.selector ?? {},
    ...servicesOf(p, pods).map((service) => ({ matchLabels: service.spec?.selector })),
    { matchLabels: clusterLabels(p.target) },
    ...apart.flatMap(({ labelSelector = {} }) => (selected(pods, labelSelector).length > 0 ? [labelSelector] : [])),
  ];
  return selectors.flatMap(toRequirements).map(({ key }) => key);
};

export const convertPodTemplate = (
  p: Planning,
  set: Live<'statefulSet'>,
  etcd: EtcdProcess,
  pods: readonly Live<'pod'>[],
  warn: Warn,
): Json => {
  const { labels = {}, annotations }: NonNullable<PodTemplateSpec['metadata']> = set.spec?.template.metadata ?? {};
  const identifying = identifyingKeys(p, set, pods);
  const { old = [], kept = [] } = Object.groupBy(Object.entries(labels), ([key]) =>
    identifying.includes(key) ? 'old' : 'kept',
  );
  for (const [key, value] of old) {
    if (clusterLabels(p.target)[key] !== value)
      warn(
        `labels[${key}]`,
        `was dropped, because it identifies the old Pods. In monitors and other selectors, use ${LABELS.cluster}=${p.target}`,
      );
  }
  const podLabels = { old: Object.fromEntries(old), kept: Object.fromEntries(kept) };
  const podMetadata = convertPodMetadata(
    { labels: podLabels.kept, annotations },
    { labels: 'labels', annotations: 'annotations' },
    warn,
  );
  const cluster: OldCluster = {
    ...createReader(etcd.pod, { warn, reject: (path, why) => p.refuse(`${path.join('.')} ${why}.`) }),
    ...{ from: set.metadata.name, to: p.target, namespace: p.namespace, takesOver: true },
  };
  const { nodeSelector, tolerations, priorityClassName, imagePullSecrets } = etcd.pod;
  const carried = {
    affinity: convertRules(cluster, 'affinity', isRecord, podLabels),
    topologySpreadConstraints: convertRules(cluster, 'topologySpreadConstraints', isList, podLabels),
    ...{ nodeSelector, tolerations, priorityClassName, imagePullSecrets },
  };
  const dataVolume = mountOf(etcd, 'data-dir')?.volume ?? set.spec?.volumeClaimTemplates?.[0]?.metadata?.name;
  for (const path of droppedSettings(etcd, carried, dataVolume)) warn(path, whyDropped(path));
  return omitUndefined({ ...carried, resources: etcd.container.resources, podMetadata });
};
