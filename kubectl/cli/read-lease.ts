import { shardCount, shardLeaseName, shardOf } from '../../api/shards.ts';
import { type CallOptions, type Kube, resources } from '../../runtime/ports/kube.ts';
import { RUNTIME, SYSTEM_NAMESPACE } from '../advice/actions.ts';

/**
 * When the controller that is responsible for a namespace last renewed its Lease or, without a namespace, the earliest
 * such time of all shards. Undefined if no controller has ever run.
 */
export const readLastRenewal = async (
  { kube, signal, deadlineMs }: { readonly kube: Pick<Kube, 'get'> } & CallOptions,
  namespace?: string,
): Promise<string | undefined> => {
  const read = async (name: string) =>
    (await kube.get({ resource: resources.leases, namespace: SYSTEM_NAMESPACE, name }, { signal, deadlineMs }))?.spec;
  const main = await read(RUNTIME);
  const count = shardCount(main?.holderIdentity);
  if (count === 1) return main?.renewTime;
  const indexes = namespace === undefined ? [...Array(count).keys()] : [shardOf(namespace, count)];
  const shards = await Promise.all(indexes.map((index) => read(shardLeaseName(RUNTIME, index))));
  // A shard without a Lease has had no controller since the others started.
  return shards.map((shard) => shard?.renewTime ?? main?.acquireTime).sort()[0];
};
