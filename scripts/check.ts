/**
 * Static checks: types, lint and format, generated files, unused code and imports. The steps run in parallel and to
 * completion, and the check fails if any of them fails.
 */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { allWrongImports } from './imports.ts';

const root = join(import.meta.dirname, '..');
/** Only ends a hang. On a busy machine with two cores, a correct run can take several minutes. */
const DEADLINE_MS = 900_000;

interface Outcome {
  ok: boolean;
  output: string;
}

const command =
  (file: string, ...args: string[]) =>
  (): Promise<Outcome> =>
    new Promise((resolve) => {
      const child = spawn(file, args, { cwd: root, stdio: ['ignore', 'pipe', 'pipe'], timeout: DEADLINE_MS });
      const chunks: Buffer[] = [];
      child.stdout.on('data', (chunk: Buffer) => chunks.push(chunk));
      child.stderr.on('data', (chunk: Buffer) => chunks.push(chunk));
      child.on('error', (error) => resolve({ ok: false, output: error.message }));
      child.on('close', (code, signal) => {
        const output = Buffer.concat(chunks).toString();
        resolve({ ok: code === 0, output: signal ? `${output}\nterminated by ${signal}` : output });
      });
    });

const binary = (name: string): string => join(root, 'node_modules/.bin', name);

const steps: Record<string, () => Promise<Outcome>> = {
  types: command(binary('tsc'), '-p', root),
  // The page of `kubectl etcd ui` is checked separately, because browsers and Node.js have different globals.
  page: command(binary('tsc'), '-p', join(root, 'kubectl/commands/ui/browser')),
  // Warnings fail the check. Suppress a false positive with a comment in the code.
  lint: command(binary('biome'), 'check', '--error-on-warnings', root),
  generated: command(process.execPath, join(root, 'scripts/generate.ts'), '--check'),
  // knip.json lists the files that are started by path instead of being imported.
  unused: command(process.execPath, binary('knip')),
  imports: async () => {
    const found = await allWrongImports(root);
    return { ok: found.length === 0, output: found.join('\n') };
  },
};

const started = performance.now();
const seconds = (since: number): string => `${((performance.now() - since) / 1000).toFixed(1)} s`;
const outcomes = await Promise.all(
  Object.entries(steps).map(async ([name, step]) => {
    const outcome = await step();
    console.log(`${outcome.ok ? 'passed' : 'FAILED'}  ${name.padEnd(10)}${seconds(started)}`);
    return { name, ...outcome };
  }),
);

const failed = outcomes.filter(({ ok }) => !ok);
for (const { name, output } of failed) console.error(`\n${name}:\n${output.trim()}`);
if (failed.length > 0) {
  console.error(`\ncheck failed: ${failed.map(({ name }) => name).join(', ')}`);
  process.exitCode = 1;
} else {
  console.log(`check passed in ${seconds(started)}`);
}
