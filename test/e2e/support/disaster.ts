/** Destroys and recreates a namespace whose backups are kept elsewhere. */
import { resources } from '../../../runtime/ports/kube.ts';
import { podsOf } from './etcd-cluster.ts';
import { eventually, notYet } from './eventually.ts';
import { reachable } from './identity.ts';
import { type TestNamespace, waitForNamespaceDeletion } from './namespace.ts';

export const SLOW = { deadlineMs: 300_000 };

export const loseNamespace = async (ns: TestNamespace): Promise<void> => {
  const ref = { resource: resources.namespaces, name: ns.namespace };
  const { labels = {} } = (await ns.kube.get(ref))?.metadata ?? {};
  await ns.kube.delete(ref);
  // The API server deletes Events one by one, which takes minutes for a long-lived namespace on a busy machine.
  await waitForNamespaceDeletion(ns, 2 * SLOW.deadlineMs);
  await ns.kube.create(resources.namespaces, { metadata: { name: ns.namespace, labels } });
};

/** A member of the EtcdCluster `demo`. */
export const anyMember = (ns: TestNamespace): Promise<{ name: string; ip: string }> =>
  eventually('a member has an address', async () => reachable(await podsOf(ns, 'demo'))[0] ?? notYet('none has'));
