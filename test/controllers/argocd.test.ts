/**
 * Tests the Argo CD health of a cluster's objects, from the first commit to node failures, against the full operator.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { type Health, healthOf, type Live } from '../../deploy/argocd/health.fixture.ts';
import { plan } from '../../runtime/core/plan.ts';
import { memberReport } from '../../runtime/core/report/member-report.ts';
import { fc } from '../property.ts';
import { parseObserved } from '../scenarios/notation.ts';
import { pictures } from '../scenarios/pictures.ts';
import { openStage, type Stage } from './stage.ts';

/** Runs a scenario and returns the sequence of health statuses that the EtcdCluster went through. */
const seenDuring = async (stage: Stage, play: () => Promise<void>): Promise<string[]> => {
  const observed: string[] = [];
  let watching = true;
  stage.store.onChange(({ object }) => {
    if (!watching || object.kind !== 'EtcdCluster') return;
    const { status } = healthOf(object as Live);
    if (observed.at(-1) !== status) observed.push(status);
  });
  await play();
  watching = false;
  return observed;
};

const healthIn = ({ etcdCluster }: Stage): Health => {
  assert.ok(etcdCluster !== undefined);
  return healthOf(etcdCluster as Live);
};

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Stage> => {
  const stage = openStage();
  stage.apply(spec);
  await stage.settled();
  return stage;
};

describe('Argo CD shows', () => {
  test('a new cluster as Progressing until all its members are serving', async () => {
    const stage = openStage();
    const observed = await seenDuring(stage, () => {
      stage.apply({});
      return stage.settled();
    });
    assert.deepEqual(observed, ['Progressing', 'Healthy']);
    for (const object of [stage.quorum, ...stage.members]) assert.equal(healthOf(object as Live).status, 'Healthy');
    stage.close();
  });

  test('a scale-up as Progressing from the commit until the last member has joined', async () => {
    const stage = await bootstrapped();
    const observed = await seenDuring(stage, () => {
      stage.edit({ replicas: 5 });
      return stage.settled();
    });
    assert.deepEqual(observed, ['Progressing', 'Healthy']);
    stage.close();
  });

  test('a paused cluster as Suspended', async () => {
    const stage = await bootstrapped();
    stage.edit({ replicas: 0 });
    await stage.until((now) => healthIn(now).status === 'Suspended', 'the cluster is paused');
    for (const object of [stage.quorum, ...stage.members]) assert.equal(healthOf(object as Live).status, 'Suspended');
    stage.close();
  });

  test('lost nodes as Degraded, with the recovery options once quorum is lost', async () => {
    const stage = await bootstrapped();
    stage.kubelet.loseNode('node-1');
    await stage.until((now) => healthIn(now).status === 'Degraded', 'one node is lost');
    assert.match(healthIn(stage).message, /^demo-1: node node-1/);
    stage.kubelet.loseNode('node-2');
    await stage.until((now) => healthIn(now).message.includes('recovery: {survivor: demo-0'), 'two nodes are lost');
    assert.equal(healthIn(stage).status, 'Degraded');
    // The third member is running but cannot serve without quorum.
    assert.deepEqual(
      stage.members.map((member) => healthOf(member as Live).status),
      ['Progressing', 'Degraded', 'Degraded'],
    );
    stage.close();
  });

  test('a rejected version as Degraded, and eventually Healthy once it is corrected', async () => {
    const stage = await bootstrapped();
    stage.edit({ version: '3.4.0' });
    await stage.until((now) => healthIn(now).status === 'Degraded', 'the version is rejected');
    assert.match(healthIn(stage).message, /set version to 3\.5\.x or stay at 3\.6\.x/);
    const observed = await seenDuring(stage, async () => {
      stage.edit({ version: '3.6.16' });
      await stage.until((now) => healthIn(now).status === 'Healthy', 'the version is corrected');
    });
    assert.deepEqual([observed[0], observed.at(-1)], ['Progressing', 'Healthy']);
    stage.close();
  });

  for (const [name, health] of Object.entries({
    fresh: 'Progressing',
    bootstrapping: 'Progressing',
    settled: 'Healthy',
    changed: 'Progressing',
    'scaling-down': 'Progressing',
    'scaled-down': 'Healthy',
    paused: 'Suspended',
    'quorum-lost': 'Degraded',
    'record-lost': 'Progressing',
    'certificate-set': 'Progressing',
  })) {
    test(`the golden Crossplane output for ${name} as ${health}`, async () => {
      const read = (file: string): Promise<string> =>
        readFile(join(import.meta.dirname, '../golden', name, file), 'utf8');
      const { kind, metadata } = parse(await read('claim.yaml')) as Live;
      const rendered = parseAllDocuments(await read('expected.yaml')).map((document) => document.toJS() as Live);
      const composite = rendered.find((object) => object.kind === kind);
      assert.ok(composite !== undefined);
      // The golden file omits the EtcdCluster's metadata.
      assert.equal(healthOf({ ...composite, metadata }).status, health);
    });
  }

  test('a member as Degraded if and only if the controller reports a problem with it', () => {
    const found = { true: 0, false: 0 };
    fc.assert(
      fc.property(pictures, (picture) => {
        const { clusterState } = plan(parseObserved(picture));
        for (const slot of clusterState.slots) {
          const { reason, message, trouble } = memberReport(clusterState, slot);
          const ready = { type: 'Ready', status: slot.serving ? 'True' : 'False', reason, message };
          const health = healthOf({ kind: 'EtcdMember', metadata: {}, status: { conditions: [ready] } });
          assert.equal(
            health.status === 'Degraded',
            trouble,
            `EtcdMember/health.lua maps ${reason} to ${health.status}`,
          );
          found[`${trouble}`] += 1;
        }
      }),
    );
    assert.ok(found.true > 20 && found.false > 20, JSON.stringify(found));
  });
});
