/** Builds EtcdClusters for tests and waits for their state. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster, EtcdClusterCondition, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, clientServiceName, LABELS, PLACEHOLDER_ROLE } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import type { Resource, Stored } from '../../runtime/ports/kube.ts';
import { eventually, notYet, type Patience } from './eventually.ts';
import { allKinds, type Place } from './place.ts';

/** The local cluster has the images of both versions. */
export const VERSION = '3.6.16';
export const OLDER_VERSION = '3.5.35';

export const etcdCluster = (name: string, spec: Partial<EtcdClusterSpec> = {}): EtcdCluster => ({
  apiVersion: API_VERSION,
  kind: 'EtcdCluster',
  metadata: { name },
  spec: {
    replicas: 3,
    version: VERSION,
    storage: { size: '1Gi' },
    // Low requests, because nine or more members share two CPUs.
    resources: { requests: { cpu: '20m', memory: '64Mi' } },
    ...spec,
  },
});

/** etcd preallocates two WAL files of 64 MB. With a smaller size, its first write sometimes fails. */
export const inMemory = { medium: 'Memory', size: '256Mi' } as const;

const members = allKinds.etcdmembers as Resource<EtcdMember>;
const quorums = allKinds.etcdquorums as Resource<EtcdQuorum>;

export const clusterSelector = (name: string): string => `${LABELS.cluster}=${name}`;

export const clusterIn = async (place: Place, name: string): Promise<Stored<EtcdCluster>> =>
  (await place.get(allKinds.etcdclusters, name)) ?? notYet(`EtcdCluster ${name} not found`);

/** Merge-patches the EtcdCluster's spec. A `null` field is removed. */
export const edit = (place: Place, name: string, spec: object): Promise<string> =>
  place.kubectl(['patch', 'etcdcluster', name, '--type=merge', '-p', JSON.stringify({ spec })]);

export const quorumIn = async (place: Place, name: string): Promise<Stored<EtcdQuorum>> =>
  (await place.get(quorums, name)) ?? notYet(`EtcdQuorum ${name} not found`);

export const memberIn = async (place: Place, name: string): Promise<Stored<EtcdMember>> =>
  (await place.get(members, name)) ?? notYet(`EtcdMember ${name} not found`);

export const membersOf = async (place: Place, name: string): Promise<Stored<EtcdMember>[]> =>
  (await place.list(members)).filter(({ spec }) => spec.clusterName === name);

const NO_PLACEHOLDER = `${LABELS.role}!=${PLACEHOLDER_ROLE}`;

export const podsOf = (place: Place, name: string): Promise<Stored<Pod>[]> =>
  place.list(allKinds.pods, `${clusterSelector(name)},${NO_PLACEHOLDER}`);

export const volumesOf = (place: Place, name: string): Promise<Stored<PersistentVolumeClaim>[]> =>
  place.list(allKinds.persistentvolumeclaims, clusterSelector(name));

/** The Pod of a slot's current incarnation. */
export const podOf = async (place: Place, member: string): Promise<Stored<Pod>> => {
  const pods = await place.list(allKinds.pods, `${LABELS.member}=${member},${NO_PLACEHOLDER}`);
  return pods.find(({ metadata }) => metadata.deletionTimestamp === undefined) ?? notYet(`member ${member} has no Pod`);
};

export const uidsOf = (objects: readonly Stored<Pod | PersistentVolumeClaim>[]): string[] =>
  objects.map(({ metadata }) => metadata.uid).toSorted();

/** The names of the Pods that are ready endpoints of the client Service. */
export const openPods = async (place: Place, name: string): Promise<string[]> => {
  const slices = await place.list(allKinds.endpointslices, `kubernetes.io/service-name=${clientServiceName(name)}`);
  return slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, targetRef }) => (conditions?.ready === true ? [targetRef?.name ?? '?'] : []))
    .toSorted();
};

type Conditioned = { readonly status?: { readonly conditions?: readonly EtcdClusterCondition[] } };

export const conditionOf = (object: Conditioned, type: string): EtcdClusterCondition | undefined =>
  object.status?.conditions?.find((condition) => condition.type === type);

export const said = (object: Conditioned, type: string): string => {
  const condition = conditionOf(object, type);
  return condition === undefined
    ? `no condition ${type}`
    : `${type}=${condition.status} ${condition.reason}: ${condition.message ?? ''}`;
};

/** Waits until the EtcdCluster is Ready at its current generation and all replicas are ready endpoints. */
export const ready = (place: Place, name: string, patience: Patience = {}): Promise<Stored<EtcdCluster>> =>
  eventually(
    `EtcdCluster ${place.namespace}/${name} is ready`,
    async () => {
      const found = await clusterIn(place, name);
      const { status, spec, metadata } = found;
      if (status?.observedGeneration !== metadata.generation) {
        notYet(`observedGeneration is ${status?.observedGeneration}, generation ${metadata.generation}`);
      }
      if (conditionOf(found, 'Ready')?.status !== 'True')
        notYet(`${said(found, 'Ready')}, ${said(found, 'Progressing')}`);
      const open = await openPods(place, name);
      if (open.length !== spec.replicas) notYet(`${open.length} of ${spec.replicas} Pods are ready endpoints`);
      return found;
    },
    { deadlineMs: 90_000, ...patience },
  );

/** Waits for a condition of an EtcdCluster, EtcdQuorum or EtcdMember, optionally matching its reason and message. */
export const condition = (
  what: () => Promise<Conditioned>,
  type: string,
  wanted: { readonly status?: string; readonly reason?: Reason | readonly Reason[]; readonly words?: RegExp },
  patience: Patience = {},
): Promise<EtcdClusterCondition> =>
  eventually(
    `condition ${type} is ${JSON.stringify({ ...wanted, words: wanted.words?.source })}`,
    async () => {
      const object = await what();
      const found = conditionOf(object, type);
      const reasons = [wanted.reason ?? []].flat();
      if (
        found === undefined ||
        (wanted.status !== undefined && found.status !== wanted.status) ||
        (reasons.length > 0 && !reasons.includes(found.reason as Reason)) ||
        (wanted.words !== undefined && !wanted.words.test(found.message ?? ''))
      ) {
        return notYet(said(object, type));
      }
      return found;
    },
    patience,
  );

/** All objects that belong to the EtcdCluster with this name, except retained volumes, which have a different label. */
export const leftovers = async (place: Place, name: string): Promise<string[]> => {
  const labelled = await Promise.all(
    [
      allKinds.pods,
      allKinds.persistentvolumeclaims,
      allKinds.poddisruptionbudgets,
      allKinds.services,
      quorums,
      allKinds.endpointslices,
      allKinds.secrets,
    ].map(async (kind) =>
      (await place.list(kind as Resource, clusterSelector(name))).map((object) => [kind, object] as const),
    ),
  );
  const own = await Promise.all([
    place.get(allKinds.etcdclusters, name),
    place.get(quorums, name),
    membersOf(place, name),
  ]);
  return [
    ...labelled.flat().map(([{ kind }, { metadata }]) => `${kind} ${metadata.name}`),
    ...own.flat().flatMap((object) => (object === undefined ? [] : [`${object.kind} ${object.metadata.name}`])),
  ];
};

export const nothingLeft = (place: Place, name: string, patience: Patience = {}): Promise<void> =>
  eventually(
    `all objects of ${place.namespace}/${name} are deleted`,
    async () => {
      const left = await leftovers(place, name);
      if (left.length > 0) notYet(`remaining: ${left.join(', ')}`);
    },
    patience,
  );
