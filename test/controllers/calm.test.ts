/** A planned change must not alarm a person: `Degraded` and `Stalled` stay False from its first to its last write. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdCluster } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { resources, type Stored } from '../../runtime/ports/kube.ts';
import type { Story } from './scenario.ts';
import { CLUSTER, openStage, type Stage } from './stage.ts';
import { stories } from './stories.ts';

/** A change that only the EtcdMembers show. */
const more = { resources: { requests: { cpu: '200m', memory: '256Mi' } } };

/** Collects every status of the EtcdQuorum that is written from now on. */
const watchStatus = (stage: Stage): readonly EtcdQuorumStatus[] => {
  const seen: EtcdQuorumStatus[] = [];
  stage.store.onChange(({ object }) => {
    const status = (object as { status?: EtcdQuorumStatus }).status;
    if (object.kind === 'EtcdQuorum' && status !== undefined) seen.push(status);
  });
  return seen;
};

const phasesOf = (seen: readonly EtcdQuorumStatus[]): Set<string | undefined> =>
  new Set(seen.map(({ phase }) => phase));

const alarms = (seen: readonly EtcdQuorumStatus[]): string[] =>
  seen.flatMap(({ phase, conditions = [] }) =>
    conditions
      .filter(({ type, status }) => status === 'True' && (type === 'Degraded' || type === 'Stalled'))
      .map(({ type, reason, message }) => `${phase}: ${type} ${reason}: ${message}`),
  );

const formed = async (spec: Record<string, unknown> = {}): Promise<Stage> => {
  const stage = openStage();
  stage.apply(spec);
  await stage.settled();
  return stage;
};

const storyOf = (name: string): Story => {
  const story = stories.find((one) => one.name.startsWith(name));
  assert.ok(story !== undefined, `there is a story "${name}"`);
  return story;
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
      const seen = watchStatus(stage);
      await play(stage);
      await stage.settled();
      assert.deepEqual(alarms(seen), []);
      assert.ok(phasesOf(seen).has(phase), [...phasesOf(seen)].join());
      assert.equal(stage.quorum?.status?.phase, 'Running');
      stage.close();
    });
  }

  for (const [where, spec] of [
    ['a single member', { replicas: 1 }],
    ['members in memory', { replicas: 3, storage: { medium: 'Memory', size: '256Mi' } }],
  ] as const) {
    test(`is Updating and never Degraded with ${where}`, async () => {
      const stage = await formed(spec);
      const seen = watchStatus(stage);
      stage.edit(more);
      await stage.settled();
      assert.deepEqual(alarms(seen), []);
      assert.deepEqual(phasesOf(seen), new Set(['Running', 'Updating']));
      stage.close();
    });
  }

  test('counts the members that it has reached', async () => {
    const stage = await formed();
    const seen = watchStatus(stage);
    stage.edit(more);
    await stage.settled();
    const said = seen.flatMap(({ conditions = [] }) => conditions.filter(({ reason }) => reason === 'RollingOut'));
    assert.match(said[0]?.message ?? '', /^0 of 3 members run /);
    stage.close();
  });

  test('is not over for the claim before every member runs it', async () => {
    const stage = await formed();
    const old = new Set(stage.pods.map(({ metadata }) => metadata.uid));
    const early: string[] = [];
    stage.store.onChange(({ object }) => {
      const { claim } = stage;
      if (object.kind !== 'EtcdCluster' || claim === undefined) return;
      const ready = claim.status?.conditions?.find(({ type }) => type === 'Ready')?.status;
      const isSeen = claim.status?.observedGeneration === claim.metadata.generation;
      if (isSeen && ready === 'True' && stage.pods.some(({ metadata }) => old.has(metadata.uid)))
        early.push(`generation ${claim.metadata.generation}`);
    });
    stage.edit(more);
    await stage.settled();
    assert.deepEqual(early, []);
    assert.equal(stage.claim?.status?.observedGeneration, stage.claim?.metadata.generation);
    assert.ok(stage.pods.every(({ metadata }) => !old.has(metadata.uid)));
    stage.close();
  });
});

describe('a loss that nobody planned', () => {
  const isDegraded = ({ quorum }: Stage): boolean =>
    quorum?.status?.phase === 'Degraded' &&
    quorum.status.conditions?.some(({ type, status }) => type === 'Degraded' && status === 'True') === true;

  test('is Degraded when a person deletes a Pod', async () => {
    const stage = await formed();
    const seen = watchStatus(stage);
    stage.remove(resources.pods, stage.podOf(1).metadata.name);
    await stage.settled();
    assert.ok(phasesOf(seen).has('Degraded'));
    assert.notDeepEqual(alarms(seen), []);
    stage.close();
  });

  test('is Degraded when the first changed member finds no node, and no longer once the edit is undone', async () => {
    const stage = await formed();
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
  const isTrue = (claim: EtcdCluster, type: string): boolean =>
    (claim.status?.conditions ?? []).some((condition) => condition.type === type && condition.status === 'True');
  const watchClaim = (stage: Stage, isWrong: (claim: EtcdCluster) => boolean): readonly EtcdCluster[] => {
    const wrong: EtcdCluster[] = [];
    stage.store.onChange(({ object }) => {
      const claim = object as unknown as Stored<EtcdCluster>;
      if (claim.kind !== 'EtcdCluster' || claim.status?.observedGeneration !== claim.metadata.generation) return;
      if (isWrong(claim)) wrong.push(claim);
    });
    return wrong;
  };

  test('Ready=True only after the change', async () => {
    const stage = await formed();
    const early = watchClaim(stage, (claim) => isTrue(claim, 'Ready') && claim.status?.version !== '3.6.17');
    stage.edit({ version: '3.6.17' });
    await stage.settled();
    assert.deepEqual(early, []);
    assert.equal(stage.claim?.status?.observedGeneration, stage.claim?.metadata.generation);
    stage.close();
  });

  test('no pause any more if it resumes', async () => {
    const stage = await formed();
    stage.edit({ replicas: 0 });
    const saysPaused = ({ claim }: Stage): boolean =>
      JSON.stringify(claim?.status).includes('Paused') &&
      claim?.status?.observedGeneration === claim?.metadata.generation;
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
    const stage = await formed();
    const accepted = watchClaim(stage, (claim) => isTrue(claim, 'Accepted'));
    stage.edit({ version: '3.4.0' });
    await stage.until(({ claim }) => claim?.status?.observedGeneration === claim?.metadata.generation, 'it is judged');
    assert.deepEqual(accepted, []);
    assert.ok(stage.claim !== undefined && isTrue(stage.claim as unknown as EtcdCluster, 'Stalled'));
    stage.close();
  });
});
