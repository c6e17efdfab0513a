/**
 * Plays the stories in the text files of this folder. `UPDATE_SCENARIOS=1 node --test test/scenarios/scenarios.test.ts` writes
 * today's results into them. Read the diff then, and commit it only if you understand each line.
 */
import assert from 'node:assert/strict';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { playAll } from './runner.ts';

const folder = import.meta.dirname;
const rewriting = process.env.UPDATE_SCENARIOS === '1';

describe('scenarios', () => {
  const files = readdirSync(folder).filter((name) => name.endsWith('.txt'));
  assert.ok(files.length > 0, `${folder} has no stories`);
  for (const file of files) {
    it(`has the results that ${file} lists`, () => {
      const path = join(folder, file);
      const text = readFileSync(path, 'utf8');
      const { actual, chapters } = playAll(text);
      assert.ok(chapters.length > 0, `${file} has no commands`);
      if (rewriting) {
        writeFileSync(path, actual);
        return;
      }
      for (const { directive, actual: answer, expected } of chapters)
        assert.equal(answer, expected, `after: ${directive}`);
      assert.equal(actual, text, `${file} has another form than UPDATE_SCENARIOS=1 would give it`);
    });
  }
});
