/** Runs the agent as a process, with the same input and credentials as in its Pods. */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { S3Destination } from '../../../runtime/adapters/s3/s3-store.ts';
import type { FetchRequest } from '../../../runtime/agent/restore/fetch-snapshot.ts';
import { RESTORE_REQUEST_ENV } from '../../../runtime/core/restore/seeding.ts';
import { parseSnapshotReport } from '../../../runtime/core/snapshots/reports.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../../runtime/core/snapshots/snapshot-job.ts';
import type { AgentReport } from '../../../runtime/core/snapshots/snapshot-plan.ts';

const main = join(import.meta.dirname, '../../../runtime/agent/main.ts');

export type AgentExit = {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
  /** The report as the controller reads it from the Pod, or undefined if the agent wrote none. */
  readonly report: AgentReport | undefined;
  readonly output: string;
};

export type RunningAgent = {
  readonly ended: Promise<AgentExit>;
  kill(signal: NodeJS.Signals): void;
};

export const storeEnv = ({ credentials, env }: S3Destination): NodeJS.ProcessEnv => ({
  AWS_ACCESS_KEY_ID: credentials?.accessKeyId ?? '',
  AWS_SECRET_ACCESS_KEY: credentials?.secretAccessKey ?? '',
  AWS_EC2_METADATA_DISABLED: 'true',
  ...env,
});

/** Fetches a snapshot into `work` as the first step of a restore does, and returns the file. */
export const fetchAgent = async (store: S3Destination, key: string, version: string, work: string): Promise<string> => {
  const order: FetchRequest = { source: { kind: 's3', endpoint: store.endpoint, bucket: store.bucket, key }, version };
  const env = { [RESTORE_REQUEST_ENV]: JSON.stringify(order), ...storeEnv(store) };
  await promisify(execFile)(process.execPath, [main, 'fetch', '--work', join(work, 'fetched')], { env });
  return join(work, 'fetched/snapshot.db');
};

/**
 * `store` is the bucket with its endpoint and credentials. The agent serves its progress on `port`, by default a random
 * one.
 */
export const snapshotAgent = async (
  order: Omit<SnapshotRequest, 'destination'>,
  store: S3Destination,
  port = 0,
): Promise<RunningAgent> => {
  const directory = await mkdtemp(join(tmpdir(), 'snapshot-agent-'));
  const message = join(directory, 'termination-log');
  const { endpoint, bucket, region = 'us-east-1' } = store;
  const fullOrder: SnapshotRequest = { ...order, destination: { kind: 's3', endpoint, bucket, region } };
  const child = spawn(process.execPath, [main, 'snapshot', '--port', String(port)], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      [SNAPSHOT_REQUEST_ENV]: JSON.stringify(fullOrder),
      ETCD_OPERATOR_TERMINATION_LOG: message,
      ...storeEnv(store),
    },
  });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (piece: Buffer) => (output += piece.toString()));
  const ended = once(child, 'close').then(async ([code, signal]): Promise<AgentExit> => {
    const text = await readFile(message, 'utf8').catch(() => undefined);
    await rm(directory, { recursive: true, force: true });
    return {
      code: code as number | null,
      signal: signal as NodeJS.Signals | null,
      report: text === undefined ? undefined : parseSnapshotReport({ exitCode: code ?? 1, message: text }),
      output,
    };
  });
  await once(child, 'spawn');
  return { ended, kill: (signal) => void child.kill(signal) };
};
