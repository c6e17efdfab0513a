/**
 * Tests the Argo CD health of a cluster's objects, from the first commit to node failures, against the full operator.
 */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { type Health, type LiveObject, runHealthCheck } from '../../../deploy/argocd/health.fixture.ts';
import { plan } from '../../../runtime/core/plan.ts';
import { memberReport } from '../../../runtime/core/report/member-report.ts';
import { fc } from '../../tools/property.ts';
import { clusterDescriptions } from '../scenarios/arbitraries.ts';
import { parseObserved } from '../scenarios/notation.ts';
import { createHarness, type Harness } from '../support/harness.ts';

/** Runs a test and returns the sequence of health statuses that the EtcdCluster went through. */
const healthDuring = async (harness: Harness, run: () => Promise<void>): Promise<string[]> => {
  const observed: string[] = [];
  let watching = true;
  harness.store.onChange(({ object }) => {
    if (!watching || object.kind !== 'EtcdCluster') return;
    const { status } = runHealthCheck(object as LiveObject);
    if (observed.at(-1) !== status) observed.push(status);
  });
  await run();
  watching = false;
  return observed;
};

const clusterHealth = ({ etcdCluster }: Harness): Health => {
  assert.ok(etcdCluster !== undefined);
  return runHealthCheck(etcdCluster as LiveObject);
};

const bootstrapped = async (spec: Record<string, unknown> = {}): Promise<Harness> => {
  const harness = createHarness();
  harness.apply(spec);
  await harness.settled();
  return harness;
};

describe('Argo CD shows', () => {
  test('a new cluster as Progressing until all its members are serving', async () => {
    const harness = createHarness();
    const observed = await healthDuring(harness, () => {
      harness.apply({});
      return harness.settled();
    });
    assert.deepEqual(observed, ['Progressing', 'Healthy']);
    for (const object of [harness.quorum, ...harness.members])
      assert.equal(runHealthCheck(object as LiveObject).status, 'Healthy');
    harness.close();
  });

  test('a scale-up as Progressing from the commit until the last member has joined', async () => {
    const harness = await bootstrapped();
    const observed = await healthDuring(harness, () => {
      harness.edit({ replicas: 5 });
      return harness.settled();
    });
    assert.deepEqual(observed, ['Progressing', 'Healthy']);
    harness.close();
  });

  test('a paused cluster as Suspended', async () => {
    const harness = await bootstrapped();
    harness.edit({ replicas: 0 });
    await harness.until((now) => clusterHealth(now).status === 'Suspended', 'the cluster is paused');
    for (const object of [harness.quorum, ...harness.members])
      assert.equal(runHealthCheck(object as LiveObject).status, 'Suspended');
    harness.close();
  });

  test('lost nodes as Degraded, with the recovery options once quorum is lost', async () => {
    const harness = await bootstrapped();
    harness.kubelet.loseNode('node-1');
    await harness.until((now) => clusterHealth(now).status === 'Degraded', 'one node is lost');
    assert.match(clusterHealth(harness).message, /^demo-1: node node-1/);
    harness.kubelet.loseNode('node-2');
    await harness.until(
      (now) => clusterHealth(now).message.includes('recovery: {survivor: demo-0'),
      'two nodes are lost',
    );
    assert.equal(clusterHealth(harness).status, 'Degraded');
    // The third member is running but cannot serve without quorum.
    assert.deepEqual(
      harness.members.map((member) => runHealthCheck(member as LiveObject).status),
      ['Progressing', 'Degraded', 'Degraded'],
    );
    harness.close();
  });

  test('a rejected version as Degraded, and eventually Healthy once it is corrected', async () => {
    const harness = await bootstrapped();
    harness.edit({ version: '3.4.0' });
    await harness.until((now) => clusterHealth(now).status === 'Degraded', 'the version is rejected');
    assert.match(clusterHealth(harness).message, /set version to 3\.5\.x or stay at 3\.6\.x/);
    const observed = await healthDuring(harness, async () => {
      harness.edit({ version: '3.6.16' });
      await harness.until((now) => clusterHealth(now).status === 'Healthy', 'the version is corrected');
    });
    assert.deepEqual([observed[0], observed.at(-1)], ['Progressing', 'Healthy']);
    harness.close();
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
        readFile(join(import.meta.dirname, '../../contract/functions', name, file), 'utf8');
      const { kind, metadata } = parse(await read('claim.yaml')) as LiveObject;
      const rendered = parseAllDocuments(await read('expected.yaml')).map((document) => document.toJS() as LiveObject);
      const composite = rendered.find((object) => object.kind === kind);
      assert.ok(composite !== undefined);
      // The golden file omits the EtcdCluster's metadata.
      assert.equal(runHealthCheck({ ...composite, metadata }).status, health);
    });
  }

  test('a member as Degraded if and only if the controller reports a problem with it', async () => {
    const found = { true: 0, false: 0 };
    await fc.assert(
      fc.property(clusterDescriptions, (picture) => {
        const { clusterState } = plan(parseObserved(picture));
        for (const slot of clusterState.slots) {
          const { reason, message, isProblem: problem } = memberReport(clusterState, slot);
          const ready = { type: 'Ready', status: slot.serving ? 'True' : 'False', reason, message };
          const health = runHealthCheck({ kind: 'EtcdMember', metadata: {}, status: { conditions: [ready] } });
          assert.equal(
            health.status === 'Degraded',
            problem,
            `EtcdMember/health.lua maps ${reason} to ${health.status}`,
          );
          found[`${problem}`] += 1;
        }
      }),
    );
    assert.ok(found.true > 20 && found.false > 20, JSON.stringify(found));
  });
});
