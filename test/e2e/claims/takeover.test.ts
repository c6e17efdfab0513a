/** Takes over existing clusters under write load. No write may be lost, and the takeover must be reversible. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ANNOTATIONS } from '../../../api/names.ts';
import { CommandFailed } from '../../cluster/cluster.ts';
import { countKeys, etcdctl, fill, servedThroughout, writer } from '../client.ts';
import { clusterIn, condition, etcdCluster, OLDER_VERSION, podsOf, ready } from '../etcd-cluster.ts';
import { letGo } from '../foreign-members.ts';
import { oneCluster, reachable } from '../identity.ts';
import { oldCluster } from '../old-cluster.ts';
import { allKinds, inNamespace } from '../place.ts';
import {
  claimOfGoOperator,
  edit,
  foundID,
  leadToNewMembers,
  oldMembersLeft,
  PATIENCE,
  startPredecessor,
  untilAsked,
} from '../takeover.ts';
import { variant } from '../variants.ts';

const KEYS = 20_000;

describe('an existing cluster', () => {
  test(
    'in a StatefulSet is taken over with all its data, handed back, and taken over again',
    inNamespace('takeover', async (place, t) => {
      await oldCluster(place, 'mydb', OLDER_VERSION);
      const [first] = await place.list(allKinds.pods, 'app=mydb');
      assert.ok(first?.status?.podIP);
      await fill(place, { name: first.metadata.name, ip: first.status.podIP }, KEYS);
      await using writes = await writer(place, 'mydb', 10);

      await place.apply(etcdCluster('prod', { takeover: { service: 'mydb' } }));
      const clusterID = await foundID(place, 'prod');
      assert.equal((await podsOf(place, 'prod')).length, 0);

      const joined = async (): Promise<void> => {
        await edit(place, 'prod', { service: 'mydb', clusterID, keepOldMembers: true });
        await ready(place, 'prod', PATIENCE);
        await oldMembersLeft(place, 'prod', 3);
      };
      let began = performance.now();
      await joined();
      t.diagnostic(`3 new members joined in ${Math.round(performance.now() - began)} ms`);

      await assert.rejects(place.kubectl(['delete', 'etcdcluster', 'prod', '--wait=false']), (error) => {
        assert.ok(error instanceof CommandFailed);
        assert.match(error.message, /remove spec\.takeover\.clusterID/);
        return true;
      });
      began = performance.now();
      await edit(place, 'prod', { service: 'mydb', clusterID: null, keepOldMembers: null });
      await untilAsked(place, 'prod');
      assert.equal((await podsOf(place, 'prod')).filter(({ metadata }) => !metadata.deletionTimestamp).length, 0);
      t.diagnostic(`the new members were removed in ${Math.round(performance.now() - began)} ms`);

      await joined();
      // Clients keep using their Service, which now routes to the new members.
      await leadToNewMembers(place, 'mydb-client');
      began = performance.now();
      await edit(place, 'prod', { keepOldMembers: null });
      await oldMembersLeft(place, 'prod', 0);
      t.diagnostic(`3 old members were removed in ${Math.round(performance.now() - began)} ms`);
      await place.kubectl(['delete', 'statefulset', 'mydb']);

      await servedThroughout(writes, t);
      assert.equal((await oneCluster(place, 'prod', 3)).clusterID, clusterID);
      const [pod] = reachable(await podsOf(place, 'prod'));
      assert.ok(pod);
      assert.equal(await countKeys(place, pod, 'fill/'), KEYS);
    }),
  );

  variant(
    'of cozystack/etcd-operator is taken over under the same names',
    inNamespace('takeover-go', async (place, t) => {
      const names = await claimOfGoOperator(place, etcdCluster('prod'));
      try {
        await etcdctl(place, 'prod', 'put', 'order', 'from before');
        await using writes = await writer(place, 'prod', 10);
        await place.kubectl(['annotate', 'etcdcluster', 'prod', 'crossplane.io/paused-']);
        await condition(
          () => clusterIn(place, 'prod'),
          'Stalled',
          { status: 'True', reason: 'ForeignMembers' },
          PATIENCE,
        );
        await startPredecessor(place);
        await edit(place, 'prod', {});
        const blocked = { status: 'True', reason: 'TakeoverBlocked' } as const;
        const { message } = await condition(() => clusterIn(place, 'prod'), 'Stalled', blocked, PATIENCE);
        assert.match(message ?? '', /older etcd operator is still running in namespace .*scale its Deployment to zero/);
        await place.kubectl(['delete', 'lease', '1b04a718.etcd.aenix.io']);
        const clusterID = await foundID(place, 'prod');
        await edit(place, 'prod', { clusterID });
        await oldMembersLeft(place, 'prod', 0);
        await ready(place, 'prod', PATIENCE);
        await servedThroughout(writes, t);
        assert.match(await etcdctl(place, 'prod', 'get', 'order'), /from before/);
      } finally {
        await place.kubectl(['annotate', 'etcdcluster', 'prod', `${ANNOTATIONS.deleteForeign}=`, '--overwrite']);
        await letGo(place, names);
      }
    }),
  );
});
