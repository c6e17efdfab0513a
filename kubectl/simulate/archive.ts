/** What an edit means for point-in-time recovery. */

import { DEFAULT_KEEP_FOR } from '../../api/backup/archive.ts';
import { addressOf } from '../../api/backup/stores.ts';
import type { EtcdSnapshotScheduleSpec } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { parseAgeMs } from '../../api/util/age.ts';
import { equalJson } from '../../api/util/equal-json.ts';
import { canBlockWrites } from '../../runtime/core/cluster/alarms.ts';

type Backup = Pick<EtcdSnapshotScheduleSpec, 'destination' | 'continuous'> | undefined;

/** New credentials or keys do not move the archive. */
const address = (backup: Backup): unknown => {
  const { server = '', uri = '', key = '' } = addressOf(backup?.destination ?? {}) ?? {};
  return [server, uri, key];
};

export const isSameAddress = (a: Backup, b: Backup): boolean => equalJson(address(a), address(b));

/** What happens to the archive when all members of a cluster with this etcd version stop. */
export const stopRemark = (version: string | undefined): string =>
  canBlockWrites(version)
    ? 'before the members stop, writes are blocked until the archive is closed with its final revision, for up to a minute'
    : 'the archive stays open and may lack the last writes, because writes cannot be blocked safely before etcd 3.6';

export const archiveRemarks = (current: Backup, desired: Backup): string[] => {
  const [before, after] = [current?.continuous, desired?.continuous];
  if (before === undefined)
    return after === undefined
      ? []
      : ['an archiver Pod starts, and point-in-time recovery is possible from its first base snapshot on'];
  if (after === undefined) return ['continuous backup stops. The archive stays in the store until you delete it'];
  if (!isSameAddress(current, desired))
    return ['continuous backup moves to the new destination. The existing archive is neither copied nor deleted'];
  const [kept, keeps] = [before, after].map(({ keepFor = DEFAULT_KEEP_FOR }) => keepFor);
  return (parseAgeMs(keeps) ?? 0) < (parseAgeMs(kept) ?? 0)
    ? [`archived data that is older than ${keeps} is permanently deleted`]
    : [];
};
