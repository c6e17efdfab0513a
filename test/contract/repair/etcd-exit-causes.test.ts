/**
 * Breaks real members in various ways and checks that `classifyExit` identifies each cause from the termination
 * message.
 */

import assert from 'node:assert/strict';
import { open, readdir, rename, rm, truncate } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { type EtcdConfig, etcdConfigFile, listenURL, lockedConfig } from '../../../runtime/core/pods/etcd-config.ts';
import { classifyExit, type ExitCause } from '../../../runtime/core/pods/exit-causes.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { type EtcdExit, EtcdWorkbench, withLateLines } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';

const TIMEOUT_MS = 20_000;

const configAt = async (bench: EtcdWorkbench, version: string): Promise<EtcdConfig> => {
  const place = await freeAddress('a');
  const start = { initialCluster: [place], state: 'new', token: 'last-words' } as const;
  return buildConfig(version, place, bench.path('a', 'data'), start);
};

/** Classifies an exit from what the Pod's status would show, which includes a message only if the container failed. */
const classify = ({ exitCode, signal, terminationMessage }: EtcdExit, joining = false) =>
  classifyExit({
    exitCode: exitCode ?? 128 + (signal === 'SIGKILL' ? 9 : signal === 'SIGBUS' ? 7 : 15),
    message: exitCode === 0 ? undefined : terminationMessage,
    joining,
  });

/**
 * A stopped member with some data. It took frequent raft snapshots, so its database is newer than its first log
 * entries.
 */
const stoppedMemberWithData = async (bench: EtcdWorkbench, version: string): Promise<EtcdConfig> => {
  const config: EtcdConfig = { ...(await configAt(bench, version)), options: { snapshotCount: 10 } };
  const member = await bench.start(version, 'a', etcdConfigFile(config));
  await member.waitForLine(/ready to serve client requests/);
  const clients = createEtcdClients();
  const client = clients.at({ url: config.clientURL });
  for (let i = 0; i < 40; i += 1) await client.put(`key-${i}`, Buffer.alloc(50_000, 65));
  clients.close();
  await member.stop();
  return config;
};

const firstWal = async (data: string): Promise<string> => {
  const [first] = (await readdir(join(data, 'member', 'wal'))).filter((name) => name.endsWith('.wal')).toSorted();
  assert.ok(first !== undefined);
  return join(data, 'member', 'wal', first);
};
const overwriteBytes = async (file: string, length: number, at: number): Promise<void> => {
  const handle = await open(file, 'r+');
  await handle.write(Buffer.alloc(length, 7), 0, length, at);
  await handle.close();
};

const damages: readonly (readonly [string, ExitCause, (data: string) => Promise<void>])[] = [
  ['an empty volume', 'WipedOrWalGone', (data) => rm(data, { recursive: true })],
  ['a missing WAL', 'WipedOrWalGone', (data) => rm(join(data, 'member', 'wal'), { recursive: true })],
  ['a few corrupted bytes in the WAL', 'WalCorrupt', async (data) => overwriteBytes(await firstWal(data), 8, 2_000)],
  [
    'the start of the WAL missing',
    'SnapshotMissing',
    async (data) => {
      await rename(await firstWal(data), join(data, 'member', 'wal', '0000000000000001-0000000000001000.wal'));
    },
  ],
  ['a missing database', 'BackendMissing', (data) => rm(join(data, 'member', 'snap', 'db'))],
  ['an empty database file', 'BackendMissing', (data) => truncate(join(data, 'member', 'snap', 'db'), 0)],
  [
    'an overwritten database header',
    'BackendCorrupt',
    (data) => overwriteBytes(join(data, 'member', 'snap', 'db'), 16_384, 0),
  ],
  ['a truncated database', 'SigBus', (data) => truncate(join(data, 'member', 'snap', 'db'), 8_192)],
];

const without = (config: EtcdConfig, key: string): string =>
  etcdConfigFile(config)
    .split('\n')
    .filter((line) => !line.startsWith(`${key}:`))
    .join('\n');

const invalidSettings: readonly (readonly [key: string, value: string, ExitCause, says: RegExp])[] = [
  ['quota-backend-bytes', '"lots"', 'WrongConfig', /quota-backend-bytes of type int64/],
  ['quota-backend-bytes', '99999999999999999999', 'WrongConfig', /quota-backend-bytes/],
  ['snapshot-count', '-5', 'WrongConfig', /number -5 .*snapshot-count/],
  ['auto-compaction-retention', '"soon"', 'WrongConfig', /invalid duration "soon"/],
  ['auto-compaction-retention', '5', 'WrongConfig', /auto-compaction-retention of type string/],
  ['auto-compaction-mode', '"weekly"', 'WrongConfig', /unknown auto-compaction-mode "weekly"/],
  ['log-level', '"loud"', 'WrongConfig', /unrecognized level: "loud"/],
  ['listen-client-urls', '"nonsense"', 'WrongConfig', /URL scheme must be http/],
  ['listen-client-urls', '"http://10.255.255.1:2379"', 'WrongConfig', /cannot assign requested address/],
  ['data-dir', '"/proc/nowhere"', 'DataDirUnusable', /mkdir \/proc\/nowhere/],
  ['initial-cluster', '"b=http://127.0.0.1:1"', 'WrongConfig', /couldn't find local name "a"/],
];

for (const version of etcdVersionCases) {
  describe(`the termination message of etcd ${version}`, () => {
    for (const [what, cause, damage] of damages) {
      test(`shows ${cause} after a restart with ${what}`, async () => {
        await using bench = await EtcdWorkbench.open();
        const config = await stoppedMemberWithData(bench, version);
        await damage(config.dataDir);
        const member = await bench.start(version, 'a', etcdConfigFile(lockedConfig(config)));
        const ended = await Promise.race([member.exited, delay(TIMEOUT_MS, undefined, { ref: false })]);
        assert.ok(ended !== undefined, `etcd is still running:\n${member.output().slice(-2_000)}`);
        assert.equal(classify(ended).reason, cause, ended.terminationMessage);
        // After SIGBUS, Go prints the stacks of all goroutines, and their number varies.
        if (cause === 'SigBus') return;
        const terminationMessage = withLateLines(ended.terminationMessage, 2);
        assert.equal(classify({ ...ended, terminationMessage }).reason, cause, terminationMessage);
      });
    }

    for (const [key, value, cause, expectedMessage] of invalidSettings) {
      test(`shows ${cause} with etcd's own error for ${key}: ${value}`, async () => {
        await using bench = await EtcdWorkbench.open();
        const config = await configAt(bench, version);
        const member = await bench.start(version, 'a', `${without(config, key)}${key}: ${value}\n`);
        const ended = await member.exited;
        const { reason, message } = classify(ended);
        assert.equal(reason, cause, ended.terminationMessage);
        assert.match(message, expectedMessage);
      });
    }

    test('shows TlsFilesMissing if a certificate file is missing', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await configAt(bench, version);
      const client = config.clientURL.replace('http:', 'https:');
      const member = await bench.start(
        version,
        'a',
        etcdConfigFile({
          ...config,
          clientURL: client,
          listen: { ...config.listen, client },
          clientTls: { certFile: '/no/tls.crt', keyFile: '/no/tls.key', clientCertAuth: false },
        }),
      );
      assert.equal(classify(await member.exited).reason, 'TlsFilesMissing');
    });

    test('shows AddressInUse if another process uses the port', async () => {
      await using bench = await EtcdWorkbench.open();
      const first = await configAt(bench, version);
      const running = await bench.start(version, 'a', etcdConfigFile(first));
      await running.waitForLine(/ready to serve client requests/);
      const second = { ...(await configAt(bench, version)), dataDir: bench.path('b', 'data') };
      const port = Number(new URL(first.clientURL).port);
      const member = await bench.start(
        version,
        'b',
        etcdConfigFile({ ...second, listen: { ...second.listen, client: listenURL(port) } }),
      );
      assert.equal(classify(await member.exited).reason, 'AddressInUse');
    });

    test('shows Stopped after SIGTERM and Killed after SIGKILL', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await configAt(bench, version);
      const member = await bench.start(version, 'a', etcdConfigFile(config));
      await member.waitForLine(/ready to serve client requests/);
      assert.equal(classify(await member.stop('SIGTERM')).reason, 'Stopped');
      const again = await bench.start(version, 'a', etcdConfigFile(lockedConfig(config)));
      await again.waitForLine(/ready to serve client requests/);
      assert.equal(classify(await again.stop('SIGKILL')).reason, 'Killed');
    });
  });
}
