/** Adds up what the members of a new cluster request, for a quota or a budget. */

import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { quantityToNumber } from '../../../api/util/quantity.ts';

const total = (amounts: readonly (string | number | undefined)[]): number =>
  amounts.reduce<number>((sum, amount) => sum + (quantityToNumber(amount ?? 0) ?? 0), 0);

export const describeRequests = (members: readonly EtcdMember[], hasArchiver: boolean): string => {
  const containers = members.flatMap(({ spec }) => spec.template.spec.containers);
  // Kubernetes takes the limit where there is no request.
  const requested = (name: string): number =>
    total(containers.map(({ resources }) => resources?.requests?.[name] ?? resources?.limits?.[name]));
  const storage = total(members.map(({ spec }) => spec.volumeClaimTemplate?.spec.resources?.requests?.storage));
  const volumes = storage === 0 ? '' : `, and volumes of ${formatBytes(storage)}`;
  const archiver = hasArchiver ? '. The Pod that archives its writes comes on top' : '';
  return `in total, the members request ${Math.round(requested('cpu') * 1_000)}m of CPU and ${formatBytes(requested('memory'))} of memory${volumes}${archiver}`;
};
