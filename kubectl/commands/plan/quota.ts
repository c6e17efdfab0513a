/** Compares a lower quota with the size of the database, which only the members' metrics show. */

import type { Pod } from 'kubernetes-types/core/v1.js';
import { fitsQuota } from '../../../api/default-quota.ts';
import { formatBytes } from '../../../api/util/bytes.ts';
import { isKubeError } from '../../../runtime/ports/kube.ts';
import type { Connection } from '../../cli/command.ts';
import type { ClusterForecast } from '../../cluster/forecast.ts';
import { parseMetrics } from '../ui/metrics.ts';

const SCRAPE_TIMEOUT_MS = 5_000;

export const checkLowerQuota = async (
  quota: number | undefined,
  pods: readonly Pod[],
  metrics: Connection['metrics'],
  signal: AbortSignal,
): Promise<Pick<ClusterForecast, 'remarks' | 'notShown'>> => {
  if (quota === undefined) return { remarks: [], notShown: [] };
  let why = 'no member reports its size';
  const scrape = async ({ metadata: { namespace = '', name = '' } = {} }: Pod): Promise<number | undefined> => {
    try {
      return parseMetrics(await metrics(namespace, name, { signal, deadlineMs: SCRAPE_TIMEOUT_MS })).databaseBytes;
    } catch (error) {
      if (!isKubeError(error)) throw error;
      if (error.reason === 'Forbidden') why = `you lack permission to get pods/proxy in namespace ${namespace}`;
      return undefined;
    }
  };
  const sizes = (await Promise.all(pods.map(scrape))).filter((size) => size !== undefined);
  if (sizes.length === 0) return { remarks: [], notShown: [{ what: 'whether the database fits the new quota', why }] };
  const size = Math.max(...sizes);
  const remark = `the database takes ${formatBytes(BigInt(size))}, ${size < quota ? 'close to' : 'more than'} the new quota of ${formatBytes(BigInt(quota))}, at which etcd rejects all writes. Keep a higher quota, or compact and defragment first`;
  return { remarks: fitsQuota(size, quota) ? [] : [remark], notShown: [] };
};
