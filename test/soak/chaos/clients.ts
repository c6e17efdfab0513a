/**
 * Runs a client process in each node's network namespace. It uses that node's kube-proxy rules and links as a Pod would,
 * but keeps its history when the node loses power.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { type NodeName, nodeNames } from '../../tools/cluster/layout.ts';
import { requireInit } from '../../tools/cluster/node.ts';
import type { Credentials } from './connection.ts';

export type ClientSettings = {
  readonly directory: string;
  readonly node: NodeName;
  /** The address of the client Service. */
  readonly ip: string;
  readonly tls: Credentials | undefined;
  readonly clusterId: string;
  readonly seed: number;
  readonly staleReads: boolean;
  readonly watchOnly: boolean;
};

export type Clients = AsyncDisposable & {
  start(node: NodeName): Promise<void>;
  /** Returns once the requests in flight have been recorded. */
  stop(node: NodeName): Promise<void>;
};

const STOP_TIMEOUT_MS = 30_000;

export const startClients = async (
  settings: Omit<ClientSettings, 'node'>,
  onError: (error: unknown) => void,
): Promise<Clients> => {
  const stoppers = new Map<NodeName, () => Promise<void>>();
  const start = async (node: NodeName): Promise<void> => {
    const program = [process.execPath, join(import.meta.dirname, 'client-process.ts')];
    const child = spawn('nsenter', ['-t', String(await requireInit(node)), '-n', '--', ...program], {
      stdio: ['pipe', 'inherit', 'inherit'],
      // Ctrl-C must not kill it with requests in flight.
      detached: true,
    });
    const exited = once(child, 'exit').then(([code, signal]) => {
      if (code !== 0) onError(`the clients on ${node} exited with ${code ?? signal}`);
    }, onError);
    child.stdin.on('error', onError).write(`${JSON.stringify({ ...settings, node })}\n`);
    stoppers.set(node, async () => {
      stoppers.delete(node);
      child.stdin.end();
      const timer = setTimeout(() => child.kill('SIGKILL'), STOP_TIMEOUT_MS);
      await exited;
      clearTimeout(timer);
    });
  };
  const stop = async (node: NodeName): Promise<void> => stoppers.get(node)?.();
  await Promise.all(nodeNames.map((node) => start(node).catch(onError)));
  return { start, stop, [Symbol.asyncDispose]: async () => void (await Promise.all(nodeNames.map(stop))) };
};
