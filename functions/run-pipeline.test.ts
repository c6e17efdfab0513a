import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Compose, Requirements, RunFunctionRequest } from './composing/protocol.ts';
import { runPipeline, select } from './run-pipeline.ts';

const configMap = (name: string, labels = {}, namespace = 'shop') => ({
  kind: 'ConfigMap',
  metadata: { name, namespace, labels },
});
const requiring = (name: string): Requirements => ({
  resources: { [name]: { apiVersion: 'v1', kind: 'ConfigMap', matchName: name } },
});

/** Runs `steps` copies of a function that receives the number of each call, and records the requests. */
const run = (
  respond: (call: number) => ReturnType<Compose>,
  { steps = 1, previous = [] as readonly Requirements[] } = {},
) => {
  const requests: RunFunctionRequest[] = [];
  const result = runPipeline((request) => respond(requests.push(request)), {
    steps: Array.from({ length: steps }, () => ({ kind: 'Test' })),
    observed: {},
    fetch: (selector) => select([configMap('a')], selector),
    previous,
  });
  return { requests, result };
};

test('a repeated call gets the context of the previous call, but its desired state and conditions are discarded', () => {
  const { requests, result } = run((call) => ({
    requirements: requiring('a'),
    context: { call },
    desired: { resources: { [call]: {} } },
    conditions: [{ type: 'Accepted', status: 'True', reason: `Call${call}` }],
  }));
  assert.deepEqual(
    requests.map(({ context, desired, requiredResources }) => [context, desired, requiredResources]),
    [
      [{}, {}, {}],
      [{ call: 1 }, {}, { a: [{ resource: configMap('a') }] }],
    ],
  );
  assert.deepEqual(
    [result.desired, result.conditions.map(({ reason }) => reason)],
    [{ resources: { 2: {} } }, ['Call2']],
  );
});

test('the next step gets the desired state and context, but not the required resources', () => {
  const passed = { context: { a: 1 }, desired: { resources: { a: {} } } };
  const { requests } = run((call) => (call < 3 ? { ...passed, requirements: requiring('a') } : {}), { steps: 2 });
  assert.deepEqual(requests[2], { ...passed, observed: {}, input: { kind: 'Test' }, requiredResources: {} });
});

test("the previous reconcile's requirements are fetched up front and kept when the step requires others", () => {
  const previous = [requiring('a')];
  assert.equal(run(() => ({ requirements: requiring('a') }), { previous }).requests.length, 1);
  const { requests } = run(() => ({ requirements: requiring('absent') }), { previous });
  assert.deepEqual(requests[1]?.requiredResources, { a: [{ resource: configMap('a') }], absent: [] });
});

test('a fatal result stops the step and the pipeline, even if requirements are outstanding', () => {
  const { requests, result } = run(
    () => ({
      requirements: requiring('a'),
      desired: { resources: { a: {} } },
      results: [{ severity: 'Fatal', message: 'no' }],
    }),
    { steps: 2 },
  );
  assert.deepEqual([requests.length, result.fatal, result.desired], [1, 'no', {}]);
});

test('requirements must stabilize within six calls', () => {
  assert.equal(run((call) => ({ requirements: requiring(`${Math.min(call, 5)}`) })).requests.length, 6);
  assert.throws(() => run((call) => ({ requirements: requiring(`${Math.min(call, 6)}`) })), /did not stabilize/);
});

test('the last condition of each type and the shortest non-zero TTL win', () => {
  const { result } = run(
    (call) => ({
      ttlSeconds: [5, 60, 0][call - 1] ?? 0,
      conditions: [{ type: 'Accepted', status: 'True', reason: `Step${call}` }],
    }),
    { steps: 3 },
  );
  assert.deepEqual([result.ttlSeconds, result.conditions.map(({ reason }) => reason)], [5, ['Step3']]);
});

test('a selector matches kind, namespace and labels', () => {
  const wanted = configMap('a', { team: 'x' });
  const objects = [wanted, configMap('b'), configMap('c', { team: 'x' }, 'bank'), { ...wanted, kind: 'Secret' }];
  const selector = { apiVersion: 'v1', kind: 'ConfigMap', namespace: 'shop', matchLabels: { team: 'x' } };
  assert.deepEqual(select(objects, selector), [wanted]);
});
