/**
 * This operator inherits an EtcdCluster whose members another operator created. They must keep serving, and no second
 * cluster may be bootstrapped next to them.
 */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { ANNOTATIONS } from '../../../api/names.ts';
import { OPERATOR_ACCOUNTS } from '../../../functions/policy/admission.ts';
import { CommandFailed } from '../../cluster/cluster.ts';
import { etcdctl } from '../client.ts';
import {
  clusterIn,
  condition,
  conditionOf,
  etcdCluster,
  nothingLeft,
  podsOf,
  ready,
  uidsOf,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { foreignMembers, letGo } from '../foreign-members.ts';
import { inNamespace, type Place } from '../place.ts';
import { cases } from '../variants.ts';

const EXAMPLE = join(import.meta.dirname, '../../../examples/restore-from-etcdctl.yaml');
const PAUSED = 'crossplane.io/paused';
const patch = (place: Place, body: object, ...more: string[]): Promise<string> =>
  place.kubectl(['patch', 'etcdcluster', 'prod', '--type=merge', '-p', JSON.stringify(body), ...more]);

/** Asserts that only the other operator's Pods and volumes exist, and returns their UIDs. */
const untouched = async (place: Place): Promise<string[]> => {
  const [pods, volumes] = [await podsOf(place, 'prod'), await volumesOf(place, 'prod')];
  assert.deepEqual([pods.length, volumes.length], [3, 3], 'Pods and volumes with the cluster label');
  assert.ok([...pods, ...volumes].every(({ metadata }) => metadata.deletionTimestamp === undefined));
  return uidsOf([...pods, ...volumes]);
};

const isRecognised = async (place: Place): Promise<void> => {
  const wanted = {
    status: 'True',
    reason: 'ForeignMembers',
    words: /Pods prod-bq7zk, prod-n4dwp, prod-x7k2p/,
  } as const;
  await condition(() => clusterIn(place, 'prod'), 'Stalled', wanted, { deadlineMs: 60_000 });
  // The other operator's members may be serving clients.
  await condition(() => clusterIn(place, 'prod'), 'Available', { status: 'Unknown' });
};

describe('members created by another operator', () => {
  for (const recorded of cases([true], [false])) {
    test(
      `keep serving under an EtcdCluster ${recorded ? 'that has their cluster ID' : 'without a status'}, even if it is deleted and reapplied`,
      inNamespace(recorded ? 'foreign-id' : 'foreign', async (place, t) => {
        const prod = etcdCluster('prod');
        await place.apply({ ...prod, metadata: { ...prod.metadata, annotations: { [PAUSED]: 'true' } } });
        const { metadata } = await clusterIn(place, 'prod');
        const names = await foreignMembers(place, 'prod', { kind: 'EtcdCluster', name: 'prod', uid: metadata.uid });
        try {
          await place.kubectl(['wait', 'pods', '--all', '--for=condition=Ready', '--timeout=90s']);
          await etcdctl(place, 'prod', 'put', 'order', 'from before');
          if (recorded) {
            const status = await etcdctl(place, 'prod', 'endpoint', 'status', '-w', 'json');
            const decimal = /"cluster_id":(\d+)/.exec(status)?.[1] ?? '';
            await patch(
              place,
              { status: { clusterID: BigInt(decimal).toString(16) } },
              '--subresource=status',
              `--as=${OPERATOR_ACCOUNTS[0]}`,
            );
          }
          const before = await untouched(place);

          // From here on, our functions reconcile the EtcdCluster.
          await patch(place, { metadata: { annotations: { [PAUSED]: null } } });
          await isRecognised(place);
          t.diagnostic(conditionOf(await clusterIn(place, 'prod'), 'Stalled')?.message ?? '');
          await pause(10_000);
          assert.deepEqual(await untouched(place), before);
          assert.match(await etcdctl(place, 'prod', 'get', 'order'), /from before/);

          if (recorded) {
            // This is the documented way to migrate the data.
            await place.kubectl(['apply', '-f', EXAMPLE]);
            await ready(place, 'orders', { deadlineMs: 180_000 });
            assert.match(await etcdctl(place, 'orders', 'get', 'order'), /from before/);
          }

          await assert.rejects(place.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']), (error) => {
            assert.ok(error instanceof CommandFailed);
            t.diagnostic(error.message);
            assert.match(error.message, /--cascade=orphan/);
            return true;
          });
          await place.kubectl(['delete', 'etcdcluster', 'prod', '--cascade=orphan']);
          assert.deepEqual(await untouched(place), before);
          await place.apply(prod);
          await isRecognised(place);
          assert.deepEqual(await untouched(place), before);
          assert.match(await etcdctl(place, 'prod', 'get', 'order'), /from before/);

          // This annotation allows deleting the other operator's members.
          await place.kubectl(['annotate', 'etcdcluster', 'prod', `${ANNOTATIONS.deleteForeign}=`]);
          await place.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']);
        } finally {
          await letGo(place, names);
        }
        await place.kubectl(['delete', 'etcdmembers', ...names, '--ignore-not-found']);
        await eventually('their Pods are deleted', async () => {
          if ((await podsOf(place, 'prod')).length > 0) notYet('they still exist');
        });
        await nothingLeft(place, 'prod');
      }),
    );
  }
});
