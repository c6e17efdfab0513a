/** Takes over existing clusters under write load. No write may be lost, and the takeover must be reversible. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { CommandFailed } from '../../tools/cluster/cluster.ts';
import { assertNoOutage, countKeys, fill, writer } from '../support/client.ts';
import { etcdCluster, OLDER_VERSION, podsOf, ready } from '../support/etcd-cluster.ts';
import { assertSingleCluster, reachable } from '../support/identity.ts';
import { allKinds, inNamespace } from '../support/namespace.ts';
import { oldCluster } from '../support/old-cluster.ts';
import {
  discoveredClusterID,
  edit,
  routeToNewMembers,
  TAKEOVER_WAIT,
  waitForConsentRequest,
  waitForOldMembers,
} from '../support/takeover.ts';

const KEYS = 20_000;

describe('an existing cluster', () => {
  test(
    'in a StatefulSet is taken over with all its data, handed back, and taken over again',
    inNamespace('takeover', async (ns, t) => {
      await oldCluster(ns, 'mydb', OLDER_VERSION);
      const [first] = await ns.list(allKinds.pods, 'app=mydb');
      assert.ok(first?.status?.podIP);
      await fill(ns, { name: first.metadata.name, ip: first.status.podIP }, KEYS);
      await using writes = await writer(ns, 'mydb', 10);

      await ns.apply(etcdCluster('prod', { takeover: { service: 'mydb' } }));
      const clusterID = await discoveredClusterID(ns, 'prod');
      assert.equal((await podsOf(ns, 'prod')).length, 0);

      const joined = async (): Promise<void> => {
        await edit(ns, 'prod', { service: 'mydb', clusterID, keepOldMembers: true });
        await ready(ns, 'prod', TAKEOVER_WAIT);
        await waitForOldMembers(ns, 'prod', 3);
      };
      let began = performance.now();
      await joined();
      t.diagnostic(`3 new members joined in ${Math.round(performance.now() - began)} ms`);

      await assert.rejects(ns.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']), (error) => {
        assert.ok(error instanceof CommandFailed);
        assert.match(error.message, /remove spec\.takeover\.clusterID/);
        return true;
      });
      began = performance.now();
      await edit(ns, 'prod', { service: 'mydb', clusterID: null, keepOldMembers: null });
      await waitForConsentRequest(ns, 'prod');
      assert.equal((await podsOf(ns, 'prod')).filter(({ metadata }) => !metadata.deletionTimestamp).length, 0);
      t.diagnostic(`the new members were removed in ${Math.round(performance.now() - began)} ms`);

      await joined();
      // Clients keep using their Service, which now routes to the new members.
      await routeToNewMembers(ns, 'mydb-client');
      began = performance.now();
      await edit(ns, 'prod', { keepOldMembers: null });
      await waitForOldMembers(ns, 'prod', 0);
      t.diagnostic(`3 old members were removed in ${Math.round(performance.now() - began)} ms`);
      await ns.kubectl(['delete', 'statefulset', 'mydb']);

      await assertNoOutage(writes, t);
      assert.equal((await assertSingleCluster(ns, 'prod', 3)).clusterID, clusterID);
      const [pod] = reachable(await podsOf(ns, 'prod'));
      assert.ok(pod);
      assert.equal(await countKeys(ns, pod, 'fill/'), KEYS);
    }),
  );
});
