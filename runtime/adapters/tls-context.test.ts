import assert from 'node:assert/strict';
import { test } from 'node:test';
import { rootCertificates } from 'node:tls';
import { sharedContext } from './tls-context.ts';

test('members share a TLS context only if they are verified against the same CAs', () => {
  const context = (ca: number, serverName: string) =>
    sharedContext({ ca: Buffer.from(rootCertificates[ca] ?? ''), serverName });
  assert.equal(context(0, 'a'), context(0, 'b'));
  assert.notEqual(context(0, 'a'), context(1, 'a'));
});
