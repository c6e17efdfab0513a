/** The members that still run in the StatefulSet of a takeover. They have no EtcdMember. */
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorum, EtcdQuorumTakingOverOldMember } from '../../api/generated/etcdquorum.gen.ts';
import { CONTAINER, GROUP, PORTS } from '../../api/names.ts';

export type AdoptedMember = EtcdQuorumTakingOverOldMember & { readonly pod: string };

export const adoptedMembers = (quorum: EtcdQuorum | undefined): readonly AdoptedMember[] =>
  (quorum?.status?.takingOver?.oldMembers ?? []).filter((member): member is AdoptedMember => member.pod !== undefined);

/** Whether they stand in for the operator's own members, whose slots stay empty. */
export const isAdoptedInPlace = (quorum: EtcdQuorum | undefined): boolean =>
  quorum?.status?.takingOver?.inPlace === true;

/** The label and type of the Secret that holds a migration, and an annotation on each object that it created. */
export const MIGRATION = `${GROUP}/migration`;

/** Whether `kubectl etcd migrate` is still checking or restarting the old members. It then confirms the takeover. */
export const isMigrationPreparing = (etcdCluster: EtcdCluster | undefined): boolean =>
  etcdCluster?.metadata.annotations?.[MIGRATION] !== undefined &&
  etcdCluster.spec.takeover !== undefined &&
  etcdCluster.spec.takeover.clusterID === undefined;

/** Unlike the owner reference, this label survives `--cascade=orphan`. */
export const isStatefulSetPod = ({ metadata }: Pod): boolean =>
  metadata?.labels?.['statefulset.kubernetes.io/pod-name'] !== undefined;

/** An adopted Pod's container can have any name. */
export const findEtcdContainer = ({ spec }: Pod): string => {
  const containers = spec?.containers ?? [];
  const found =
    containers.find(({ name }) => name === CONTAINER) ??
    containers.find(({ ports }) => ports?.some(({ containerPort }) => containerPort === PORTS.client)) ??
    containers[0];
  return found?.name ?? CONTAINER;
};
