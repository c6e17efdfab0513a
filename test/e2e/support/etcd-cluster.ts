/** Builds EtcdClusters for tests and waits for their state. */
import type { PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdCluster, EtcdClusterCondition, EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { API_VERSION, clientServiceName, LABELS, PLACEHOLDER_ROLE } from '../../../api/names.ts';
import type { Reason } from '../../../api/reasons.ts';
import type { Resource, Stored } from '../../../runtime/ports/kube.ts';
import { eventually, notYet, type WaitOptions } from './eventually.ts';
import { allKinds, type TestNamespace } from './namespace.ts';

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

export const getCluster = async (ns: TestNamespace, name: string): Promise<Stored<EtcdCluster>> =>
  (await ns.get(allKinds.etcdclusters, name)) ?? notYet(`EtcdCluster ${name} not found`);

/** Merge-patches the EtcdCluster's spec. A `null` field is removed. */
export const edit = (ns: TestNamespace, name: string, spec: object): Promise<string> =>
  ns.kubectl(['patch', 'etcdcluster', name, '--type=merge', '-p', JSON.stringify({ spec })]);

export const getQuorum = async (ns: TestNamespace, name: string): Promise<Stored<EtcdQuorum>> =>
  (await ns.get(quorums, name)) ?? notYet(`EtcdQuorum ${name} not found`);

export const getMember = async (ns: TestNamespace, name: string): Promise<Stored<EtcdMember>> =>
  (await ns.get(members, name)) ?? notYet(`EtcdMember ${name} not found`);

export const membersOf = async (ns: TestNamespace, name: string): Promise<Stored<EtcdMember>[]> =>
  (await ns.list(members)).filter(({ spec }) => spec.clusterName === name);

const NO_PLACEHOLDER = `${LABELS.role}!=${PLACEHOLDER_ROLE}`;

export const podsOf = (ns: TestNamespace, name: string): Promise<Stored<Pod>[]> =>
  ns.list(allKinds.pods, `${clusterSelector(name)},${NO_PLACEHOLDER}`);

export const volumesOf = (ns: TestNamespace, name: string): Promise<Stored<PersistentVolumeClaim>[]> =>
  ns.list(allKinds.persistentvolumeclaims, clusterSelector(name));

/** The Pod of a slot's current incarnation. */
export const podOf = async (ns: TestNamespace, member: string): Promise<Stored<Pod>> => {
  const pods = await ns.list(allKinds.pods, `${LABELS.member}=${member},${NO_PLACEHOLDER}`);
  return pods.find(({ metadata }) => metadata.deletionTimestamp === undefined) ?? notYet(`member ${member} has no Pod`);
};

export const uidsOf = (objects: readonly Stored<Pod | PersistentVolumeClaim>[]): string[] =>
  objects.map(({ metadata }) => metadata.uid).toSorted();

/** The names of the Pods that are ready endpoints of the client Service. */
export const readyEndpointPods = async (ns: TestNamespace, name: string): Promise<string[]> => {
  const slices = await ns.list(allKinds.endpointslices, `kubernetes.io/service-name=${clientServiceName(name)}`);
  return slices
    .flatMap(({ endpoints }) => endpoints ?? [])
    .flatMap(({ conditions, targetRef }) => (conditions?.ready === true ? [targetRef?.name ?? '?'] : []))
    .toSorted();
};

type HasConditions = { readonly status?: { readonly conditions?: readonly EtcdClusterCondition[] } };

export const conditionOf = (object: HasConditions, type: string): EtcdClusterCondition | undefined =>
  object.status?.conditions?.find((condition) => condition.type === type);

export const formatCondition = (object: HasConditions, type: string): string => {
  const condition = conditionOf(object, type);
  return condition === undefined
    ? `no condition ${type}`
    : `${type}=${condition.status} ${condition.reason}: ${condition.message ?? ''}`;
};

/** Waits until the EtcdCluster is Ready at its current generation and all replicas are ready endpoints. */
export const ready = (ns: TestNamespace, name: string, options: WaitOptions = {}): Promise<Stored<EtcdCluster>> =>
  eventually(
    `EtcdCluster ${ns.namespace}/${name} is ready`,
    async () => {
      const found = await getCluster(ns, name);
      const { status, spec, metadata } = found;
      if (status?.observedGeneration !== metadata.generation) {
        notYet(`observedGeneration is ${status?.observedGeneration}, generation ${metadata.generation}`);
      }
      if (conditionOf(found, 'Ready')?.status !== 'True')
        notYet(`${formatCondition(found, 'Ready')}, ${formatCondition(found, 'Progressing')}`);
      const open = await readyEndpointPods(ns, name);
      if (open.length !== spec.replicas) notYet(`${open.length} of ${spec.replicas} Pods are ready endpoints`);
      return found;
    },
    { deadlineMs: 120_000, ...options },
  );

/**
 * Waits until all of the `old` Pods have been replaced and the EtcdCluster is ready again. `ready` alone may return
 * before the restarts are due, as after the deletion of an EtcdUser.
 */
export const restarted = async (
  ns: TestNamespace,
  name: string,
  old: readonly Stored<Pod>[],
  options: WaitOptions = {},
): Promise<void> => {
  await eventually(
    `all members of ${ns.namespace}/${name} have restarted`,
    async () => {
      const pods = await podsOf(ns, name);
      const fresh = uidsOf(pods).filter((uid) => !uidsOf(old).includes(uid));
      if (fresh.length !== old.length) notYet(`${fresh.length} of ${old.length} Pods are new`);
    },
    { deadlineMs: 240_000, ...options },
  );
  await ready(ns, name, options);
};

/** Waits for a condition of an EtcdCluster, EtcdQuorum or EtcdMember, optionally matching its reason and message. */
export const condition = (
  what: () => Promise<HasConditions>,
  type: string,
  expected: { readonly status?: string; readonly reason?: Reason | readonly Reason[]; readonly pattern?: RegExp },
  options: WaitOptions = {},
): Promise<EtcdClusterCondition> =>
  eventually(
    `condition ${type} is ${JSON.stringify({ ...expected, pattern: expected.pattern?.source })}`,
    async () => {
      const object = await what();
      const found = conditionOf(object, type);
      const reasons = [expected.reason ?? []].flat();
      if (
        found === undefined ||
        (expected.status !== undefined && found.status !== expected.status) ||
        (reasons.length > 0 && !reasons.includes(found.reason as Reason)) ||
        (expected.pattern !== undefined && !expected.pattern.test(found.message ?? ''))
      ) {
        return notYet(formatCondition(object, type));
      }
      return found;
    },
    options,
  );

/**
 * All objects that belong to the EtcdCluster with this name, except retained volumes, which have a different label, and
 * the root password that they own.
 */
export const leftovers = async (ns: TestNamespace, name: string): Promise<string[]> => {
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
      (await ns.list(kind as Resource, clusterSelector(name))).map((object) => [kind, object] as const),
    ),
  );
  const own = await Promise.all([ns.get(allKinds.etcdclusters, name), ns.get(quorums, name), membersOf(ns, name)]);
  return [
    ...labelled
      .flat()
      .filter(([, { metadata }]) => !metadata.ownerReferences?.some(({ kind }) => kind === 'PersistentVolumeClaim'))
      .map(([{ kind }, { metadata }]) => `${kind} ${metadata.name}`),
    ...own.flat().flatMap((object) => (object === undefined ? [] : [`${object.kind} ${object.metadata.name}`])),
  ];
};

export const waitForCleanup = (ns: TestNamespace, name: string, options: WaitOptions = {}): Promise<void> =>
  eventually(
    `all objects of ${ns.namespace}/${name} are deleted`,
    async () => {
      const left = await leftovers(ns, name);
      if (left.length > 0) notYet(`remaining: ${left.join(', ')}`);
    },
    options,
  );
