/** Checks that the old members' data fits within the new members' quota and storage. */

import { quotaOf } from '../../../api/default-quota.ts';
import type { EtcdMemberSpec } from '../../../api/generated/etcdmember.gen.ts';
import { DATA_VOLUME } from '../../../api/names.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';
import type { EtcdMemberStatus } from '../../ports/etcd.ts';
import type { ClusterState } from '../cluster/state.ts';

const MIB = 1 << 20;

const storageOf = ({ volumeClaimTemplate, template }: EtcdMemberSpec): string | undefined =>
  volumeClaimTemplate?.spec.resources?.requests?.storage ??
  template.spec.volumes?.find(({ name }) => name === DATA_VOLUME)?.emptyDir?.sizeLimit;

export const capacityProblem = (
  { slots: [slot] }: ClusterState,
  statuses: readonly EtcdMemberStatus[],
): string | undefined => {
  if (slot === undefined)
    return "Crossplane has not created an EtcdMember yet, so the new members' capacity is unknown";
  const { spec } = slot.member;
  // A new member receives the leader's entire database file, including free pages.
  const bytes = Math.max(...statuses.map(({ dbSize }) => Number(dbSize)));
  const prefix = `the old members' database is ${Math.ceil(bytes / MIB)} MiB`;
  if (bytes >= quotaOf(spec)) {
    return `${prefix}, which exceeds the new members' quota. Their alarm would stop all writes; increase spec.options.quotaBackendBytes`;
  }
  const storage = storageOf(spec);
  const capacity = quantityToNumber(storage ?? '');
  return capacity !== undefined && bytes >= capacity
    ? `${prefix}, but new members get ${storage}; increase spec.storage.size`
    : undefined;
};
