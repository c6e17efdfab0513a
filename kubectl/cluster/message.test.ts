import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { readMessage } from './message.ts';

describe('a message of the operator', () => {
  it('is split into facts, but not inside brackets', () => {
    const { facts } = readMessage('1 of 3 answers; missing: a (gone; for good), b; wait');
    assert.deepEqual(facts, ['1 of 3 answers', 'missing: a (gone; for good), b', 'wait']);
    assert.deepEqual(readMessage(''), { facts: [], consents: [] });
  });

  it('has each consent separately, with when it is right, and keeps the text after it', () => {
    const first = 'recovery: {snapshot: "nightly", clusterID: "9b", acceptDataLoss: true}';
    const second = 'recovery: {survivor: demo-0, clusterID: "9b", acceptDataLoss: true}';
    const message = `lost; if all is gone (revisions 9 to 15; and later ones), add: ${first}; or, if unusable, ${second}. Read on`;
    assert.deepEqual(readMessage(message), {
      facts: ['lost', 'Read on'],
      consents: [
        { says: 'if all is gone (revisions 9 to 15; and later ones), add:', line: first },
        { says: 'or, if unusable,', line: second },
      ],
    });
  });

  it('has no consent if the line was cut short', () => {
    const message = 'lost; add: recovery: {survivor: demo-0, clust…';
    assert.deepEqual(readMessage(message), {
      facts: ['lost', 'add: recovery: {survivor: demo-0, clust…'],
      consents: [],
    });
  });

  it('keeps all its words, in every scenario of the runtime', async () => {
    const folder = join(import.meta.dirname, '../../test/scenarios');
    let consents = 0;
    for (const file of ['quorum-lost', 'recovery', 'recovery-from-snapshot', 'memory']) {
      const text = await readFile(join(folder, `${file}.txt`), 'utf8');
      for (const [, message = ''] of text.matchAll(/^ {2}Available=\w+ \w+: (.*)$/gm)) {
        const read = readMessage(message);
        const offered = message.match(/recovery: \{/g)?.length ?? 0;
        assert.equal(read.consents.length, offered, message);
        for (const { line } of read.consents) assert.match(line, /acceptDataLoss: true\}$/);
        const letters = (one: string): number => one.replaceAll(/[;. ]/g, '').length;
        const kept = [...read.facts, ...read.consents.map(({ says, line }) => says + line)].join('');
        assert.equal(letters(kept), letters(message), message);
        consents += offered;
      }
    }
    assert.ok(consents > 3, `${consents} consents were read`);
  });
});
