/** Builds the Job that takes one snapshot. It has one container, which runs the agent from the runtime's image. */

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

/** On an EtcdSnapshot: name of the EtcdSnapshotSchedule that made it. */
export const SCHEDULE_LABEL = `${GROUP}/snapshot-schedule`;

export const AGENT_PORT = 8080;

/** Folder with `server/ca.crt`, `client/tls.crt` and `client/tls.key`. Files that the cluster does not use are absent. */
export const MEMBER_TLS_MOUNT = '/etc/etcd-operator/members';
export const ROOT_PASSWORD_VARIABLE = 'ETCD_PASSWORD';
const TRIES_AFTER_THE_FIRST = 3;
/**
 * How long the ended Job stays, so that a runtime that was down still finds the result. Later, another Job finds the stored
 * snapshot.
 */
const KEPT_SECONDS = 600;

/** The order for the agent, as JSON in its environment. It has no secrets. */
export type SnapshotAgentOrder = {
  readonly snapshot: { readonly name: string; readonly uid: string };
  readonly cluster: {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    /** etcd's cluster ID. The agent takes no snapshot from a member with another one. */
    readonly clusterID: string;
  };
  readonly members: readonly ObservedSource[];
  readonly destination: StoreLocation;
  /** The schedule that asked for this snapshot, with its retention. */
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
      // Let Kubernetes give up the Pod one minute after its node stops answering. By default it waits five.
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
          // The agent writes its report here. After a crash, Kubernetes puts the end of the log here instead.
          terminationMessagePolicy: 'FallbackToLogsOnError',
          securityContext: RESTRICTED_CONTAINER,
          ...(mounts.length === 0 ? {} : { volumeMounts: mounts }),
        },
      ],
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  });
};
