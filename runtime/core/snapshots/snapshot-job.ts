/** Builds the Job that takes one snapshot. Its only container runs the agent from the controller's image. */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { EnvVar, Volume, VolumeMount } from 'kubernetes-types/core/v1.js';
import type { EtcdSnapshotScheduleSpec } from '../../../api/generated/etcdsnapshotschedule.gen.ts';
import type { HelperSource } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { LABELS, SNAPSHOT_APP } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import type { Ancestry } from '../store/archive.ts';
import type { Installation } from '../store/installation.ts';
import type { StoreLocation } from '../store/location.ts';
import { requestVariable } from '../store/request-env.ts';
import { storeAccess } from '../store/stores.ts';
import { agentJob } from './agent-job.ts';
import { mountMemberSecrets } from './member-access.ts';
import type { MemberAccess, ObservedSource } from './snapshot-plan.ts';
import { type StoreSecretsCopy, withCopiedSecrets } from './store-secrets.ts';

/** Label on an EtcdSnapshot with the name of the EtcdSnapshotSchedule that created it. */
export const SCHEDULE_LABEL = LABELS.schedule;

export const AGENT_PORT = 8080;

/** Directory with `server/ca.crt`, `client/tls.crt` and `client/tls.key`, as far as the cluster uses them. */
export const MEMBER_TLS_MOUNT = '/etc/etcd-operator/members';
export const ROOT_PASSWORD_VARIABLE = 'ETCD_PASSWORD';
const BACKOFF_LIMIT = 3;
/**
 * How long a finished Job is kept, so that the controller still finds the result after downtime. After that, a new Job
 * finds the stored snapshot.
 */
const TTL_SECONDS = 600;

/** The request for the agent, passed as JSON in its environment. It contains no secrets. */
export type SnapshotRequest = {
  readonly snapshot: { readonly name: string; readonly uid: string };
  readonly cluster: Ancestry & {
    readonly namespace: string;
    readonly name: string;
    readonly uid: string;
    /** etcd's cluster ID. The agent skips members that report a different one. */
    readonly clusterID: string;
  };
  readonly members: readonly ObservedSource[];
  /** Set if writes are blocked for the cluster's deletion. The agent then reads only a member that blocks them. */
  readonly final?: true;
  readonly destination: StoreLocation;
  /** The schedule that requested this snapshot, with its retention rules. */
  readonly schedule?: { readonly name: string; readonly retention: EtcdSnapshotScheduleSpec['retention'] } & Pick<
    EtcdSnapshotScheduleSpec,
    'ifExists'
  >;
};

export const SNAPSHOT_REQUEST_ENV = 'ETCD_OPERATOR_SNAPSHOT';

export const snapshotJobName = (snapshot: string): string => `${snapshot}-snap`;

export type SnapshotJobOptions = {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly cluster: string;
  readonly destination: StoreLocation;
  /** Replaces the Secrets that the destination refers to. */
  readonly storeSecrets?: StoreSecretsCopy | undefined;
  readonly sources: readonly ObservedSource[];
  readonly final?: true | undefined;
  readonly clusterID: string;
  readonly clusterUID: string;
  readonly ancestry?: Ancestry | undefined;
  readonly access: MemberAccess;
  readonly schedule?: SnapshotRequest['schedule'];
  readonly agentImage: string;
  readonly installation: Installation;
  /** The spec of one of the cluster's members, whose settings the Pod inherits. */
  readonly member?: HelperSource | undefined;
};

export const snapshotJob = (options: SnapshotJobOptions): Job => {
  const access = storeAccess(options.destination, false, options.installation);
  const store = options.storeSecrets === undefined ? access : withCopiedSecrets(access, options.storeSecrets);
  const request: SnapshotRequest = {
    snapshot: { name: options.name, uid: options.uid },
    cluster: {
      namespace: options.namespace,
      name: options.cluster,
      uid: options.clusterUID,
      clusterID: options.clusterID,
      ...options.ancestry,
    },
    members: options.sources,
    destination: options.destination,
    ...omitUndefined({ schedule: options.schedule, final: options.final }),
  };
  const { rootSecret, ...certificates } = options.access;
  const env: EnvVar[] = [
    requestVariable(SNAPSHOT_REQUEST_ENV, request),
    ...store.env,
    ...(rootSecret === undefined
      ? []
      : [{ name: ROOT_PASSWORD_VARIABLE, valueFrom: { secretKeyRef: { name: rootSecret, key: 'password' } } }]),
  ];
  const tls = mountMemberSecrets(MEMBER_TLS_MOUNT, certificates);
  const mounts: VolumeMount[] = [...tls.mounts, ...store.mounts];
  const volumes: Volume[] = [...tls.volumes, ...store.volumes];
  return agentJob({
    name: snapshotJobName(options.name),
    owner: { ...options, kind: 'EtcdSnapshot' },
    cluster: options.cluster,
    appName: SNAPSHOT_APP,
    backoffLimit: BACKOFF_LIMIT,
    ttlSeconds: TTL_SECONDS,
    failFastContainers: ['snapshot'],
    identity: store,
    member: options.member,
    pod: {
      containers: [
        {
          name: 'snapshot',
          image: options.agentImage,
          command: [...AGENT_COMMAND, 'snapshot'],
          env,
          ports: [{ name: 'progress', containerPort: AGENT_PORT, protocol: 'TCP' }],
          resources: helperResources(options.member, 'snapshot'),
          ...(mounts.length === 0 ? {} : { volumeMounts: mounts }),
        },
      ],
      ...(volumes.length === 0 ? {} : { volumes }),
    },
  });
};
