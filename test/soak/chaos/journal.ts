/** Writes and reads the directory of a run, which has one JSON Lines file for each kind of record. */
import { appendFileSync, existsSync, globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemNamespace } from '../../../scripts/release/names.ts';
import { nodeNames } from '../../tools/cluster/layout.ts';
import type {
  ActionRecord,
  MemberData,
  Operation,
  Recording,
  RunInfo,
  RuntimeExit,
  Sample,
  SnapshotRecord,
  WatchEvent,
} from './records.ts';
import { parseRuntimeLog } from './runtime-checks.ts';

/** Unlike `performance.now()`, this has the same origin in every process. */
export const now = (): number => Number(process.hrtime.bigint() / 1_000n) / 1_000;

type Files = {
  run: RunInfo;
  faults: ActionRecord;
  samples: Sample;
  exits: RuntimeExit;
  data: MemberData;
  snapshots: SnapshotRecord;
  [history: `history-${string}`]: Operation;
  [watch: `watch-${string}`]: WatchEvent;
};

export const append = <Name extends keyof Files>(directory: string, name: Name, record: Files[Name]): void =>
  appendFileSync(join(directory, `${name}.jsonl`), `${JSON.stringify(record)}\n`);

export const readRecords = <Name extends keyof Files>(directory: string, name: Name): Files[Name][] => {
  const file = join(directory, `${name}.jsonl`);
  if (!existsSync(file)) return [];
  return readFileSync(file, 'utf8')
    .split('\n')
    .slice(0, -1)
    .map((line) => JSON.parse(line) as Files[Name]);
};

export const readRecording = (directory: string): Recording => {
  const run = readRecords(directory, 'run').at(-1);
  if (run === undefined) throw new Error(`${directory} has no run.jsonl, so it is not a finished chaos run`);
  const logs = join(directory, 'logs', systemNamespace);
  return {
    run,
    history: nodeNames.flatMap((node) => readRecords(directory, `history-${node}`)),
    watches: Object.fromEntries(nodeNames.map((node) => [node, readRecords(directory, `watch-${node}`)])),
    actions: readRecords(directory, 'faults').sort((a, b) => a.from - b.from),
    samples: readRecords(directory, 'samples').sort((a, b) => a.at - b.at),
    exits: readRecords(directory, 'exits'),
    runtimeLog: globSync('*.log', { cwd: logs })
      .flatMap((file) => parseRuntimeLog(file.split('_')[0] ?? '', readFileSync(join(logs, file), 'utf8'), run))
      .sort((a, b) => a.at - b.at),
    data: readRecords(directory, 'data'),
    snapshots: readRecords(directory, 'snapshots'),
  };
};
