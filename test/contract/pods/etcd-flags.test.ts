/** Compares the classification of flags in api/etcd-flags.ts with real etcd. */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { classifyFlag, EXTRA_FLAGS, extraConfig, FEATURE_GATES, UNKNOWN_FLAG } from '../../../api/etcd-flags.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { etcdConfigFile, lockedConfig } from '../../../runtime/core/pods/etcd-config.ts';
import { classifyExit } from '../../../runtime/core/pods/exit-causes.ts';
import { run } from '../../../scripts/lib/command.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { EtcdWorkbench, etcdBinary } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';

/** A value for every extra flag. Tracing stays off, because it would connect to a collector. */
const VALUES: Readonly<Record<string, string>> = {
  'backend-batch-interval': '50ms',
  'backend-batch-limit': '5000',
  'bcrypt-cost': '11',
  'bootstrap-defrag-threshold-megabytes': '100',
  'compact-hash-check-enabled': 'true',
  'compact-hash-check-time': '2m',
  'compaction-batch-limit': '500',
  'compaction-sleep-interval': '20ms',
  'corrupt-check-time': '4h',
  cors: 'https://ui.example.org:8443',
  'distributed-tracing-address': 'collector.invalid:4317',
  'distributed-tracing-sampling-rate': '100',
  'distributed-tracing-service-name': 'ledger',
  'enable-distributed-tracing': 'false',
  'enable-grpc-gateway': 'false',
  'enable-lease-checkpoint': 'true',
  'enable-lease-checkpoint-persist': 'true',
  'enable-pprof': 'true',
  'host-whitelist': '127.0.0.1',
  'initial-election-tick-advance': 'true',
  'log-format': 'json',
  'max-concurrent-streams': '200',
  'max-snapshots': '3',
  'max-wals': '2',
  'snapshot-catchup-entries': '1234',
  'stop-grpc-service-on-defrag': 'true',
  'tls-max-version': 'TLS1.3',
  'txn-mode-write-with-shared-buffer': 'true',
  'warning-apply-duration': '250ms',
  'warning-unary-request-duration': '1s',
  'feature-gates': 'TxnModeWriteWithSharedBuffer=false,InitialCorruptCheck=true',
};

const configWith = async (bench: EtcdWorkbench, version: string, extraArgs: Readonly<Record<string, string>>) => {
  const place = await freeAddress('a');
  const bootstrap = { state: 'new', token: 'flags', initialCluster: [place] } as const;
  return { ...buildConfig(version, place, bench.path('data'), bootstrap), options: { extraArgs } };
};

test('every extra flag has a valid value in this test', () => {
  const valid = Object.entries(VALUES).filter(([flag, text]) => classifyFlag(flag, text).is === 'extra');
  assert.deepEqual(Object.keys(Object.fromEntries(valid)), Object.keys(EXTRA_FLAGS));
});

for (const version of memberEtcdVersions) {
  describe(`the flags of etcd ${version}`, { concurrency: true }, () => {
    test('are all classified, and so are its feature gates', async () => {
      const help = await run([await etcdBinary(version), '--help']);
      const flags = [...help.matchAll(/^ {2}--([\w-]+)/gm)].map(([, flag = '']) => flag);
      assert.ok(flags.length > 80, `${flags.length} flags`);
      const isUnknown = (flag: string): boolean => {
        const found = classifyFlag(flag, '');
        return found.is === 'refused' && found.problem === UNKNOWN_FLAG;
      };
      assert.deepEqual(flags.filter(isUnknown), []);

      const known: readonly string[] = [...FEATURE_GATES, 'InitialCorruptCheck', 'AllAlpha', 'AllBeta'];
      const gates = [...help.matchAll(/^ +(\w+)=true\|false/gm)].map(([, gate = '']) => gate);
      assert.equal(gates.length > 0, !version.startsWith('3.5.'));
      assert.deepEqual(
        gates.filter((gate) => !known.includes(gate)),
        [],
      );
      const all = { 'feature-gates': FEATURE_GATES.map((gate) => `${gate}=true`).join() };
      assert.deepEqual(
        extraConfig(all, version.slice(0, 3)).gates,
        FEATURE_GATES.filter((gate) => gates.includes(gate)).map((gate) => `${gate}=true`),
      );
    });

    // etcd ignores an unknown key, but names a known one whose value has the wrong type.
    test('are written under keys that it reads', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await configWith(bench, version, VALUES);
      const file = parse(etcdConfigFile(config)) as object;
      for (const key of Object.keys(extraConfig(VALUES, config.minor).entries)) {
        const member = await bench.start(version, 'a', stringify({ ...file, [key]: { wrong: 'type' } }));
        await member.waitForLine(new RegExp(`cannot unmarshal .*\\b${key} of type`));
      }
    });

    test('take effect together', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await configWith(bench, version, VALUES);
      const member = await bench.start(version, 'a', etcdConfigFile(config));
      await member.waitForLine(/ready to serve client requests/);
      const started = JSON.parse(await member.waitForLine(/"msg":"starting an etcd server"/));
      const expected = {
        'max-wals': 2,
        'max-snapshots': 3,
        'max-concurrent-streams': 200,
        'snapshot-catchup-entries': 1234,
        'corrupt-check-time-interval': '4h0m0s',
        'compact-check-time-interval': '2m0s',
        cors: ['https://ui.example.org:8443'],
        'host-whitelist': ['127.0.0.1'],
      };
      for (const [key, value] of Object.entries(expected)) assert.deepEqual(started[key], value, key);
      if (config.minor === '3.5') assert.equal(started['compact-check-time-enabled'], true);
      else {
        const gates = ['CompactHashCheck=true', 'InitialCorruptCheck=true', 'TxnModeWriteWithSharedBuffer=false'];
        for (const gate of gates) assert.ok(started['feature-gates'].includes(gate), gate);
      }
      const clients = createEtcdClients();
      try {
        assert.equal((await clients.at({ url: config.clientURL }).status()).version, version);
      } finally {
        clients.close();
      }
    });

    if (version.startsWith('3.5.')) return;

    test('do not hide the cause of an exit with log-format console', async () => {
      await using bench = await EtcdWorkbench.open();
      const exitOf = async (text: string) => {
        const { exitCode, terminationMessage } = await (await bench.start(version, 'a', text)).exited;
        return classifyExit({ exitCode: exitCode ?? 0, message: terminationMessage });
      };
      const config = await configWith(bench, version, { 'log-format': 'console' });
      assert.equal((await exitOf(etcdConfigFile(lockedConfig(config)))).reason, 'WipedOrWalGone');
      await bench.write('', 'file');
      const unusable = await exitOf(etcdConfigFile({ ...config, dataDir: bench.path('file', 'data') }));
      assert.match(unusable.message, /\(".*not a directory"\)/);
    });
  });
}
