import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Service } from 'kubernetes-types/core/v1.js';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeNetwork } from './compose.ts';

/** The client Service as rendered before and after it exists. */
const rendered = (wanted?: string): readonly Service[] => {
  const composite = observedCluster(wanted === undefined ? {} : { clientService: { trafficDistribution: wanted } });
  return [{}, { 'client-service': { resource: { kind: 'Service' } } }].map((resources) => {
    const input = { apiVersion: INPUT_API_VERSION, kind: 'Network' };
    const { desired } = composeNetwork({ input, observed: { composite, resources } });
    return desired?.resources?.['client-service']?.resource as Service;
  });
};

describe('the client Service', () => {
  for (const [wanted, written] of [
    ['PreferClose', 'PreferClose'],
    ['PreferSameZone', 'PreferClose'],
    ['PreferSameNode', 'PreferSameNode'],
    [undefined, undefined],
  ]) {
    test(`renders trafficDistribution ${wanted ?? 'unset'} as ${written ?? 'unset'} once it exists, because an older API server may reject it`, () => {
      const preferences = rendered(wanted).map(({ spec }) => spec?.trafficDistribution);
      assert.deepEqual(preferences, [undefined, written]);
    });
  }
});
