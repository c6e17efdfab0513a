import type {
  Container,
  HTTPGetAction,
  KeyToPath,
  PodSpec,
  Probe,
  ResourceRequirements,
  Volume,
} from 'kubernetes-types/core/v1.js';
import { imageReference } from '../../api/etcd-image.ts';
import type { EtcdMemberTemplate, EtcdMemberVolumeClaimTemplate } from '../../api/generated/etcdmember.gen.ts';
import {
  ANNOTATIONS,
  CLIENT_TLS_MOUNT,
  CLIENT_TLS_VOLUME,
  CONFIG_FILE,
  CONFIG_MOUNT,
  CONFIG_VOLUME,
  CONTAINER,
  clusterLabels,
  DATA_MOUNT,
  DATA_VOLUME,
  JWT_KEY_FILE,
  JWT_MOUNT,
  JWT_VOLUME,
  LABELS,
  memberSelector,
  NON_ROOT_ID,
  PEER_TLS_MOUNT,
  PEER_TLS_VOLUME,
  PORTS,
  peerServiceName,
  ZONE_LABEL,
} from '../../api/names.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { isEqual, sum } from '../../api/util/quantity.ts';
import { buildMetadata, buildPodMetadata } from '../composing/additional-metadata.ts';
import { type Cluster, DEFAULT_VOLUME_SIZE } from '../composing/cluster.ts';
import { resolveTls } from '../composing/transport-security.ts';

const DEFAULT_RESOURCES: ResourceRequirements = { requests: { cpu: '100m', memory: '128Mi' } };

/**
 * The Pod template version for new clusters. Running clusters keep older versions, so never change what a version
 * renders. Increment this number and apply the change only from the new version on.
 *
 * 1. The first release.
 * 2. The liveness probe does not read a key.
 */
export const NEWEST_TEMPLATE = 2;

export type TemplateOptions = {
  /** From 1 to {@link NEWEST_TEMPLATE}. */
  readonly template: number;
  /** Identifies the last rolling restart that the user requested. */
  readonly restart?: string;
};

export const isMemory = (cluster: Cluster): boolean => cluster.spec.storage?.medium === 'Memory';

/** A quantity can be a number or a string. Normalizing it gives both the same template, so no member restarts. */
const storageSize = (cluster: Cluster): string => String(cluster.spec.storage?.size ?? DEFAULT_VOLUME_SIZE);

/**
 * The member's Pod template, without the parts that differ between incarnations. It must be deterministic, because the
 * controller restarts members when the template hash changes.
 */
export const memberTemplate = (
  cluster: Cluster,
  member: string,
  imageRepository: string | undefined,
  options: TemplateOptions,
): EtcdMemberTemplate => ({
  metadata: buildPodMetadata(cluster, { ...clusterLabels(cluster.name), [LABELS.member]: member }),
  spec: podSpec(cluster, imageRepository, options),
});

const podSpec = (cluster: Cluster, imageRepository: string | undefined, options: TemplateOptions): PodSpec => {
  const { spec } = cluster;
  return {
    // Members reach each other by `<hostname>.<subdomain>`. Each incarnation has its own hostname.
    subdomain: peerServiceName(cluster.name),
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: 30,
    securityContext: {
      runAsNonRoot: true,
      runAsUser: NON_ROOT_ID,
      runAsGroup: NON_ROOT_ID,
      fsGroup: NON_ROOT_ID,
      // Otherwise the kubelet would change the ownership of every file on each start, which delays the member.
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    affinity: {
      podAntiAffinity: {
        preferredDuringSchedulingIgnoredDuringExecution: [
          {
            weight: 100,
            podAffinityTerm: {
              topologyKey: 'kubernetes.io/hostname',
              labelSelector: { matchLabels: memberSelector(cluster.name) },
            },
          },
        ],
      },
      ...spec.affinity,
    },
    topologySpreadConstraints: spec.topologySpreadConstraints?.map((constraint) => ({
      // A constraint without a selector has no effect, and the API server accepts it without a warning.
      ...(constraint.labelSelector === undefined
        ? { labelSelector: { matchLabels: memberSelector(cluster.name) } }
        : {}),
      ...constraint,
    })) ?? [
      {
        maxSkew: 1,
        topologyKey: ZONE_LABEL,
        // With DoNotSchedule a member could stay pending indefinitely, which is worse than two members in one zone.
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: memberSelector(cluster.name) },
      },
    ],
    ...omitUndefined({
      tolerations: spec.tolerations,
      nodeSelector: spec.nodeSelector,
      priorityClassName: spec.priorityClassName,
      imagePullSecrets: namedSecrets(spec.imagePullSecrets),
    }),
    containers: [etcdContainer(cluster, imageRepository, options)],
    volumes: [
      {
        name: CONFIG_VOLUME,
        downwardAPI: {
          items: [
            {
              path: CONFIG_FILE,
              fieldRef: { apiVersion: 'v1', fieldPath: `metadata.annotations['${ANNOTATIONS.config}']` },
            },
          ],
        },
      },
      ...(isMemory(cluster)
        ? [{ name: DATA_VOLUME, emptyDir: { medium: 'Memory', sizeLimit: storageSize(cluster) } }]
        : []),
      ...certificateVolumes(cluster),
    ],
  };
};

/** Drops entries without a name. Helm charts often render `[{}]`, which must give the same Pod as no field. */
const namedSecrets = (secrets: Cluster['spec']['imagePullSecrets']): PodSpec['imagePullSecrets'] => {
  const named = secrets?.filter(({ name }) => name !== undefined);
  // An empty list in the spec is preserved, or members that were created with it would restart.
  return named?.length === 0 && secrets?.length !== 0 ? undefined : named;
};

const etcdContainer = (
  cluster: Cluster,
  imageRepository: string | undefined,
  { template, restart }: TemplateOptions,
): Container => ({
  name: CONTAINER,
  image: imageReference(cluster.spec, cluster.version, imageRepository),
  imagePullPolicy: 'IfNotPresent',
  // With a configuration file, etcd silently ignores other flags and environment variables.
  command: ['/usr/local/bin/etcd', `--config-file=${CONFIG_MOUNT}/${CONFIG_FILE}`],
  // Nothing reads this variable. It forces a restart, which a changed annotation would not.
  ...(restart === undefined ? {} : { env: [{ name: 'RESTART_REQUEST', value: restart }] }),
  ports: [
    { name: 'client', containerPort: PORTS.client, protocol: 'TCP' },
    { name: 'peer', containerPort: PORTS.peer, protocol: 'TCP' },
    { name: 'metrics', containerPort: PORTS.metrics, protocol: 'TCP' },
  ],
  resources: resources(cluster),
  ...probes(cluster.version, template),
  securityContext: {
    allowPrivilegeEscalation: false,
    capabilities: { drop: ['ALL'] },
    privileged: false,
    readOnlyRootFilesystem: true,
  },
  // The controller has no permission to read logs, so it gets the cause of an exit from the termination message.
  terminationMessagePolicy: 'FallbackToLogsOnError',
  volumeMounts: [
    { name: CONFIG_VOLUME, mountPath: CONFIG_MOUNT, readOnly: true },
    { name: DATA_VOLUME, mountPath: DATA_MOUNT },
    ...(cluster.spec.tls?.client === undefined
      ? []
      : [{ name: CLIENT_TLS_VOLUME, mountPath: CLIENT_TLS_MOUNT, readOnly: true }]),
    ...(cluster.spec.tls?.peer === undefined
      ? []
      : [{ name: PEER_TLS_VOLUME, mountPath: PEER_TLS_MOUNT, readOnly: true }]),
    ...(cluster.spec.auth?.jwt === undefined ? [] : [{ name: JWT_VOLUME, mountPath: JWT_MOUNT, readOnly: true }]),
  ],
});

/**
 * Mounts whole directories, because the kubelet does not update `subPath` mounts when a Secret is renewed. The trusted
 * CAs do not come from these volumes: etcd only reads them at startup, so the controller embeds them in the Pod.
 */
const certificateVolumes = (cluster: Cluster): Volume[] => {
  const { client, peer } = resolveTls(cluster) ?? {};
  // Only root and etcd's group may read the files.
  const volume = (name: string, secretName: string, items?: KeyToPath[]): Volume => ({
    name,
    secret: { secretName, defaultMode: 0o440, ...omitUndefined({ items }) },
  });
  const jwt = cluster.spec.auth?.jwt?.secretRef;
  return [
    ...(client === undefined ? [] : [volume(CLIENT_TLS_VOLUME, client.serverSecretName)]),
    ...(peer === undefined ? [] : [volume(PEER_TLS_VOLUME, peer.secretName)]),
    ...(jwt === undefined ? [] : [volume(JWT_VOLUME, jwt.name, [{ key: jwt.key, path: JWT_KEY_FILE }])]),
  ];
};

/**
 * Data in a tmpfs counts towards the container's memory, so the storage size is added to the memory limit. Otherwise
 * etcd would be OOM-killed before its database reaches `storage.size`. A request that equals the limit is raised as
 * well, to preserve the Guaranteed QoS class.
 */
const resources = (cluster: Cluster): ResourceRequirements => {
  const requested = cluster.spec.resources ?? DEFAULT_RESOURCES;
  const limit = requested.limits?.memory;
  if (!isMemory(cluster) || limit === undefined) return requested;
  const raised = sum(limit, storageSize(cluster));
  // One of the two is not a valid quantity, which the API server reports when the Pod is created.
  if (raised === undefined) return requested;
  const request = requested.requests?.memory;
  return {
    ...requested,
    limits: { ...requested.limits, memory: raised },
    ...(request !== undefined && isEqual(request, limit)
      ? { requests: { ...requested.requests, memory: raised } }
      : {}),
  };
};

/**
 * `/health` fails during alarms, so one member running out of space would make every member unready and leave the
 * Service without endpoints. The probes use `/livez` and `/readyz` instead, or the closest equivalent in older
 * versions.
 */
const probes = (
  version: string,
  template: number,
): Pick<Container, 'startupProbe' | 'livenessProbe' | 'readinessProbe'> => {
  const supportsLivez = hasLivez(version);
  const livePath = supportsLivez ? '/livez' : '/health?serializable=true&exclude=NOSPACE&exclude=CORRUPT';
  const readyPath = supportsLivez ? '/readyz' : livePath;
  return {
    // etcd can take minutes to replay a large log or wait for DNS, and would start over if the kubelet killed it.
    startupProbe: { ...probe(livePath), periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 600 },
    // etcd blocks reads during defragmentation. If this probe read a key, the kubelet would kill every defragmentation
    // that takes longer than a minute, and a large database could never be defragmented.
    livenessProbe: {
      ...probe(template < 2 ? livePath : supportsLivez ? '/livez?exclude=serializable_read' : '/metrics'),
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 6,
    },
    // Runs every second because bootstrap waits for the members' first successful probe. The failure threshold keeps
    // members in the Service during a leader election.
    readinessProbe: { ...probe(readyPath), periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 5 },
  };
};

const probe = (path: string): Probe => ({
  httpGet: { path, port: PORTS.metrics, scheme: 'HTTP' } satisfies HTTPGetAction,
  successThreshold: 1,
});

const hasLivez = (version: string): boolean => {
  const [major = 0, minor = 0, patch = 0] = version.split('.').map(Number);
  return major > 3 || (major === 3 && (minor > 5 || (minor === 5 && patch >= 11)));
};

/** The member's PersistentVolumeClaim without a name, which the controller chooses. Undefined for in-memory data. */
export const volumeClaimTemplate = (cluster: Cluster, member: string): EtcdMemberVolumeClaimTemplate | undefined => {
  if (isMemory(cluster)) return undefined;
  const storageClassName = cluster.spec.storage?.storageClassName;
  return {
    metadata: buildMetadata(cluster, { ...clusterLabels(cluster.name), [LABELS.member]: member }),
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: storageSize(cluster) } },
      // An empty class name differs from an unset one: it disables dynamic provisioning.
      ...omitUndefined({ storageClassName }),
    },
  };
};
