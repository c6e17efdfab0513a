/** Checks a recorded run. It needs no cluster, and can be repeated with `node test/soak/chaos/analyze.ts DIRECTORY`. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Command } from 'commander';
import { binaryPath, builds, ensureBuilds } from '../../../scripts/lib/builds.ts';
import { run } from '../../../scripts/lib/command.ts';
import { resolveHistory } from './history.ts';
import { readRecording } from './journal.ts';
import type { Recording } from './records.ts';
import { createReport, type KeyResults } from './report.ts';

export const checkLinearizability = async (
  recording: Pick<Recording, 'history' | 'watches'>,
  ...flags: readonly string[]
): Promise<KeyResults> => {
  await ensureBuilds([builds.linearizable]);
  const input = JSON.stringify(resolveHistory(recording));
  return JSON.parse(
    await run([binaryPath(builds.linearizable, 'linearizable'), ...flags], { input, timeoutMs: 900_000 }),
  );
};

/** Prints and stores the report, and returns the failures. */
export const analyzeDirectory = async (directory: string): Promise<string[]> => {
  const recording = readRecording(directory);
  const results = await checkLinearizability(recording, '-html', join(directory, 'illegal.html'));
  const { failures, text } = createReport(recording, results);
  await writeFile(join(directory, 'report.txt'), text);
  console.log(`\n${text}`);
  return failures;
};

if (import.meta.main) {
  const [directory = ''] = new Command('analyze').argument('<directory>', 'a run in build/chaos').parse().args;
  process.exitCode = (await analyzeDirectory(directory)).length === 0 ? 0 : 1;
}
