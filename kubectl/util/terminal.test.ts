import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { colourize, duration, sanitize, table, withRelativeTimes, wrap } from './terminal.ts';

describe('text from the cluster', () => {
  it('has no control characters, even in field names', () => {
    const evil = { message: 'a\u001b[2J\u009b31mb\u202ec\nd\r', 'k\u0007': [1, null, '\u0000x'] };
    assert.deepEqual(sanitize(evil), { message: 'a [2J 31mb c d', k: [1, null, 'x'] });
  });
  it('is truncated if it is very long', () => {
    assert.ok(sanitize('x'.repeat(10_000_000)).length <= 4_000);
  });
});

describe('terminal output', () => {
  it('wraps between words and never inside one', () => {
    assert.deepEqual(wrap('one two three https://a.very.long/word four', 10), [
      'one two',
      'three',
      'https://a.very.long/word',
      'four',
    ]);
    assert.deepEqual(wrap('all of it', Number.POSITIVE_INFINITY), ['all of it']);
  });
  it('sizes columns to their content and truncates only the last one', () => {
    const page = { width: 50, colours: false };
    const lines = table(page, ['A', 'WHY'], [['long-name', 'w'.repeat(99)]]);
    assert.deepEqual(lines, ['A          WHY', `long-name  ${'w'.repeat(39)}…`]);
  });
  it('uses colours only if enabled, without shifting columns', () => {
    assert.equal(colourize({ width: 80, colours: false }, 'bad', 'x'), 'x');
    const row = [{ text: 'ab', tone: 'bad' }, 'c'] as const;
    assert.equal(table({ width: 80, colours: true }, ['A', 'B'], [row])[1], '\u001b[31mab\u001b[0m  c');
  });
  it('formats durations with a single unit', () => {
    const formatted = [0, 59_000, 119_000, 120_000, 7_199_000, 7_200_000, 172_799_000, 172_800_000].map(duration);
    assert.deepEqual(formatted, ['0 s', '59 s', '119 s', '2 min', '119 min', '2 h', '47 h', '2 days']);
  });
  it('adds the relative time to timestamps', () => {
    const now = Date.parse('2026-01-01T00:00:00Z');
    assert.equal(
      withRelativeTimes(now, 'from 2026-01-01T00:10:00Z on, last at 2025-12-31T21:00:00.123Z'),
      'from 2026-01-01T00:10:00Z (in 10 min) on, last at 2025-12-31T21:00:00.123Z (2 h ago)',
    );
  });
});
