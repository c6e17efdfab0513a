/** Crash tests in which a user requests defragmentation with an EtcdDefrag. */
import assert from 'node:assert/strict';
import type { EtcdDefrag, EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import { API_VERSION, LABELS, ROLE_DIVERTED, ROLE_VOTER } from '../../../api/names.ts';
import { defragKind } from '../../../runtime/controllers/defragmentation/status.ts';
import { KubeError } from '../../../runtime/ports/kube.ts';
import type { Obj } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { CLUSTER, type Harness, NAMESPACE } from '../support/harness.ts';

const GIB = 1n << 30n;

export const requestDefrag = (harness: Harness, name: string, spec: Partial<EtcdDefrag['spec']> = {}): void => {
  const object = {
    apiVersion: API_VERSION,
    kind: 'EtcdDefrag',
    metadata: { name, namespace: NAMESPACE },
    spec: { clusterRef: { name: CLUSTER }, ...spec },
  };
  harness.store.create(defragKind, object as unknown as Obj, 'user');
};

const statusOf = (harness: Harness, name: string): EtcdDefragStatus => harness.get(defragKind, name)?.status ?? {};
const messageOf = (harness: Harness, name: string): string => statusOf(harness, name).conditions?.[0]?.message ?? '';
const reached = (name: string, phase: EtcdDefragStatus['phase']) => (harness: Harness) =>
  statusOf(harness, name).phase === phase;
const outcomes = (harness: Harness, name: string): string[] =>
  (statusOf(harness, name).members ?? []).map(({ outcome, reason }) => `${outcome} ${reason ?? ''}`.trim());

const fragmented = async (harness: Harness): Promise<void> => {
  await bootstrapped(harness, {});
  for (const { metadata } of harness.pods) harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), GIB);
};

/** The fake counts these bytes as in use until the member is defragmented. */
const large = async (harness: Harness): Promise<void> => {
  await bootstrapped(harness, {});
  for (const { metadata } of harness.pods)
    harness.etcd.fragment(harness.kubelet.diskOf(metadata.name), GIB / 8n, { counted: false });
};

const rolesOf = ({ pods }: Harness): unknown[] => pods.map(({ metadata }) => metadata.labels?.[LABELS.role]).toSorted();

/** Defragments all members, each while only it is out of the client Service. Returns how many have kept their Pod. */
const defragmentAll = async (harness: Harness, rejectsPods = false): Promise<number> => {
  const before = harness.pods.map(({ metadata }) => metadata.uid);
  const roles: unknown[][] = [];
  harness.intercept(({ what }, proceed) => {
    if (what === 'defragment') roles.push(rolesOf(harness));
    return rejectsPods && what === 'dry-run pods' ? Promise.reject(new KubeError('Forbidden', 'denied')) : proceed();
  });
  requestDefrag(harness, 'all', { rule: { all: true } });
  await harness.until(reached('all', 'Complete'), 'the run is complete');
  await harness.settled();
  assert.deepEqual(roles, Array(3).fill([ROLE_DIVERTED, ROLE_VOTER, ROLE_VOTER]));
  assert.deepEqual(rolesOf(harness), Array(3).fill(ROLE_VOTER));
  return harness.pods.filter(({ metadata }) => before.includes(metadata.uid)).length;
};

export const crashTests: readonly CrashTest[] = [
  {
    name: 'restarts each large member before its defragmentation, and gives it no clients in between',
    setup: large,
    run: async (harness) => assert.equal(await defragmentAll(harness), 0),
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'defragments large members without a restart if their new Pods would be rejected',
    setup: large,
    run: async (harness) => assert.equal(await defragmentAll(harness, true), 3),
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'defragments every member for an EtcdDefrag, queues the next one, and deletes the first after its TTL',
    setup: fragmented,
    run: async (harness) => {
      requestDefrag(harness, 'first');
      requestDefrag(harness, 'second');
      await harness.until(reached('first', 'Complete'), 'the first run is complete');
      const { members = [], defragmented, startedAt, completedAt } = statusOf(harness, 'first');
      assert.equal(defragmented, 3);
      assert.ok(startedAt !== undefined && completedAt !== undefined);
      assert.equal(members.at(-1)?.role, 'leader');
      for (const { name, reclaimedBytes } of members) assert.equal(reclaimedBytes, Number(GIB), name);
      await harness.until(reached('second', 'Complete'), 'the second run is complete');
      assert.deepEqual(outcomes(harness, 'second'), Array(3).fill('Skipped BelowThreshold'));
      harness.change(defragKind, 'first', ({ spec }) => {
        spec.ttlSecondsAfterFinished = 600;
      });
      await harness.until((now) => now.get(defragKind, 'first') === undefined, 'the first run is deleted');
      await harness.settled();
    },
    verify: assertCanary,
  },
  {
    name: 'fails the run at the first member whose defragmentation times out, and completes the next run',
    setup: fragmented,
    run: async (harness) => {
      harness.etcd.failNext({ operation: 'defragment', reason: 'Timeout' });
      requestDefrag(harness, 'slow');
      await harness.until(reached('slow', 'Failed'), 'the run has failed');
      assert.deepEqual(outcomes(harness, 'slow'), ['Failed Timeout', 'Skipped RunFailed', 'Skipped RunFailed']);
      assert.match(messageOf(harness, 'slow'), /demo-\d was not defragmented: .*create another EtcdDefrag$/);
      requestDefrag(harness, 'again', { rule: { all: true } });
      await harness.until(reached('again', 'Complete'), 'the next run is complete');
      assert.equal(statusOf(harness, 'again').defragmented, 3);
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
  {
    name: 'reports why an EtcdDefrag is pending, and starts it when the cluster resumes',
    setup: fragmented,
    run: async (harness) => {
      harness.edit({ replicas: 0 });
      await harness.until(({ quorum }) => quorum?.status?.phase === 'Paused', 'the cluster is paused');
      requestDefrag(harness, 'early');
      await harness.until(
        (now) => messageOf(now, 'early').includes('the cluster is paused'),
        'the EtcdDefrag reports why it is pending',
      );
      assert.equal(statusOf(harness, 'early').phase, 'Pending');
      harness.edit({ replicas: 3 });
      await harness.until(reached('early', 'Complete'), 'the run is complete');
      await harness.settled();
    },
    verify: assertCanary,
    skipCrashes: true,
  },
];
