import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../../test/tools/property.ts';
import { decodeKey, escapeKey } from './key-text.ts';
import { plainText } from './plain-text.ts';

const piece = fc.oneof(
  fc.uint8Array({ maxLength: 2 }),
  fc.constantFrom(...' \t\n\0"\\xu0é東😀\u00a0\u202e\ufeff\ufffd\u{e0041}').map((text) => Buffer.from(text)),
  // An encoded surrogate and an overlong form.
  fc.constantFrom(Buffer.of(0xed, 0xb3, 0xbf), Buffer.of(0xe0, 0x80, 0x80)),
);

const readBack = (shown: string): Buffer =>
  Buffer.concat(
    [...shown.matchAll(/\\x(..)|(?:\\[^x]|[^\\])+/g)].map(([text, byte]) =>
      byte === undefined ? Buffer.from(JSON.parse(`"${text}"`)) : Buffer.from(byte, 'hex'),
    ),
  );

test('the bytes of any key can be read back from how it is shown', async () => {
  await fc.assert(
    fc.property(fc.array(piece), (pieces) => {
      const key = Buffer.concat(pieces);
      assert.deepEqual(readBack(plainText(escapeKey(decodeKey(key)), 1_000)), key);
    }),
    { numRuns: 1_000 },
  );
});
