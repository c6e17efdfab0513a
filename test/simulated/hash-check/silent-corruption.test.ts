/** The periodic comparison of hashes with its default intervals, from the damage to the end of the repair. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LABELS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const DETECTED_MS = 600_000;

const compact = async (harness: Harness): Promise<void> => {
  const client = harness.etcd.clients.at({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) });
  await client.compact(await client.put('other', 'value'));
};

/** Returns the name of the damaged Pod. */
const damage = async (harness: Harness, ordinal: number): Promise<string> => {
  const { name } = harness.podOf(ordinal).metadata;
  harness.etcd.corrupt(harness.kubelet.diskOf(name));
  await compact(harness);
  return name;
};

const podNames = ({ pods }: Harness): string[] => pods.map(({ metadata }) => metadata.name);

const reports =
  (type: string, reason = 'DataDiffers') =>
  ({ etcdCluster }: Harness): boolean =>
    etcdCluster?.status?.conditions?.some(
      (condition) => condition.type === type && condition.status === 'True' && condition.reason === reason,
    ) === true;

const assertRepaired = async (harness: Harness, damaged: string): Promise<void> => {
  const others = podNames(harness).filter((name) => name !== damaged);
  await harness.until((now) => !podNames(now).includes(damaged), 'it is replaced', DETECTED_MS);
  await harness.settled();
  await harness.advance(300_000);
  await assertCanary(harness);
  const kept = harness.get(resources.persistentvolumeclaims, damaged)?.metadata.labels ?? {};
  assert.deepEqual(
    [kept[LABELS.retained], kept[LABELS.retainedUntil]],
    ['demo', undefined],
    'it may be the correct copy',
  );
  assert.ok(others.every((name) => podNames(harness).includes(name)));
  assert.deepEqual(
    harness.members.flatMap(({ status }) => status?.dataDifference ?? []),
    [],
  );
};

describe('the periodic comparison', () => {
  it(
    'writes nothing if the members agree',
    withCluster({}, async (harness) => {
      await harness.advance(60_000);
      const before = [harness.writes.length, harness.events.length];
      await compact(harness);
      await harness.advance(DETECTED_MS);
      assert.equal(harness.etcd.calls.filter(({ operation }) => operation === 'hashKv').length, 3);
      assert.deepEqual([harness.writes.length, harness.events.length], before);
    }),
  );

  it(
    'closes a damaged leader, moves leadership and then replaces it',
    withCluster({}, async (harness) => {
      const from = harness.reconcileLog.length;
      const memberID = harness.members[harness.leader()]?.status?.memberID;
      await assertRepaired(harness, await damage(harness, harness.leader()));
      assert.deepEqual(harness.quorum?.status?.corruptMembers, [memberID], 'so that its backups are not restored');
      assert.match(harness.reconcileLog.slice(from).join(), /CloseToClients.*MoveLeader.*RemoveMember.*AddLearner/s);
      assert.ok(harness.events.some(({ type, reason }) => type === 'Warning' && reason === 'DataDiffers'));
    }),
  );

  it(
    'only reports while suspended, and its finding survives a restart',
    withCluster({}, async (harness) => {
      harness.edit({ suspend: true });
      const damaged = await damage(harness, 1);
      await harness.until(reports('Degraded'), 'it is reported', DETECTED_MS);
      harness.intercept(({ what }, proceed) => (what === 'hashKv' ? Promise.reject(new Error('timeout')) : proceed()));
      harness.crash();
      await harness.advance(DETECTED_MS);
      assert.ok(reports('Degraded')(harness));
      assert.equal(harness.etcdCluster?.status?.members, '3/3');
      harness.edit({ suspend: null });
      await assertRepaired(harness, damaged);
    }),
  );

  for (const reason of ['DataDiffers', 'CorruptAlarm'])
    it(
      `leaves the choice to the user if there is no majority (${reason})`,
      withCluster({}, async (harness) => {
        const before = podNames(harness);
        const [first, second] = [await damage(harness, 0), await damage(harness, 1)];
        if (reason === 'CorruptAlarm') harness.etcd.raiseAlarm(harness.member(0).status?.memberID ?? '', 'CORRUPT');
        await harness.until(reports('Stalled', reason), 'it asks', DETECTED_MS);
        await harness.advance(120_000);
        assert.deepEqual(podNames(harness), before);
        harness.remove(resources.etcdmembers, 'demo-0');
        await harness.advance(120_000);
        assert.deepEqual(
          podNames(harness),
          before.filter((name) => name !== first),
        );
        harness.remove(resources.etcdmembers, 'demo-1');
        await assertRepaired(harness, second);
      }),
    );
});
