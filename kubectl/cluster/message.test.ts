import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { splitMessage } from './message.ts';

describe('an operator message', () => {
  it('is split into clauses, but not inside brackets', () => {
    const { facts } = splitMessage('1 of 3 answers; missing: a (gone; for good), b; wait');
    assert.deepEqual(facts, ['1 of 3 answers', 'missing: a (gone; for good), b', 'wait']);
    assert.deepEqual(splitMessage(''), { facts: [], recoveries: [] });
  });

  it('yields each recovery option with its description, and keeps the text after it', () => {
    const first = 'recovery: {snapshot: "nightly", clusterID: "9b", acceptDataLoss: true}';
    const second = 'recovery: {survivor: demo-0, clusterID: "9b", acceptDataLoss: true}';
    const message = `lost; if all is gone (revisions 9 to 15; and later ones), add: ${first}; or, if unusable, ${second}. Read on`;
    assert.deepEqual(splitMessage(message), {
      facts: ['lost', 'Read on'],
      recoveries: [
        { description: 'if all is gone (revisions 9 to 15; and later ones), add:', spec: first },
        { description: 'or, if unusable,', spec: second },
      ],
    });
  });

  it('keeps a recovery option intact if a quoted value contains a brace', () => {
    const spec = 'recovery: {source: {"s3":{"key":"a}b/SNAPSHOT.db"}}, clusterID: "9b", acceptDataLoss: true}';
    assert.deepEqual(splitMessage(`lost; add: ${spec}`), {
      facts: ['lost'],
      recoveries: [{ description: 'add:', spec }],
    });
  });

  it('yields no recovery option if the line was truncated', () => {
    const message = 'lost; add: recovery: {survivor: demo-0, clust…';
    assert.deepEqual(splitMessage(message), {
      facts: ['lost', 'add: recovery: {survivor: demo-0, clust…'],
      recoveries: [],
    });
  });

  it('loses no text for the messages in the scenario files', async () => {
    const directory = join(import.meta.dirname, '../../test/simulated/scenarios');
    let optionCount = 0;
    for (const file of ['quorum-lost', 'recovery', 'recovery-from-snapshot', 'memory']) {
      const text = await readFile(join(directory, `${file}.txt`), 'utf8');
      for (const [, message = ''] of text.matchAll(/^ {2}Available=\w+ \w+: (.*)$/gm)) {
        const read = splitMessage(message);
        const offered = message.match(/recovery: \{/g)?.length ?? 0;
        assert.equal(read.recoveries.length, offered, message);
        for (const { spec } of read.recoveries) assert.match(spec, /acceptDataLoss: true\}$/);
        const letters = (text: string): number => text.replaceAll(/[;. ]/g, '').length;
        const kept = [...read.facts, ...read.recoveries.map(({ description, spec }) => description + spec)].join('');
        assert.equal(letters(kept), letters(message), message);
        optionCount += offered;
      }
    }
    assert.ok(optionCount > 3, `${optionCount} recovery options were parsed`);
  });
});
