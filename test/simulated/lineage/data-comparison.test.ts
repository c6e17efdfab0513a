import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { bootstrapped } from '../support/canary.ts';
import { CLUSTER, createHarness, type Harness, type Interceptor } from '../support/harness.ts';

/** Makes members report this database size. With `differ`, each one returns a different hash and key count. */
const overrideResponses = (dbSizeInUse: bigint, differ: boolean, calls: string[]): Interceptor => {
  const changed = (what: string, response: object): unknown => {
    if (what === 'status') return { ...response, dbSize: dbSizeInUse, dbSizeInUse };
    if (what !== 'hashKv' && what !== 'countKeys') return response;
    const nth = calls.push(what);
    if (!differ) return response;
    return what === 'hashKv' ? { ...response, hash: nth } : BigInt(nth);
  };
  return async ({ what }, proceed) => changed(what, (await proceed()) as object) as never;
};

/** Returns the name of the survivor's old volume. */
const recover = async (harness: Harness, interceptor: Interceptor): Promise<string> => {
  await bootstrapped(harness, {});
  const [survivor = '', ...lost] = [0, 1, 2].map((ordinal) => harness.podOf(ordinal).metadata.name);
  harness.crashFor(1_000);
  for (const name of lost) {
    harness.remove(resources.pods, name);
    harness.remove(resources.persistentvolumeclaims, name);
  }
  await harness.until(({ quorum }) => quorum?.status?.survivors?.length === 1, 'the survivor is reported');
  harness.intercept(interceptor);
  const clusterID = harness.quorum?.status?.clusterID;
  harness.edit({ recovery: { survivor: `${CLUSTER}-0`, clusterID, acceptDataLoss: true } });
  await harness.until(
    ({ reconcileLog }) => reconcileLog.some((line) => line.includes('RetireLost')),
    'members are compared',
  );
  await harness.advance(10_000);
  return survivor;
};

for (const [size, bytes, call] of [
  ['small', 32n << 20n, 'hashKv'],
  ['large', 1n << 30n, 'countKeys'],
] as const) {
  describe(`after the recovery of a ${size} database`, () => {
    test(`the controller compares members using only ${call}, and deletes the old volume`, async (t) => {
      const harness = createHarness();
      t.after(harness.close);
      const calls: string[] = [];
      const old = await recover(harness, overrideResponses(bytes, false, calls));
      assert.deepEqual(calls, [call, call, call]);
      assert.equal(harness.get(resources.persistentvolumeclaims, old), undefined);
    });

    test('the controller keeps the old volume if members differ', async (t) => {
      const harness = createHarness();
      t.after(harness.close);
      const old = await recover(harness, overrideResponses(bytes, true, []));
      assert.ok(harness.get(resources.persistentvolumeclaims, old));
      assert.ok(harness.quorum?.status?.conditions?.some(({ reason }) => reason === 'DataCorrupt'));
    });
  });
}
