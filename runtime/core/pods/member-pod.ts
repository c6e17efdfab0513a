/** Builds the Pod and volume of one incarnation from the template in its EtcdMember. */

import type { Container, PersistentVolumeClaim, Pod, PodSpec, Volume } from 'kubernetes-types/core/v1.js';
import type { OwnerReference } from 'kubernetes-types/meta/v1.js';
import type { EtcdMemberResourceRef, EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import {
  ANNOTATIONS,
  API_VERSION,
  CLIENT_CA_FILE,
  CLIENT_TLS_VOLUME,
  CONFIG_VOLUME,
  CONTAINER,
  DATA_VOLUME,
  GATEWAY_TLS_MOUNT,
  GATEWAY_TLS_VOLUME,
  incarnationName,
  inUseSecretName,
  LABELS,
  PEER_CA_FILE,
  PEER_TLS_VOLUME,
  ROLE_UNVERIFIED,
} from '../../../api/names.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import type { ObservedSigningKeys } from '../cluster/observed.ts';
import type { Trust } from '../cluster/trust.ts';
import { volumeRecord } from '../cluster/volume-record.ts';
import { metadataRecord } from '../rollout/state/template-metadata.ts';
import { mountSigningKeyCopy } from './signing-key.ts';

export type Incarnation = {
  readonly namespace: string;
  readonly member: string;
  readonly spec: EtcdMemberSpec;
  readonly templateHash: string;
  readonly restartHash: string;
  readonly fixedHash?: string;
  readonly token: string;
  readonly config: string;
  /** Whether the Pod restarts a voter, which needs protection from evictions before it can be verified. */
  readonly isVoter?: boolean;
  readonly trust?: Trust | undefined;
  readonly signingKeys?: ObservedSigningKeys | undefined;
  /** UID of the EtcdCluster. Undefined while the cluster is orphaned. */
  readonly clusterUID: string | undefined;
  /** Init containers that seed an in-memory member's data directory before etcd first starts, and their volumes. */
  readonly fill?: { readonly steps: readonly Container[]; readonly volumes: readonly Volume[] } | undefined;
};

/**
 * Makes the EtcdCluster, not the EtcdMember, the controller of a Pod. A foreground deletion would delete an
 * EtcdMember's dependents before its finalizer is removed, and `/scale`, the VPA and PodDisruptionBudgets look up the
 * Pods' controller. The Pod does not block the deletion of the EtcdCluster, because the EtcdMembers' finalizers already
 * do.
 */
export const controlledBy = (cluster: string, uid: string): OwnerReference => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  name: cluster,
  uid,
  controller: true,
  blockOwnerDeletion: false,
});

export const memberPod = (of: Incarnation): Pod => {
  const { spec, member, token, namespace } = of;
  const name = incarnationName(member, token);
  const { metadata } = spec.template;
  const pod =
    of.trust?.gateway === true ? withGatewayCertificate(spec.template.spec, spec.clusterName) : spec.template.spec;
  // A template must not open a Pod to clients. The controller sets these two keys after verifying the identity.
  const { [LABELS.role]: _role, ...labels } = metadata.labels ?? {};
  const { [ANNOTATIONS.verifiedContainer]: _verified, ...annotations } = metadata.annotations ?? {};
  const claimed =
    spec.volumeClaimTemplate === undefined ? [] : [{ name: DATA_VOLUME, persistentVolumeClaim: { claimName: name } }];
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name,
      namespace,
      labels: {
        ...labels,
        [LABELS.member]: member,
        [LABELS.incarnation]: token,
        ...(of.isVoter === true ? { [LABELS.role]: ROLE_UNVERIFIED } : {}),
      },
      annotations: {
        ...annotations,
        [ANNOTATIONS.config]: of.config,
        ...(of.trust?.client === undefined ? {} : { [ANNOTATIONS.clientCA]: of.trust.client }),
        ...(of.trust?.peer === undefined ? {} : { [ANNOTATIONS.peerCA]: of.trust.peer }),
        ...omitUndefined({ [ANNOTATIONS.unchecked]: of.trust?.unchecked }),
        [ANNOTATIONS.template]: of.templateHash,
        [ANNOTATIONS.restart]: of.restartHash,
        ...omitUndefined({ [ANNOTATIONS.fixed]: of.fixedHash }),
        [ANNOTATIONS.metadata]: metadataRecord(metadata),
      },
      ...(of.clusterUID === undefined ? {} : { ownerReferences: [controlledBy(spec.clusterName, of.clusterUID)] }),
    },
    spec: {
      ...pod,
      hostname: name,
      ...(of.fill === undefined ? {} : { initContainers: [...(pod.initContainers ?? []), ...of.fill.steps] }),
      volumes: [
        ...(pod.volumes ?? [])
          .map(mountTrust(of.trust))
          .map(mountCertificateCopy(spec.clusterName))
          .map(mountSigningKeyCopy(spec, of.signingKeys)),
        ...claimed,
        ...(of.fill?.volumes ?? []),
      ],
    },
  };
};

/**
 * Mounts the trusted CAs as files next to the configuration. The controller decides which CAs a member trusts, so they
 * are not part of the template.
 */
const mountTrust =
  (trust: Trust | undefined) =>
  (volume: Volume): Volume => {
    const files = [
      ...(trust?.client === undefined ? [] : [[CLIENT_CA_FILE, ANNOTATIONS.clientCA] as const]),
      ...(trust?.peer === undefined ? [] : [[PEER_CA_FILE, ANNOTATIONS.peerCA] as const]),
    ];
    if (volume.name !== CONFIG_VOLUME || volume.downwardAPI === undefined || files.length === 0) return volume;
    const items = files.map(([path, annotation]) => ({
      path,
      fieldRef: { apiVersion: 'v1', fieldPath: `metadata.annotations['${annotation}']` },
    }));
    return {
      ...volume,
      downwardAPI: { ...volume.downwardAPI, items: [...(volume.downwardAPI.items ?? []), ...items] },
    };
  };

/**
 * Mounts the controller's copy of a certificate instead of the Secret in the spec, which may hold a new certificate
 * that other members do not trust yet. This is not done in the template, because changing the template would restart
 * all members.
 */
const mountCertificateCopy =
  (cluster: string) =>
  (volume: Volume): Volume => {
    const purpose = volume.name === CLIENT_TLS_VOLUME ? 'server' : volume.name === PEER_TLS_VOLUME ? 'peer' : undefined;
    return purpose === undefined || volume.secret === undefined
      ? volume
      : { ...volume, secret: { ...volume.secret, secretName: inUseSecretName(cluster, purpose) } };
  };

/** Not part of the template, so that a running member does not restart for it, and a member can start without it. */
const withGatewayCertificate = (pod: PodSpec, cluster: string): PodSpec => {
  const mount = { name: GATEWAY_TLS_VOLUME, mountPath: GATEWAY_TLS_MOUNT, readOnly: true };
  const secret = { secretName: inUseSecretName(cluster, 'json-gateway'), defaultMode: 0o440 };
  return {
    ...pod,
    containers: pod.containers.map((container) =>
      container.name === CONTAINER
        ? { ...container, volumeMounts: [...(container.volumeMounts ?? []), mount] }
        : container,
    ),
    volumes: [...(pod.volumes ?? []), { name: GATEWAY_TLS_VOLUME, secret }],
  };
};

export type VolumeInput = Pick<Incarnation, 'namespace' | 'member' | 'spec' | 'token' | 'clusterUID'>;

/**
 * Builds the volume, or returns undefined for an in-memory member. It has no owner, so that only the controller deletes
 * it, never the garbage collector.
 */
export const memberVolume = (of: VolumeInput): PersistentVolumeClaim | undefined => {
  const template = of.spec.volumeClaimTemplate;
  if (template === undefined) return undefined;
  const { metadata, spec } = template;
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: {
      name: incarnationName(of.member, of.token),
      namespace: of.namespace,
      labels: { ...metadata.labels, [LABELS.member]: of.member, [LABELS.incarnation]: of.token },
      annotations: {
        ...metadata.annotations,
        [ANNOTATIONS.metadata]: metadataRecord(metadata),
        [ANNOTATIONS.namespace]: of.namespace,
        ...omitUndefined({ [ANNOTATIONS.volume]: volumeRecord(of.spec) }),
        ...(of.clusterUID === undefined ? {} : { [ANNOTATIONS.clusterUID]: of.clusterUID }),
      },
    },
    spec,
  };
};

/** The EtcdMember's resource references, which `crossplane resource trace` displays as its children. */
export const incarnationRefs = (of: Pick<Incarnation, 'member' | 'token' | 'spec'>): EtcdMemberResourceRef[] => {
  const name = incarnationName(of.member, of.token);
  return [
    { apiVersion: 'v1', kind: 'Pod', name },
    ...(of.spec.volumeClaimTemplate === undefined ? [] : [{ apiVersion: 'v1', kind: 'PersistentVolumeClaim', name }]),
  ];
};
