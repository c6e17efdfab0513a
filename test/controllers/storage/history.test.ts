import assert from 'node:assert/strict';
import { it } from 'node:test';
import { addressURL, PORTS } from '../../../api/names.ts';
import { withCluster } from '../canary.ts';
import type { Harness } from '../harness.ts';
import { condition } from '../security/tls-scenarios.ts';

const MIB = 1024 * 1024;
const MINUTE = 60_000;
// The simulated etcd reports the quota of the spec only as 3.5.
const spec = { version: '3.5.35', options: { quotaBackendBytes: 8 * MIB } };

const fill = async (harness: Harness, keyOf: (n: number) => string): Promise<void> => {
  for (let n = 0; n < 5; n += 1) {
    await harness.put(keyOf(n), 'x'.repeat(MIB));
    await harness.advance(MINUTE);
  }
};
const degraded = (harness: Harness): string | undefined => condition(harness, 'Degraded')?.reason;

it(
  'warns about history once, and until it is compacted, even if the controller restarts',
  withCluster(spec, async (harness) => {
    await fill(harness, () => 'same');
    assert.equal(degraded(harness), 'HistoryGrowing');
    assert.match(condition(harness, 'Degraded')?.message ?? '', /8 MiB.*set spec\.options\.autoCompactionRetention/);
    assert.equal(condition(harness, 'Ready')?.status, 'True');
    assert.equal(harness.events.filter(({ reason }) => reason === 'HistoryGrowing').length, 1);

    harness.crash();
    await harness.advance(10 * MINUTE);
    assert.equal(degraded(harness), 'HistoryGrowing');

    const client = harness.etcd.clients.at({
      url: addressURL('http', harness.podOf(0).status?.podIP ?? '', PORTS.client),
    });
    await client.compact((await client.status()).revision);
    await harness.advance(10 * MINUTE);
    assert.equal(degraded(harness), 'Settled');
  }),
);

it(
  'does not warn about a database that fills with live keys',
  withCluster(spec, async (harness) => {
    await fill(harness, (n) => `key-${n}`);
    assert.equal(degraded(harness), 'Settled');
  }),
);
