/** Answers which clusters are unprotected, out of date or about to fill up, in the same words for `status` and the web UI. */
import type { EtcdCluster, EtcdClusterStatus } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshotSchedule } from '../../api/generated/etcdsnapshotschedule.gen.ts';
import { compareVersions } from '../../api/upgrade-path.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { ago } from '../util/terminal.ts';

export type Risk = 'NearlyFull' | 'NoBackup' | 'Exposed' | 'OldVersion';

/** What is not known is absent, and is no risk. */
export type Protection = {
  readonly database?: NonNullable<EtcdClusterStatus['database']>;
  readonly hasBackupSchedule?: boolean;
  /** The time as of which the newest snapshot or archive has the data. */
  readonly lastBackupTime?: string;
  /** The status of the condition `Exposed`. */
  readonly exposed?: string;
  readonly risks: readonly Risk[];
};

/** The share of the quota at which the operator reports `SpaceLow`. */
const NEARLY_FULL = 0.8;

/** During an upgrade, `status.version` has the lowest and the highest version. */
const versionsOf = ({ status }: EtcdCluster): string[] => status?.version?.split('-') ?? [];

/** Returns a function that describes one of these clusters. `schedules` is undefined if they could not be listed. */
export const assessFleet = (
  clusters: readonly EtcdCluster[],
  schedules: readonly EtcdSnapshotSchedule[] | undefined,
): ((cluster: EtcdCluster) => Protection) => {
  const newest = clusters.flatMap(versionsOf).toSorted(compareVersions).at(-1) ?? '';
  const byCluster = Map.groupBy(
    schedules ?? [],
    ({ metadata, spec }) => `${metadata.namespace}/${spec.clusterRef.name}`,
  );
  return (cluster) => {
    const { metadata, spec, status: { database, backups, conditions } = {} } = cluster;
    const own = byCluster.get(`${metadata.namespace}/${metadata.name}`) ?? [];
    const lastBackupTime = [backups, ...own.map(({ status }) => status)]
      .flatMap((of) => [of?.lastSuccessfulTime, of?.archive?.needsBase ? undefined : of?.archive?.archivedUntil])
      .filter((time) => time !== undefined)
      .toSorted((a, b) => Date.parse(a) - Date.parse(b))
      .at(-1);
    const isScheduled = spec.backup !== undefined || backups !== undefined || own.length > 0;
    const hasBackupSchedule = isScheduled || (schedules && false);
    const exposed = conditions?.find(({ type }) => type === 'Exposed')?.status;
    const [lowest = newest] = versionsOf(cluster);
    const found: Readonly<Record<Risk, boolean>> = {
      NearlyFull: Number(database?.sizeBytes) >= NEARLY_FULL * Number(database?.quotaBytes),
      NoBackup: hasBackupSchedule !== undefined && lastBackupTime === undefined,
      Exposed: exposed === 'True',
      OldVersion: lowest !== newest,
    };
    const risks = (Object.keys(found) as Risk[]).filter((risk) => found[risk]);
    return { ...omitUndefined({ database, hasBackupSchedule, lastBackupTime, exposed }), risks };
  };
};

export const RISK_LABELS: Readonly<Record<Risk, string>> = {
  NearlyFull: 'nearly full',
  NoBackup: 'without a backup',
  Exposed: 'exposed',
  OldVersion: 'behind the newest version here',
};

/** Such as "2 without a backup, 1 exposed", or an empty string. */
export const countRisks = (clusters: readonly Protection[]): string =>
  Object.entries(RISK_LABELS)
    .map(([risk, label]) => [clusters.filter(({ risks }) => risks.includes(risk as Risk)).length, label] as const)
    .flatMap(([count, label]) => (count === 0 ? [] : `${count} ${label}`))
    .join(', ');

export type Figure = { readonly title: string; readonly text: string; readonly isRisk: boolean };

export const describeProtection = (cluster: Protection & { readonly version?: string }, now: number): Figure[] => {
  const { version = '?', database, hasBackupSchedule, lastBackupTime, exposed, risks } = cluster;
  const has = (risk: Risk): boolean => risks.includes(risk);
  const noBackup = hasBackupSchedule === undefined ? '?' : hasBackupSchedule ? 'none yet' : 'none';
  return [
    { title: 'Version', text: has('OldVersion') ? `${version} (behind)` : version, isRisk: has('OldVersion') },
    {
      title: 'Used',
      text: `${database?.used ?? '?'}${has('NearlyFull') ? ' (nearly full)' : ''}`,
      isRisk: has('NearlyFull'),
    },
    { title: 'Backup', text: ago(now, lastBackupTime) ?? noBackup, isRisk: has('NoBackup') },
    { title: 'Exposed', text: { True: 'yes', False: 'no' }[exposed ?? ''] ?? '?', isRisk: has('Exposed') },
  ];
};
