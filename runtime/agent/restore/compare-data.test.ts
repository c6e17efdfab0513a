import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdMemberClient } from '../../ports/etcd.ts';
import { type Comparison, compareData, type ExpectedData } from './compare-data.ts';

const expected: ExpectedData = {
  revision: 40n,
  keys: '5',
  hashKv: { hash: 7, compactRevision: '3' },
  etcdVersion: '3.6.16',
};

const compacted = (): Promise<never> =>
  Promise.reject(
    new EtcdError({
      reason: 'Compacted',
      operation: 'countKeys',
      url: 'http://opened',
      detail: 'compacted',
      mayHaveHappened: false,
    }),
  );

const compared = (change: Partial<EtcdMemberClient> = {}, of: Partial<ExpectedData> = {}): Promise<Comparison> =>
  compareData({ ...expected, ...of }, { revision: 41n, version: '3.6.17' }, {
    countKeys: () => Promise.resolve(5n),
    hashKv: () => Promise.resolve({ hash: 7, compactRevision: 3n, hashRevision: 40n }),
    ...change,
  } as EtcdMemberClient);

describe('comparing data with its manifest', () => {
  test("succeeds if all of the manifest's values match", async () => {
    assert.deepEqual(await compared(), { keys: '5', hash: 7, equal: ['revision', 'keys', 'hashKv'] });
  });

  test('detects a single missing key', async () => {
    const { difference, equal } = await compared({ countKeys: () => Promise.resolve(4n) });
    assert.deepEqual(difference, { what: 'keys', found: '4', promised: '5' });
    assert.deepEqual(equal, ['revision']);
  });

  test('skips the values that were compacted before the snapshot was streamed', async () => {
    const { difference, equal, remark } = await compared({ countKeys: compacted, hashKv: compacted });
    assert.deepEqual([difference, equal], [undefined, ['revision']]);
    assert.match(remark ?? '', /compacted while the snapshot was taken/);
  });

  test('uses only the values that an older manifest has, and adds a remark about the rest', async () => {
    const { difference, equal, remark } = await compared({}, { keys: undefined, hashKv: undefined });
    assert.deepEqual([difference, equal], [undefined, ['revision']]);
    assert.match(remark ?? '', /the manifest has none/);
  });

  test('allows enough time to scan a large database', async () => {
    const deadlines: (number | undefined)[] = [];
    await compared({
      countKeys: (_, call) => {
        deadlines.push(call?.deadlineMs);
        return Promise.resolve(5n);
      },
      hashKv: (_, call) => {
        deadlines.push(call?.deadlineMs);
        return Promise.resolve({ hash: 7, compactRevision: 3n, hashRevision: 40n });
      },
    });
    assert.deepEqual(deadlines, [600_000, 600_000]);
  });
});
