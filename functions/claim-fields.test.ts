/** Checks that every spec field has an effect, since the API server also accepts fields that no function reads. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_VERSION } from '../api/names.ts';
import { fieldsOf, kinds, type Schema } from '../scripts/schema.ts';
import { INPUT_API_VERSION } from './composing/step-input.ts';
import { compose, stepNames } from './steps.ts';

type Values = Readonly<Record<string, unknown>>;

/** A value other than the field's default. */
const sampleOf = (schema: Schema): unknown => {
  if (schema.enum) return schema.enum.findLast((value) => value !== schema.default);
  if (schema['x-kubernetes-int-or-string']) return '3Gi';
  if (schema.type === 'integer') return schema.minimum ?? 1;
  if (schema.type === 'boolean') return true;
  if (schema.type === 'array') return [sampleOf(schema.items ?? {})];
  if (schema.type === 'string') return 'a';
  return schema.properties ? requiredOf(schema) : { a: 'b' };
};

const requiredOf = ({ required = [], properties = {} }: Schema): Values =>
  Object.fromEntries(required.map((name) => [name, sampleOf(properties[name] ?? {})]));

/** Fields that must be set for their sibling fields to have an effect. */
const issuer = { name: 'ca' };
const NEEDED: Readonly<Record<string, Values>> = {
  'spec.tls.client': { serverSecretRef: { name: 'server' } },
  'spec.tls.client.certManager': { serverIssuerRef: issuer, operatorClientIssuerRef: issuer },
  'spec.tls.peer.certManager': { issuerRef: issuer },
};

/** Sample values for fields where an arbitrary value has no effect. */
const SAMPLES: Readonly<Record<string, unknown>> = {
  'spec.extraArgs': { 'log-level': 'debug' },
  'spec.imagePullSecrets': [{ name: 'registry' }],
};

const NOT_IN_FIRST_RENDERING = [
  // Added once the Service exists, as client-service.test.ts checks.
  'clientService.trafficDistribution',
  // Only used by the validation that otherwise requires a Secret for auth.enabled.
  'auth.rootWithoutPassword',
];

/** The smallest valid object that contains the parents of a nested field, with or without the field itself. */
const around = (schema: Schema, at: string, [name = '', ...below]: readonly string[], has: boolean): Values => {
  const { [name]: _, ...others } = { ...requiredOf(schema), ...NEEDED[at] };
  const field = schema.properties?.[name] ?? {};
  if (below.length > 0) return { ...others, [name]: around(field, `${at}.${name}`, below, has) };
  return has ? { ...others, [name]: SAMPLES[`${at}.${name}`] ?? sampleOf(field) } : others;
};

const rendered = (spec: Values): string => {
  const metadata = { name: 'demo', namespace: 'team-a', uid: 'u' };
  const resource = { apiVersion: API_VERSION, kind: 'EtcdCluster', metadata, spec: { ...spec, version: '3.6.16' } };
  const steps = stepNames.filter((step) => step !== 'Certificates');
  return JSON.stringify(
    steps.map((kind) =>
      compose({ input: { apiVersion: INPUT_API_VERSION, kind }, observed: { composite: { resource } } }),
    ),
  );
};

test('every EtcdCluster spec field changes the rendered output', async () => {
  const cluster = (await kinds(join(import.meta.dirname, '..'))).find(({ kind }) => kind === 'EtcdCluster');
  const schema = cluster?.schema.properties?.spec ?? {};
  const paths = fieldsOf(schema)
    .filter(({ path, schema: { properties } }) => path !== 'version' && !properties && !/\[\]|\{\}/.test(path))
    .map(({ path }) => path);
  assert.ok(paths.length > 50);
  const idle = paths.filter((path) => {
    const [without, having] = [false, true].map((has) => rendered(around(schema, 'spec', path.split('.'), has)));
    assert.doesNotMatch(having ?? '', /"Fatal"/, path);
    return having === without;
  });
  assert.deepEqual(idle, NOT_IN_FIRST_RENDERING);
});
