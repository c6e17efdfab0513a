/** Reads EtcdUsers, which may be in other namespaces than their cluster. */
import type { EtcdUser } from '../../api/generated/etcduser.gen.ts';
import { userClusterRef } from '../../api/users.ts';
import { resources } from '../../runtime/ports/kube.ts';
import { ifKnown, missingIn, type ObservedCluster, type ObservedUsers } from '../cluster/observed.ts';
import { CommandError } from './command-error.ts';
import { type Reader, tryRead } from './read.ts';

const listUsers = async ({ kube, signal, deadlineMs }: Reader, namespace: string | undefined): Promise<EtcdUser[]> =>
  (await kube.list(resources.etcdusers, { namespace, signal, deadlineMs })).items;

/** Lists a cluster's users in all namespaces, or failing that in the cluster's own. */
export const readUsers = async (
  reader: Reader,
  { name, namespace, etcdCluster }: ObservedCluster,
): Promise<ObservedUsers> => {
  const all = await tryRead(
    'EtcdUsers in other namespaces',
    'list etcdusers in all namespaces',
    listUsers(reader, undefined),
  );
  const found = all.known
    ? all
    : await tryRead('EtcdUsers', `list etcdusers in namespace ${namespace}`, listUsers(reader, namespace));
  const items = ifKnown(found)?.filter((user) => {
    const ref = userClusterRef(user);
    return ref.name === name && ref.namespace === namespace;
  });
  // Few people can list all namespaces, and a cluster without authentication has no working users to miss.
  const isIrrelevant = etcdCluster.known && etcdCluster.value?.spec.auth?.enabled !== true && !items?.length;
  return { items, notShown: isIrrelevant ? [] : missingIn([found.known ? all : found]) };
};

export const readUser = async (
  { kube, signal, deadlineMs }: Reader,
  namespace: string,
  name: string,
): Promise<EtcdUser> => {
  const work = kube.get({ resource: resources.etcdusers, namespace, name }, { signal, deadlineMs });
  const user = await tryRead('', `get etcdusers in namespace ${namespace}`, work);
  if (!user.known) throw new CommandError(`EtcdUser ${name} cannot be read: ${user.missing.why}.`);
  if (user.value === undefined) throw new CommandError(`Namespace ${namespace} has no EtcdUser ${name}.`);
  return user.value;
};
