import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  formatRetainedMember,
  formatRetainedUntil,
  parseRetainedMember,
  parseRetainedUntil,
} from './retained-volume.ts';

const end = Date.UTC(2026, 11, 25, 2, 12, 30);

describe('the retained-until label', () => {
  it('is a valid label value, is rounded up to a minute, and round-trips', () => {
    assert.equal(formatRetainedUntil(end), '2026-12-25T02.13Z');
    assert.equal(parseRetainedUntil(formatRetainedUntil(end)), Date.UTC(2026, 11, 25, 2, 13));
  });

  it('ends in the year 9999 for a retainFor that reaches beyond it', () => {
    for (const days of [9_999_999, 999_999_999])
      assert.equal(formatRetainedUntil(end + days * 86_400_000), '9999-12-31T00.00Z');
  });

  it('accepts a plain date set by the user', () => {
    assert.equal(parseRetainedUntil('2027-01-31'), Date.UTC(2027, 0, 31));
  });

  it('means no deadline if it is missing or malformed', () => {
    for (const label of [undefined, '', 'tomorrow', '2027-13-01', '2027-02-30T99.99Z', '1'])
      assert.equal(parseRetainedUntil(label), undefined, label);
  });
});

describe('the retained-member annotation', () => {
  const member = { clusterID: 'c1', memberID: 'a1', version: '3.6.16', peerTls: true, deletedAt: end };

  it('round-trips', () => {
    assert.deepEqual(parseRetainedMember(formatRetainedMember(member)), member);
  });

  it('is treated as missing if any field is invalid, so that no member starts on unknown data', () => {
    const written = JSON.parse(formatRetainedMember(member)) as Record<string, unknown>;
    for (const invalid of [
      { clusterID: undefined },
      { clusterID: 'ghost' },
      { memberID: 7 },
      { version: '3.6' },
      { peerTls: 'yes' },
      { deletedAt: 'now' },
    ]) {
      assert.equal(parseRetainedMember(JSON.stringify({ ...written, ...invalid })), undefined, JSON.stringify(invalid));
    }
    for (const annotation of [undefined, '', '{', 'null', '[]', '"text"'])
      assert.equal(parseRetainedMember(annotation), undefined, annotation);
  });
});
