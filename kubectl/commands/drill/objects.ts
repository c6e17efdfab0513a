/** Builds the objects that a drill creates. */
import type { Container, Namespace, Pod, Service } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotDestination } from '../../../api/generated/etcdsnapshot.gen.ts';
import { type HelperSource, helperPod } from '../../../api/helper-pod.ts';
import {
  ANNOTATIONS,
  API_VERSION,
  CONTAINER,
  clusterLabels,
  LABELS,
  snapshotSelector,
  voterSelector,
} from '../../../api/names.ts';
import { DRILL_FIELDS } from '../../../api/spec-fields.ts';
import { withoutDefaultIDs } from '../../../api/user-ids.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isRecord } from '../../util/fields.ts';

export const DRILL_MEMBERS = 3;

export const drillSpec = (original: EtcdClusterSpec, destination: EtcdSnapshotDestination): EtcdClusterSpec => {
  const { storage: { size, storageClassName } = {}, affinity: { nodeAffinity } = {}, tls, auth } = original;
  const hasCertManager = tls?.managed === true || (tls?.client?.certManager ?? tls?.peer?.certManager) !== undefined;
  return {
    ...(omitUndefined(Object.fromEntries(DRILL_FIELDS.map((field) => [field, original[field]]))) as {
      version: string;
    }),
    replicas: DRILL_MEMBERS,
    storage: { ...omitUndefined({ size, storageClassName }), retention: 'Delete', retainFor: '0h' },
    ...(nodeAffinity && { affinity: { nodeAffinity } }),
    ...(hasCertManager && { tls: { managed: true }, auth: { enabled: auth?.enabled === true } }),
    backup: { destination, continuous: {}, proof: { every: 1 } },
  };
};

export const drillCluster = (name: string, namespace: string, spec: EtcdClusterSpec): EtcdCluster => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name, namespace, annotations: { [ANNOTATIONS.skipLastSnapshot]: '' } },
  spec,
});

const secretRefs = (value: unknown): string[] =>
  Object.entries(isRecord(value) ? value : {}).flatMap(([key, inner]) =>
    key.endsWith('SecretRef') && isRecord(inner) ? String(inner.name) : secretRefs(inner),
  );

export const referencedSecrets = ({ backup, imagePullSecrets = [] }: EtcdClusterSpec): string[] => [
  ...new Set([...secretRefs(backup), ...imagePullSecrets.flatMap(({ name }) => name ?? [])]),
];

/** Whether a Service would route to the members of the drill's cluster. */
export const selectsMembers = (service: Service, cluster: string, { podMetadata }: EtcdClusterSpec): boolean => {
  const labels = { ...podMetadata?.labels, ...clusterLabels(cluster), ...voterSelector(cluster) };
  const selector = Object.entries(service.spec?.selector ?? {});
  return selector.length > 0 && selector.every(([key, value]) => labels[key] === value);
};

/** A GitOps tool would prune a namespace that looks like one of its own. */
const OWNERSHIP_LABEL = /^(app\.)?kubernetes\.io\/|argoproj\.io\/|fluxcd\.io\//;

/** With the same labels, the same EtcdPolicies, Pod Security level and webhooks apply. */
export const scratchNamespace = (name: string, labels: Readonly<Record<string, string>> = {}): Namespace => ({
  apiVersion: 'v1',
  kind: 'Namespace',
  metadata: { name, labels: Object.fromEntries(Object.entries(labels).filter(([key]) => !OWNERSHIP_LABEL.test(key))) },
});

export const DRILL_CONTAINER = 'drill';
/** Ends the Pods of a plugin that was killed. */
const MAX_SECONDS = 3_600;

/** The running archiver, which shows how to reach the members and the store, and the member whose settings it has. */
export type PodModel = { readonly archiver: Pod; readonly member: HelperSource };

const agentContainer = ({ spec }: Pod): Container | undefined =>
  spec?.containers.find(({ command }) => command?.at(-1) === 'archive');

export const drillPod = (
  { archiver, member }: PodModel,
  name: string,
  args: readonly ['drill-client' | 'drill-store', ...string[]],
): Pod => {
  const { metadata: { labels = {}, namespace = '' } = {}, spec: running = { containers: [] } } = archiver;
  const { image, command = [], env, resources, volumeMounts = [] } = agentContainer(archiver) ?? {};
  const mounts = volumeMounts.filter((mount) => mount.name.startsWith('members-') === (args[0] === 'drill-client'));
  const { metadata, spec } = helperPod(member, {
    labels: {
      ...snapshotSelector(labels[LABELS.snapshotOf] ?? ''),
      'app.kubernetes.io/component': DRILL_CONTAINER,
      ...omitUndefined({ 'azure.workload.identity/use': labels['azure.workload.identity/use'] }),
    },
    spec: {
      ...omitUndefined({ serviceAccountName: running.serviceAccountName }),
      activeDeadlineSeconds: MAX_SECONDS,
      terminationGracePeriodSeconds: 0,
      containers: [
        {
          name: DRILL_CONTAINER,
          command: [...command.slice(0, -1), ...args],
          ...omitUndefined({ image, env, resources }),
          volumeMounts: mounts,
        },
      ],
      volumes: (running.volumes ?? []).filter((volume) => mounts.some((mount) => mount.name === volume.name)),
    },
  });
  // A ReadWriteOnce store can be mounted only on the archiver's node.
  const placement = spec.volumes?.some((volume) => volume.persistentVolumeClaim)
    ? omitUndefined({ nodeName: running.nodeName })
    : {};
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace, ...metadata },
    spec: withoutDefaultIDs({ ...spec, ...placement }, running),
  };
};

/**
 * Adds an ephemeral container that crashes etcd, which would hand over leadership if its Pod were deleted. The first
 * process of a container ignores SIGKILL from within, but SIGQUIT ends a Go program at once.
 */
export const withCrashContainer = ({ metadata: { name = '', namespace = '' } = {}, spec }: Pod, archiver: Pod): Pod => {
  const { image, command: [node = ''] = [] } = agentContainer(archiver) ?? {};
  const { securityContext } = spec?.containers.find((container) => container.name === CONTAINER) ?? {};
  const crash = {
    name: DRILL_CONTAINER,
    targetContainerName: CONTAINER,
    command: [node, '--eval', 'process.kill(1, "SIGQUIT")'],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    ...omitUndefined({ image, securityContext }),
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace },
    spec: { containers: [], ...spec, ephemeralContainers: [crash] },
  };
};
