/** A planned change must not alarm a person: `Degraded` and `Stalled` stay False from its first to its last write. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Scenario } from './scenario.ts';
import { scenarios } from './scenarios.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';

/** A change that only the EtcdMembers show. */
const more = { resources: { requests: { cpu: '200m', memory: '256Mi' } } };

/** Collects every status of the EtcdQuorum that is written from now on. */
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
  assert.ok(scenario !== undefined, `there is a story "${name}"`);
  return scenario;
};

describe('a planned change', () => {
  for (const [name, phase] of [
    ['restarts one member after the other for a change of resources', 'Updating'],
    ['upgrades from one minor version to the next', 'Updating'],
    ["returns to a lower minor version with etcd's own downgrade", 'Updating'],
    ['changes the CA of peers with two rollouts', 'Updating'],
    ['changes a cluster without TLS to TLS one member at a time', 'Updating'],
    ['scales a memory cluster from three to five', 'Growing'],
    ['scales from five to three', 'Shrinking'],
    ['pauses at zero replicas', 'Resuming'],
    ['resumes with all old members before it adds or removes one', 'Resuming'],
    ['restores data with root', 'Restoring'],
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
    ['members in memory', { replicas: 3, storage: { medium: 'Memory', size: '256Mi' } }],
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

  test('counts the members that it has reached', async () => {
    const stage = await bootstrapped();
    const observed = watchStatus(stage);
    stage.edit(more);
    await stage.settled();
    const said = observed.flatMap(({ conditions = [] }) => conditions.filter(({ reason }) => reason === 'RollingOut'));
    assert.match(said[0]?.message ?? '', /^0 of 3 members run /);
    stage.close();
  });

  test('is not over for the claim before every member runs it', async () => {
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

describe('a loss that nobody planned', () => {
  const isDegraded = ({ quorum }: Stage): boolean =>
    quorum?.status?.phase === 'Degraded' &&
    quorum.status.conditions?.some(({ type, status }) => type === 'Degraded' && status === 'True') === true;

  test('is Degraded when a person deletes a Pod', async () => {
    const stage = await bootstrapped();
    const observed = watchStatus(stage);
    stage.remove(resources.pods, stage.podOf(1).metadata.name);
    await stage.settled();
    assert.ok(phasesOf(observed).has('Degraded'));
    assert.notDeepEqual(alarms(observed), []);
    stage.close();
  });

  test('is Degraded when the first changed member finds no node, and no longer once the edit is undone', async () => {
    const stage = await bootstrapped();
    stage.kubelet.refuse(new RegExp(`^${CLUSTER}-`));
    stage.edit(more);
    await stage.until(isDegraded, 'the trouble is told', 30_000);
    stage.kubelet.refuse(undefined);
    stage.edit({ resources: {} });
    await stage.settled();
    assert.equal(stage.quorum?.status?.phase, 'Running');
    stage.close();
  });
});

/** `kubectl wait`, Argo CD and Flux take the conditions for the answer to `observedGeneration`. */
describe('a changed claim has for its new generation', () => {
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

  test('Ready=True only after the change', async () => {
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

  test('no pause any more if it resumes', async () => {
    const stage = await bootstrapped();
    stage.edit({ replicas: 0 });
    const saysPaused = ({ etcdCluster }: Stage): boolean =>
      JSON.stringify(etcdCluster?.status).includes('Paused') &&
      etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation;
    await stage.until((now) => now.pods.length === 0 && saysPaused(now), 'it is paused');
    const paused = watchClaim(stage, ({ status }) =>
      (status?.conditions ?? []).some(({ reason }) => reason === 'Paused'),
    );
    stage.edit({ replicas: 3 });
    await stage.settled();
    assert.deepEqual(paused, []);
    stage.close();
  });

  test('never Accepted=True if it is refused', async () => {
    const stage = await bootstrapped();
    const accepted = watchClaim(stage, (etcdCluster) => isTrue(etcdCluster, 'Accepted'));
    stage.edit({ version: '3.4.0' });
    await stage.until(
      ({ etcdCluster }) => etcdCluster?.status?.observedGeneration === etcdCluster?.metadata.generation,
      'it is judged',
    );
    assert.deepEqual(accepted, []);
    assert.ok(stage.etcdCluster !== undefined && isTrue(stage.etcdCluster as unknown as EtcdCluster, 'Stalled'));
    stage.close();
  });
});
