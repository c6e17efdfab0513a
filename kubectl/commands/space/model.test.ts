import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdSnapshot } from '../../../api/generated/etcdsnapshot.gen.ts';
import { buildSpaceReport } from './model.ts';
import { spaceText } from './text.ts';

const NOW = Date.parse('2026-01-01T04:00:00Z');
const cluster = { name: 'demo', namespace: 'a', now: NOW };
const snapshot = (name: string, hour: number, sizeBytes?: number): EtcdSnapshot =>
  ({
    metadata: { name },
    status: {
      ...{ phase: 'Complete', completionTime: `2026-01-01T0${hour}:00:00Z` },
      proof: {
        space:
          sizeBytes === undefined
            ? undefined
            : {
                sizeBytes,
                prefixes: [
                  { prefix: '/registry/events/', sizeBytes: 3_072, keys: 12, writes: 90 },
                  { prefix: '', sizeBytes: 1_024, keys: 1, writes: 1 },
                ],
              },
      },
    },
  }) as unknown as EtcdSnapshot;

describe("a cluster's space usage", () => {
  it('comes from the newest measured snapshot', () => {
    const found = buildSpaceReport(
      cluster,
      [snapshot('old', 1, 1), snapshot('measured', 2, 4_096), snapshot('new', 3)],
      undefined,
    );
    assert.ok(!('missing' in found));
    const [headline, , ...rows] = spaceText({ width: 200, colours: false }, found).split('\n');
    assert.equal(headline, 'The keys of demo used 4 KiB when snapshot measured was taken, 2 h ago.');
    assert.deepEqual(rows.slice(0, 3), [
      'SHARE  SIZE   KEYS  WRITES  PREFIX',
      '75%    3 KiB  12    90      /registry/events/',
      '25%    1 KiB  1     1       all others, and keys without a slash',
    ]);
  });

  it('is unknown without a measured snapshot, and the commands to get one are returned', () => {
    assert.deepEqual(buildSpaceReport(cluster, [snapshot('old', 1), snapshot('new', 3)], undefined), {
      missing: ['etcd snapshot prove new'],
    });
    assert.deepEqual(buildSpaceReport(cluster, [], { spec: { backup: {} } } as unknown as EtcdCluster), {
      missing: ['etcd snapshot take demo demo-space', 'etcd snapshot prove demo-space'],
    });
    assert.deepEqual(buildSpaceReport(cluster, [], undefined), {
      missing: ['etcd snapshot take demo demo-space --pvc VOLUMECLAIM', 'etcd snapshot prove demo-space'],
    });
  });
});
