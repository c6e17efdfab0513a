import assert from 'node:assert/strict';
import { test } from 'node:test';

import { RunFunctionRequest, RunFunctionResponse } from '@crossplane-org/function-sdk-typescript';
import { fc } from '../../test/tools/property.ts';

import { decodeRequest, encodeResponse } from './run-function.ts';

/** Encodes a request as Crossplane does. `request` is the JSON form of the message. */
const sent = (request: object): Buffer =>
  Buffer.from(RunFunctionRequest.encode(RunFunctionRequest.fromJSON(request)).finish());

/** Decodes a response as Crossplane does, and returns the JSON form of the message. */
const received = (response: Parameters<typeof encodeResponse>[0]): unknown =>
  RunFunctionResponse.toJSON(RunFunctionResponse.decode(encodeResponse(response)));

const password = Buffer.from([0, 255]);

test('a step gets every field of the request except the credentials', () => {
  const request = decodeRequest(
    sent({
      meta: { tag: 't' },
      observed: {
        composite: {
          resource: { kind: 'A' },
          connectionDetails: { password: password.toString('base64') },
          ready: 'READY_TRUE',
        },
        resources: { one: { resource: { kind: 'B' }, ready: 'READY_FALSE' }, other: {} },
      },
      desired: { resources: { one: { resource: { kind: 'C' } } } },
      input: { kind: 'Members' },
      context: { some: 1 },
      requiredResources: { members: { items: [{ resource: { kind: 'D' } }] }, none: { items: [] } },
      credentials: { unused: { credentialData: { data: { password: password.toString('base64') } } } },
    }),
  );
  assert.deepEqual(request, {
    tag: 't',
    observed: {
      composite: { resource: { kind: 'A' }, connectionDetails: { password }, ready: 'True' },
      resources: {
        one: { resource: { kind: 'B' }, connectionDetails: {}, ready: 'False' },
        other: { connectionDetails: {} },
      },
    },
    desired: { resources: { one: { resource: { kind: 'C' }, connectionDetails: {} } } },
    input: { kind: 'Members' },
    context: { some: 1 },
    requiredResources: { members: [{ resource: { kind: 'D' }, connectionDetails: {} }], none: [] },
  });
});

test('Crossplane gets every field that a step returns', () => {
  const response = received({
    tag: 't',
    ttlSeconds: 60,
    desired: {
      composite: { resource: { kind: 'A' }, ready: 'False', connectionDetails: { password } },
      resources: { one: { resource: { kind: 'B' }, ready: 'True' }, other: { resource: {} } },
    },
    context: { some: 1 },
    results: [
      { severity: 'Fatal', message: 'first', reason: 'Why' },
      { severity: 'Warning', message: 'second' },
      { severity: 'Normal', message: 'third' },
    ],
    requirements: {
      resources: {
        labelled: { apiVersion: 'a/v1', kind: 'K', namespace: 'n', matchLabels: { a: '1' } },
        named: { apiVersion: 'a/v1', kind: 'K', matchName: 'x' },
      },
      schemas: { s: { apiVersion: 'a/v1', kind: 'K' } },
    },
    conditions: [
      { type: 'Available', status: 'True', reason: 'Settled', message: 'all serve' },
      { type: 'Stalled', status: 'False', reason: 'Settled' },
      { type: 'Available', status: 'Unknown', reason: 'Silent' },
    ],
  });
  assert.deepEqual(response, {
    meta: { tag: 't', ttl: { seconds: 60 } },
    desired: {
      composite: {
        resource: { kind: 'A' },
        ready: 'READY_FALSE',
        connectionDetails: { password: password.toString('base64') },
      },
      resources: { one: { resource: { kind: 'B' }, ready: 'READY_TRUE' }, other: { resource: {} } },
    },
    context: { some: 1 },
    results: [
      { severity: 'SEVERITY_FATAL', message: 'first', reason: 'Why' },
      { severity: 'SEVERITY_WARNING', message: 'second' },
      { severity: 'SEVERITY_NORMAL', message: 'third' },
    ],
    requirements: {
      resources: {
        labelled: { apiVersion: 'a/v1', kind: 'K', namespace: 'n', matchLabels: { labels: { a: '1' } } },
        named: { apiVersion: 'a/v1', kind: 'K', matchName: 'x' },
      },
      schemas: { s: { apiVersion: 'a/v1', kind: 'K' } },
    },
    conditions: [
      { type: 'Available', status: 'STATUS_CONDITION_TRUE', reason: 'Settled', message: 'all serve' },
      { type: 'Stalled', status: 'STATUS_CONDITION_FALSE', reason: 'Settled' },
      { type: 'Available', status: 'STATUS_CONDITION_UNKNOWN', reason: 'Silent' },
    ],
  });
});

test('a response has no TTL unless the step sets one, because a default TTL would make Crossplane poll every minute', () => {
  assert.deepEqual(received({ tag: 't' }), { meta: { tag: 't' } });
});

test('any JSON object survives decoding and encoding unchanged', async () => {
  const json = fc
    .dictionary(fc.string({ unit: 'grapheme' }), fc.jsonValue({ stringUnit: 'grapheme' }))
    .map((object) => JSON.stringify(object))
    .filter((text) => !text.includes('"__proto__"'));
  await fc.assert(
    fc.property(json, (text) => {
      const { input } = decodeRequest(sent({ input: JSON.parse(text) }));
      assert.deepEqual(input, JSON.parse(text));
      assert.deepEqual(received({ context: JSON.parse(text) }), { meta: {}, context: JSON.parse(text) });
    }),
    { numRuns: 300 },
  );
});

test('a key named __proto__ is dropped, so that it cannot supply values for missing keys', () => {
  const object = { __pr0to__: { spec: 'x' }, kind: 'K' };
  const encoded = sent({ input: object, observed: { resources: { __pr0to__: { resource: object } } } });
  const request = decodeRequest(Buffer.from(encoded.toString('latin1').replaceAll('pr0to', 'proto'), 'latin1'));
  assert.deepEqual(request.input, { kind: 'K' });
  assert.deepEqual(request.observed?.resources, {});
});

test('a truncated request is rejected', () => {
  const complete = sent({ meta: { tag: 't' }, input: { kind: 'Members' } });
  assert.throws(() => decodeRequest(complete.subarray(0, -1)), RangeError);
});

test('objects nested 30 levels deep are decoded, but 100 levels are rejected to protect the stack', () => {
  const nested = (depth: number): object => (depth === 0 ? {} : { more: nested(depth - 1) });
  assert.deepEqual(decodeRequest(sent({ input: nested(30) })).input, nested(30));
  assert.throws(() => decodeRequest(sent({ input: nested(100) })), /recursion limit/);
});

test('managedFields and CRD schemas are not decoded, except in the composite resource and what an earlier step desires', () => {
  const [name, managedFields] = ['a', [{ manager: 'm'.repeat(20_000) }]];
  const resource = { metadata: { managedFields, name }, spec: { managedFields, versions: [{ schema: {}, name }] } };
  const state = { composite: { resource, ready: 'READY_TRUE' }, resources: { one: { resource } } };
  const { observed, desired, requiredResources } = decodeRequest(
    sent({ observed: state, desired: state, requiredResources: { crd: { items: [{ resource }] } } }),
  );
  const trimmed = { ...resource, metadata: { name } };
  assert.deepEqual([observed?.composite?.resource, observed?.resources?.one?.resource], [resource, trimmed]);
  assert.deepEqual(requiredResources?.crd?.[0]?.resource, {
    ...trimmed,
    spec: { managedFields, versions: [{ name }] },
  });
  assert.deepEqual(desired?.resources?.one?.resource, resource);
});
