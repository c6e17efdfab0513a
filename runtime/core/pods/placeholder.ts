/** The objects for provisioning a volume ahead of its member: the PersistentVolumeClaim and a placeholder Pod. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import { helperPod } from '../../../api/helper-pod.ts';
import {
  ANNOTATIONS,
  DATA_VOLUME,
  incarnationName,
  LABELS,
  PLACEHOLDER_ROLE,
  withNameSuffix,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { memberVolume, type VolumeInput } from './member-pod.ts';

/** The values of the `made-early` annotation before and after the volume is assigned to a member. */
export const UNUSED = 'unused';
export const USED = 'used';

export const earlyVolume = (of: VolumeInput): PersistentVolumeClaim | undefined => {
  const volume = memberVolume(of);
  if (volume === undefined) return undefined;
  const annotations = { ...volume.metadata?.annotations, [ANNOTATIONS.madeEarly]: UNUSED };
  return { ...volume, metadata: { ...volume.metadata, annotations } };
};

/**
 * Most StorageClasses provision a volume only after a Pod that uses it has been scheduled. This Pod has the member's
 * labels, constraints and requests, so the chosen node suits the member. If it starts at all, it prints etcd's version
 * and exits.
 */
export const placeholderPod = (of: VolumeInput): Pod => {
  const { metadata: member, spec: memberSpec } = of.spec.template;
  // With the member's priority, the scheduler would preempt other Pods for a member that may never be added.
  const { priorityClassName: _priority, initContainers: _steps, containers, ...constraints } = memberSpec;
  const claimName = incarnationName(of.member, of.token);
  const { metadata, spec } = helperPod(of.spec, {
    labels: {
      ...member.labels,
      [LABELS.member]: of.member,
      [LABELS.incarnation]: of.token,
      [LABELS.role]: PLACEHOLDER_ROLE,
    },
    forMember: { affinity: constraints.affinity },
    spec: {
      ...constraints,
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 0,
      containers: containers.map(({ name, image, imagePullPolicy, resources, securityContext }) => ({
        name,
        command: ['/usr/local/bin/etcd', '--version'],
        ...omitUndefined({ image, imagePullPolicy, resources, securityContext }),
      })),
      volumes: [{ name: DATA_VOLUME, persistentVolumeClaim: { claimName } }],
    },
  });
  const name = withNameSuffix(claimName, `-${PLACEHOLDER_ROLE}`);
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace: of.namespace, ...metadata }, spec };
};
