/** Tells a member that lags from one that lacks writes. */
import type { EtcdCall, EtcdMemberClient } from './etcd.ts';

/** The member's revision once it has applied everything that was committed before the call. */
export const readLinearizableRevision = async (
  client: Pick<EtcdMemberClient, 'get' | 'status'>,
  call: EtcdCall,
): Promise<bigint> => {
  // Only the wait matters, so the key need not exist.
  await client.get('etcd-operator.cozystack.io/revision', call);
  return (await client.status(call)).revision;
};
