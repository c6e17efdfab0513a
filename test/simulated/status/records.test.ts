/** What the EtcdCluster's status says about the size of its database and about past changes of its spec. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const changesOf = ({ etcdCluster }: Harness) =>
  (etcdCluster?.status?.specChanges ?? []).map(({ fields = [], outcome, reason }) => [
    ...fields.map(({ field, from, to }) => `${field}: ${from} > ${to}`),
    ...[outcome, reason].filter(Boolean),
  ]);

it(
  'records each change of the spec with its values and how it ended',
  withCluster({ replicas: 3, version: '3.6.16' }, async (harness) => {
    assert.deepEqual(changesOf(harness), []);
    harness.edit({ options: { snapshotCount: 20_000 } });
    await harness.advance(5_000);
    assert.deepEqual(changesOf(harness), [['spec.options.snapshotCount: undefined > 20000', 'InProgress']]);
    harness.edit({ version: '3.6.17', options: null });
    await harness.settled();
    harness.edit({ version: '3.8.0' });
    await harness.advance(10_000);
    harness.edit({ version: '3.6.17' });
    await harness.settled();
    assert.deepEqual(changesOf(harness), [
      ['spec.options.snapshotCount: undefined > 20000', 'Superseded'],
      ['spec.options.snapshotCount: 20000 > undefined', 'spec.version: 3.6.16 > 3.6.17', 'Applied'],
      ['spec.version: 3.6.17 > 3.8.0', 'Failed', 'UpgradeRefused'],
      ['spec.version: 3.8.0 > 3.6.17', 'Applied'],
    ]);
  }),
);

it(
  'keeps the last 20 changes, and cuts off what is long',
  withCluster({ replicas: 1 }, async (harness) => {
    for (let seconds = 600; seconds < 620; seconds += 1) {
      harness.edit({ progressDeadlineSeconds: seconds });
      await harness.advance(3_000);
    }
    const annotations = Object.fromEntries(Array.from({ length: 12 }, (_, n) => [`note-${n}`, 'x'.repeat(500)]));
    harness.edit({ podMetadata: { annotations } });
    await harness.advance(3_000);
    const changes = harness.etcdCluster?.status?.specChanges ?? [];
    const { fields = [], moreFields } = changes.at(-1) ?? {};
    assert.deepEqual([changes.length, fields.length, moreFields, fields[0]?.to?.length], [20, 10, 2, 120]);
  }),
);

it(
  "reports the database's size, but not for every write",
  withCluster({ replicas: 1 }, async (harness) => {
    const database = () => harness.etcdCluster?.status?.database;
    const first = database();
    assert.deepEqual([first?.used, first?.quotaBytes], ['0%', 2 ** 31]);
    await harness.put('small', 'x'.repeat(100_000));
    await harness.advance(120_000);
    assert.deepEqual(database(), first);
    for (let n = 0; n < 30; n += 1) await harness.put(`large/${n}`, 'x'.repeat(1_000_000));
    await harness.advance(120_000);
    assert.equal(database()?.used, '1%');
  }),
);

it(
  'reports a tenth of a small quota',
  withCluster({ replicas: 1, version: '3.5.35', options: { quotaBackendBytes: 8 * 2 ** 20 } }, async (harness) => {
    await harness.put('large', 'x'.repeat(1_000_000));
    await harness.advance(120_000);
    assert.match(harness.etcdCluster?.status?.database?.used ?? '', /^1\d%$/);
  }),
);
