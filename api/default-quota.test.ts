import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fc } from '../test/tools/property.ts';
import { ETCD_DEFAULT_QUOTA, quotaForVolume } from './default-quota.ts';

const MIB = 1 << 20;

test('matches the documented quotas, in MiB', () => {
  const sizes = [1, 128, 256, 512, 1024, 2048, 4096, 7168];
  assert.deepEqual(
    sizes.map((size) => quotaForVolume(size * MIB) / MIB),
    [1, 12, 25, 60, 283, 607, 1256, 2048],
  );
});

test("a larger volume never gets a smaller quota, and no quota is 0 or above etcd's default", async () => {
  await fc.assert(
    fc.property(fc.nat(8192), fc.nat(1024), (size, more) => {
      const [quota, grown] = [quotaForVolume(size * MIB), quotaForVolume((size + more) * MIB)];
      return quota > 0 && quota <= grown && grown <= ETCD_DEFAULT_QUOTA;
    }),
  );
});

test('a volume of 512Mi or more holds two copies of a full database and six WAL segments', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 512, max: 16_384 }),
      (size) => 2 * quotaForVolume(size * MIB) + 6 * 64_000_000 < size * MIB,
    ),
  );
});
