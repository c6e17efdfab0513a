/** Members that lose their Pod or their data. */
import assert from 'node:assert/strict';
import { LABELS } from '../../../api/names.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { writeForeignData } from '../support/by-hand.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, NAMESPACE } from '../support/harness.ts';
import { reported, writable } from '../support/observe.ts';

const memory = { storage: { medium: 'Memory', size: '256Mi' } };

export const crashTests: readonly CrashTest[] = [
  {
    name: 'restarts a member on its volume after its Pod is deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const before = harness.member(1).status?.memberID;
      const pod = harness.podOf(1);
      harness.remove(resources.pods, pod.metadata.name);
      await harness.settled();
      assert.equal(harness.member(1).status?.memberID, before, 'the same member came back');
      assert.notEqual(harness.podOf(1).metadata.uid, pod.metadata.uid);
    },
    verify: assertCanary,
  },
  {
    name: 'removes a restarted member from the client Service until its identity is verified',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      harness.kubelet.kill(harness.podOf(2).metadata.name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal(harness.podOf(2).status?.containerStatuses?.[0]?.restartCount, 1);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a member whose volume was wiped, after several failed starts',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata.name;
      harness.etcd.wipe(harness.kubelet.diskOf(pod));
      harness.kubelet.kill(pod);
      await harness.settled();
      assert.notEqual(harness.podOf(1).metadata.name, pod);
    },
    verify: async (harness) => {
      assert.deepEqual(
        harness.quorum?.status?.repairs?.map(({ member, cause, count }) => [member, cause, count]),
        [[harness.member(1).metadata.name, 'VolumeEmpty', 1]],
        'it counts as one repair, even if the controller crashed',
      );
      await assertCanary(harness);
    },
  },
  {
    name: "replaces the member whose data differs from the majority's, and makes the cluster writable again",
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1).metadata.name;
      harness.etcd.corrupt(harness.kubelet.diskOf(pod));
      // The alarm may name a healthy member.
      const named = harness.member(2).status?.memberID;
      assert.ok(named);
      harness.etcd.raiseAlarm(named, 'CORRUPT');
      await harness.until(writable, 'clients can write again');
      await harness.settled();
      assert.notEqual(harness.podOf(1).metadata.name, pod);
    },
    verify: async (harness) => {
      await harness.put('after', 'the alarm');
      await assertCanary(harness);
    },
  },
  ...(
    [
      ['defragments full but mostly unused databases one at a time, and then disarms the alarm', true],
      ['reclaims space freed by compaction even though etcd reports it as in use while it rejects writes', false],
    ] as const
  ).map(
    ([name, counted]): CrashTest => ({
      name,
      setup: (harness) => bootstrapped(harness, {}),
      run: async (harness) => {
        for (const { metadata } of harness.pods) {
          harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), 2n << 30n, { counted });
        }
        const full = harness.member(0).status?.memberID;
        assert.ok(full);
        harness.etcd.raiseAlarm(full, 'NOSPACE');
        await harness.until(writable, 'clients can write again');
        await harness.settled();
      },
      verify: async (harness) => {
        await harness.put('after', 'the alarm');
        await assertCanary(harness);
      },
    }),
  ),
  {
    name: 'restarts every member after all Pods are deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      for (const { metadata } of harness.pods) harness.remove(resources.pods, metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'restarts every member after all Pods are evicted at once',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      for (const { metadata } of harness.pods) harness.kubelet.evict(metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'replaces an in-memory member that lost its Pod',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.remove(resources.pods, harness.podOf(1).metadata.name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces an in-memory member whose Pod was evicted',
    setup: (harness) => bootstrapped(harness, memory),
    run: async (harness) => {
      harness.kubelet.evict(harness.podOf(0).metadata.name);
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'replaces a member whose volume and Pod were deleted',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const { name } = harness.podOf(2).metadata;
      harness.remove(resources.persistentvolumeclaims, name);
      harness.remove(resources.pods, name);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
  {
    name: 'stops a Pod that runs on the data of another cluster, and keeps the volume',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const pod = harness.podOf(1);
      // Put another cluster's data in the same directory, as if a user had swapped the volume.
      const { name } = pod.metadata;
      harness.remove(resources.pods, name);
      harness.crashFor(2_000);
      await harness.advance(1_000);
      await writeForeignData(harness, name);
      await harness.until(
        () =>
          harness.member(1).status?.phase === 'Failed' && harness.pods.length === 2 && reported('ForeignData')(harness),
        'the member is stopped, and the EtcdQuorum reports why',
      );
    },
    verify: async (harness) => {
      assert.equal(harness.volumes.length, 3, 'its volume is kept');
      assert.equal(harness.member(1).status?.conditions?.find(({ type }) => type === 'Ready')?.reason, 'ForeignData');
      await assertCanary(harness);
    },
  },
  {
    name: 'retains foreign data when the cluster is scaled down',
    setup: (harness) => bootstrapped(harness, {}),
    run: async (harness) => {
      const { name } = harness.podOf(1).metadata;
      harness.remove(resources.pods, name);
      harness.crashFor(2_000);
      await harness.advance(1_000);
      await writeForeignData(harness, name);
      await harness.until(
        () => harness.member(1).status?.phase === 'Failed' && harness.pods.length === 2,
        'the member is stopped',
      );
      harness.edit({ replicas: 2 });
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 2, 'the stopped member was removed');
      const kept = harness.volumes.filter(({ metadata }) => metadata.labels?.[LABELS.retained] === CLUSTER);
      assert.deepEqual(
        kept.map(({ metadata }) => [metadata.labels?.[LABELS.member], metadata.labels?.[LABELS.cluster]]),
        [[`${CLUSTER}-1`, undefined]],
        'its volume is kept and belongs to no cluster',
      );
      await assertCanary(harness);
    },
  },
  {
    name: 'replaces a voter that lost its volume before it ever ran',
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/-2-/);
      harness.apply({});
      await harness.until(
        ({ quorum }) => quorum?.status?.clusterID !== undefined,
        'two of three members have bootstrapped',
      );
      await harness.put('canary', 'alive');
      const volume = harness.volumes.find(({ metadata }) => metadata.labels?.[LABELS.member] === `${CLUSTER}-2`);
      assert.ok(volume);
      const { name } = volume.metadata;
      harness.store.forceRemove({ resource: resources.persistentvolumeclaims, namespace: NAMESPACE, name });
      harness.kubelet.makeUnschedulable(undefined);
      await harness.settled();
    },
    verify: async (harness) => {
      assert.equal((await harness.membership())?.members.length, 3);
      assert.equal(harness.volumes.length, 3);
      await assertCanary(harness);
    },
  },
];
