import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdMemberClient } from '../ports/etcd.ts';
import { type Comparison, compareData, type Promised } from './compared-data.ts';

const promised: Promised = {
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

const compared = (change: Partial<EtcdMemberClient> = {}, of: Partial<Promised> = {}): Promise<Comparison> =>
  compareData({ ...promised, ...of }, { revision: 41n, version: '3.6.17' }, {
    countKeys: () => Promise.resolve(5n),
    hashKv: () => Promise.resolve({ hash: 7, compactRevision: 3n, hashRevision: 40n }),
    ...change,
  } as EtcdMemberClient);

describe('data that is compared with its manifest', () => {
  test('is equal if all values of the manifest match', async () => {
    assert.deepEqual(await compared(), { keys: '5', hash: 7, equal: ['revision', 'keys', 'hashKv'] });
  });

  test('differs if a single key is missing', async () => {
    const { difference, equal } = await compared({ countKeys: () => Promise.resolve(4n) });
    assert.deepEqual(difference, { what: 'keys', found: '4', promised: '5' });
    assert.deepEqual(equal, ['revision']);
  });

  test('is compared without what a compaction has removed before the snapshot was sent', async () => {
    const { difference, equal, remark } = await compared({ countKeys: compacted, hashKv: compacted });
    assert.deepEqual([difference, equal], [undefined, ['revision']]);
    assert.match(remark ?? '', /compacted while the snapshot was taken/);
  });

  test('is compared with what an older manifest has, and a remark names the rest', async () => {
    const { difference, equal, remark } = await compared({}, { keys: undefined, hashKv: undefined });
    assert.deepEqual([difference, equal], [undefined, ['revision']]);
    assert.match(remark ?? '', /the manifest has none/);
  });

  test('is scanned for as long as a large database takes', async () => {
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
