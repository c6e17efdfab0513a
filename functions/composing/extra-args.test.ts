import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { FIXED_FLAGS } from '../../api/etcd-flags.ts';
import { ETCD_OPTIONS, type EtcdOption } from '../../api/etcd-options.ts';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { convertExtraArgs } from './extra-args.ts';

const version = '3.6.16';
const read = (extraArgs: Record<string, string>, options?: EtcdClusterSpec['options']) =>
  convertExtraArgs({ version, extraArgs, ...(options === undefined ? {} : { options }) });

describe('spec.extraArgs', () => {
  for (const [name, { key, schema }] of Object.entries<EtcdOption>(ETCD_OPTIONS)) {
    test(`${key} is equivalent to options.${name}`, () => {
      const scalar = schema.type === 'integer' ? schema.minimum : 'enum' in schema ? (schema.enum[0] ?? '') : '5s';
      const value = schema.type === 'array' ? schema.items.enum.slice(0, 2) : scalar;
      assert.deepEqual(read({ [key]: String(value) }), { spec: { version, options: { [name]: value } }, problems: [] });
    });
  }

  test('accepts the flag of any etcd version', () => {
    const { spec } = read({ 'experimental-watch-progress-notify-interval': '5s' });
    assert.deepEqual(spec.options, { watchProgressNotifyInterval: '5s' });
  });

  test('is overridden by the same setting in options', () => {
    const { spec } = read({ 'log-level': 'debug', 'max-txn-ops': '512' }, { logLevel: 'warn', snapshotCount: 7 });
    assert.deepEqual(spec.options, { logLevel: 'warn', maxTxnOps: 512, snapshotCount: 7 });
  });

  test('changes nothing if it is empty or only repeats fixed flags, so that no member restarts', () => {
    assert.deepEqual(read({}), { spec: { version }, problems: [] });
    assert.deepEqual(read(FIXED_FLAGS), { spec: { version }, problems: [] });
  });

  test('keeps a flag that has no option, under one name', () => {
    const expected = { version, extraArgs: { 'compaction-batch-limit': '500' } };
    assert.deepEqual(read({ 'experimental-compaction-batch-limit': '500' }).spec, expected);
    const both = { 'compaction-batch-limit': '500', 'experimental-compaction-batch-limit': '9' };
    assert.deepEqual(read(both).spec, expected);
  });

  test('rejects flags that a policy added and the API server would not accept', () => {
    const { spec, problems } = read({
      'unsafe-no-fsync': 'true',
      'max-txn-ops': '1e3',
      'max-wals': '0',
      'strict-reconfig-check': 'false',
      constructor: 'x',
    });
    assert.deepEqual(problems, [
      'unsafe-no-fsync cannot be set, because a power failure would lose acknowledged writes',
      'max-txn-ops must be a whole number of operations from 1 to 100000',
      'max-wals must be a whole number from 1 to 9999',
      'strict-reconfig-check must be true',
      'constructor is not a flag of etcd 3.5 to 3.7',
    ]);
    assert.deepEqual(spec, { version });
  });
});
