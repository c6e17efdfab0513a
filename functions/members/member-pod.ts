import type {
  Container,
  HTTPGetAction,
  PodSpec,
  Probe,
  ResourceRequirements,
  Volume,
} from 'kubernetes-types/core/v1.js';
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
  DEFAULT_IMAGE_REPOSITORY,
  LABELS,
  memberSelector,
  PEER_TLS_MOUNT,
  PEER_TLS_VOLUME,
  PORTS,
  peerServiceName,
} from '../../api/names.ts';
import { present } from '../../api/present.ts';
import { isEqual, sum } from '../../api/quantity.ts';
import { metadataWith } from '../composing/additional-metadata.ts';
import { type Cluster, DEFAULT_VOLUME_SIZE } from '../composing/cluster.ts';
import { tlsOf } from '../composing/transport-security.ts';

const DEFAULT_RESOURCES: ResourceRequirements = { requests: { cpu: '100m', memory: '128Mi' } };

/** User and group of every member. The files on its volume belong to them. */
const ETCD_ID = 65532;

/**
 * The version of the Pod template for new clusters. Running clusters have older ones, so never change what a version renders: raise
 * this number, and apply the change only from the new version on.
 *
 * 1. The first release.
 * 2. The liveness probe reads no key.
 */
export const NEWEST_TEMPLATE = 2;

export type TemplateOptions = {
  /** From 1 to {@link NEWEST_TEMPLATE}. */
  readonly template: number;
  /** Identifies the last rolling restart that the user requested. */
  readonly restart?: string;
};

/** The version of a template from a release that did not record it. Policies cannot patch the probes. */
export const unrecordedTemplateVersion = ({ spec }: EtcdMemberTemplate): number => {
  const { livenessProbe, startupProbe } = spec.containers.find(({ name }) => name === CONTAINER) ?? {};
  const path = livenessProbe?.httpGet?.path;
  return path !== undefined && path === startupProbe?.httpGet?.path ? 1 : 2;
};

export const isMemory = (cluster: Cluster): boolean => cluster.spec.storage?.medium === 'Memory';

/** A quantity may be a number or a string. Always a string here, so that both give the same template and no member restarts. */
const storageSize = (cluster: Cluster): string => String(cluster.spec.storage?.size ?? DEFAULT_VOLUME_SIZE);

/**
 * The member's Pod without what differs between incarnations. Equal claims must give equal templates: the runtime compares
 * their hashes, and restarts members when these differ.
 */
export const memberTemplate = (
  cluster: Cluster,
  member: string,
  imageRepository: string | undefined,
  options: TemplateOptions,
): EtcdMemberTemplate => ({
  metadata: metadataWith(cluster, { ...clusterLabels(cluster.name), [LABELS.member]: member }),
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
      runAsUser: ETCD_ID,
      runAsGroup: ETCD_ID,
      fsGroup: ETCD_ID,
      // Otherwise the kubelet would go through all files of the volume at each start, which delays the member.
      fsGroupChangePolicy: 'OnRootMismatch',
      seccompProfile: { type: 'RuntimeDefault' },
    },
    affinity: spec.affinity ?? {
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
    },
    topologySpreadConstraints: spec.topologySpreadConstraints?.map((constraint) => ({
      // Without a selector the constraint would have no effect, and the API server accepts it without a warning.
      ...(constraint.labelSelector === undefined
        ? { labelSelector: { matchLabels: memberSelector(cluster.name) } }
        : {}),
      ...constraint,
    })) ?? [
      {
        maxSkew: 1,
        topologyKey: 'topology.kubernetes.io/zone',
        // With DoNotSchedule a member could wait for a zone for ever. Two members in one zone are better than that.
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: memberSelector(cluster.name) },
      },
    ],
    ...present({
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

/** Without entries that have no name. Helm charts often write `[{}]`, and that has to give the same Pod as no field. */
const namedSecrets = (secrets: Cluster['spec']['imagePullSecrets']): PodSpec['imagePullSecrets'] => {
  const named = secrets?.filter(({ name }) => name !== undefined);
  // An empty list in the claim stays an empty list. Otherwise members that were made with it would restart.
  return named?.length === 0 && secrets?.length !== 0 ? undefined : named;
};

const etcdContainer = (
  cluster: Cluster,
  imageRepository: string | undefined,
  { template, restart }: TemplateOptions,
): Container => ({
  name: CONTAINER,
  image: `${cluster.spec.image?.repository ?? imageRepository ?? DEFAULT_IMAGE_REPOSITORY}:v${cluster.version}`,
  imagePullPolicy: 'IfNotPresent',
  // With a configuration file, etcd ignores other arguments and environment variables without a warning.
  command: ['/usr/local/bin/etcd', `--config-file=${CONFIG_MOUNT}/${CONFIG_FILE}`],
  // Nothing reads this variable. It is here because a changed annotation would not restart the Pod.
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
  // The runtime may not read logs. It reads in the termination message why etcd ended.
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
  ],
});

/**
 * Mounts whole directories, not single files: the kubelet updates only directories when a Secret is renewed. The trusted CAs
 * are not read from here. etcd reads them only when it starts, so the runtime puts them into the Pod.
 */
const certificateVolumes = (cluster: Cluster): Volume[] => {
  const { client, peer } = tlsOf(cluster) ?? {};
  // Only root and etcd's group may read the files.
  const volume = (name: string, secretName: string): Volume => ({ name, secret: { secretName, defaultMode: 0o440 } });
  return [
    ...(client === undefined ? [] : [volume(CLIENT_TLS_VOLUME, client.serverSecretName)]),
    ...(peer === undefined ? [] : [volume(PEER_TLS_VOLUME, peer.secretName)]),
  ];
};

/**
 * Data in a tmpfs counts as memory of the container that writes it. So the storage size is added to the memory limit:
 * otherwise etcd would be killed while its database is smaller than `storage.size`. If the request equals the limit, it is
 * raised as well: the user wants the Guaranteed class, and the Pod would lose it if they differed.
 */
const resources = (cluster: Cluster): ResourceRequirements => {
  const asked = cluster.spec.resources ?? DEFAULT_RESOURCES;
  const limit = asked.limits?.memory;
  if (!isMemory(cluster) || limit === undefined) return asked;
  const raised = sum(limit, storageSize(cluster));
  // One of the two is no quantity. The API server reports that when the Pod is made.
  if (raised === undefined) return asked;
  const request = asked.requests?.memory;
  return {
    ...asked,
    limits: { ...asked.limits, memory: raised },
    ...(request !== undefined && isEqual(request, limit) ? { requests: { ...asked.requests, memory: raised } } : {}),
  };
};

/**
 * `/health` fails on alarms: one member without space would make every member unready, and the Service would have no
 * endpoints. So the probes use `/livez` and `/readyz`, or the nearest equivalent in versions that lack them.
 */
const probes = (
  version: string,
  template: number,
): Pick<Container, 'startupProbe' | 'livenessProbe' | 'readinessProbe'> => {
  const has = hasLivez(version);
  const alive = has ? '/livez' : '/health?serializable=true&exclude=NOSPACE&exclude=CORRUPT';
  const ready = has ? '/readyz' : alive;
  return {
    // etcd may need minutes to read a large log, or to wait for DNS names. If the kubelet killed it, it would begin again.
    startupProbe: { ...probe(alive), periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 600 },
    // etcd answers no read while it defragments its database. If this probe read a key, the kubelet would end each defragmentation
    // that takes longer than a minute, and a large database could never be defragmented.
    livenessProbe: {
      ...probe(template < 2 ? alive : has ? '/livez?exclude=serializable_read' : '/metrics'),
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 6,
    },
    // Every second, because a forming cluster waits for the first answer of its members. Five failures are allowed, so that
    // members stay in the Service during an election.
    readinessProbe: { ...probe(ready), periodSeconds: 1, timeoutSeconds: 2, failureThreshold: 5 },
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

/** The member's PersistentVolumeClaim without its name, which the runtime chooses. Undefined if the data is in memory. */
export const volumeClaimTemplate = (cluster: Cluster, member: string): EtcdMemberVolumeClaimTemplate | undefined => {
  if (isMemory(cluster)) return undefined;
  const storageClassName = cluster.spec.storage?.storageClassName;
  return {
    metadata: metadataWith(cluster, { ...clusterLabels(cluster.name), [LABELS.member]: member }),
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: storageSize(cluster) } },
      // An empty name differs from an absent one: it turns dynamic provisioning off.
      ...present({ storageClassName }),
    },
  };
};
