/** The result of a drill. Users share it, so it has no name, address or message. */
import type { OUTPUT_VERSION } from '../../cluster/status.ts';
import { colourize, type Page, sections, table } from '../../util/terminal.ts';
import type { DiskLatency } from '../ui/metrics.ts';
import type { Measurement } from './steps.ts';

export type StepResult = Measurement & {
  readonly name: string;
  readonly seconds: number;
  /** The reason, if the step failed. */
  readonly failure?: string;
};

export type DrillReport = {
  readonly apiVersion: typeof OUTPUT_VERSION;
  readonly kind: 'Drill';
  readonly passed: boolean;
  readonly platform: {
    readonly plugin: string;
    readonly kubernetes?: string;
    readonly etcd: string;
    readonly provisioner?: string;
    readonly store?: string;
    readonly tls: boolean;
  };
  readonly fsync?: DiskLatency;
  readonly steps: readonly StepResult[];
};

const describeFsync = (fsync: DiskLatency | undefined): string =>
  fsync === undefined
    ? 'not measured'
    : `${fsync.isLonger ? 'above' : 'at most'} ${fsync.ms} ms${fsync.isSlow ? ', which is too slow for etcd' : ''}`;

export const drillText = (page: Page, { passed, platform, fsync, steps }: DrillReport): string =>
  sections(
    [colourize(page, passed ? 'good' : 'bad', passed ? 'The drill passed.' : 'The drill failed.')],
    table(
      page,
      ['STEP', 'RESULT', 'TIME', 'LONGEST PAUSE', 'WRITES LOST'],
      steps.map(({ name, failure, seconds, longestPauseMs, lostWrites }) => [
        name,
        { text: failure ?? 'ok', tone: failure === undefined ? 'good' : 'bad' },
        `${seconds} s`,
        longestPauseMs === undefined ? '-' : `${(longestPauseMs / 1_000).toFixed(2)} s`,
        String(lostWrites ?? '-'),
      ]),
    ),
    [
      `99th percentile of fsync on the slowest member: ${describeFsync(fsync)}`,
      Object.entries(platform)
        .map(([key, value]) => `${key} ${value}`)
        .join(', '),
    ],
  );
