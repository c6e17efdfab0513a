/** Checks whether the data of the old members fits into the new ones. */

import { ETCD_DEFAULT_QUOTA } from '../../../api/default-quota.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { DATA_VOLUME } from '../../../api/names.ts';
import { amountOf } from '../../../api/quantity.ts';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ClusterState } from '../cluster/state.ts';

const MIB = 1 << 20;

const storageOf = ({ volumeClaimTemplate, template }: EtcdMemberSpec): string | undefined =>
  volumeClaimTemplate?.spec.resources?.requests?.storage ??
  template.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit;

export const roomProblem = (
  { slots: [slot] }: ClusterState,
  answers: readonly EtcdMemberStatus[],
): string | undefined => {
  if (slot === undefined) return 'Crossplane has made no EtcdMember yet, which tells how much room new members have';
  const { spec } = slot.member;
  // A new member gets the whole file of the leader, with its free pages.
  const bytes = Math.max(...answers.map(({ dbSize }) => Number(dbSize)));
  const has = `the database of the old members has ${Math.ceil(bytes / MIB)} MiB`;
  if (bytes >= (spec.options?.quotaBackendBytes || ETCD_DEFAULT_QUOTA)) {
    return `${has}, which is above the quota of new members. Their alarm would stop all writes; raise spec.options.quotaBackendBytes`;
  }
  const storage = storageOf(spec);
  const room = amountOf(storage ?? '');
  return room !== undefined && bytes >= room
    ? `${has}, and new members get ${storage}; raise spec.storage.size`
    : undefined;
};
