import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import { buildOverview } from '../../cluster/overview.ts';
import {
  buildClusterList,
  type ClusterRow,
  decodeFilter,
  encodeFilter,
  filterRows,
  type ListFilter,
  NO_FILTER,
  summarize,
} from './list.ts';

const NOW = Date.parse('2026-01-01T12:00:00Z');

const cluster = (name: string, ageMinutes: number, phase?: string, ...conditions: readonly string[]): EtcdCluster =>
  ({
    metadata: { name, namespace: 'team-a', creationTimestamp: new Date(NOW - ageMinutes * 60_000).toISOString() },
    spec: { version: '3.6.16' },
    status: {
      phase,
      conditions: conditions.map((text) => text.split(' ')).map(([type, status, reason]) => ({ type, status, reason })),
    },
  }) as EtcdCluster;

const rows = (...clusters: readonly EtcdCluster[]): readonly ClusterRow[] =>
  buildClusterList(buildOverview(clusters, NOW, undefined), clusters).items;

const BOOTSTRAPPING = 'Available False Bootstrapping';
const fresh = cluster('fresh', 1, 'Bootstrapping', BOOTSTRAPPING);
const healthy = cluster('shop', 60, 'Running', 'Available True QuorumHealthy');
const lost = cluster('search', 1, 'QuorumLost', 'Available False QuorumLost');

test('lists a cluster that is being created last, without changing its state', () => {
  assert.deepEqual(
    rows(fresh, healthy, lost).map(({ name, state, displayState }) => [name, state, displayState]),
    [
      ['search', 'NotServing', 'NotServing'],
      ['shop', 'Healthy', 'Healthy'],
      ['fresh', 'NotServing', 'Creating'],
    ],
  );
  assert.equal(rows(cluster('no-status', 0.5))[0]?.displayState, 'Creating');
});

test('does not hide a bootstrap that is failing or overdue', () => {
  const failing = [
    cluster('overdue', 11, 'Bootstrapping', BOOTSTRAPPING),
    cluster('unschedulable', 1, 'Bootstrapping', 'Available False Unschedulable'),
    cluster('degraded', 1, 'Bootstrapping', BOOTSTRAPPING, 'Degraded True ImagePullFailed'),
    cluster('stalled', 1, 'Bootstrapping', BOOTSTRAPPING, 'Stalled True Bootstrapping'),
    cluster('record-lost', 1, 'Pending', 'Available False RecordLost'),
    cluster('restoring-in-place', 1, 'Restoring', 'Available False Restoring'),
    cluster('no-status', 2),
  ];
  assert.equal(filterRows(rows(...failing), { text: '', group: 'Needs attention' }).length, failing.length);
});

test('filters by every word of the text and by state', () => {
  const names = (filter: Partial<ListFilter>): string[] =>
    filterRows(rows(fresh, healthy, lost), { ...NO_FILTER, ...filter }).map(({ name }) => name);
  assert.deepEqual(names({ text: ' ' }), ['search', 'shop', 'fresh']);
  assert.deepEqual(names({ text: 'TEAM-A/sh' }), ['shop']);
  assert.deepEqual(names({ text: 'team-a quorumlost' }), ['search']);
  assert.deepEqual(names({ text: '.*' }), []);
  assert.deepEqual(names({ group: 'In progress' }), ['fresh']);
  assert.deepEqual(names({ text: 'shop', group: 'Needs attention' }), []);
});

test('restores a stored filter, and ignores an invalid one', () => {
  const filter: ListFilter = { text: 'a&b=c', group: 'Needs attention' };
  assert.deepEqual(decodeFilter(encodeFilter(filter)), filter);
  assert.deepEqual(decodeFilter('group=other'), NO_FILTER);
});

test('summarizes the list with correct plurals', () => {
  const lists = [[], [healthy], [healthy, healthy], [healthy, fresh], [lost], [lost, fresh], [lost, lost, healthy]];
  assert.deepEqual(
    lists.map((clusters) => summarize(rows(...clusters))),
    [
      'No EtcdClusters found.',
      '1 cluster, healthy.',
      'All 2 clusters are healthy.',
      '2 clusters, none needs attention.',
      '1 cluster needs attention.',
      '1 of 2 clusters needs attention.',
      '2 of 3 clusters need attention.',
    ],
  );
});
