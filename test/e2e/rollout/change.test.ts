/** Changes to a running cluster: lost members, versions and options. Scaling is covered by scale.test.ts. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LABELS, peerURL } from '../../../api/names.ts';
import type { Resource } from '../../../runtime/ports/kube.ts';
import { CommandFailed } from '../../../scripts/lib/command.ts';
import { variant } from '../../tools/variants.ts';
import { assertNoOutage, etcdctl, writer } from '../support/client.ts';
import {
  clusterSelector,
  condition,
  conditionOf,
  etcdCluster,
  getCluster,
  getMember,
  inMemory,
  OLDER_VERSION,
  podOf,
  podsOf,
  ready,
  readyEndpointPods,
  uidsOf,
  VERSION,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { forecast, restartsIn } from '../support/forecast.ts';
import { recordHistory } from '../support/history.ts';
import {
  assertSingleCluster,
  fetchMemberList,
  leaderAndFollower,
  reachable,
  watchMembership,
} from '../support/identity.ts';
import { allKinds, inNamespace, onSameCluster } from '../support/namespace.ts';

describe('a running cluster', () => {
  test(
    'of three members',
    inNamespace('running', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo');
      const here = { ns, t };
      await onSameCluster(
        here,
        "recreates a deleted Pod, even the leader's, with the same volume and identity",
        async (t) => {
          const before = await assertSingleCluster(ns, 'demo', 3);
          const { leader } = await leaderAndFollower(ns, 'demo');
          const old = await podOf(ns, leader);
          await using writes = await writer(ns, 'demo');
          await ns.kubectl(['delete', 'pod', old.metadata.name, '--wait=false']);
          await eventually('the Pod is recreated under the same name', async () => {
            const now = await podOf(ns, leader);
            if (now.metadata.uid === old.metadata.uid) notYet('still the old Pod');
            assert.equal(now.metadata.name, old.metadata.name);
          });
          await ready(ns, 'demo');
          assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
          await assertNoOutage(writes, t);
        },
      );
      await onSameCluster(
        here,
        'replaces a member whose EtcdMember was deleted with a new member on a new volume',
        async (t) => {
          const before = await assertSingleCluster(ns, 'demo', 3);
          const { follower } = await leaderAndFollower(ns, 'demo');
          const old = (await podOf(ns, follower)).metadata.name;
          const { uid } = (await getMember(ns, follower)).metadata;
          await using writes = await writer(ns, 'demo');
          await using membership = watchMembership(ns, 'demo');

          await ns.kubectl(['delete', 'etcdmember', follower, '--wait=false']);
          await eventually(
            'the EtcdMember is recreated',
            async () => {
              if ((await getMember(ns, follower)).metadata.uid === uid) notYet('still the old EtcdMember');
            },
            { deadlineMs: 90_000 },
          );
          await ready(ns, 'demo', { deadlineMs: 120_000 });
          const after = await assertSingleCluster(ns, 'demo', 3);
          assert.equal(after.clusterID, before.clusterID);
          assert.equal(membership.minVoters(), 3, 'a stand-in joins first');
          assert.ok(!after.members.has(old), 'the new member has a new name');
          assert.ok(
            ![...after.members.values()].includes(before.members.get(old) ?? ''),
            'the new member has a new ID',
          );
          await eventually('the old volume is deleted', async () => {
            if ((await ns.get(allKinds.persistentvolumeclaims, old)) !== undefined) notYet('it still exists');
          });
          await assertNoOutage(writes, t);
        },
      );
      await onSameCluster(
        here,
        'is Stalled and restarts no member if the image does not exist, nor for the revert',
        async (t) => {
          const before = await assertSingleCluster(ns, 'demo', 3);
          const uids = uidsOf(await podsOf(ns, 'demo'));
          await using writes = await writer(ns, 'demo');
          await ns.apply(etcdCluster('demo', { version: '3.6.99' }));
          await condition(
            () => getCluster(ns, 'demo'),
            'Stalled',
            {
              status: 'True',
              reason: 'RolloutFailed',
              pattern: /spec\.version.*ImagePullFailed.*3\.6\.99/,
            },
            { deadlineMs: 150_000 },
          );
          assert.equal(conditionOf(await getCluster(ns, 'demo'), 'Available')?.status, 'True');
          assert.equal((await readyEndpointPods(ns, 'demo')).length, 3);
          await ns.apply(etcdCluster('demo'));
          await ready(ns, 'demo', { deadlineMs: 120_000 });
          assert.deepEqual(uidsOf(await podsOf(ns, 'demo')), uids);
          assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
          await assertNoOutage(writes, t);
        },
      );
      await onSameCluster(
        here,
        'applies new options and resources to all members, even mid-rollout, and restarts none for a label or an equivalent quantity',
        async (t) => {
          const resources = { requests: { cpu: '20m', memory: '64Mi' }, limits: { memory: '512Mi' } };
          const before = uidsOf(await podsOf(ns, 'demo'));
          const options = {
            quotaBackendBytes: 268_435_456,
            autoCompactionMode: 'revision',
            autoCompactionRetention: '1000',
            snapshotCount: 5_000,
          } as const;
          await ns.apply(etcdCluster('demo', { resources, options: { ...options, snapshotCount: 4_000 } }));
          await eventually('the first member has a new Pod', async () => {
            const now = uidsOf(await podsOf(ns, 'demo'));
            if (before.every((uid) => now.includes(uid))) notYet('no Pod has been recreated');
          });
          const more = { ...resources, limits: { memory: '640Mi' } };
          await ns.apply(etcdCluster('demo', { resources: more, options }));
          await ready(ns, 'demo', { deadlineMs: 180_000 });
          const pods = await podsOf(ns, 'demo');
          for (const { metadata, spec } of pods) {
            assert.deepEqual(spec?.containers[0]?.resources, more, metadata.name);
            // etcd logs its options at startup.
            const log = await ns.kubectl(['logs', metadata.name]);
            const output = log.split('\n').find((line) => line.includes('starting an etcd server'));
            for (const option of [
              '"quota-backend-bytes":268435456',
              '"auto-compaction-mode":"revision"',
              '"auto-compaction-interval":"1µs"',
              '"snapshot-count":5000',
            ]) {
              assert.ok(output?.includes(option), `${metadata.name} runs with ${option}: ${output}`);
            }
          }
          await ns.apply(
            etcdCluster('demo', {
              resources: { ...more, requests: { cpu: '0.02', memory: '65536Ki' } },
              options,
              progressDeadlineSeconds: 700,
              additionalMetadata: { labels: { team: 'a' }, annotations: { note: 'x' } },
            }),
          );
          const labelled = async (expected: string | undefined): Promise<void> => {
            const kinds = [allKinds.pods, allKinds.persistentvolumeclaims, allKinds.services] as const;
            const named = [
              ...(await Promise.all(kinds.map((kind) => ns.list(kind as Resource, clusterSelector('demo'))))).flat(),
              await ns.get(allKinds.poddisruptionbudgets, 'demo'),
            ];
            const wrong = named.filter((object) => object?.metadata?.labels?.team !== expected);
            if (wrong.length > 0) notYet(`${wrong.length} of ${named.length} objects do not match`);
          };
          await eventually('all objects have the label', () => labelled('a'));
          await ns.apply(etcdCluster('demo', { resources: more, options }));
          await eventually('the label is removed', () => labelled(undefined));
          await ready(ns, 'demo');
          assert.deepEqual(
            uidsOf(await podsOf(ns, 'demo')),
            uidsOf(pods),
            'a new label or an equivalent quantity restarted a member',
          );
          t.diagnostic(`leader: ${(await getCluster(ns, 'demo')).status?.leader}`);
        },
      );
    }),
  );

  variant(
    'removes an etcd member that has no objects, but reports one with a foreign name for manual action',
    inNamespace('outsider', async (ns) => {
      await ns.apply(etcdCluster('demo', { replicas: 1, storage: inMemory }));
      await ready(ns, 'demo');
      const add = async (url: string): Promise<string> => {
        const output = await etcdctl(ns, 'demo', 'member', 'add', 'by-hand', '--learner', `--peer-urls=${url}`);
        // etcdctl pads the ID with spaces to sixteen characters.
        const id = /Member +([0-9a-f]+) added as learner/.exec(output)?.[1];
        assert.ok(id, output);
        return id;
      };
      // Every etcdctl call needs a Pod, which is too slow for polling.
      const listed = async (): Promise<string[]> => {
        const [pod] = reachable(await podsOf(ns, 'demo'));
        return pod === undefined
          ? notYet('no Pod has an address')
          : (await fetchMemberList(ns, pod)).map(({ id }) => id);
      };
      const orphan = await add(peerURL('demo', ns.namespace, 'demo-7-abcde'));
      await eventually('the member is removed from the member list', async () => {
        if ((await listed()).includes(orphan)) notYet('it is still listed');
      });
      const unknownID = await add('http://elsewhere.example:2380');
      const pattern = new RegExp(`${unknownID}.*No other member is added or replaced`);
      await condition(() => getCluster(ns, 'demo'), 'Stalled', { status: 'True', pattern });
      assert.ok((await listed()).includes(unknownID));
    }),
  );

  variant(
    'with in-memory storage has no volumes, protects unhealthy members from eviction, and replaces a member whose Pod was deleted',
    inNamespace('memory-pod', async (ns, t) => {
      await ns.apply(etcdCluster('quick', { storage: inMemory }));
      await ready(ns, 'quick');
      const before = await assertSingleCluster(ns, 'quick', 3);
      assert.deepEqual(await volumesOf(ns, 'quick'), []);
      const budget = await ns.get(allKinds.poddisruptionbudgets, 'quick');
      assert.equal(budget?.spec?.minAvailable, 2);
      // Evicting an unhealthy member would lose its data.
      assert.equal(budget?.spec?.unhealthyPodEvictionPolicy, 'IfHealthyBudget');
      const { follower } = await leaderAndFollower(ns, 'quick');
      const old = (await podOf(ns, follower)).metadata.name;
      await using writes = await writer(ns, 'quick');
      await ns.kubectl(['delete', 'pod', old, '--wait=false']);
      await eventually('the member is removed from the member list', async () => {
        const after = await assertSingleCluster(ns, 'quick', 3);
        if (after.members.has(old)) notYet('it is still listed');
        assert.equal(after.clusterID, before.clusterID);
      });
      await ready(ns, 'quick');
      await assertNoOutage(writes, t);
    }),
  );

  test(
    'upgrades to a new minor version one member at a time under write load, and downgrades again',
    inNamespace('upgrade', async (ns, t) => {
      await ns.apply(etcdCluster('demo', { version: OLDER_VERSION }));
      await ready(ns, 'demo');
      const before = await assertSingleCluster(ns, 'demo', 3);
      const to = async (version: string): Promise<void> => {
        const leader = (await getCluster(ns, 'demo')).status?.leader;
        const order: string[] = [];
        const memberPods = { namespace: ns.namespace, labelSelector: clusterSelector('demo') };
        await using _restarts = await recordHistory(ns.kube, allKinds.pods, memberPods, ({ type, object }) => {
          if (type === 'DELETED') order.push(object.metadata.labels?.[LABELS.member] ?? '?');
        });
        await using writes = await writer(ns, 'demo', 20);
        const predicted = await forecast(ns, etcdCluster('demo', { version }));
        assert.deepEqual(order, [], 'the dry run restarted a member');
        await ns.apply(etcdCluster('demo', { version }));
        await eventually(
          `all members run ${version}`,
          async () => {
            const { status } = await getCluster(ns, 'demo');
            if (status?.version !== version) notYet(`the version is ${status?.version}`);
          },
          { deadlineMs: 180_000 },
        );
        await ready(ns, 'demo');
        assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before, 'the same members on the same volumes');
        const written = await writes.stop();
        t.diagnostic(`${version}, in order ${order.join(', ')}: ${JSON.stringify(written)}`);
        assert.equal(order.length, 3, 'each member restarts once');
        assert.deepEqual(order, restartsIn(predicted), 'the members restart in the predicted order');
        assert.equal(order.at(-1), leader, 'the leader restarts last');
        assert.deepEqual(written.lost, []);
        assert.ok(written.longestGapMs < 3_000, `clients waited ${written.longestGapMs} ms`);
      };
      const rejected = { name: CommandFailed.name, exitCode: 2 };
      await assert.rejects(
        forecast(ns, etcdCluster('demo', { version: '4.0.0' })),
        rejected,
        'rejected by the operator',
      );
      await assert.rejects(
        forecast(ns, etcdCluster('demo', { storage: inMemory })),
        rejected,
        'rejected by the API server',
      );
      await to(VERSION);
      await to(OLDER_VERSION);
    }),
  );
});
