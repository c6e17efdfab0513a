/** A shell with `kubectl etcd` installed, which records a transcript of commands and output. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { bundlePlugin } from '../../../scripts/release/plugin.ts';
import type { Place } from '../../e2e/place.ts';

export type Terminal = {
  readonly folder: string;
  readonly env: NodeJS.ProcessEnv;
  /** Runs a command line and returns its output and exit code. */
  run(line: string): Promise<{ readonly said: string; readonly code: number }>;
  /** Runs a command line and asserts on its output and exit code. */
  type(line: string, says: RegExp, code?: number): Promise<void>;
  transcript(): string;
};

/** Uses a real ServiceAccount token, because `--as` would not show how kubectl behaves with limited credentials. */
const tokenWith = async (place: Place, role: string): Promise<string> => {
  await place.kubectl(['create', 'serviceaccount', role]);
  await place.kubectl([
    'create',
    'rolebinding',
    role,
    `--clusterrole=${role}`,
    `--serviceaccount=${place.namespace}:${role}`,
  ]);
  return (await place.kubectl(['create', 'token', role])).trim();
};

/** Binds the given ClusterRole in the namespace. Without a role, the user is a cluster administrator. */
export const openTerminal = async (place: Place, t: TestContext, role?: 'view' | 'edit'): Promise<Terminal> => {
  const folder = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  t.after(() => rm(folder, { recursive: true }));
  await bundlePlugin(folder);
  const config = JSON.parse(await place.kubectl(['config', 'view', '--minify', '--flatten', '-o', 'json']));
  config.contexts[0].context.namespace = place.namespace;
  if (role !== undefined) config.users[0].user = { token: await tokenWith(place, role) };
  const PATH = [folder, join(process.execPath, '..'), place.cluster.env.PATH].join(':');
  const env = { HOME: folder, KUBECONFIG: join(folder, 'config'), PATH };
  await writeFile(env.KUBECONFIG, JSON.stringify(config));
  const blocks: string[] = [];
  const runLine: Terminal['run'] = async (line) => {
    const script = `exec 2>&1; ${line}; echo "exit $?"`;
    const all = await run(['sh', '-c', script], { env, cwd: folder, timeoutMs: 300_000 });
    const end = all.lastIndexOf('exit ');
    return { said: all.slice(0, end), code: Number(all.slice(end + 'exit '.length)) };
  };
  return {
    folder,
    env,
    run: runLine,
    type: async (line, says, code = 0) => {
      const { said, code: ended } = await runLine(line);
      console.log(`$ ${line}\n${said}exit ${ended}\n`);
      // A subtest, so that one run reports every failing command.
      await t.test(line, () => {
        assert.match(said, says, `${line} printed:\n${said}`);
        assert.equal(ended, code, `${line} exited with ${ended} and printed:\n${said}`);
      });
      blocks.push(`$ ${line}${code === 0 ? '' : `   # exit code ${code}`}\n${said}`);
    },
    transcript: () => blocks.join('\n').replaceAll(place.namespace, 'team-a').replaceAll(folder, '/home/me'),
  };
};

const TRANSCRIPTS = join(import.meta.dirname, 'transcripts');

/**
 * Compares the session with a recorded transcript. Times and names vary between runs, so only commands and exit codes
 * are compared. Set `UPDATE_TRANSCRIPTS=1` to record it again.
 */
export const assertInPage = async (name: string, terminal: Terminal): Promise<void> => {
  const path = join(TRANSCRIPTS, name);
  if (process.env.UPDATE_TRANSCRIPTS === '1') await writeFile(path, terminal.transcript());
  else assert.deepEqual((await readFile(path, 'utf8')).match(/^\$ .*/gm), terminal.transcript().match(/^\$ .*/gm));
};
