import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { resources } from '../../runtime/ports/kube.ts';
import { bootstrapped } from './canary.ts';
import { type Between, CLUSTER, openStage, type Stage } from './stage.ts';

/** Makes members report this database size. With `differ`, each one returns a different hash and key count. */
const answering = (dbSizeInUse: bigint, differ: boolean, calls: string[]): Between => {
  const changed = (what: string, answer: object): unknown => {
    if (what === 'status') return { ...answer, dbSize: dbSizeInUse, dbSizeInUse };
    if (what !== 'hashKv' && what !== 'countKeys') return answer;
    const nth = calls.push(what);
    if (!differ) return answer;
    return what === 'hashKv' ? { ...answer, hash: nth } : BigInt(nth);
  };
  return async ({ what }, happen) => changed(what, (await happen()) as object) as never;
};

/** Returns the name of the survivor's old volume. */
const recover = async (stage: Stage, between: Between): Promise<string> => {
  await bootstrapped(stage, {});
  const [survivor = '', ...lost] = [0, 1, 2].map((ordinal) => stage.podOf(ordinal).metadata.name);
  stage.away(1_000);
  for (const name of lost) {
    stage.remove(resources.pods, name);
    stage.remove(resources.persistentvolumeclaims, name);
  }
  await stage.until(({ quorum }) => quorum?.status?.survivors?.length === 1, 'the survivor is reported');
  stage.between(between);
  const clusterID = stage.quorum?.status?.clusterID;
  stage.edit({ recovery: { survivor: `${CLUSTER}-0`, clusterID, acceptDataLoss: true } });
  await stage.until(({ diary }) => diary.some((line) => line.includes('RetireLost')), 'members are compared');
  await stage.pass(10_000);
  return survivor;
};

for (const [size, bytes, call] of [
  ['small', 32n << 20n, 'hashKv'],
  ['large', 1n << 30n, 'countKeys'],
] as const) {
  describe(`after the recovery of a ${size} database`, () => {
    test(`the controller compares members using only ${call}, and deletes the old volume`, async (t) => {
      const stage = openStage();
      t.after(stage.close);
      const calls: string[] = [];
      const old = await recover(stage, answering(bytes, false, calls));
      assert.deepEqual(calls, [call, call, call]);
      assert.equal(stage.get(resources.persistentvolumeclaims, old), undefined);
    });

    test('the controller keeps the old volume if members differ', async (t) => {
      const stage = openStage();
      t.after(stage.close);
      const old = await recover(stage, answering(bytes, true, []));
      assert.ok(stage.get(resources.persistentvolumeclaims, old));
      assert.ok(stage.quorum?.status?.conditions?.some(({ reason }) => reason === 'DataCorrupt'));
    });
  });
}
