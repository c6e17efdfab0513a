/** Converts the chart's values for volumes, snapshots and defragmentation. */
import { isCronJobSchedule } from '../../../api/util/cron.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { isBoolean, isString } from '../../util/fields.ts';
import { MAX_KEEP_LAST } from '../manifest.ts';
import { DEFAULT_SIZE, type OldCluster } from '../members.ts';
import type { Json } from '../reader.ts';

/** Whether a section that is off by default is enabled. */
const isEnabled = ({ take, fields, ignore, warn }: OldCluster, section: string): boolean => {
  if (take(`${section}.enabled`, isBoolean)) return true;
  if (fields.has(section)) warn(section, 'had no effect without enabled: true and was dropped');
  ignore(section);
  return false;
};

export const convertStorage = (old: OldCluster): Json & { readonly size: string } => {
  const { take, warn } = old;
  const size = old.takeQuantity('persistence.size') ?? DEFAULT_SIZE;
  const persists = take('persistence.enabled', isBoolean) ?? true;
  if (!persists)
    warn(
      'persistence.enabled',
      `is false. Instead of an emptyDir, each member now gets a volume of ${size}; to use memory, set spec.storage.medium`,
    );
  const className = ['global.storageClass', 'persistence.storageClass', 'global.defaultStorageClass']
    .map((path) => take(path, isString))
    .find(Boolean);
  const policy = 'persistentVolumeClaimRetentionPolicy';
  const hasPolicy = isEnabled(old, policy);
  const deletes = (when: string): boolean => hasPolicy && take(`${policy}.${when}`, isString) === 'Delete';
  if (deletes('whenScaled') && old.takesOver)
    warn(
      `${policy}.whenScaled`,
      'is Delete, so the old volumes are deleted as the takeover scales the StatefulSet down',
    );
  const retention = !deletes('whenDeleted') && persists ? 'Retain' : undefined;
  return omitUndefined({ size, storageClassName: className === '-' ? '' : className, retention });
};

const takeSchedule = ({ take, reject }: OldCluster, path: string, fallback: string): string => {
  const schedule = take(path, isString)?.trim() ?? fallback;
  if (!isCronJobSchedule(schedule))
    reject(path.split('.'), `must be a schedule that a CronJob accepts, such as "${fallback}"`);
  return schedule;
};

export const convertBackup = (old: OldCluster): Json | undefined => {
  const { take, warn } = old;
  const at = 'disasterRecovery';
  if (!isEnabled(old, at)) return undefined;
  warn(at, 'became spec.backup. After a quorum loss, a snapshot is restored only when you confirm it');
  const existing = take(`${at}.pvc.existingClaim`, isString) ?? take('startFromSnapshot.existingClaim', isString);
  const claimName = existing ?? `${old.from}-snapshotter`;
  old.ignore(`${at}.pvc.size`, `${at}.pvc.storageClassName`);
  const keep =
    existing === undefined
      ? '. Annotate it with helm.sh/resource-policy=keep, or Helm deletes it with the release'
      : '';
  warn(
    `${at}.pvc`,
    `is reused, so PersistentVolumeClaim ${claimName} must exist and be writable by the new snapshot Pods${keep}`,
  );
  const limit = `${at}.cronjob.snapshotHistoryLimit`;
  const count = old.takeCount(limit) ?? 1;
  const keepLast = Math.min(Math.max(count, 1), MAX_KEEP_LAST);
  if (keepLast !== count)
    warn(limit, `is ${count} and became ${keepLast}, because retention.keepLast must be 1 to ${MAX_KEEP_LAST}`);
  return {
    schedule: takeSchedule(old, `${at}.cronjob.schedule`, '*/30 * * * *'),
    retention: { keepLast },
    destination: { pvc: omitUndefined({ claimName, subPath: take(`${at}.pvc.subPath`, isString) }) },
  };
};

export const convertBootstrap = (old: OldCluster): Json | undefined => {
  const at = 'startFromSnapshot';
  if (!isEnabled(old, at)) return undefined;
  const [claimName, subPath] = [
    old.take(`${at}.existingClaim`, isString),
    old.take(`${at}.snapshotFilename`, isString),
  ];
  if (old.takesOver) {
    old.warn(at, 'was dropped, because a takeover keeps the current data');
    return undefined;
  }
  if (claimName === undefined || subPath === undefined) old.reject([at], 'needs existingClaim and snapshotFilename');
  old.warn(at, 'makes the new cluster start from this snapshot, not from the current data');
  return { restore: { source: { pvc: { claimName, subPath } } } };
};

export const convertDefragmentation = (old: OldCluster): Json | undefined =>
  isEnabled(old, 'defrag')
    ? omitUndefined({
        schedule: takeSchedule(old, 'defrag.cronjob.schedule', '0 0 * * *'),
        suspend: old.take('defrag.cronjob.suspend', isBoolean) || undefined,
      })
    : undefined;
