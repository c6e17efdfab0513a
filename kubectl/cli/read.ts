/**
 * Reads clusters from the API server with a few concurrent requests. A missing permission hides only the part that
 * needs it.
 */

import type { Event, Pod } from 'kubernetes-types/core/v1.js';
import { findContinuousSchedule } from '../../api/backup/archive.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { LABELS, PLACEHOLDER_ROLE, searchPodName } from '../../api/names.ts';
import type { Reason } from '../../api/reasons.ts';
import {
  isKubeError,
  type Kube,
  type KubeErrorReason,
  type KubeObject,
  type Resource,
  resources,
  type Stored,
} from '../../runtime/ports/kube.ts';
import { SYSTEM_NAMESPACE } from '../advice/actions.ts';
import { adoptedMembers } from '../cluster/adopted.ts';
import { findRetained, formatRetention, type Retained } from '../cluster/deleted.ts';
import { ifKnown, known, type ObservedCauses, type ObservedCluster, type Read } from '../cluster/observed.ts';
import { buildOverview } from '../cluster/overview.ts';
import type { CommandContext, Connection } from './command.ts';
import { ClusterNotFoundError, CommandError } from './command-error.ts';
import { readLastRenewal } from './read-lease.ts';

/** Limits the event requests for unhealthy Pods, so as not to add load to a struggling API server. */
const MAX_POD_EVENT_QUERIES = 3;

export type Reader = { readonly kube: Kube; readonly signal: AbortSignal; readonly deadlineMs: number | undefined };

/** Creates a reader for this connection that is cancelled when the user interrupts the command. */
export const createReader = ({ kube, deadlineMs }: Connection, { signal }: CommandContext): Reader => ({
  kube,
  signal,
  deadlineMs,
});

/** Turns a failed read, such as a missing permission, into a gap in the output instead of an error. */
export const tryRead = async <T>(what: string, permission: string, work: Promise<T>): Promise<Read<T>> => {
  try {
    return known(await work);
  } catch (error) {
    // Connection and authentication errors affect every request, so report them once instead of as many gaps.
    if (!isKubeError(error) || FATAL_REASONS.includes(error.reason)) throw error;
    const why = error.reason === 'Forbidden' ? `you lack permission to ${permission}` : error.message;
    return { known: false, missing: { what, why } };
  }
};

const FATAL_REASONS: readonly KubeErrorReason[] = ['Unavailable', 'Unauthorized', 'Cancelled'];

const inNamespace = (namespace: string | undefined): string =>
  namespace === undefined ? 'in all namespaces' : `in namespace ${namespace}`;

/** Lists a resource in one namespace, or in all namespaces. */
export const readAll = async <T extends KubeObject>(
  { kube, signal, deadlineMs }: Reader,
  resource: Resource<T>,
  namespace: string | undefined,
): Promise<Stored<T>[]> => {
  try {
    return (await kube.list(resource, { namespace, signal, deadlineMs })).items;
  } catch (error) {
    if (isKubeError(error, 'NotServed')) {
      throw new CommandError(
        `This Kubernetes cluster does not serve ${resource.kind}s: the etcd operator is not installed.`,
      );
    }
    if (isKubeError(error, 'Forbidden')) {
      const hint = namespace === undefined ? ' Use -n to specify a namespace that you can access.' : '';
      throw new CommandError(`You lack permission to list ${resource.plural} ${inNamespace(namespace)}.${hint}`);
    }
    throw error;
  }
};

/** Lists the EtcdClusters in one namespace, or in all namespaces. */
export const readEtcdClusters = (reader: Reader, namespace: string | undefined) =>
  readAll(reader, resources.etcdclusters, namespace);

/** Lists deleted clusters with retained volumes, and other volumes that were kept. */
export const readDeleted = (
  { kube, signal, deadlineMs }: Reader,
  namespace: string | undefined,
): Promise<Read<Retained>> =>
  tryRead(
    'deleted clusters that can still be brought back',
    `list persistentvolumeclaims ${inNamespace(namespace)}`,
    kube
      .list(resources.persistentvolumeclaims, { namespace, labelSelector: LABELS.retained, signal, deadlineMs })
      .then(({ items }) => findRetained(items)),
  );

/** Reads what `status` and the web UI list, in one namespace or in all. */
export const readOverview = async (reader: Reader, namespace: string | undefined, now: () => number) => {
  const [clusters, deleted, schedules] = await Promise.all([
    readEtcdClusters(reader, namespace),
    readDeleted(reader, namespace),
    tryRead(
      'the backups of clusters without spec.backup',
      `list etcdsnapshotschedules ${inNamespace(namespace)}`,
      reader.kube.list(resources.etcdsnapshotschedules, { namespace, ...reader }).then(({ items }) => items),
    ),
  ]);
  return { clusters, overview: buildOverview(clusters, now(), namespace, deleted, schedules) };
};

const UNDELETE = 'apply the same EtcdCluster again to get its data back. See docs/guides/deletion.md';

const notFoundError = async (reader: Reader, namespace: string, name: string): Promise<CommandError> => {
  const [deleted, others] = await Promise.all([
    readDeleted(reader, namespace),
    tryRead('', '', reader.kube.list(resources.etcdclusters, { namespace, ...reader })),
  ]);
  const found = ifKnown(deleted)?.deleted.find((cluster) => cluster.name === name);
  if (found !== undefined) {
    return new ClusterNotFoundError(
      `EtcdCluster ${name} in namespace ${namespace} was deleted. Its volumes are retained ${formatRetention(found)}: ${UNDELETE}`,
    );
  }
  const names = ifKnown(others)?.items.map(({ metadata }) => metadata.name);
  return new ClusterNotFoundError(
    [
      `Namespace ${namespace} has no EtcdCluster ${name}.`,
      ...(names === undefined
        ? []
        : [names.length === 0 ? 'It has no clusters.' : `It has: ${names.slice(0, 20).join(', ')}.`]),
      deleted.known
        ? 'To see all namespaces: kubectl etcd status -A'
        : `Cannot check for retained volumes: ${deleted.missing.why}. If ${name} was deleted and its volumes still exist, ${UNDELETE}`,
    ].join(' '),
  );
};

const filterByCluster = <T extends { readonly spec: { readonly clusterRef: { readonly name: string } } }>(
  name: string,
  all: Read<readonly T[]>,
): Read<readonly T[]> => (all.known ? known(all.value.filter(({ spec }) => spec.clusterRef.name === name)) : all);

/**
 * The Pods that may lack the cluster's label: those that a StatefulSet has recreated, until the operator has verified
 * them, and those that search for backups, which matter only if they fail.
 */
const unlabelledPods = (cluster: string, quorum: EtcdQuorum | undefined): string[] => [
  ...adoptedMembers(quorum).map(({ pod }) => pod),
  ...(quorum?.status?.conditions?.some(({ reason }) => reason === ('SeedingFailed' satisfies Reason)) === true
    ? [searchPodName(cluster, false), searchPodName(cluster, true)]
    : []),
];

const withPods = async (
  { kube, signal, deadlineMs }: Reader,
  namespace: string,
  pods: Read<readonly Pod[]>,
  names: readonly string[],
): Promise<Read<readonly Pod[]>> => {
  if (!pods.known) return pods;
  const unlabelled = names
    .filter((pod) => !pods.value.some(({ metadata }) => metadata?.name === pod))
    .map((pod) => kube.list(resources.pods, { namespace, fieldSelector: `metadata.name=${pod}`, signal, deadlineMs }));
  return await tryRead(
    'the nodes of the members',
    `list pods ${inNamespace(namespace)}`,
    Promise.all(unlabelled).then((lists) => [...pods.value, ...lists.flatMap(({ items }) => items)]),
  );
};

/** @param missing whether a cluster that does not exist is accepted, or else a hint for the error */
export const readCluster = async (
  reader: Reader,
  namespace: string,
  name: string,
  now: () => number,
  missing: { readonly isAccepted?: boolean; readonly hint?: string } = {},
): Promise<ObservedCluster> => {
  const { kube, signal, deadlineMs } = reader;
  const options = { signal, deadlineMs };
  const where = inNamespace(namespace);
  const get = <T extends KubeObject>(resource: Resource<T>, what: string) =>
    tryRead(what, `get ${resource.plural} ${where}`, kube.get({ resource, namespace, name }, options));
  const list = <T extends KubeObject>(resource: Resource<T>, what: string, labelSelector?: string) =>
    tryRead(
      what,
      `list ${resource.plural} ${where}`,
      kube.list(resource, { namespace, labelSelector, ...options }).then(({ items }) => items),
    );
  const labelled = `${LABELS.cluster}=${name}`;
  const [etcdCluster, quorum, members, pods, snapshots, restores, schedules] = await Promise.all([
    get(resources.etcdclusters, "the EtcdCluster's spec"),
    get(resources.etcdquorums, "the operator's state"),
    list(resources.etcdmembers, 'the members', labelled),
    list(resources.pods, 'the nodes of the members', `${labelled},${LABELS.role}!=${PLACEHOLDER_ROLE}`),
    list(resources.etcdsnapshots, 'snapshots'),
    list(resources.etcdrestores, 'whether a restore is in progress'),
    list(resources.etcdsnapshotschedules, 'the current state of continuous backup'),
  ]);
  if (!etcdCluster.known && !quorum.known && missing.isAccepted !== true) {
    throw new CommandError(`Cluster ${name} cannot be read: ${etcdCluster.missing.why}, and ${quorum.missing.why}.`);
  }
  if (ifKnown(etcdCluster) === undefined && ifKnown(quorum) === undefined && missing.isAccepted !== true) {
    // A cluster that is new or that a policy has rejected has no EtcdQuorum.
    if (!etcdCluster.known) throw new CommandError(`Cluster ${name} cannot be read: ${etcdCluster.missing.why}.`);
    const error = await notFoundError(reader, namespace, name);
    throw missing.hint === undefined ? error : new CommandError(`${error.message}\n${missing.hint}`);
  }
  return {
    name,
    namespace,
    now: now(),
    etcdCluster,
    quorum,
    members,
    pods: await withPods(reader, namespace, pods, unlabelledPods(name, ifKnown(quorum))),
    snapshots: filterByCluster(name, snapshots),
    restores: filterByCluster(name, restores),
    schedules: filterByCluster(name, schedules),
    schedule: schedules.known
      ? known(findContinuousSchedule(schedules.value.filter(({ spec }) => spec.clusterRef.name === name)))
      : schedules,
  };
};

/** Reads what `explain` needs in addition. `pods` are the Pods of the unhealthy members. */
export const readCauses = async (
  { kube, signal, deadlineMs }: Reader,
  { namespace, name }: ObservedCluster,
  pods: readonly string[],
): Promise<ObservedCauses> => {
  const options = { signal, deadlineMs };
  // A Pod and its volume have the same name, so one request returns the events of both.
  const about = [name, ...pods.slice(0, MAX_POD_EVENT_QUERIES)].map(
    async (objectName): Promise<Event[]> =>
      (await kube.list(resources.events, { namespace, fieldSelector: `involvedObject.name=${objectName}`, ...options }))
        .items,
  );
  const [events, runtimeSeenAt] = await Promise.all([
    tryRead(
      'recent events',
      `list events ${inNamespace(namespace)}`,
      Promise.all(about).then((all) => all.flat()),
    ),
    tryRead(
      'whether the operator is running',
      `get leases ${inNamespace(SYSTEM_NAMESPACE)}`,
      readLastRenewal({ kube, ...options }, namespace),
    ),
  ]);
  return { events, runtimeSeenAt };
};

/** Adds the `Killing` events of all member Pods, including deleted ones, with one request for the whole namespace. */
export const withPodStopEvents = async (
  { kube, signal, deadlineMs }: Reader,
  { namespace, name }: ObservedCluster,
  events: Read<readonly Event[]>,
): Promise<Read<readonly Event[]>> => {
  if (!events.known) return events;
  const fieldSelector = 'involvedObject.kind=Pod,reason=Killing';
  const isMember = ({ involvedObject: { name: pod = '' } }: Event): boolean =>
    pod.startsWith(`${name}-`) && /^\d+-[a-z0-9]+$/.test(pod.slice(name.length + 1));
  return tryRead(
    'which Pods Kubernetes stopped',
    `list events ${inNamespace(namespace)}`,
    kube
      .list(resources.events, { namespace, fieldSelector, signal, deadlineMs })
      // Avoid duplicates, since the events of unhealthy Pods may have been read already.
      .then(({ items }) => [...events.value.filter(({ reason }) => reason !== 'Killing'), ...items.filter(isMember)]),
  );
};
