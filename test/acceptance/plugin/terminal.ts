/** A shell in which a person has installed `kubectl etcd`. It keeps what was typed and printed, for a page of the docs. */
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
  /** Runs a line. Returns what it printed, and its exit code. */
  run(line: string): Promise<{ readonly said: string; readonly code: number }>;
  /** Runs a line, and fails unless it prints this and ends with this code. */
  type(line: string, says: RegExp, code?: number): Promise<void>;
  transcript(): string;
};

/** A real account with a token, since `--as` would not show what kubectl does with a weak login. */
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

/** The person has this ClusterRole in the namespace. Without a role, they may do everything. */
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
      // A test of its own, so that one run shows all commands that fail.
      await t.test(line, () => {
        assert.match(said, says, `${line} has printed:\n${said}`);
        assert.equal(ended, code, `${line} has ended with ${ended}, and printed:\n${said}`);
      });
      blocks.push(`\`\`\`console\n$ ${line}${code === 0 ? '' : `   # exit code ${code}`}\n${said}\`\`\`\n`);
    },
    transcript: () => blocks.join('\n').replaceAll(place.namespace, 'team-a').replaceAll(folder, '/home/me'),
  };
};

export const PAGES = join(import.meta.dirname, '../../../docs/kubectl-etcd');
export const updatesPages = process.env.UPDATE_TRANSCRIPTS === '1';
const HEADING = '## Transcript\n';

/** Times and names differ in each run, so only commands and exit codes are compared. `UPDATE_TRANSCRIPTS=1` writes the page. */
export const assertInPage = async (name: string, terminal: Terminal): Promise<void> => {
  const path = join(PAGES, name);
  const [head, shown = ''] = (await readFile(path, 'utf8')).split(HEADING);
  if (updatesPages) await writeFile(path, `${head}${HEADING}\n${terminal.transcript()}`);
  else assert.deepEqual(shown.match(/^\$ .*/gm), terminal.transcript().match(/^\$ .*/gm));
};
