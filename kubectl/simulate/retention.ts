/** Says which snapshots an edit deletes. The API server warns about the same (deploy/runtime/retention-policy.yaml). */

import type { EtcdSnapshotScheduleSpec } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { parseAgeMs } from '../../api/util/age.ts';
import { compare } from '../../api/util/quantity.ts';

type Retention = NonNullable<EtcdSnapshotScheduleSpec['retention']>;
type Backup = Pick<EtcdSnapshotScheduleSpec, 'retention'> | undefined;

const KEEP_FIELDS = ['keepLast', 'keepDaily', 'keepWeekly'] as const;

const keepsAll = (retention: Retention): boolean => KEEP_FIELDS.every((field) => retention[field] === undefined);

const loweredFields = (before: Retention, after: Retention): readonly string[] => {
  const [was, is] = [before, after].map(({ maxAge }) => parseAgeMs(maxAge));
  const isSmaller = compare(after.maxTotalSize ?? '1Ei', before.maxTotalSize ?? '1Ei') < 0;
  return [
    ...KEEP_FIELDS.filter((field) =>
      keepsAll(before) ? after[field] !== undefined : !keepsAll(after) && (after[field] ?? 0) < (before[field] ?? 0),
    ),
    ...((is ?? Infinity) < (was ?? Infinity) ? ['maxAge'] : []),
    ...(isSmaller ? ['maxTotalSize'] : []),
  ];
};

export const retentionRemarks = (current: Backup, desired: Backup): string[] => {
  const fields = current && desired ? loweredFields(current.retention ?? {}, desired.retention ?? {}) : [];
  return fields.length === 0
    ? []
    : [
        `snapshots that no longer fit ${fields.map((field) => `retention.${field}`).join(', ')} are permanently deleted`,
      ];
};
