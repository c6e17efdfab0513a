/** A planned change must not trigger alerts: `Degraded` and `Stalled` stay False from its first write to its last. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { resources, type Stored } from '../../../runtime/ports/kube.ts';
import { INSTANT_PLATFORM } from '../../tools/fakes/fake-platform.ts';
import type { CrashTest } from '../support/crash-test.ts';
import { crashTests } from '../support/crash-tests.ts';
import { CLUSTER, createHarness, type Harness } from '../support/harness.ts';

/** A change that only affects the EtcdMembers. */
const moreResources = { resources: { requests: { cpu: '200m', memory: '256Mi' } } };

/** Collects every EtcdQuorum status written from now on. */
const watchStatus = (harness: Harness): readonly EtcdQuorumStatus[] => {
  const observed: EtcdQuorumStatus[] = [];
  harness.store.onChange(({ object }) => {
    const status = (object as { status?: EtcdQuorumStatus }).status;
    if (object.kind === 'EtcdQuorum' && status !== undefined) observed.push(status);
  });
  return observed;
};

const phasesOf = (observed: readonly EtcdQuorumStatus[]): Set<string | undefined> =>
  new Set(observed.map(({ phase }) => phase));

const alarms = (observed: readonly EtcdQuorumStatus[]): string[] =>
  observed.flatMap(({ phase, conditions = [] }) =>
    conditions
      .filter(({ type, status }) => status === 'True' && (type === 'Degraded' || type === 'Stalled'))
      .map(({ type, reason, message }) => `${phase}: ${type} ${reason}: ${message}`),
  );

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Harness> => {
  const harness = createHarness();
  harness.apply(spec);
  await harness.settled();
  return harness;
};

const findCrashTest = (name: string): CrashTest => {
  const crashTest = crashTests.find((crashTest) => crashTest.name.startsWith(name));
  assert.ok(crashTest !== undefined, `no crash test is named "${name}"`);
  return crashTest;
};

describe('a planned change', () => {
  for (const [name, phase] of [
    ['restarts members one at a time when resources change', 'Updating'],
    ['upgrades from one minor version to the next', 'Updating'],
    ["downgrades to a lower minor version with etcd's downgrade API", 'Updating'],
    ['rotates the peer CA in two rollouts', 'Updating'],
    ['enables TLS on a plaintext cluster one member at a time', 'Updating'],
    ['scales an in-memory cluster from three to five', 'Growing'],
    ['scales from five to three', 'Shrinking'],
    ['pauses at zero replicas', 'Resuming'],
    ['resumes with all old members before it adds or removes one', 'Resuming'],
    ['restores a snapshot that has the previous root password', 'Restoring'],
  ] as const) {
    test(`is ${phase} and never Degraded: ${name}`, async () => {
      const { setup: before, run } = findCrashTest(name);
      const harness = createHarness();
      await before?.(harness);
      // Members that start in no time would be back before the controller writes a status.
      if (phase === 'Resuming') harness.slowDown({ ...INSTANT_PLATFORM, attachMs: 2_000 });
      const observed = watchStatus(harness);
      await run(harness);
      await harness.settled();
      assert.deepEqual(alarms(observed), []);
      assert.ok(phasesOf(observed).has(phase), [...phasesOf(observed)].join());
      assert.equal(harness.quorum?.status?.phase, 'Running');
      harness.close();
    });
  }

  for (const [where, spec] of [
    ['a single member', { replicas: 1 }],
    ['in-memory members', { replicas: 3, storage: { medium: 'Memory', size: '256Mi' } }],
  ] as const) {
    test(`is Updating and never Degraded with ${where}`, async () => {
      const harness = await bootstrapped(spec);
      const observed = watchStatus(harness);
      harness.edit(moreResources);
      await harness.settled();
      assert.deepEqual(alarms(observed), []);
      assert.deepEqual(phasesOf(observed), new Set(['Running', 'Updating']));
      harness.close();
    });
  }

  test('reports how many members are updated', async () => {
    const harness = await bootstrapped();
    const observed = watchStatus(harness);
    harness.edit(moreResources);
    await harness.settled();
    const rollingOut = observed.flatMap(({ conditions = [] }) =>
      conditions.filter(({ reason }) => reason === 'RollingOut'),
    );
    assert.match(rollingOut[0]?.message ?? '', /^0 of 3 members run /);
    harness.close();
  });

  test('passes no progress of single members through Crossplane', async () => {
    const harness = await bootstrapped({ replicas: 5 });
    const writes = new Map<string, number>();
    const messages = new Set<string | undefined>();
    let wasObservedEarly = false;
    harness.store.onChange(({ object: { kind, metadata } }) => {
      if (kind === 'EtcdMember') writes.set(metadata.name, (writes.get(metadata.name) ?? 0) + 1);
      const { status, metadata: { generation } = {} } = harness.etcdCluster ?? {};
      const progressing = status?.conditions?.find(({ reason }) => reason === 'RollingOut');
      if (progressing !== undefined) messages.add(progressing.message);
      if (harness.quorum?.status?.trial?.soak?.passed !== true && status?.phase === 'Updating')
        wasObservedEarly ||= status.observedGeneration === generation && writes.get('demo-0') === 1;
    });
    harness.edit({ options: { snapshotCount: 5_000 } });
    await harness.settled();
    assert.deepEqual([...messages], ['updating the members to the current spec']);
    assert.ok(wasObservedEarly, 'observedGeneration has waited for the status of each member');
    // Its spec, its stop and its return. The next leader reports that too.
    assert.ok([...writes.values()].filter((count) => count > 3).length <= 1, JSON.stringify([...writes]));
    for (const { metadata, status } of harness.members) assert.equal(status?.observedGeneration, metadata.generation);
    harness.close();
  });

  test('keeps the EtcdCluster from being Ready until every member is updated', async () => {
    const harness = await bootstrapped();
    const old = new Set(harness.pods.map(({ metadata }) => metadata.uid));
    const early: string[] = [];
    harness.store.onChange(({ object }) => {
      const { etcdCluster } = harness;
      if (object.kind !== 'EtcdCluster' || etcdCluster === undefined) return;
      const ready = etcdCluster.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
      const isObserved = etcdCluster.status?.observedGeneration === etcdCluster.metadata.generation;
      if (isObserved && ready === 'True' && harness.pods.some(({ metadata }) => old.has(metadata.uid)))
        early.push(`generation ${etcdCluster.metadata.generation}`);
    });
    harness.edit(moreResources);
    await harness.settled();
    assert.deepEqual(early, []);
    assert.equal(harness.etcdCluster?.status?.observedGeneration, harness.etcdCluster?.metadata.generation);
    assert.ok(harness.pods.every(({ metadata }) => !old.has(metadata.uid)));
    harness.close();
  });
});

describe('an unplanned disruption', () => {
  const isDegraded = ({ quorum }: Harness): boolean =>
    quorum?.status?.phase === 'Degraded' &&
    quorum.status.conditions?.some(({ type, status }) => type === 'Degraded' && status === 'True') === true;

  test('is Degraded when a user deletes a Pod', async () => {
    const harness = await bootstrapped();
    const observed = watchStatus(harness);
    harness.remove(resources.pods, harness.podOf(1).metadata.name);
    await harness.settled();
    assert.ok(phasesOf(observed).has('Degraded'));
    assert.notDeepEqual(alarms(observed), []);
    harness.close();
  });

  test('is Degraded when the first updated member stays unschedulable, until the edit is reverted', async () => {
    const harness = await bootstrapped();
    harness.kubelet.makeUnschedulable(new RegExp(`^${CLUSTER}-`));
    harness.edit(moreResources);
    await harness.until(isDegraded, 'the cluster is Degraded', 330_000);
    harness.kubelet.makeUnschedulable(undefined);
    harness.edit({ resources: null });
    await harness.settled();
    assert.equal(harness.quorum?.status?.phase, 'Running');
    harness.close();
  });
});

/** `kubectl wait`, Argo CD and Flux assume that the conditions describe `observedGeneration`. */
describe('once its new generation is observed, an edited EtcdCluster', () => {
  const isTrue = (etcdCluster: EtcdCluster, type: string): boolean =>
    (etcdCluster.status?.conditions ?? []).some((condition) => condition.type === type && condition.status === 'True');
  const watchEtcdCluster = (
    harness: Harness,
    isWrong: (etcdCluster: EtcdCluster) => boolean,
  ): readonly EtcdCluster[] => {
    const wrong: EtcdCluster[] = [];
    harness.store.onChange(({ object }) => {
      const etcdCluster = object as unknown as Stored<EtcdCluster>;
      if (
        etcdCluster.kind !== 'EtcdCluster' ||
        etcdCluster.status?.observedGeneration !== etcdCluster.metadata.generation
      )
        return;
      if (isWrong(etcdCluster)) wrong.push(etcdCluster);
    });
    return wrong;
  };

  test('is Ready only after the change is complete', async () => {
    const harness = await bootstrapped();
    const early = watchEtcdCluster(
      harness,
      (etcdCluster) => isTrue(etcdCluster, 'Ready') && etcdCluster.status?.version !== '3.6.17',
    );
    harness.edit({ version: '3.6.17' });
    await harness.settled();
    assert.deepEqual(early, []);
    assert.equal(harness.etcdCluster?.status?.observedGeneration, harness.etcdCluster?.metadata.generation);
    harness.close();
  });

  test('no longer reports Paused if it is resuming', async () => {
    const harness = await bootstrapped();
    harness.edit({ replicas: 0 });
    const reportsPaused = ({ etcdCluster }: Harness): boolean =>
      JSON.stringify(etcdCluster?.status).includes('Paused') &&
      etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation;
    await harness.until((now) => now.pods.length === 0 && reportsPaused(now), 'the cluster is paused');
    const paused = watchEtcdCluster(harness, ({ status }) =>
      (status?.conditions ?? []).some(({ reason }) => reason === 'Paused'),
    );
    harness.edit({ replicas: 3 });
    await harness.settled();
    assert.deepEqual(paused, []);
    harness.close();
  });

  test('is never Accepted if the edit is rejected', async () => {
    const harness = await bootstrapped();
    const accepted = watchEtcdCluster(harness, (etcdCluster) => isTrue(etcdCluster, 'Accepted'));
    harness.edit({ version: '3.4.0' });
    await harness.until(
      ({ etcdCluster }) => etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation,
      'the new generation is observed',
    );
    assert.deepEqual(accepted, []);
    assert.ok(harness.etcdCluster !== undefined && isTrue(harness.etcdCluster as unknown as EtcdCluster, 'Stalled'));
    harness.close();
  });
});
