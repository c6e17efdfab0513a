/**
 * Reads clusters from the API server with a few concurrent requests. A missing permission hides only the part that
 * needs it.
 */
import type { Event } from 'kubernetes-types/core/v1.js';
import { LABELS, PLACEHOLDER_ROLE } from '../../api/names.ts';
import {
  isKubeError,
  type Kube,
  type KubeErrorReason,
  type KubeObject,
  type Resource,
  resources,
  type Stored,
} from '../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../advice/actions.ts';
import { type DeletedCluster, deletedClusters, untilWords } from '../cluster/deleted.ts';
import { ifKnown, known, type ObservedCauses, type ObservedCluster, type Read } from '../cluster/observed.ts';
import type { CommandContext, Connection } from './command.ts';
import { Problem } from './problem.ts';

/** Limits the event requests for unhealthy Pods, so as not to add load to a struggling API server. */
const MAX_PODS_ASKED = 3;

export type Reader = { readonly kube: Kube; readonly signal: AbortSignal; readonly deadlineMs: number | undefined };

/** Creates a reader for this connection that is cancelled when the user interrupts the command. */
export const readerOf = ({ kube, deadlineMs }: Connection, { signal }: CommandContext): Reader => ({
  kube,
  signal,
  deadlineMs,
});

/** Turns a failed read, such as a missing permission, into a gap in the output instead of an error. */
export const attempt = async <T>(what: string, right: string, work: Promise<T>): Promise<Read<T>> => {
  try {
    return known(await work);
  } catch (error) {
    // Connection and authentication errors affect every request, so report them once instead of as many gaps.
    if (!isKubeError(error) || ENDS_ALL.includes(error.reason)) throw error;
    const why = error.reason === 'Forbidden' ? `you lack permission to ${right}` : error.message;
    return { known: false, missing: { what, why } };
  }
};

const ENDS_ALL: readonly KubeErrorReason[] = ['Unavailable', 'Unauthorized', 'Cancelled'];

const inNamespace = (namespace: string): string => `in namespace ${namespace}`;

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
      throw new Problem(
        `This Kubernetes cluster does not serve ${resource.kind}s: the etcd operator is not installed.`,
      );
    }
    if (isKubeError(error, 'Forbidden')) {
      const where = namespace === undefined ? 'in all namespaces' : inNamespace(namespace);
      const hint = namespace === undefined ? ' Use -n to specify a namespace that you can access.' : '';
      throw new Problem(`You lack permission to list ${resource.plural} ${where}.${hint}`);
    }
    throw error;
  }
};

/** Lists the EtcdClusters in one namespace, or in all namespaces. */
export const readClaims = (reader: Reader, namespace: string | undefined) =>
  readAll(reader, resources.etcdclusters, namespace);

/** Lists deleted clusters with retained volumes. Empty if the user lacks permission to list volumes. */
export const readDeleted = (
  { kube, signal, deadlineMs }: Reader,
  namespace: string | undefined,
): Promise<Read<readonly DeletedCluster[]>> => {
  const options = { namespace, labelSelector: LABELS.retained, signal, deadlineMs };
  const found = kube.list(resources.persistentvolumeclaims, options).then(
    ({ items }) => deletedClusters(items),
    (error: unknown) => {
      if (isKubeError(error, 'Forbidden')) return [];
      throw error;
    },
  );
  return attempt('deleted clusters with retained volumes', 'list persistentvolumeclaims', found);
};

const absent = async (reader: Reader, namespace: string, name: string): Promise<Problem> => {
  const deleted = ifKnown(await readDeleted(reader, namespace))?.find((one) => one.name === name);
  if (deleted !== undefined) {
    return new Problem(
      `EtcdCluster ${name} in namespace ${namespace} was deleted. Its volumes are retained ${untilWords(deleted)}: apply the same EtcdCluster again to get its data back. See docs/guides/deletion.md`,
    );
  }
  const others = (await readClaims(reader, namespace)).map((etcdCluster) => etcdCluster.metadata.name);
  const known = others.length === 0 ? 'It has no clusters.' : `It has: ${others.slice(0, 20).join(', ')}.`;
  return new Problem(
    `Namespace ${namespace} has no EtcdCluster ${name}. ${known} To see all namespaces: kubectl etcd status -A`,
  );
};

const ofCluster = <T extends { readonly spec: { readonly clusterRef: { readonly name: string } } }>(
  name: string,
  all: Read<readonly T[]>,
): Read<readonly T[]> => (all.known ? known(all.value.filter(({ spec }) => spec.clusterRef.name === name)) : all);

export const readCluster = async (
  reader: Reader,
  namespace: string,
  name: string,
  now: () => number,
): Promise<ObservedCluster> => {
  const { kube, signal, deadlineMs } = reader;
  const options = { signal, deadlineMs };
  const where = inNamespace(namespace);
  const get = <T extends KubeObject>(resource: Resource<T>, what: string) =>
    attempt(what, `get ${resource.plural} ${where}`, kube.get({ resource, namespace, name }, options));
  const list = <T extends KubeObject>(resource: Resource<T>, what: string, labelSelector?: string) =>
    attempt(
      what,
      `list ${resource.plural} ${where}`,
      kube.list(resource, { namespace, labelSelector, ...options }).then(({ items }) => items),
    );
  const labelled = `${LABELS.cluster}=${name}`;
  const [etcdCluster, quorum, members, pods, snapshots, restores] = await Promise.all([
    get(resources.etcdclusters, "the EtcdCluster's spec"),
    get(resources.etcdquorums, "the operator's state"),
    list(resources.etcdmembers, 'the members', labelled),
    list(resources.pods, 'the nodes of the members', `${labelled},${LABELS.role}!=${PLACEHOLDER_ROLE}`),
    list(resources.etcdsnapshots, 'snapshots'),
    list(resources.etcdrestores, 'whether a restore is in progress'),
  ]);
  if (!etcdCluster.known && !quorum.known) {
    throw new Problem(`Cluster ${name} cannot be read: ${etcdCluster.missing.why}, and ${quorum.missing.why}.`);
  }
  if (ifKnown(etcdCluster) === undefined && ifKnown(quorum) === undefined) throw await absent(reader, namespace, name);
  return {
    name,
    namespace,
    now: now(),
    etcdCluster,
    quorum,
    members,
    pods,
    snapshots: ofCluster(name, snapshots),
    restores: ofCluster(name, restores),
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
  const about = [name, ...pods.slice(0, MAX_PODS_ASKED)].map(
    async (one): Promise<Event[]> =>
      (await kube.list(resources.events, { namespace, fieldSelector: `involvedObject.name=${one}`, ...options })).items,
  );
  const lease = { resource: resources.leases, namespace: SYSTEM_NAMESPACE, name: RUNTIME };
  const [events, runtimeSeenAt] = await Promise.all([
    attempt(
      'recent events',
      `list events ${inNamespace(namespace)}`,
      Promise.all(about).then((all) => all.flat()),
    ),
    attempt(
      'whether the operator is running',
      `get leases ${inNamespace(SYSTEM_NAMESPACE)}`,
      kube.get(lease, options).then((found) => found?.spec?.renewTime),
    ),
  ]);
  return { events, runtimeSeenAt };
};

/** Adds the `Killing` events of all member Pods, including deleted ones, with one request for the whole namespace. */
export const withStops = async (
  { kube, signal, deadlineMs }: Reader,
  { namespace, name }: ObservedCluster,
  events: Read<readonly Event[]>,
): Promise<Read<readonly Event[]>> => {
  if (!events.known) return events;
  const fieldSelector = 'involvedObject.kind=Pod,reason=Killing';
  const isMember = ({ involvedObject: { name: pod = '' } }: Event): boolean =>
    pod.startsWith(`${name}-`) && /^\d+-[a-z0-9]+$/.test(pod.slice(name.length + 1));
  return attempt(
    'which Pods Kubernetes stopped',
    `list events ${inNamespace(namespace)}`,
    kube
      .list(resources.events, { namespace, fieldSelector, signal, deadlineMs })
      // Avoid duplicates, since the events of unhealthy Pods may have been read already.
      .then(({ items }) => [...events.value.filter(({ reason }) => reason !== 'Killing'), ...items.filter(isMember)]),
  );
};
