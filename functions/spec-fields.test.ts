/** Checks that every spec field has an effect, since the API server also accepts fields that no function reads. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { API_VERSION } from '../api/names.ts';
import type { Schema } from '../kubectl/validate/kinds.ts';
import { kinds, listFields } from '../scripts/schema.ts';
import { INPUT_API_VERSION } from './composing/step-input.ts';
import { compose, stepNames } from './steps.ts';

type Values = Readonly<Record<string, unknown>>;

/** A value other than the field's default. */
const sampleValue = (schema: Schema): unknown => {
  if (schema.enum) return schema.enum.findLast((value) => value !== schema.default);
  if (schema['x-kubernetes-int-or-string']) return '3Gi';
  if (schema.type === 'integer') return schema.minimum ?? 1;
  if (schema.type === 'boolean') return true;
  if (schema.type === 'array') return [sampleValue(schema.items ?? {})];
  if (schema.type === 'string') return 'a';
  return schema.properties ? requiredValues(schema) : { a: 'b' };
};

const requiredValues = ({ required = [], properties = {} }: Schema): Values =>
  Object.fromEntries(required.map((name) => [name, sampleValue(properties[name] ?? {})]));

/** Fields that must be set for their sibling fields to have an effect. */
const issuer = { name: 'ca' };
const PREREQUISITES: Readonly<Record<string, Values>> = {
  'spec.auth': { enabled: false },
  'spec.backup': { continuous: {} },
  'spec.tls': { managed: true },
  'spec.tls.client': { serverSecretRef: { name: 'server' } },
  'spec.tls.client.certManager': { serverIssuerRef: issuer, operatorClientIssuerRef: issuer },
  'spec.tls.peer.certManager': { issuerRef: issuer },
};

/** Sample values for fields where an arbitrary value has no effect. */
const SAMPLES: Readonly<Record<string, unknown>> = {
  'spec.extraArgs': { 'log-level': 'debug' },
  'spec.image.digests': { 'v3.6.16': 'sha256:a' },
  'spec.imagePullSecrets': [{ name: 'registry' }],
};

const NOT_IN_FIRST_RENDERING = [
  // Added once the Service exists, as client-service.test.ts checks.
  'clientService.ipFamilyPolicy',
  'clientService.trafficDistribution',
  // The Service is created once the members are protected, as external-service.test.ts checks.
  ...[
    'nodePort',
    'annotations',
    'loadBalancerClass',
    'loadBalancerSourceRanges',
    'ipFamilyPolicy',
    'externalTrafficPolicy',
  ].map((field) => `externalService.${field}`),
  // It keeps auth.enabled from generating a password.
  'auth.rootWithoutPassword',
];

/** The smallest valid object that contains the parents of a nested field, with or without the field itself. */
const minimalSpec = (schema: Schema, at: string, [name = '', ...below]: readonly string[], has: boolean): Values => {
  const { [name]: _, ...others } = { ...requiredValues(schema), ...PREREQUISITES[at] };
  const field = schema.properties?.[name] ?? {};
  if (below.length > 0) return { ...others, [name]: minimalSpec(field, `${at}.${name}`, below, has) };
  return has ? { ...others, [name]: SAMPLES[`${at}.${name}`] ?? sampleValue(field) } : others;
};

const renderAll = (spec: Values): string => {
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
  const paths = listFields(schema)
    .filter(({ path, schema: { properties } }) => path !== 'version' && !properties && !/\[\]|\{\}/.test(path))
    .map(({ path }) => path);
  assert.ok(paths.length > 50);
  const withoutEffect = paths.filter((path) => {
    const [without, withField] = [false, true].map((has) =>
      renderAll(minimalSpec(schema, 'spec', path.split('.'), has)),
    );
    assert.doesNotMatch(withField ?? '', /"Fatal"/, path);
    return withField === without;
  });
  assert.deepEqual(withoutEffect, NOT_IN_FIRST_RENDERING);
});
