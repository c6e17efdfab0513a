/** A shell with `kubectl etcd` installed, which records a transcript of commands and output. */
import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { run } from '../../../scripts/lib/command.ts';
import { bundlePlugin } from '../../../scripts/release/plugin.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';

export type Terminal = {
  readonly directory: string;
  readonly env: NodeJS.ProcessEnv;
  /** Runs a command line and returns its output and exit code. */
  run(line: string, timeoutMs?: number): Promise<{ readonly output: string; readonly code: number }>;
  /** Runs a command line and asserts on its output and exit code. */
  type(line: string, expected: RegExp, code?: number): Promise<void>;
  transcript(): string;
};

/** Uses a real ServiceAccount token, because `--as` would not show how kubectl behaves with limited credentials. */
const createToken = async (ns: TestNamespace, role: string): Promise<string> => {
  await ns.kubectl(['create', 'serviceaccount', role]);
  await ns.kubectl([
    'create',
    'rolebinding',
    role,
    `--clusterrole=${role}`,
    `--serviceaccount=${ns.namespace}:${role}`,
  ]);
  return (await ns.kubectl(['create', 'token', role])).trim();
};

/** Binds the given ClusterRole in the namespace. Without a role, the user is a cluster administrator. */
export const openTerminal = async (ns: TestNamespace, t: TestContext, role?: 'view' | 'edit'): Promise<Terminal> => {
  const directory = await mkdtemp(join(tmpdir(), 'kubectl-etcd-'));
  t.after(() => rm(directory, { recursive: true }));
  await bundlePlugin(directory);
  const config = JSON.parse(await ns.kubectl(['config', 'view', '--minify', '--flatten', '-o', 'json']));
  config.contexts[0].context.namespace = ns.namespace;
  if (role !== undefined) config.users[0].user = { token: await createToken(ns, role) };
  const PATH = [directory, join(process.execPath, '..'), ns.cluster.env.PATH].join(':');
  const env = { HOME: directory, KUBECONFIG: join(directory, 'config'), PATH };
  await writeFile(env.KUBECONFIG, JSON.stringify(config));
  const blocks: string[] = [];
  const runLine: Terminal['run'] = async (line, timeoutMs = 300_000) => {
    const script = `exec 2>&1; ${line}; echo "exit $?"`;
    const all = await run(['sh', '-c', script], { env, cwd: directory, timeoutMs });
    const end = all.lastIndexOf('exit ');
    return { output: all.slice(0, end), code: Number(all.slice(end + 'exit '.length)) };
  };
  return {
    directory,
    env,
    run: runLine,
    type: async (line, expected, code = 0) => {
      const { output, code: exitCode } = await runLine(line);
      console.log(`$ ${line}\n${output}exit ${exitCode}\n`);
      // A subtest, so that one run reports every failing command.
      await t.test(line, () => {
        assert.match(output, expected, `${line} printed:\n${output}`);
        assert.equal(exitCode, code, `${line} exited with ${exitCode} and printed:\n${output}`);
      });
      blocks.push(`$ ${line}${code === 0 ? '' : `   # exit code ${code}`}\n${output}`);
    },
    transcript: () => blocks.join('\n').replaceAll(ns.namespace, 'team-a').replaceAll(directory, '/home/me'),
  };
};

const TRANSCRIPTS = join(import.meta.dirname, 'transcripts');

/**
 * Compares the session with a recorded transcript. Times and names vary between runs, so only commands and exit codes
 * are compared. Set `UPDATE_TRANSCRIPTS=1` to record it again.
 */
export const assertMatchesTranscript = async (name: string, terminal: Terminal): Promise<void> => {
  const path = join(TRANSCRIPTS, name);
  if (process.env.UPDATE_TRANSCRIPTS === '1') await writeFile(path, terminal.transcript());
  else assert.deepEqual((await readFile(path, 'utf8')).match(/^\$ .*/gm), terminal.transcript().match(/^\$ .*/gm));
};
