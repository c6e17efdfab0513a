/** The objects with which the runtime makes a volume before its member: the PersistentVolumeClaim and a placeholder Pod. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import {
  ANNOTATIONS,
  API_VERSION,
  DATA_VOLUME,
  incarnationName,
  LABELS,
  nameEnding,
  PLACEHOLDER_ROLE,
} from '../../../api/names.ts';
import { present } from '../../../api/present.ts';
import { memberVolume, type VolumeOf } from './member-pod.ts';

type Early = VolumeOf & { readonly memberUID: string };

/** The EtcdMember has no finalizer yet. If it is deleted, the garbage collector deletes what it owns. */
const ownedByMember = ({ member, memberUID }: Early): OwnerReference[] => [
  { apiVersion: API_VERSION, kind: 'EtcdMember', name: member, uid: memberUID, controller: true },
];

export const earlyVolume = (of: Early): PersistentVolumeClaim | undefined => {
  const volume = memberVolume(of);
  if (volume === undefined) return undefined;
  const annotations = { ...volume.metadata?.annotations, [ANNOTATIONS.madeEarly]: 'true' };
  return { ...volume, metadata: { ...volume.metadata, annotations, ownerReferences: ownedByMember(of) } };
};

/**
 * Most StorageClasses make a volume only when the scheduler has chosen a node for a Pod that uses it. This Pod has the labels,
 * constraints and requests of the member, so that node suits the member. If it starts at all, it prints etcd's version and ends.
 */
export const placeholderPod = (of: Early): Pod => {
  const { metadata, spec } = of.spec.template;
  const claimName = incarnationName(of.member, of.token);
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: nameEnding(claimName, `-${PLACEHOLDER_ROLE}`),
      namespace: of.namespace,
      labels: {
        ...metadata.labels,
        [LABELS.member]: of.member,
        [LABELS.incarnation]: of.token,
        [LABELS.role]: PLACEHOLDER_ROLE,
      },
      ...present({ annotations: metadata.annotations }),
      ownerReferences: ownedByMember(of),
    },
    spec: {
      ...spec,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      containers: spec.containers.map(({ name, image, imagePullPolicy, resources, securityContext }) => ({
        name,
        command: ['/usr/local/bin/etcd', '--version'],
        ...present({ image, imagePullPolicy, resources, securityContext }),
      })),
      volumes: [{ name: DATA_VOLUME, persistentVolumeClaim: { claimName } }],
    },
  };
};
