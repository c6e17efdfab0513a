/** Tests what upgrades and downgrades rely on (runtime/core/updates), for each pair of adjacent minor versions of real etcd. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { minorOf, validateVersionChange } from '../../../api/upgrade-path.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { etcdConfigFile, lockedConfig } from '../../../runtime/core/pods/etcd-config.ts';
import { classifyExit } from '../../../runtime/core/pods/exit-causes.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { EtcdWorkbench, withLateLines } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const pairs = memberEtcdVersions.flatMap((older, i) => {
  const newer = memberEtcdVersions[i + 1];
  return newer === undefined ? [] : [[older, newer] as const];
});

/** The data directory of a single member, on which different versions start in turn. */
async function openMember() {
  const bench = await EtcdWorkbench.open();
  const clients = createEtcdClients();
  const place = await freeAddress('a');
  const client = clients.at({ url: place.clientURL });
  const config = (version: string) =>
    buildConfig(version, place, bench.path('data'), { state: 'new', token: 'versions', initialCluster: [place] });
  return {
    client,
    bootstrap: (version: string) => bench.start(version, 'a', etcdConfigFile(config(version))),
    restart: (version: string) => bench.start(version, 'a', etcdConfigFile(lockedConfig(config(version)))),
    reports: (storage: string, target?: string) =>
      eventually(async () => {
        const { storageVersion, downgradeTarget } = await client.status();
        assert.deepEqual(
          [storageVersion, downgradeTarget],
          [`${minorOf(storage)}.0`, target && `${minorOf(target)}.0`],
        );
      }),
    [Symbol.asyncDispose]: async () => {
      clients.close();
      await bench[Symbol.asyncDispose]();
    },
  };
}

describe('etcd minor versions', { concurrency: true }, () => {
  test('3.7 starts on the log of a member that has run 3.5 only after filler entries', async () => {
    const [v35 = '', v36 = '', v37 = ''] = memberEtcdVersions;
    await using member = await openMember();
    const first = await member.bootstrap(v35);
    await first.waitForLine(/set initial cluster version/);
    await eventually(() => member.client.put('key', 'of 3.5'));
    await first.stop();
    const second = await member.restart(v36);
    await member.reports(v36);
    await second.stop();
    const crashed = await member.restart(v37);
    await crashed.waitForLine(/unmarshal should never fail/);
    await crashed.exited;

    const third = await member.restart(v36);
    await member.reports(v36);
    await member.client.commitFiller(10_001);
    await third.waitForLine(/saved snapshot/);
    await third.stop();
    await member.restart(v37);
    await member.reports(v37);
    assert.deepEqual([await member.client.countKeys(0n), (await member.client.status()).revision], [1n, 2n]);
  });

  for (const [older, newer] of pairs) {
    test(`${older} is upgraded to ${newer} and downgraded again, and keeps its data`, async () => {
      assert.deepEqual(
        [validateVersionChange(older, newer), validateVersionChange(newer, older)],
        [undefined, undefined],
      );
      await using member = await openMember();
      const { client } = member;
      const first = await member.bootstrap(older);
      await first.waitForLine(/set initial cluster version/);
      await eventually(() => client.put('before', 'the upgrade'));
      await first.stop();

      const upgraded = await member.restart(newer);
      await member.reports(newer);
      await client.put('after', 'the upgrade');
      await client.downgrade('validate', minorOf(older));
      await client.downgrade('enable', minorOf(older));
      await member.reports(older, older);
      await upgraded.stop();

      await member.restart(older);
      assert.equal((await eventually(() => client.status())).version, older);
      assert.equal(await eventually(() => client.countKeys(0n)), 2n);
    });

    test(`${newer} returns to its own storage version when a downgrade is cancelled`, async () => {
      await using member = await openMember();
      await member.bootstrap(newer);
      await member.reports(newer);
      await member.client.downgrade('enable', minorOf(older));
      await member.reports(older, older);
      await member.client.downgrade('cancel', minorOf(older));
      await member.reports(newer);
    });

    test(`${older} exits with VersionTooOld on data of ${newer}`, async () => {
      await using member = await openMember();
      const first = await member.bootstrap(newer);
      await member.reports(newer);
      await first.stop();
      const { exitCode, terminationMessage } = await (await member.restart(older)).exited;
      assert.ok(exitCode !== null);
      for (const message of [terminationMessage, withLateLines(terminationMessage, 3)]) {
        assert.equal(classifyExit({ exitCode, message, joining: false }).reason, 'VersionTooOld', message);
      }
    });
  }
});
