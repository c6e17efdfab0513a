import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.js';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { formatRetainedMember, formatRetainedUntil } from '../../api/retained-volume.ts';
import { findRetained, formatRetention } from './deleted.ts';
import { known } from './observed.ts';
import { buildOverview } from './overview.ts';
import { overviewText } from './status-text.ts';

const NOW = Date.UTC(2026, 0, 1);
const HOUR = 3_600_000;

const volume = (namespace: string, cluster: string, deletedAt: number, until?: number): PersistentVolumeClaim => ({
  metadata: {
    namespace,
    labels: {
      [LABELS.retained]: cluster,
      ...(until === undefined ? {} : { [LABELS.retainedUntil]: formatRetainedUntil(until) }),
    },
    annotations: {
      [ANNOTATIONS.finalSnapshot]: until === undefined ? '' : 's3://b/demo.db',
      [ANNOTATIONS.retainedMember]: formatRetainedMember({
        clusterID: 'c1',
        memberID: 'a1',
        version: '3.6.16',
        peerTls: false,
        deletedAt,
      }),
    },
  },
});

describe('deleted clusters with retained volumes', () => {
  const volumes = [
    volume('team-a', 'demo', NOW, NOW + 72 * HOUR),
    volume('team-a', 'demo', NOW, NOW + 72 * HOUR),
    volume('team-b', 'old', NOW - HOUR),
  ];

  it('are listed once each, most recently deleted first', () => {
    const found = findRetained(volumes).deleted;
    assert.deepEqual(
      found.map((cluster) => [cluster.namespace, cluster.name, formatRetention(cluster)]),
      [
        ['team-a', 'demo', 'until 2026-01-04 00:00 UTC'],
        ['team-b', 'old', 'until you delete them'],
      ],
    );
  });

  it('are listed apart from the volumes of former members', () => {
    const metadata = { name: 'demo-1-x7k2p', namespace: 'team-a', labels: { [LABELS.retained]: 'demo' } };
    const list = buildOverview([], NOW, 'team-a', known(findRetained([{ metadata }])));
    assert.deepEqual([list.deleted, list.keptVolumes], [undefined, [{ name: 'demo-1-x7k2p', namespace: 'team-a' }]]);
    assert.match(
      overviewText({ width: 100, colours: false }, list),
      /former members.*\n {2}demo-1-x7k2p, until you delete/,
    );
  });

  it('are described by the volumes that they would resume from, not by those that a restore has replaced', () => {
    const named = (name: string, revision: string, clusterID: string, until?: number): PersistentVolumeClaim => {
      const { metadata = {} } = volume('team-a', 'demo', NOW, until);
      const member = String(metadata.annotations?.[ANNOTATIONS.retainedMember]).replace('c1', clusterID);
      const annotations = { [ANNOTATIONS.revisionFloor]: revision, [ANNOTATIONS.retainedMember]: member };
      return { metadata: { ...metadata, name, annotations: { ...metadata.annotations, ...annotations } } };
    };
    const both = [named('demo-0-newer', '1000000004', 'c2', NOW + 72 * HOUR), named('demo-0-older', '4', 'c1')];
    for (const listed of [both, both.toReversed()]) {
      const { deleted, keptVolumes } = findRetained(listed);
      assert.deepEqual(
        [deleted.map((cluster) => [formatRetention(cluster), cluster.finalSnapshot]), keptVolumes],
        [[['until 2026-01-04 00:00 UTC', 's3://b/demo.db']], [{ name: 'demo-0-older', namespace: 'team-a' }]],
      );
    }
  });

  it('are not listed while their volumes are being deleted', () => {
    const metadata = { ...volume('team-a', 'demo', NOW).metadata, deletionTimestamp: '2026-01-01T00:00:00Z' };
    assert.deepEqual(findRetained([{ metadata }]), { deleted: [], keptVolumes: [] });
  });

  it('do not expire if an earlier release retained them', () => {
    const old = volume('team-a', 'demo', NOW, NOW + 72 * HOUR);
    delete old.metadata?.annotations?.[ANNOTATIONS.finalSnapshot];
    assert.deepEqual(findRetained([old]).deleted.map(formatRetention), ['until you delete them']);
  });

  it('are listed below the existing clusters, even if there are none', () => {
    const page = { width: 100, colours: false };
    const text = overviewText(page, buildOverview([], NOW, undefined, known(findRetained(volumes))));
    assert.match(
      text,
      /^No EtcdClusters found in any namespace\.\n\nDeleted, .*\n {2}team-a\/demo, until 2026-01-04 00:00 UTC \(final snapshot stored\)\n.* \(no final snapshot\)$/,
    );
    assert.equal(overviewText(page, buildOverview([], NOW, undefined)), 'No EtcdClusters found in any namespace.');
  });
});
