/** What the controller and the plugin exchange with the agent about a continuous backup. */
import type { EtcdRestoreSpec } from './generated/etcdrestore.gen.ts';
import type { EtcdSnapshotScheduleStatus } from './generated/etcdsnapshotschedule.gen.ts';

export type ArchiveTarget = NonNullable<EtcdRestoreSpec['source']['archive']>;
export type ArchiveStatus = NonNullable<EtcdSnapshotScheduleStatus['archive']>;
export type ArchiveWindow = NonNullable<ArchiveStatus['windows']>[number];

export type HistoryQuery = {
  readonly clusterID: string;
  readonly prefix: string;
  /** RFC 3339. */
  readonly since?: string;
  readonly until?: string;
  /** Selects only revisions that delete a key under the prefix. */
  readonly deletesOnly?: boolean;
  /** The maximum number of revisions. */
  readonly limit: number;
};

/** What one revision changed under the prefix. It contains no values. */
export type HistoryEntry = {
  readonly revision: string;
  /** When the archiver received the revision. */
  readonly time: string;
  readonly puts: number;
  readonly deletes: number;
  /** The first few keys, decoded as UTF-8 and shortened. They may contain control characters. */
  readonly keys: readonly { readonly key: string; readonly deleted: boolean }[];
};

export type History = {
  /** The newest matching revisions, oldest first. */
  readonly entries: readonly HistoryEntry[];
  /** Whether the limit ended the search. */
  readonly truncated: boolean;
  readonly windows: readonly ArchiveWindow[];
  /** One message for each segment that could not be read, and whose changes are therefore not listed. */
  readonly skipped: readonly string[];
};
