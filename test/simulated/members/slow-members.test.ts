/** A slow member loses its open connections through one restart, unless that would be a risk. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LABELS, ROLE_DIVERTED, ROLE_VOTER } from '../../../api/names.ts';
import { inMemory } from '../../e2e/support/etcd-cluster.ts';
import { StatusError } from '../../tools/fakes/fake-kube-store.ts';
import { assertCanary, withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';
import { makeSlow } from './slow-disks.ts';

const roleOf = ({ pods }: Harness, name: string) =>
  pods.find(({ metadata }) => metadata.name === name)?.metadata.labels?.[LABELS.role];

/** Slows these members down for ten minutes, starting with the leader, and returns their Pods and the restarted ones. */
const slowDown = async (harness: Harness, count: number) => {
  const slow = Array.from({ length: count }, (_, n) => harness.podOf((harness.leader() + n) % harness.size)).map(
    ({ metadata }) => metadata.name,
  );
  const before = harness.kubelet.starts.length;
  const writeUntil = makeSlow(harness, ({ metadata }) => slow.includes(metadata?.name ?? ''));
  const end = harness.clock.now() + 600_000;
  await writeUntil(() => harness.clock.now() > end);
  await assertCanary(harness);
  for (const name of slow) assert.equal(roleOf(harness, name), ROLE_DIVERTED, name);
  return { slow, restarted: harness.kubelet.starts.slice(before).map(({ pod }) => pod) };
};

test(
  'a slow member leaves the client Service, restarts once, and gets no clients afterwards',
  withCluster({}, async (harness) => {
    const { name, uid } = harness.podOf(harness.leader()).metadata;
    const roles = new Set<string>();
    harness.store.onChange(() => {
      const pod = harness.pods.find(({ metadata }) => metadata.name === name);
      if (pod !== undefined) roles.add(`${pod.metadata.uid === uid ? 'old' : 'new'} ${roleOf(harness, name)}`);
    });
    assert.deepEqual((await slowDown(harness, 1)).restarted, [name]);
    assert.ok(roles.has(`old ${ROLE_DIVERTED}`) && !roles.has(`new ${ROLE_VOTER}`), [...roles].join());
  }),
);

test(
  'a controller that crashes during the restart does not repeat it',
  withCluster({}, async (harness) => {
    let hasCrashed = false;
    harness.intercept((call, proceed) => {
      if (hasCrashed || !call.what.startsWith('create pods')) return proceed();
      hasCrashed = true;
      return proceed().finally(() => harness.crash());
    });
    const { slow, restarted } = await slowDown(harness, 1);
    assert.deepEqual([hasCrashed, restarted], [true, slow]);
  }),
);

test(
  'two slow members of five do not take turns restarting',
  withCluster({ replicas: 5 }, async (harness) => {
    assert.deepEqual((await slowDown(harness, 2)).restarted, []);
  }),
);

test(
  'a slow member keeps its data in memory',
  withCluster({ storage: inMemory }, async (harness) => {
    assert.deepEqual((await slowDown(harness, 1)).restarted, []);
  }),
);

test(
  'a slow member keeps running if its next Pod would be rejected',
  withCluster({}, async (harness) => {
    harness.store.setAdmission(({ kind }) => {
      if (kind === 'Pod') throw new StatusError(403, 'Forbidden', 'no PriorityClass with name high was found');
    });
    assert.deepEqual((await slowDown(harness, 1)).restarted, []);
  }),
);
