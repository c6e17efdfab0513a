/** Runs the Argo CD health checks on sample objects. */
import assert from 'node:assert/strict';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { REASONS } from '../../api/reasons.ts';
import { parseKinds } from '../../kubectl/validate/kinds.ts';
import { root } from '../../scripts/release/bundle.ts';
import { definitions } from '../../scripts/schema.ts';
import { fc } from '../../test/tools/property.ts';
import {
  type Health,
  healthChecks,
  healthChecksDirectory,
  type LiveObject,
  readYaml,
  runHealthCheck,
} from './health.fixture.ts';

type Golden = { readonly inputPath: string; readonly healthStatus: Health };

describe('the Argo CD health checks', () => {
  test('exist for each kind that reports conditions', async () => {
    const reporting = parseKinds(await definitions(root)).filter(
      ({ composite, schema }) => composite || schema.properties?.status?.properties?.conditions !== undefined,
    );
    assert.deepEqual([...healthChecks.keys()], reporting.map(({ kind }) => kind).sort());
  });

  for (const kind of healthChecks.keys()) {
    test(`for ${kind} return the results listed in health_test.yaml`, async () => {
      const { tests } = await readYaml<{ tests: Golden[] }>(healthChecksDirectory, kind, 'health_test.yaml');
      const files = (await readdir(join(healthChecksDirectory, kind, 'testdata'))).map((name) => `testdata/${name}`);
      assert.deepEqual(
        tests.map(({ inputPath }) => inputPath).sort(),
        files.sort(),
        'every sample has an expected result',
      );
      for (const { inputPath, healthStatus } of tests) {
        assert.deepEqual(
          runHealthCheck(await readYaml<LiveObject>(healthChecksDirectory, kind, inputPath)),
          healthStatus,
          inputPath,
        );
      }
    });

    test(`for ${kind} return a status for any combination of conditions`, async () => {
      const types = ['Accepted', 'Active', 'Available', 'BackupHealthy', 'CertificatesReady', 'CertificatesValid'];
      const condition = fc.record(
        {
          type: fc.constantFrom(...types, 'Degraded', 'Progressing', 'Proven', 'Ready', 'Stalled', 'Synced'),
          status: fc.constantFrom('True', 'False', 'Unknown'),
          reason: fc.constantFrom(...Object.keys(REASONS), 'ReconcileError'),
          message: fc.string(),
          observedGeneration: fc.integer({ min: 1, max: 2 }),
        },
        { requiredKeys: ['type', 'status', 'reason'] },
      );
      const status = fc.record(
        { conditions: fc.array(condition), observedGeneration: fc.integer({ min: 1, max: 2 }) },
        { requiredKeys: [] },
      );
      const object = fc.record({ status }, { requiredKeys: [] });
      await fc.assert(
        fc.property(object, (reported) => {
          const health = runHealthCheck({ kind, metadata: { generation: 2 }, ...reported });
          assert.ok(['Healthy', 'Progressing', 'Suspended', 'Degraded'].includes(health.status), health.status);
        }),
      );
    });
  }

  test('reference only existing reasons, and use no syntax newer than Lua 5.1', () => {
    const scripts = [...healthChecks.values()].join('\n').replaceAll(/--.*$/gm, '');
    const named = [...scripts.matchAll(/reason == "(\w+)"|^ {2}(\w+) = "\w+",$|(\w+) = true/gm)].map(
      ([, compared, mapped, listed]) => compared ?? mapped ?? listed ?? '',
    );
    assert.ok(named.length > 25, `${named.length} reasons`);
    assert.deepEqual(
      named.filter((reason) => !Object.hasOwn(REASONS, reason)),
      [],
    );
    assert.doesNotMatch(scripts, /\bgoto\b|\/\/|<<|>>|[&|]|~(?!=)/);
  });
});
