/**
 * The common part of the snapshot and restore test Jobs. Each Job is garbage-collected with its EtcdSnapshot. The Pods
 * comply with the restricted Pod Security Standard and have no Kubernetes API permissions.
 */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import { API_VERSION, GROUP, LABELS } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/omit-undefined.ts';

/** Label on the Job and its Pod with the name of the EtcdSnapshot. No Service of the cluster selects it. */
export const SNAPSHOT_LABEL = `${GROUP}/snapshot`;
/** Label on the Job with the name of the EtcdCluster. It has a separate key so that no Service selects it either. */
export const SNAPSHOT_OF_LABEL = LABELS.snapshotOf;

/** The agent's exit code for a permanent failure. */
export const PERMANENT_FAILURE_EXIT_CODE = 3;

/** A backstop for a hung Job. The agent has shorter timeouts of its own, for example for a stalled stream. */
export const JOB_DEADLINE_SECONDS = 4 * 3_600;

export type AgentJobOptions = {
  /** Name of the Job. */
  readonly name: string;
  readonly snapshot: { readonly namespace: string; readonly name: string; readonly uid: string };
  /** Name of the snapshot's EtcdCluster. */
  readonly cluster: string;
  /** Value of the label app.kubernetes.io/name. */
  readonly appName: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly backoffLimit: number;
  /** The Job's `ttlSecondsAfterFinished`. */
  readonly ttlSeconds: number;
  /** The containers whose exit code can mark a failure as permanent. */
  readonly failFastContainers: readonly string[];
  /**
   * The ServiceAccount with which the Pod authenticates to the store. All containers share its identity, so none may
   * run an image from the EtcdCluster spec.
   */
  readonly serviceAccountName: string | undefined;
  readonly pod: Pick<
    PodSpec,
    | 'containers'
    | 'imagePullSecrets'
    | 'initContainers'
    | 'nodeSelector'
    | 'terminationGracePeriodSeconds'
    | 'tolerations'
    | 'volumes'
  >;
};

/** The user ID matches that of the controller's image. */
export const RESTRICTED_POD: PodSpec['securityContext'] & object = {
  runAsNonRoot: true,
  runAsUser: 65532,
  runAsGroup: 65532,
  fsGroup: 65532,
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
};

/** The security context for every container of these Jobs. */
export const RESTRICTED_CONTAINER: Container['securityContext'] & object = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

export const agentJob = (options: AgentJobOptions): Job => {
  const labels = {
    'app.kubernetes.io/name': options.appName,
    'app.kubernetes.io/managed-by': 'etcd-operator',
    [SNAPSHOT_LABEL]: options.snapshot.name,
    [SNAPSHOT_OF_LABEL]: options.cluster,
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: options.name,
      namespace: options.snapshot.namespace,
      labels,
      ...(options.annotations === undefined ? {} : { annotations: { ...options.annotations } }),
      ownerReferences: [
        {
          apiVersion: API_VERSION,
          kind: 'EtcdSnapshot',
          name: options.snapshot.name,
          uid: options.snapshot.uid,
          controller: true,
          blockOwnerDeletion: false,
        },
      ],
    },
    spec: {
      backoffLimit: options.backoffLimit,
      activeDeadlineSeconds: JOB_DEADLINE_SECONDS,
      ttlSecondsAfterFinished: options.ttlSeconds,
      podFailurePolicy: {
        rules: [
          ...options.failFastContainers.map((containerName) => ({
            action: 'FailJob',
            onExitCodes: { containerName, operator: 'In', values: [PERMANENT_FAILURE_EXIT_CODE] },
          })),
          // An eviction by a drain does not count as a failed attempt.
          { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
        ],
        // The generated types require both kinds of condition in each rule, but the API server rejects a rule with
        // both.
      } as NonNullable<Job['spec']>['podFailurePolicy'] & object,
      template: {
        metadata: { labels },
        spec: {
          // A failure is retried in a new Pod from the first step.
          restartPolicy: 'Never',
          // The cloud provider's webhook mounts the token for the store, so the Kubernetes token is not needed even
          // with a ServiceAccount.
          automountServiceAccountToken: false,
          ...omitUndefined({ serviceAccountName: options.serviceAccountName }),
          enableServiceLinks: false,
          securityContext: RESTRICTED_POD,
          ...options.pod,
        },
      },
    },
  };
};
