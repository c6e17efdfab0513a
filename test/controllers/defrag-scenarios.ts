/** Scenarios in which a user requests defragmentation with an EtcdDefrag. */
import assert from 'node:assert/strict';
import type { EtcdDefrag, EtcdDefragStatus } from '../../api/generated/etcddefrag.gen.ts';
import { API_VERSION } from '../../api/names.ts';
import { defragKind } from '../../runtime/controllers/defragmentation/status.ts';
import type { Obj } from '../fakes/fake-kube-store.ts';
import { bootstrapped, canaryLives } from './canary.ts';
import type { Scenario } from './scenario.ts';
import { CLUSTER, NAMESPACE, type Stage } from './stage.ts';

const GIB = 1n << 30n;

export const askForDefrag = (stage: Stage, name: string, spec: Partial<EtcdDefrag['spec']> = {}): void => {
  const object = {
    apiVersion: API_VERSION,
    kind: 'EtcdDefrag',
    metadata: { name, namespace: NAMESPACE },
    spec: { clusterRef: { name: CLUSTER }, ...spec },
  };
  stage.store.create(defragKind, object as unknown as Obj, 'user');
};

const statusOf = (stage: Stage, name: string): EtcdDefragStatus => stage.get(defragKind, name)?.status ?? {};
const messageOf = (stage: Stage, name: string): string => statusOf(stage, name).conditions?.[0]?.message ?? '';
const reached = (name: string, phase: EtcdDefragStatus['phase']) => (stage: Stage) =>
  statusOf(stage, name).phase === phase;
const outcomes = (stage: Stage, name: string): string[] =>
  (statusOf(stage, name).members ?? []).map(({ outcome, reason }) => `${outcome} ${reason ?? ''}`.trim());

const fragmented = async (stage: Stage): Promise<void> => {
  await bootstrapped(stage, {});
  for (const { metadata } of stage.pods) stage.etcd.fragment(stage.kubelet.diskOf(metadata.name), GIB);
};

export const defragScenarios: readonly Scenario[] = [
  {
    name: 'defragments every member for an EtcdDefrag, queues the next one, and deletes the first after its TTL',
    before: fragmented,
    play: async (stage) => {
      askForDefrag(stage, 'first');
      askForDefrag(stage, 'second');
      await stage.until(reached('first', 'Complete'), 'the first run is complete');
      const { members = [], defragmented, startedAt, completedAt } = statusOf(stage, 'first');
      assert.equal(defragmented, 3);
      assert.ok(startedAt !== undefined && completedAt !== undefined);
      assert.equal(members.at(-1)?.role, 'leader');
      for (const { name, reclaimedBytes } of members) assert.equal(reclaimedBytes, Number(GIB), name);
      await stage.until(reached('second', 'Complete'), 'the second run is complete');
      assert.deepEqual(outcomes(stage, 'second'), Array(3).fill('Skipped BelowThreshold'));
      stage.change(defragKind, 'first', ({ spec }) => {
        spec.ttlSecondsAfterFinished = 600;
      });
      await stage.until((now) => now.get(defragKind, 'first') === undefined, 'the first run is deleted');
      await stage.settled();
    },
    ends: canaryLives,
  },
  {
    name: 'fails the run at the first member whose defragmentation times out, and completes the next run',
    before: fragmented,
    play: async (stage) => {
      stage.etcd.failNext({ operation: 'defragment', reason: 'Timeout' });
      askForDefrag(stage, 'slow');
      await stage.until(reached('slow', 'Failed'), 'the run has failed');
      assert.deepEqual(outcomes(stage, 'slow'), ['Failed Timeout', 'Skipped RunFailed', 'Skipped RunFailed']);
      assert.match(messageOf(stage, 'slow'), /demo-\d was not defragmented: .*create another EtcdDefrag$/);
      askForDefrag(stage, 'again', { rule: { all: true } });
      await stage.until(reached('again', 'Complete'), 'the next run is complete');
      assert.equal(statusOf(stage, 'again').defragmented, 3);
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
  {
    name: 'reports why an EtcdDefrag is pending, and starts it when the cluster resumes',
    before: fragmented,
    play: async (stage) => {
      stage.edit({ replicas: 0 });
      await stage.until(({ quorum }) => quorum?.status?.phase === 'Paused', 'the cluster is paused');
      askForDefrag(stage, 'early');
      await stage.until(
        (now) => messageOf(now, 'early').includes('the cluster is paused'),
        'the EtcdDefrag reports why it is pending',
      );
      assert.equal(statusOf(stage, 'early').phase, 'Pending');
      stage.edit({ replicas: 3 });
      await stage.until(reached('early', 'Complete'), 'the run is complete');
      await stage.settled();
    },
    ends: canaryLives,
    immortal: true,
  },
];
