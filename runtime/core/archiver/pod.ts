/** Builds the Pod that archives every write of a cluster. */

import type { Container, PodTemplateSpec } from 'kubernetes-types/core/v1.js';
import { type HelperSource, helperPod } from '../../../api/helper-pod.ts';
import { helperResources } from '../../../api/helper-resources.ts';
import { EVICTION_ANNOTATIONS, LABELS, memberSelector, snapshotSelector } from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { AGENT_COMMAND } from '../restore/seeding.ts';
import { mountMemberSecrets } from '../snapshots/member-access.ts';
import { AGENT_PORT, MEMBER_TLS_MOUNT } from '../snapshots/snapshot-job.ts';
import type { MemberAccess } from '../snapshots/snapshot-plan.ts';
import { HOSTNAME_LABEL } from '../snapshots/store-affinity.ts';
import { ARCHIVER_REQUEST_ENV, type ArchiverRequest } from '../store/archive.ts';
import type { Installation } from '../store/installation.ts';
import { requestVariable } from '../store/request-env.ts';
import { storeAccess } from '../store/stores.ts';

export const ARCHIVER_CONTAINER = 'archiver';
export const ARCHIVER_STATUS_PATH = '/status';

export type ArchiverPodOptions = {
  readonly schedule: string;
  readonly request: ArchiverRequest;
  readonly access: MemberAccess;
  readonly agentImage: string;
  readonly installation: Installation;
  readonly member: HelperSource | undefined;
};

export const archiverPod = (options: ArchiverPodOptions): Required<PodTemplateSpec> => {
  const { request, member } = options;
  const store = storeAccess(request.location, false, options.installation);
  const secrets = mountMemberSecrets(MEMBER_TLS_MOUNT, options.access);
  const container: Container = {
    name: ARCHIVER_CONTAINER,
    image: options.agentImage,
    command: [...AGENT_COMMAND, 'archive'],
    env: [requestVariable(ARCHIVER_REQUEST_ENV, request), ...store.env],
    ports: [{ name: 'status', containerPort: AGENT_PORT, protocol: 'TCP' }],
    // Lenient, because a restart discards the writes that are buffered in memory.
    livenessProbe: {
      httpGet: { path: ARCHIVER_STATUS_PATH, port: AGENT_PORT },
      periodSeconds: 20,
      timeoutSeconds: 10,
      failureThreshold: 6,
    },
    resources: helperResources(member, 'snapshot'),
    volumeMounts: [...secrets.mounts, ...store.mounts],
  };
  const { metadata, spec } = helperPod(member, {
    labels: {
      // Network policies that let snapshot Pods reach the members and the store then cover the archiver too.
      ...snapshotSelector(request.cluster.name),
      'app.kubernetes.io/component': 'archiver',
      'app.kubernetes.io/managed-by': 'etcd-operator',
      [LABELS.archiver]: options.schedule,
      ...store.labels,
    },
    // Otherwise cluster-autoscaler keeps the node of a Pod whose controller it does not know.
    annotations: { [EVICTION_ANNOTATIONS.safeToEvict]: 'true' },
    spec: {
      ...omitUndefined({ serviceAccountName: store.serviceAccountName }),
      restartPolicy: 'Always',
      terminationGracePeriodSeconds: 25,
      containers: [container],
      volumes: [...secrets.volumes, ...store.volumes],
    },
  });
  // An archiver that outlives the members can still store their last writes.
  const members = { labelSelector: { matchLabels: memberSelector(request.cluster.name) }, topologyKey: HOSTNAME_LABEL };
  const podAntiAffinity = {
    ...spec.affinity?.podAntiAffinity,
    preferredDuringSchedulingIgnoredDuringExecution: [
      ...(spec.affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? []),
      { weight: 100, podAffinityTerm: members },
    ],
  };
  // Inherited from the members, this annotation would keep Karpenter from ever draining the node.
  const { [EVICTION_ANNOTATIONS.doNotDisrupt]: _, ...annotations } = metadata.annotations ?? {};
  return { metadata: { ...metadata, annotations }, spec: { ...spec, affinity: { ...spec.affinity, podAntiAffinity } } };
};
