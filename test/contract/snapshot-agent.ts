/** Runs the snapshot Job's agent as a process, with the same input and credentials as in its Pod. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { S3Destination } from '../../runtime/adapters/s3/s3-store.ts';
import { parseReport } from '../../runtime/controllers/snapshots/snapshots.ts';
import { SNAPSHOT_REQUEST_ENV, type SnapshotRequest } from '../../runtime/core/snapshots/snapshot-job.ts';
import type { AgentReport } from '../../runtime/core/snapshots/snapshot-plan.ts';

const main = join(import.meta.dirname, '../../runtime/agent/main.ts');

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
  const { endpoint, bucket, region = 'us-east-1', credentials } = store;
  const fullOrder: SnapshotRequest = { ...order, destination: { kind: 's3', endpoint, bucket, region } };
  const child = spawn(process.execPath, [main, 'snapshot', '--port', String(port)], {
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      [SNAPSHOT_REQUEST_ENV]: JSON.stringify(fullOrder),
      ETCD_OPERATOR_TERMINATION_LOG: message,
      AWS_ACCESS_KEY_ID: credentials?.accessKeyId ?? '',
      AWS_SECRET_ACCESS_KEY: credentials?.secretAccessKey ?? '',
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
      report: text === undefined ? undefined : parseReport(text),
      output,
    };
  });
  await once(child, 'spawn');
  return { ended, kill: (signal) => void child.kill(signal) };
};
