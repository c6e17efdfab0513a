/** Metrics of continuous backup. They come from the leader's last poll, because the status is written rarely. */
import { Gauge, type Registry } from 'prom-client';
import { gapStarts } from '../../core/archiver/status.ts';
import { parseClusterKey } from '../context.ts';
import type { ArchiveMemory } from './archives.ts';

const seconds = (time: string | undefined): number | undefined =>
  time === undefined ? undefined : Date.parse(time) / 1_000;

const hasResponded = ({ heard, poll }: ArchiveMemory): boolean => heard !== undefined && heard.at === poll?.at;

export const registerArchiveMetrics = (registry: Registry, archives: ReadonlyMap<string, ArchiveMemory>): void => {
  const gauge = (name: string, help: string, read: (memory: ArchiveMemory) => number | undefined): Gauge =>
    new Gauge({
      name,
      help,
      labelNames: ['namespace', 'schedule'],
      registers: [registry],
      collect() {
        this.reset();
        for (const [key, memory] of archives) {
          const { namespace, name: schedule } = parseClusterKey(key);
          const value = read(memory);
          if (value !== undefined) this.set({ namespace, schedule }, value);
        }
      },
    });
  gauge(
    'etcd_operator_archiver_up',
    "Whether a schedule's archiver responded to the last poll. Absent if no archiver should be running.",
    (memory) => (memory.since === undefined ? undefined : Number(hasResponded(memory))),
  );
  gauge(
    'etcd_operator_archive_lag_seconds',
    'How far the archive is behind the cluster. Absent if the archiver does not respond or has not caught up once.',
    (memory) => {
      const lagMs = hasResponded(memory) ? memory.heard?.archiver.report?.archive?.lagMs : undefined;
      return lagMs === undefined ? undefined : lagMs / 1_000;
    },
  );
  gauge(
    'etcd_operator_archive_window_start_timestamp_seconds',
    'Start of the newest restorable window, as a Unix timestamp.',
    ({ status }) => seconds(status?.windows?.at(-1)?.from),
  );
  gauge(
    'etcd_operator_archive_window_end_timestamp_seconds',
    'End of the newest restorable window, as a Unix timestamp.',
    ({ status }) => seconds(status?.windows?.at(-1)?.to),
  );
  gauge(
    'etcd_operator_archive_gaps',
    'Number of gaps between and after the 16 newest restorable windows.',
    ({ status }) => (status?.windows === undefined ? undefined : gapStarts(status).length),
  );
  gauge(
    'etcd_operator_archive_last_gap_timestamp_seconds',
    'When the last gap was detected, as a Unix timestamp. Absent if there has been none.',
    ({ status }) => seconds(status?.lastGapTime),
  );
  gauge(
    'etcd_operator_archive_size_bytes',
    "Size of the base snapshots and the log of the cluster's current ID.",
    ({ status }) => status?.sizeBytes,
  );
};
