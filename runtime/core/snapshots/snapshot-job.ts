/** Builds the Job that takes one snapshot. Its only container runs the agent from the controller's image. */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { EnvVar, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshotScheduleSpec } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import { GROUP, SNAPSHOT_APP } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { AGENT } from '../restore/seeding.ts';
import type { Installation } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { storeAccess } from '../store/stores.ts';
import { agentJob, RESTRICTED_CONTAINER } from './agent-job.ts';
import type { MemberAccess, ObservedSource } from './snapshot-plan.ts';

/** Label on an EtcdSnapshot with the name of the EtcdSnapshotSchedule that created it. */
export const SCHEDULE_LABEL = `${GROUP}/snapshot-schedule`;

export const AGENT_PORT = 8080;

/** Directory with `server/ca.crt`, `client/tls.crt` and `client/tls.key`, as far as the cluster uses them. */
export const MEMBER_TLS_MOUNT = '/etc/etcd-operator/members';
export const ROOT_PASSWORD_VARIABLE = 'ETCD_PASSWORD';
const TRIES_AFTER_THE_FIRST = 3;
/**
 * How long a finished Job is kept, so that the controller still finds the result after downtime. After that, a new Job
 * finds the stored snapshot.
 */
const KEPT_SECONDS = 600;

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type SnapshotAgentOrder = {
  readonly snapshot: { readonly name: string; readonly uid: string };
  readonly cluster: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    /** etcd's cluster ID. The agent skips members that report a different one. */
    readonly clusterID: string;
  };
  readonly members: readonly ObservedSource[];
  readonly destination: StoreLocation;
  /** The schedule that requested this snapshot, with its retention rules. */
  readonly schedule?: { readonly name: string; readonly retention: EtcdSnapshotScheduleSpec['retention'] };
};

export const ORDER_VARIABLE = 'ETCD_OPERATOR_SNAPSHOT';

export const snapshotJobName = (snapshot: string): string => `${snapshot}-snap`;

export type SnapshotJobOf = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly cluster: string;
  readonly destination: StoreLocation;
  readonly sources: readonly ObservedSource[];
  readonly clusterID: string;
  readonly clusterUID: string;
  readonly access: MemberAccess;
  readonly schedule?: SnapshotAgentOrder['schedule'];
  readonly agentImage: string;
  readonly installation: Installation;
  readonly imagePullSecrets?: readonly { readonly name: string }[];
};

export const snapshotJob = (of: SnapshotJobOf): Job => {
  const store = storeAccess(of.destination, false, of.installation);
  const order: SnapshotAgentOrder = {
    snapshot: { name: of.name, uid: of.uid },
    cluster: { namespace: of.namespace, name: of.cluster, uid: of.clusterUID, clusterID: of.clusterID },
    members: of.sources,
    destination: of.destination,
    ...present({ schedule: of.schedule }),
  };
  const { caSecret, clientSecret, rootSecret } = of.access;
  const env: EnvVar[] = [
    { name: ORDER_VARIABLE, value: JSON.stringify(order) },
    ...store.env,
    ...(rootSecret === undefined
      ? []
      : [{ name: ROOT_PASSWORD_VARIABLE, valueFrom: { secretKeyRef: { name: rootSecret, key: 'password' } } }]),
  ];
  const memberTls = [
    ...(caSecret === undefined ? [] : [{ folder: 'server', secretName: caSecret, keys: ['ca.crt'] }]),
    ...(clientSecret === undefined
      ? []
      : [{ folder: 'client', secretName: clientSecret, keys: ['tls.crt', 'tls.key'] }]),
  ];
  const mounts: VolumeMount[] = [
    ...memberTls.map(({ folder }) => ({
      name: `members-${folder}`,
      mountPath: `${MEMBER_TLS_MOUNT}/${folder}`,
      readOnly: true,
    })),
    ...store.mounts,
  ];
  const volumes: Volume[] = [
    ...memberTls.map(({ folder, secretName, keys }) => ({
      name: `members-${folder}`,
      secret: { secretName, items: keys.map((key) => ({ key, path: key })) },
    })),
    ...store.volumes,
  ];
  return agentJob({
    name: snapshotJobName(of.name),
    snapshot: of,
    cluster: of.cluster,
    appName: SNAPSHOT_APP,
    triesAfterTheFirst: TRIES_AFTER_THE_FIRST,
    keptSeconds: KEPT_SECONDS,
    judges: ['snapshot'],
    serviceAccountName: store.serviceAccountName,
    pod: {
      // Evict the Pod one minute after its node becomes unreachable, instead of the default five.
      tolerations: ['not-ready', 'unreachable'].map((taint) => ({
        key: `node.kubernetes.io/${taint}`,
        operator: 'Exists',
        effect: 'NoExecute',
        tolerationSeconds: 60,
      })),
      ...(of.imagePullSecrets === undefined ? {} : { imagePullSecrets: [...of.imagePullSecrets] }),
      containers: [
        {
          name: 'snapshot',
          image: of.agentImage,
          imagePullPolicy: 'IfNotPresent',
          command: [...AGENT, 'snapshot'],
          env,
          ports: [{ name: 'progress', containerPort: AGENT_PORT, protocol: 'TCP' }],
          resources: { requests: { cpu: '50m', memory: '128Mi' }, limits: { memory: '512Mi' } },
          // The agent writes its report as the termination message. After a crash, the end of the log is used instead.
          terminationMessagePolicy: 'FallbackToLogsOnError',
          securityContext: RESTRICTED_CONTAINER,
          ...(mounts.length === 0 ? {} : { volumeMounts: mounts }),
        },
      ],
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  });
};
