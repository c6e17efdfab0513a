/**
 * Builds the metadata and spec of every helper Pod: those that take, test, restore and download snapshots, archive
 * writes, recover a cluster, reserve a volume or run etcdctl. They inherit from the members whatever a namespace may
 * demand of a Pod.
 */

import type { Container, PodSpec, PodTemplateSpec, SecurityContext } from 'kubernetes-types/core/v1.js';
import { withDiskSpace } from './container-resources.ts';
import { isForeignMember } from './foreign-member.ts';
import type { EtcdMember, EtcdMemberSpec, EtcdMemberTemplate } from './generated/etcdmember.gen.ts';
import type { EtcdQuorum } from './generated/etcdquorum.gen.ts';
import { GROUP, LABELS, NON_ROOT_ID } from './names.ts';
import { matchesSelector, toRequirements } from './selectors.ts';
import { withServedSettings } from './served-settings.ts';
import { equalJson } from './util/equal-json.ts';
import { omitUndefined } from './util/omit-undefined.ts';

type StringMap = Readonly<Record<string, string>>;

/** The part of an EtcdMember's spec that helper Pods are derived from. */
export type HelperSource = Pick<EtcdMemberSpec, 'template' | 'helperPods' | 'helperTemplate'>;

/**
 * The spec of any member of the cluster, since they differ only in their names. It has the settings with which the
 * members last served, because a backup must not depend on a change that may never work.
 */
export const helperSource = (
  cluster: string,
  members: readonly EtcdMember[],
  quorum: Pick<EtcdQuorum, 'status'> | undefined,
): EtcdMemberSpec | undefined => {
  const spec = members.find((member) => member.spec.clusterName === cluster && !isForeignMember(member))?.spec;
  const served = quorum?.status?.servedSettings;
  return spec === undefined || served === undefined ? spec : withServedSettings(spec, served);
};

/**
 * The fields that helper Pods inherit from members and that policies can patch. Sidecars would keep a Pod running, a
 * ServiceAccount would replace the store's, and `hostNetwork` would expose a temporary etcd on the node.
 */
export const SHARED_FIELDS = [
  'affinity',
  'dnsConfig',
  'dnsPolicy',
  'hostAliases',
  'hostUsers',
  'imagePullSecrets',
  'nodeSelector',
  'priorityClassName',
  'runtimeClassName',
  'schedulerName',
  'securityContext',
  'tolerations',
] as const;

type SharedSpec = Pick<PodSpec, (typeof SHARED_FIELDS)[number]>;

const pick = <Field extends keyof SharedSpec>(spec: SharedSpec, fields: readonly Field[]): Pick<SharedSpec, Field> =>
  Object.fromEntries(Object.entries(spec).filter(([field]) => fields.includes(field as Field))) as SharedSpec;

/**
 * The members' settings that suit a helper Pod. Their Pod affinity is about members, and with their priority a routine
 * backup would preempt other Pods.
 */
export const inheritedSpec = ({ spec }: EtcdMemberTemplate): SharedSpec => {
  const { affinity, priorityClassName: _, ...shared } = pick(spec, SHARED_FIELDS);
  const nodeAffinity = affinity?.nodeAffinity;
  return { ...shared, ...(nodeAffinity === undefined ? {} : { affinity: { nodeAffinity } }) };
};

/** Removes the members' node selector or node affinity, unless a `HelperPod` patch has changed it. */
export const withoutInherited = <T extends HelperSource>(
  source: T,
  fields: readonly ('nodeSelector' | 'affinity')[],
): T => {
  const { template, helperTemplate } = source;
  const inherited = inheritedSpec(template);
  const omit = <Spec extends SharedSpec>(spec: Spec, omitted: readonly string[]): Spec =>
    Object.fromEntries(Object.entries(spec).filter(([field]) => !omitted.includes(field))) as Spec;
  if (helperTemplate !== undefined) {
    const unchanged = fields.filter((field) => equalJson(helperTemplate.spec[field], inherited[field]));
    return { ...source, helperTemplate: { ...helperTemplate, spec: omit(helperTemplate.spec, unchanged) } };
  }
  // The members' anti-affinity stays, because it determines which labels are inherited.
  const { nodeAffinity: _, ...affinity } = template.spec.affinity ?? {};
  const spec = omit(template.spec, fields);
  return { ...source, template: { ...template, spec: fields.includes('affinity') ? { ...spec, affinity } : spec } };
};

const RESTRICTED_POD: NonNullable<PodSpec['securityContext']> = {
  runAsNonRoot: true,
  runAsUser: NON_ROOT_ID,
  runAsGroup: NON_ROOT_ID,
  fsGroup: NON_ROOT_ID,
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
};

const RESTRICTED_CONTAINER: SecurityContext = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

const filterMap = (map: StringMap | undefined, keep: (key: string, value: string) => boolean): StringMap =>
  Object.fromEntries(Object.entries(map ?? {}).filter(([key, value]) => keep(key, value)));

const isOperatorKey = (key: string): boolean => key.startsWith(`${GROUP}/`);

const isOff = (value: string): boolean => value === 'false' || value === 'disabled';

/**
 * Whether a label or annotation such as `sidecar.istio.io/inject` asks for a sidecar. A mesh redirects traffic before
 * its proxy starts, which leaves the init containers that download a snapshot without a network.
 */
const isInjection = (key: string, value: string): boolean => /\/(?:[a-z]+-)*inject$/.test(key) && !isOff(value);

const MEMBER_LABELS = ['app.kubernetes.io/name', 'app.kubernetes.io/instance'];

/**
 * The members' labels, except for those with which their own anti-affinity or spread constraints would select the Pod.
 * It would then count as a member, and could not run on any node that has one.
 */
const inheritedLabels = ({ metadata, spec }: EtcdMemberTemplate, own: StringMap): StringMap => {
  const labels = filterMap(
    metadata.labels,
    (key, value) => !isOperatorKey(key) && !MEMBER_LABELS.includes(key) && !isInjection(key, value),
  );
  const {
    requiredDuringSchedulingIgnoredDuringExecution: required = [],
    preferredDuringSchedulingIgnoredDuringExecution: preferred = [],
  } = spec.affinity?.podAntiAffinity ?? {};
  const selecting = [
    ...required,
    ...preferred.map((term) => term.podAffinityTerm),
    ...(spec.topologySpreadConstraints ?? []),
  ]
    .flatMap(({ labelSelector }) => labelSelector ?? [])
    .filter((selector) => matchesSelector({ ...labels, ...own }, selector))
    .flatMap(toRequirements)
    .filter(({ operator }) => operator === 'In' || operator === 'Exists')
    .map(({ key }) => key);
  return filterMap(labels, (key) => !selecting.includes(key));
};

/**
 * Annotations about etcd's container, metrics, volume or evictability. The API server even rejects an AppArmor
 * annotation for a container that the Pod does not have.
 */
const MEMBER_ANNOTATIONS = [
  /^container\.[^/]*\.kubernetes\.io\//,
  /^kubectl\.kubernetes\.io\/default-container$/,
  /^prometheus\.io\//,
  /^[^/]*\.velero\.io\//,
  /^cluster-autoscaler\.kubernetes\.io\/safe-to-evict$/,
];

/**
 * Annotations such as `sidecar.istio.io/proxyImage` choose the image of an injected container, which would run with the
 * store's ServiceAccount. Such a Pod therefore inherits only those that turn something off.
 */
const inheritedAnnotations = ({ metadata }: EtcdMemberTemplate, hasServiceAccount: boolean): StringMap =>
  filterMap(
    metadata.annotations,
    (key, value) =>
      !isOperatorKey(key) &&
      !MEMBER_ANNOTATIONS.some((pattern) => pattern.test(key)) &&
      !isInjection(key, value) &&
      (!hasServiceAccount || isOff(value)),
  );

export type HelperPodOptions = {
  /** The Pod's own labels and annotations, which take precedence over all others. */
  readonly labels: StringMap;
  readonly annotations?: StringMap;
  /** The Pod's own fields, which take precedence as well. */
  readonly spec: PodSpec;
  /**
   * Set if the Pod determines where a member's volume is provisioned, or writes its files. It then keeps the member's
   * placement and user, whatever a policy says about helper Pods, and has this affinity.
   */
  readonly forMember?: { readonly affinity: PodSpec['affinity'] };
};

const MEMBER_FIELDS = ['nodeSelector', 'tolerations', 'securityContext', 'schedulerName', 'hostUsers'] as const;

const sharedSpec = (source: HelperSource, { forMember, spec }: HelperPodOptions): SharedSpec => {
  const shared = pick(source.helperTemplate?.spec ?? inheritedSpec(source.template), SHARED_FIELDS);
  const without = (...fields: readonly string[]): SharedSpec =>
    pick(
      shared,
      SHARED_FIELDS.filter((field) => !fields.includes(field)),
    );
  // The kubelet would reject a Pod that is bound to a node that these exclude.
  if (spec.nodeName !== undefined) return without('nodeSelector', 'affinity');
  if (forMember === undefined) {
    // The default user owns the snapshots on a store's volume, and NFS, for example, ignores `fsGroup`.
    const mountsStore = spec.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined) === true;
    return mountsStore && source.helperTemplate === undefined
      ? { ...without('hostUsers'), securityContext: RESTRICTED_POD }
      : shared;
  }
  return {
    ...without(...MEMBER_FIELDS, 'affinity'),
    ...pick(source.template.spec, MEMBER_FIELDS),
    ...omitUndefined(forMember),
  };
};

const NO_MEMBER: HelperSource = {
  template: { metadata: {}, spec: { containers: [], securityContext: RESTRICTED_POD } },
};

const withDefaults = (container: Container): Container => ({
  imagePullPolicy: 'IfNotPresent',
  // The controller cannot read logs, so after a crash it reports the end of the log from the termination message.
  terminationMessagePolicy: 'FallbackToLogsOnError',
  securityContext: RESTRICTED_CONTAINER,
  ...container,
});

/** `source` is undefined if the cluster has no members, for example because it was deleted. */
export const helperPod = (source: HelperSource = NO_MEMBER, options: HelperPodOptions): Required<PodTemplateSpec> => {
  const { template, helperTemplate } = source;
  const { initContainers, containers, serviceAccountName } = options.spec;
  const diskSize = options.spec.volumes?.find(({ emptyDir }) => emptyDir?.sizeLimit !== undefined)?.emptyDir?.sizeLimit;
  const labels = { ...options.labels, [LABELS.helper]: 'true' };
  const annotations = {
    ...inheritedAnnotations(template, serviceAccountName !== undefined),
    ...helperTemplate?.metadata.annotations,
    ...options.annotations,
  };
  return {
    metadata: {
      labels: { ...inheritedLabels(template, labels), ...helperTemplate?.metadata.labels, ...labels },
      ...(Object.keys(annotations).length === 0 ? {} : { annotations }),
    },
    spec: {
      // A failure is retried in a new Pod from the first step, because etcdutl rejects an existing directory.
      restartPolicy: 'Never',
      // A store's token has its own audience and mount, so the token for the Kubernetes API is never needed.
      automountServiceAccountToken: false,
      enableServiceLinks: false,
      // Nothing sets this condition. The Pod is never ready, so a user's Service that selects an inherited label sends
      // it no traffic, and a PodDisruptionBudget does not count it as healthy.
      readinessGates: [{ conditionType: `${GROUP}/serving` }],
      ...sharedSpec(source, options),
      ...options.spec,
      ...omitUndefined({ initContainers: initContainers?.map(withDefaults) }),
      containers: containers.map((container, at) =>
        withDefaults(withDiskSpace(container, at === 0 ? diskSize : undefined)),
      ),
    },
  };
};
