/** A planned change must not trigger alerts: `Degraded` and `Stalled` stay False from its first write to its last. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';

/** A change that only affects the EtcdMembers. */
const more = { resources: { requests: { cpu: '200m', memory: '256Mi' } } };

/** Collects every EtcdQuorum status written from now on. */
const watchStatus = (stage: Stage): readonly EtcdQuorumStatus[] => {
  const observed: EtcdQuorumStatus[] = [];
  stage.store.onChange(({ object }) => {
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

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Stage> => {
  const stage = openStage();
  stage.apply(spec);
  await stage.settled();
  return stage;
};

const storyOf = (name: string): Scenario => {
  const scenario = scenarios.find((one) => one.name.startsWith(name));
  assert.ok(scenario !== undefined, `no scenario is named "${name}"`);
  return scenario;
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
      const { before, play } = storyOf(name);
      const stage = openStage();
      await before?.(stage);
      const observed = watchStatus(stage);
      await play(stage);
      await stage.settled();
      assert.deepEqual(alarms(observed), []);
      assert.ok(phasesOf(observed).has(phase), [...phasesOf(observed)].join());
      assert.equal(stage.quorum?.status?.phase, 'Running');
      stage.close();
    });
  }

  for (const [where, spec] of [
    ['a single member', { replicas: 1 }],
    ['in-memory members', { replicas: 3, storage: { medium: 'Memory', size: '256Mi' } }],
  ] as const) {
    test(`is Updating and never Degraded with ${where}`, async () => {
      const stage = await bootstrapped(spec);
      const observed = watchStatus(stage);
      stage.edit(more);
      await stage.settled();
      assert.deepEqual(alarms(observed), []);
      assert.deepEqual(phasesOf(observed), new Set(['Running', 'Updating']));
      stage.close();
    });
  }

  test('reports how many members are updated', async () => {
    const stage = await bootstrapped();
    const observed = watchStatus(stage);
    stage.edit(more);
    await stage.settled();
    const said = observed.flatMap(({ conditions = [] }) => conditions.filter(({ reason }) => reason === 'RollingOut'));
    assert.match(said[0]?.message ?? '', /^0 of 3 members run /);
    stage.close();
  });

  test('keeps the EtcdCluster from being Ready until every member is updated', async () => {
    const stage = await bootstrapped();
    const old = new Set(stage.pods.map(({ metadata }) => metadata.uid));
    const early: string[] = [];
    stage.store.onChange(({ object }) => {
      const { etcdCluster } = stage;
      if (object.kind !== 'EtcdCluster' || etcdCluster === undefined) return;
      const ready = etcdCluster.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
      const isSeen = etcdCluster.status?.observedGeneration === etcdCluster.metadata.generation;
      if (isSeen && ready === 'True' && stage.pods.some(({ metadata }) => old.has(metadata.uid)))
        early.push(`generation ${etcdCluster.metadata.generation}`);
    });
    stage.edit(more);
    await stage.settled();
    assert.deepEqual(early, []);
    assert.equal(stage.etcdCluster?.status?.observedGeneration, stage.etcdCluster?.metadata.generation);
    assert.ok(stage.pods.every(({ metadata }) => !old.has(metadata.uid)));
    stage.close();
  });
});

describe('an unplanned disruption', () => {
  const isDegraded = ({ quorum }: Stage): boolean =>
    quorum?.status?.phase === 'Degraded' &&
    quorum.status.conditions?.some(({ type, status }) => type === 'Degraded' && status === 'True') === true;

  test('is Degraded when a user deletes a Pod', async () => {
    const stage = await bootstrapped();
    const observed = watchStatus(stage);
    stage.remove(resources.pods, stage.podOf(1).metadata.name);
    await stage.settled();
    assert.ok(phasesOf(observed).has('Degraded'));
    assert.notDeepEqual(alarms(observed), []);
    stage.close();
  });

  test('is Degraded while the first updated member is unschedulable, until the edit is reverted', async () => {
    const stage = await bootstrapped();
    stage.kubelet.refuse(new RegExp(`^${CLUSTER}-`));
    stage.edit(more);
    await stage.until(isDegraded, 'the cluster is Degraded', 30_000);
    stage.kubelet.refuse(undefined);
    stage.edit({ resources: {} });
    await stage.settled();
    assert.equal(stage.quorum?.status?.phase, 'Running');
    stage.close();
  });
});

/** `kubectl wait`, Argo CD and Flux assume that the conditions describe `observedGeneration`. */
describe('once its new generation is observed, an edited EtcdCluster', () => {
  const isTrue = (etcdCluster: EtcdCluster, type: string): boolean =>
    (etcdCluster.status?.conditions ?? []).some((condition) => condition.type === type && condition.status === 'True');
  const watchClaim = (stage: Stage, isWrong: (etcdCluster: EtcdCluster) => boolean): readonly EtcdCluster[] => {
    const wrong: EtcdCluster[] = [];
    stage.store.onChange(({ object }) => {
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
    const stage = await bootstrapped();
    const early = watchClaim(
      stage,
      (etcdCluster) => isTrue(etcdCluster, 'Ready') && etcdCluster.status?.version !== '3.6.17',
    );
    stage.edit({ version: '3.6.17' });
    await stage.settled();
    assert.deepEqual(early, []);
    assert.equal(stage.etcdCluster?.status?.observedGeneration, stage.etcdCluster?.metadata.generation);
    stage.close();
  });

  test('no longer reports Paused if it is resuming', async () => {
    const stage = await bootstrapped();
    stage.edit({ replicas: 0 });
    const saysPaused = ({ etcdCluster }: Stage): boolean =>
      JSON.stringify(etcdCluster?.status).includes('Paused') &&
      etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation;
    await stage.until((now) => now.pods.length === 0 && saysPaused(now), 'the cluster is paused');
    const paused = watchClaim(stage, ({ status }) =>
      (status?.conditions ?? []).some(({ reason }) => reason === 'Paused'),
    );
    stage.edit({ replicas: 3 });
    await stage.settled();
    assert.deepEqual(paused, []);
    stage.close();
  });

  test('is never Accepted if the edit is rejected', async () => {
    const stage = await bootstrapped();
    const accepted = watchClaim(stage, (etcdCluster) => isTrue(etcdCluster, 'Accepted'));
    stage.edit({ version: '3.4.0' });
    await stage.until(
      ({ etcdCluster }) => etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation,
      'the new generation is observed',
    );
    assert.deepEqual(accepted, []);
    assert.ok(stage.etcdCluster !== undefined && isTrue(stage.etcdCluster as unknown as EtcdCluster, 'Stalled'));
    stage.close();
  });
});
