/** Runs Tinyproxy, a real forward proxy, on loopback. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ensureProgram } from '../../tools/cluster/debian.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { waitUntilListening } from './s3-process.ts';

export type Tinyproxy = AsyncDisposable & {
  readonly url: string;
  /** The method and target of every request so far, from the proxy's own log. */
  requests(): Promise<readonly string[]>;
};

/** The proxy requires this login. */
export const tinyproxy = async (login: {
  readonly username: string;
  readonly password: string;
}): Promise<Tinyproxy> => {
  await ensureProgram('tinyproxy', 'tinyproxy-bin', () => undefined);
  const directory = await mkdtemp(join(tmpdir(), 'tinyproxy-'));
  const [config, log] = [join(directory, 'config'), join(directory, 'log')];
  const [port = 0] = await freePorts(1);
  const settings = ['Listen 127.0.0.1', `Port ${port}`, `BasicAuth ${login.username} ${login.password}`];
  await writeFile(config, [...settings, `LogFile "${log}"`, 'LogLevel Connect', ''].join('\n'));
  const child = spawn('tinyproxy', ['-d', '-c', config], { stdio: 'ignore' });
  const exited = once(child, 'exit');
  await waitUntilListening(child, port);
  return {
    url: `http://127.0.0.1:${port}`,
    requests: async () => (await readFile(log, 'utf8')).match(/(?<=Request \(.*\): )\S+ \S+/g) ?? [],
    [Symbol.asyncDispose]: async () => {
      child.kill('SIGKILL');
      await exited;
      await rm(directory, { recursive: true, force: true });
    },
  };
};
