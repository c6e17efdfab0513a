/**
 * The common part of the Jobs that take and prove snapshots. Kubernetes deletes each Job with its EtcdSnapshot. The Pods follow
 * the restricted Pod security standard and have no rights in Kubernetes.
 */

import type { Job } from 'kubernetes-types/batch/v1.js';
import type { Container, PodSpec } from 'kubernetes-types/core/v1.js';
import { API_VERSION, GROUP, LABELS } from '../../../api/names.ts';
import { present } from '../../../api/present.ts';

/** On the Job and its Pod: name of the EtcdSnapshot. No Service of the cluster selects this label. */
export const SNAPSHOT_LABEL = `${GROUP}/snapshot`;
/** On the Job: name of the EtcdCluster, under a key of its own for the same reason. */
export const SNAPSHOT_OF_LABEL = LABELS.snapshotOf;

/** Exit code of the agent for a failure that another try would only repeat. */
export const HOPELESS = 3;

/** Last limit for a Job that hangs. The agent has shorter deadlines of its own, for example for a stalled stream. */
export const MAX_SECONDS = 4 * 3_600;

export type AgentJobOf = {
  /** Name of the Job. */
  readonly name: string;
  readonly snapshot: { readonly namespace: string; readonly name: string; readonly uid: string };
  /** Name of the EtcdCluster that the snapshot is of. */
  readonly cluster: string;
  /** Value of the label app.kubernetes.io/name. */
  readonly appName: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly triesAfterTheFirst: number;
  /** How long the Job stays after it has ended. */
  readonly keptSeconds: number;
  /** Containers whose exit code tells whether another try could help. */
  readonly judges: readonly string[];
  /**
   * Account by which the store recognises the Pod. All containers of the Pod have its identity, so none may run an image from a
   * claim.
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

/** The user ID is that of the runtime's image. */
export const RESTRICTED_POD: PodSpec['securityContext'] & object = {
  runAsNonRoot: true,
  runAsUser: 65532,
  runAsGroup: 65532,
  fsGroup: 65532,
  fsGroupChangePolicy: 'OnRootMismatch',
  seccompProfile: { type: 'RuntimeDefault' },
};

/** For each container of such a Job. */
export const RESTRICTED_CONTAINER: Container['securityContext'] & object = {
  allowPrivilegeEscalation: false,
  readOnlyRootFilesystem: true,
  capabilities: { drop: ['ALL'] },
};

export const agentJob = (of: AgentJobOf): Job => {
  const labels = {
    'app.kubernetes.io/name': of.appName,
    'app.kubernetes.io/managed-by': 'etcd-operator',
    [SNAPSHOT_LABEL]: of.snapshot.name,
    [SNAPSHOT_OF_LABEL]: of.cluster,
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name: of.name,
      namespace: of.snapshot.namespace,
      labels,
      ...(of.annotations === undefined ? {} : { annotations: { ...of.annotations } }),
      ownerReferences: [
        {
          apiVersion: API_VERSION,
          kind: 'EtcdSnapshot',
          name: of.snapshot.name,
          uid: of.snapshot.uid,
          controller: true,
          blockOwnerDeletion: false,
        },
      ],
    },
    spec: {
      backoffLimit: of.triesAfterTheFirst,
      activeDeadlineSeconds: MAX_SECONDS,
      ttlSecondsAfterFinished: of.keptSeconds,
      podFailurePolicy: {
        rules: [
          ...of.judges.map((containerName) => ({
            action: 'FailJob',
            onExitCodes: { containerName, operator: 'In', values: [HOPELESS] },
          })),
          // A drain that evicts the Pod does not count as a failed try.
          { action: 'Ignore', onPodConditions: [{ type: 'DisruptionTarget', status: 'True' }] },
        ],
        // The types ask for both kinds of condition in each rule, but the API server refuses a rule with both.
      } as NonNullable<Job['spec']>['podFailurePolicy'] & object,
      template: {
        metadata: { labels },
        spec: {
          // After a failure, another Pod begins again with the first step.
          restartPolicy: 'Never',
          // The cloud's webhook mounts the token for the store. The Kubernetes token is not needed, also with an account.
          automountServiceAccountToken: false,
          ...present({ serviceAccountName: of.serviceAccountName }),
          enableServiceLinks: false,
          securityContext: RESTRICTED_POD,
          ...of.pod,
        },
      },
    },
  };
};
