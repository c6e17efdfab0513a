/** Runs the containers of a seed Pod as the kubelet would, with local directories as mounts and loopback as the network. */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Container, Pod } from 'kubernetes-types/core/v1.js';
import { AGENT_COMMAND, readSeedReport, type SeedReport } from '../../../runtime/core/restore/seeding.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { type EtcdWorkbench, etcdBinary } from './etcd-process.ts';

const AGENT = join(import.meta.dirname, '../../../runtime/agent/main.ts');

/**
 * Throws an error with the message that the controller would build if a container fails.
 * @param mounts the local directory for each mount path
 */
export const runSeedPod = async (
  { spec }: Pod,
  { bench, version, mounts }: { bench: EtcdWorkbench; version: string; mounts: Readonly<Record<string, string>> },
): Promise<SeedReport | undefined> => {
  const binaries = dirname(await etcdBinary(version));
  const [client, peer] = await freePorts(2);
  const localize = (text: string): string =>
    Object.entries(mounts)
      .reduce((result, [path, local]) => result.replace(`${path}/`, `${local}/`), text)
      .replace('127.0.0.1:2379', `127.0.0.1:${client}`)
      .replaceAll('127.0.0.1:2380', `127.0.0.1:${peer}`);
  const message = bench.path('termination-log');
  const localArgs = ({ name, volumeMounts = [] }: Container): string[] => {
    if (name === 'report') return ['--message', message];
    return name === 'fetch' ? ['--volume', mounts[volumeMounts[1]?.mountPath ?? ''] ?? ''] : [];
  };
  const command = (container: Container): [string, string[]] => {
    const [binary = '', ...rest] = (container.command ?? []).map(localize);
    return binary === AGENT_COMMAND[0]
      ? [process.execPath, [AGENT, ...rest.slice(AGENT_COMMAND.length - 1), ...localArgs(container)]]
      : [join(binaries, binary.replace('/usr/local/bin/', '')), rest];
  };
  const sidecars: ChildProcess[] = [];
  try {
    for (const container of [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])]) {
      const [binary, args] = command(container);
      const env = Object.fromEntries((container.env ?? []).map(({ name, value }) => [name, value]));
      if (container.restartPolicy === 'Always') {
        const child = spawn(binary, args, { stdio: 'ignore', env });
        await once(child, 'spawn');
        sidecars.push(child);
      } else {
        await promisify(execFile)(binary, args, { env }).catch(({ code, stderr }: { code: number; stderr: string }) => {
          throw new Error(`${container.name} ended with ${code}: ${stderr.slice(-2_048)}`);
        });
      }
    }
  } finally {
    for (const child of sidecars) child.kill('SIGTERM');
    await Promise.all(sidecars.map((child) => child.exitCode ?? once(child, 'close')));
  }
  return readSeedReport(JSON.parse(await readFile(message, 'utf8')));
};
