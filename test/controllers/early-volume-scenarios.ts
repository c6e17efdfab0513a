/** Scenarios in which the controller provisions the volume of member 4 early, while member 3 is still a learner. */
import assert from 'node:assert/strict';
import { ANNOTATIONS, LABELS, PLACEHOLDER_ROLE } from '../../api/names.ts';
import { KubeError, resources } from '../../runtime/ports/kube.ts';
import { bootstrapped, canaryLives } from './canary.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, type Stage } from './stage.ts';

const early = ({ volumes }: Stage) =>
  volumes.find(({ metadata }) => metadata.annotations?.[ANNOTATIONS.madeEarly] !== undefined);

const placeholders = ({ pods }: Stage) =>
  pods.filter(({ metadata }) => metadata.labels?.[LABELS.role] === PLACEHOLDER_ROLE);

/** Scales to five members and returns the name of the early volume, while member 3 is still pulling its image. */
const growSlowly = async (stage: Stage): Promise<string> => {
  stage.kubelet.pullSlowly(new RegExp(`^${CLUSTER}-3-`));
  stage.edit({ replicas: 5 });
  await stage.until((now) => early(now) !== undefined, 'the next volume exists');
  await stage.pass(1_000);
  return early(stage)?.metadata.name ?? '';
};

const finish = async (stage: Stage): Promise<void> => {
  stage.kubelet.pullSlowly(undefined);
  await stage.settled();
};

const endsWith = (members: number) => async (stage: Stage) => {
  assert.equal((await stage.membership())?.members.length, members);
  assert.equal(stage.pods.length, members);
  assert.equal(stage.volumes.length, members);
  await canaryLives(stage);
};

const before = (stage: Stage) => bootstrapped(stage, { storage: { size: '1Gi' } });

export const earlyVolumeScenarios: readonly Scenario[] = [
  {
    name: 'provisions the next volume while a learner starts, and starts the next member on it',
    before,
    play: async (stage) => {
      const name = await growSlowly(stage);
      assert.equal(early(stage)?.status?.phase, 'Bound');
      assert.deepEqual(placeholders(stage), []);
      assert.equal((await stage.membership())?.members.length, 4);
      assert.equal(early(stage)?.metadata.ownerReferences, undefined, 'the garbage collector cannot delete it');
      await finish(stage);
      assert.equal(stage.podOf(4).metadata.name, name);
      assert.equal(early(stage)?.metadata.annotations?.[ANNOTATIONS.madeEarly], 'used');
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: 'leaves no early volume behind after a slow scale-up',
    before,
    play: async (stage) => {
      await growSlowly(stage);
      await finish(stage);
    },
    ends: endsWith(5),
  },
  {
    name: 'deletes an early volume and its placeholder when the scale-up is reverted',
    before,
    play: async (stage) => {
      stage.kubelet.refuse(/placeholder/);
      await growSlowly(stage);
      assert.equal(placeholders(stage).length, 1);
      stage.edit({ replicas: 3 });
      await finish(stage);
    },
    ends: endsWith(3),
    immortal: true,
  },
  {
    name: 'recreates an early volume when the storage size changes',
    before,
    play: async (stage) => {
      const name = await growSlowly(stage);
      stage.edit({ storage: { size: '2Gi' } });
      await stage.until(
        (now) => now.get(resources.persistentvolumeclaims, name) === undefined,
        'the early volume is deleted',
      );
      await finish(stage);
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: "abandons an early volume when its member cannot be scheduled on the volume's node",
    before,
    play: async (stage) => {
      const name = await growSlowly(stage);
      stage.kubelet.refuse(new RegExp(`^${name}$`));
      await finish(stage);
      assert.notEqual(stage.podOf(4).metadata.name, name);
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: 'scales up without warnings when the API server rejects placeholder Pods',
    before,
    play: async (stage) => {
      stage.between(async (call, happen) => {
        if (/^create pods.*placeholder/.test(call.what)) throw new KubeError('Forbidden', 'no probes', { status: 403 });
        return happen();
      });
      await growSlowly(stage);
      assert.notEqual(early(stage)?.status?.phase, 'Bound');
      await finish(stage);
      assert.deepEqual(
        stage.announced.filter(({ type }) => type === 'Warning'),
        [],
      );
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: 'backs off when a quota rejects the early volume',
    before,
    play: async (stage) => {
      let tries = 0;
      let isFull = true;
      stage.between(async (call, happen) => {
        if (!isFull || !new RegExp(`^create persistentvolumeclaims.*${CLUSTER}-4-`).test(call.what)) return happen();
        tries += 1;
        throw new KubeError('Forbidden', 'exceeded quota', { status: 403 });
      });
      stage.kubelet.pullSlowly(new RegExp(`^${CLUSTER}-3-`));
      stage.edit({ replicas: 5 });
      await stage.pass(30_000);
      assert.ok(tries === 1 || tries === 2, `${tries} tries`);
      isFull = false;
      await finish(stage);
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: 'repairs the cluster while the deletion of an early volume is forbidden',
    before,
    play: async (stage) => {
      const name = await growSlowly(stage);
      let isRefused = true;
      stage.between(async (call, happen) => {
        if (isRefused && new RegExp(`^delete persistentvolumeclaims.*${name}`).test(call.what))
          throw new KubeError('Forbidden', 'volumes are protected', { status: 403 });
        return happen();
      });
      stage.edit({ replicas: 3 });
      await stage.pass(10_000);
      const { metadata } = stage.podOf(1);
      stage.remove(resources.pods, metadata.name);
      await stage.pass(30_000);
      assert.notEqual(stage.podOf(1).metadata.uid, metadata.uid);
      assert.equal(early(stage)?.metadata.name, name);
      isRefused = false;
      await stage.pass(120_000);
      await finish(stage);
    },
    ends: endsWith(3),
    immortal: true,
  },
  {
    name: 'keeps the volume of a member that an older operator version started on an early volume',
    before,
    play: async (stage) => {
      const name = await growSlowly(stage);
      await finish(stage);
      stage.change(resources.persistentvolumeclaims, name, ({ metadata }) => {
        metadata.annotations = { ...metadata.annotations, [ANNOTATIONS.madeEarly]: 'unused' };
      });
      await stage.pass(5_000);
      assert.equal(stage.get(resources.persistentvolumeclaims, name)?.metadata.deletionTimestamp, undefined);
      assert.equal(stage.podOf(4).metadata.name, name);
    },
    ends: endsWith(5),
    immortal: true,
  },
  {
    name: 'does not retain the early volume of a deleted cluster',
    before,
    play: async (stage) => {
      stage.kubelet.refuse(/placeholder/);
      await growSlowly(stage);
      stage.remove(resources.etcdclusters, CLUSTER);
      await stage.until(({ members, pods }) => members.length + pods.length === 0, 'the cluster is gone');
      assert.equal(early(stage), undefined);
    },
  },
];
