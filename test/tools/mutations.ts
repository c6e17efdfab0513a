/** Inputs for fuzzing the readers of binary formats. */
import assert from 'node:assert/strict';
import { fc } from './property.ts';

/**
 * Copies of valid input with a few bytes changed, and sometimes truncated.
 * @param offsets where changes are most likely to matter; defaults to everywhere
 */
export const mutationsOf = (valid: Buffer, offsets = fc.nat(valid.length - 1)): fc.Arbitrary<Buffer> =>
  fc
    .tuple(
      fc.array(fc.tuple(offsets, fc.oneof(fc.nat(16), fc.nat(255))), { minLength: 1, maxLength: 4 }),
      fc.oneof({ arbitrary: fc.constant(valid.length), weight: 9 }, fc.nat(valid.length)),
    )
    .map(([changes, length]) => {
      const bytes = Buffer.from(valid);
      for (const [offset, byte] of changes) bytes[offset] = byte;
      return bytes.subarray(0, length);
    });

/** Asserts that `read` ends for every input, throws nothing but `expected`, and does reject some. */
export const assertRejectsCleanly = async (
  inputs: fc.Arbitrary<Buffer>,
  expected: readonly (new (...args: never[]) => Error)[],
  read: (bytes: Buffer) => unknown,
): Promise<void> => {
  let rejected = 0;
  const property = fc.property(inputs, (bytes) => {
    try {
      read(bytes);
    } catch (error) {
      if (!expected.some((type) => error instanceof type)) throw error;
      rejected += 1;
    }
  });
  await fc.assert(property, { numRuns: 2_000 });
  assert.ok(rejected > 0);
};
