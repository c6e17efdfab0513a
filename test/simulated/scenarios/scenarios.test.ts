/**
 * Runs the scenarios in this directory's text files. `UPDATE_SCENARIOS=1 node --test test/simulated/scenarios/scenarios.test.ts`
 * rewrites them with the current results. Review the diff, and commit it only if you understand every line.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { runScenarioFile } from './runner.ts';

const directory = import.meta.dirname;
const rewriting = process.env.UPDATE_SCENARIOS === '1';

describe('scenarios', () => {
  const files = readdirSync(directory).filter((name) => name.endsWith('.txt'));
  assert.ok(files.length > 0, `${directory} has no scenarios`);
  for (const file of files) {
    it(`produces the results in ${file}`, () => {
      const path = join(directory, file);
      const text = readFileSync(path, 'utf8');
      const { actual, entries: chapters } = runScenarioFile(text);
      assert.ok(chapters.length > 0, `${file} has no commands`);
      if (rewriting) {
        writeFileSync(path, actual);
        return;
      }
      for (const { directive, actual: result, expected } of chapters)
        assert.equal(result, expected, `after: ${directive}`);
      assert.equal(actual, text, `${file} is not formatted as UPDATE_SCENARIOS=1 would write it`);
    });
  }
});
