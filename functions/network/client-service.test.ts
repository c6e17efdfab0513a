import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Service } from 'kubernetes-types/core/v1.js';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeNetwork } from './compose.ts';

/** The Service for clients, before and after it exists. */
const rendered = (wanted?: string): readonly Service[] => {
  const composite = observedCluster(wanted === undefined ? {} : { clientService: { trafficDistribution: wanted } });
  return [{}, { 'client-service': { resource: { kind: 'Service' } } }].map((resources) => {
    const input = { apiVersion: INPUT_API_VERSION, kind: 'Network' };
    const { desired } = composeNetwork({ input, observed: { composite, resources } });
    return desired?.resources?.['client-service']?.resource as Service;
  });
};

describe('the Service for clients', () => {
  for (const [wanted, written] of [
    ['PreferClose', 'PreferClose'],
    ['PreferSameZone', 'PreferClose'],
    ['PreferSameNode', 'PreferSameNode'],
    [undefined, undefined],
  ]) {
    test(`has ${written ?? 'no preference'} for ${wanted ?? 'a claim without one'} once it exists, because an older API server may refuse it`, () => {
      const preferences = rendered(wanted).map(({ spec }) => spec?.trafficDistribution);
      assert.deepEqual(preferences, [undefined, written]);
    });
  }
});
