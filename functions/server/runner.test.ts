import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RunFunctionRequest, RunFunctionResponse, Severity } from '@crossplane-org/function-sdk-typescript';
import { pino } from 'pino';
import { API_VERSION } from '../../api/names.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { compose } from '../steps.ts';
import { createMetrics } from './metrics.ts';
import { MAX_REQUEST, runFunctionService } from './run-function.ts';
import { createRunner, MAX_RESPONSE } from './runner.ts';

const log = pino({ level: 'silent' });

/** Runs a `Members` request as the listener would, including deserialization. */
const callMembersStep = (
  spec: object,
  step = compose,
): { readonly bytes: number; readonly refused: string | undefined } => {
  const cluster = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata: { name: 'demo', namespace: 'a' }, spec };
  const message = RunFunctionRequest.fromJSON({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Members' },
    observed: { composite: { resource: cluster } },
  });
  const request = runFunctionService('v1').RunFunction?.requestDeserialize(
    Buffer.from(RunFunctionRequest.encode(message).finish()),
  );
  const response = createRunner(step, log, createMetrics())(request);
  const { results } = RunFunctionResponse.decode(response);
  const fatal = results.find(({ severity }) => severity === Severity.SEVERITY_FATAL);
  return { bytes: response.length, refused: fatal && `${fatal.reason}: ${fatal.message}` };
};

const annotated = (characters: number) => ({
  version: '3.6.16',
  replicas: 9,
  additionalMetadata: { annotations: { note: 'x'.repeat(characters) } },
});

test('nine members with the longest annotations that the XRD allows fit in a response', () => {
  const { bytes, refused } = callMembersStep(annotated(32_768));
  assert.equal(refused, undefined);
  assert.ok(bytes < MAX_RESPONSE / 2, `${bytes} bytes leave room for the other steps`);
});

test('a longer spec is rejected before it is copied, naming the field to shorten', () => {
  const { bytes, refused = '' } = callMembersStep(annotated(1_300_000));
  assert.match(refused, /^Unrenderable: .*shorten spec\.additionalMetadata \(13\d{5} characters\)$/);
  assert.ok(bytes < 2_000);
});

test('an oversized request is rejected without being decoded', () => {
  const { bytes, refused = '' } = callMembersStep(annotated(MAX_REQUEST), () => assert.fail('no step may run'));
  assert.match(refused, /^TooLarge: The request .*Shorten the spec/);
  assert.ok(bytes < 2_000);
});

test('a response that is too large for Crossplane is replaced with a fatal result', () => {
  const resource = { text: 'x'.repeat(MAX_RESPONSE) };
  const { bytes, refused = '' } = callMembersStep({}, () => ({ desired: { resources: { one: { resource } } } }));
  assert.match(refused, /^TooLarge: The response .*Shorten the spec/);
  assert.ok(bytes < 2_000);
});

test('results, conditions and the messages in the status have no control characters', () => {
  const message = 'a\u001b\u0007b\u009bc\u202ed';
  const status = { policy: { violations: { baseline: message } } };
  const step: typeof compose = () => ({
    results: [{ severity: 'Warning', reason: 'Unrenderable', message }],
    conditions: [{ type: 'Stalled', status: 'True', reason: 'Unrenderable', message }],
    desired: { composite: { resource: { status } } },
  });
  const { results, conditions, desired } = RunFunctionResponse.decode(createRunner(step, log, createMetrics())({}));
  assert.deepEqual(
    [results[0]?.message, conditions[0]?.message, desired?.composite?.resource?.status.policy.violations.baseline],
    ['a b c d', 'a b c d', 'a b c d'],
  );
});
