/** Crash tests in which the controller provisions the volume of member 4 early, while member 3 is still a learner. */
import assert from 'node:assert/strict';
import { ANNOTATIONS, LABELS, PLACEHOLDER_ROLE } from '../../../api/names.ts';
import { KubeError, resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness } from '../support/harness.ts';

const earlyVolume = ({ volumes }: Harness) =>
  volumes.find(({ metadata }) => metadata.annotations?.[ANNOTATIONS.madeEarly] !== undefined);

const placeholders = ({ pods }: Harness) =>
  pods.filter(({ metadata }) => metadata.labels?.[LABELS.role] === PLACEHOLDER_ROLE);

/** Scales to five members and returns the name of the early volume, while member 3 is still pulling its image. */
const scaleUpSlowly = async (harness: Harness): Promise<string> => {
  harness.kubelet.pullSlowly(new RegExp(`^${CLUSTER}-3-`));
  harness.edit({ replicas: 5 });
  await harness.until((now) => earlyVolume(now) !== undefined, 'the next volume exists');
  await harness.advance(1_000);
  return earlyVolume(harness)?.metadata.name ?? '';
};

const finish = async (harness: Harness): Promise<void> => {
  harness.kubelet.pullSlowly(undefined);
  await harness.settled();
};

const assertMembers = (members: number) => async (harness: Harness) => {
  assert.equal((await harness.membership())?.members.length, members);
  assert.equal(harness.pods.length, members);
  assert.equal(harness.volumes.length, members);
  await assertCanary(harness);
};

const setup = (harness: Harness) => bootstrapped(harness, { storage: { size: '1Gi' } });

export const crashTests: readonly CrashTest[] = [
  {
    name: 'provisions the next volume while a learner starts, and starts the next member on it',
    setup,
    run: async (harness) => {
      const name = await scaleUpSlowly(harness);
      assert.equal(earlyVolume(harness)?.status?.phase, 'Bound');
      assert.deepEqual(placeholders(harness), []);
      assert.equal((await harness.membership())?.members.length, 4);
      assert.equal(earlyVolume(harness)?.metadata.ownerReferences, undefined, 'the garbage collector cannot delete it');
      await finish(harness);
      assert.equal(harness.podOf(4).metadata.name, name);
      assert.equal(earlyVolume(harness)?.metadata.annotations?.[ANNOTATIONS.madeEarly], 'used');
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: 'leaves no early volume behind after a slow scale-up',
    setup,
    run: async (harness) => {
      await scaleUpSlowly(harness);
      await finish(harness);
    },
    verify: assertMembers(5),
  },
  {
    name: 'deletes an early volume and its placeholder when the scale-up is reverted',
    setup,
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/placeholder/);
      await scaleUpSlowly(harness);
      assert.equal(placeholders(harness).length, 1);
      harness.edit({ replicas: 3 });
      await finish(harness);
    },
    verify: assertMembers(3),
    skipCrashes: true,
  },
  {
    name: 'recreates an early volume when the storage size changes',
    setup,
    run: async (harness) => {
      const name = await scaleUpSlowly(harness);
      harness.edit({ storage: { size: '2Gi' } });
      await harness.until(
        (now) => now.get(resources.persistentvolumeclaims, name) === undefined,
        'the early volume is deleted',
      );
      await finish(harness);
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: "abandons an early volume when its member cannot be scheduled on the volume's node",
    setup,
    run: async (harness) => {
      const name = await scaleUpSlowly(harness);
      harness.kubelet.makeUnschedulable(new RegExp(`^${name}$`));
      await finish(harness);
      assert.notEqual(harness.podOf(4).metadata.name, name);
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: 'scales up without warnings when the API server rejects placeholder Pods',
    setup,
    run: async (harness) => {
      harness.intercept(async (call, proceed) => {
        if (/^create pods.*placeholder/.test(call.what)) throw new KubeError('Forbidden', 'no probes', { status: 403 });
        return proceed();
      });
      await scaleUpSlowly(harness);
      assert.notEqual(earlyVolume(harness)?.status?.phase, 'Bound');
      await finish(harness);
      assert.deepEqual(
        harness.events.filter(({ type }) => type === 'Warning'),
        [],
      );
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: 'backs off when a quota rejects the early volume',
    setup,
    run: async (harness) => {
      let tries = 0;
      let isFull = true;
      harness.intercept(async (call, proceed) => {
        if (!isFull || !new RegExp(`^create persistentvolumeclaims.*${CLUSTER}-4-`).test(call.what)) return proceed();
        tries += 1;
        throw new KubeError('Forbidden', 'exceeded quota', { status: 403 });
      });
      harness.kubelet.pullSlowly(new RegExp(`^${CLUSTER}-3-`));
      harness.edit({ replicas: 5 });
      await harness.advance(30_000);
      assert.ok(tries === 1 || tries === 2, `${tries} tries`);
      isFull = false;
      await finish(harness);
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: 'repairs the cluster while the deletion of an early volume is forbidden',
    setup,
    run: async (harness) => {
      const name = await scaleUpSlowly(harness);
      let isRefused = true;
      harness.intercept(async (call, proceed) => {
        if (isRefused && new RegExp(`^delete persistentvolumeclaims.*${name}`).test(call.what))
          throw new KubeError('Forbidden', 'volumes are protected', { status: 403 });
        return proceed();
      });
      harness.edit({ replicas: 3 });
      await harness.advance(10_000);
      const { metadata } = harness.podOf(1);
      harness.remove(resources.pods, metadata.name);
      await harness.advance(30_000);
      assert.notEqual(harness.podOf(1).metadata.uid, metadata.uid);
      assert.equal(earlyVolume(harness)?.metadata.name, name);
      isRefused = false;
      await harness.advance(120_000);
      await finish(harness);
    },
    verify: assertMembers(3),
    skipCrashes: true,
  },
  {
    name: 'keeps the volume of a member that an older operator version started on an early volume',
    setup,
    run: async (harness) => {
      const name = await scaleUpSlowly(harness);
      await finish(harness);
      harness.change(resources.persistentvolumeclaims, name, ({ metadata }) => {
        metadata.annotations = { ...metadata.annotations, [ANNOTATIONS.madeEarly]: 'unused' };
      });
      await harness.advance(5_000);
      assert.equal(harness.get(resources.persistentvolumeclaims, name)?.metadata.deletionTimestamp, undefined);
      assert.equal(harness.podOf(4).metadata.name, name);
    },
    verify: assertMembers(5),
    skipCrashes: true,
  },
  {
    name: 'does not retain the early volume of a deleted cluster',
    setup,
    run: async (harness) => {
      harness.kubelet.makeUnschedulable(/placeholder/);
      await scaleUpSlowly(harness);
      harness.remove(resources.etcdclusters, CLUSTER);
      await harness.until(({ members, pods }) => members.length + pods.length === 0, 'the cluster is gone');
      assert.equal(earlyVolume(harness), undefined);
    },
  },
];
