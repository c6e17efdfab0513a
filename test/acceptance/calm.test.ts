/**
 * Planned changes must not trigger alerts. A watch sees every status update, so even a brief `Degraded` fails the test.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import { LABELS } from '../../api/names.ts';
import {
  clusterIn,
  condition,
  conditionOf,
  edit,
  etcdCluster,
  OLDER_VERSION,
  podOf,
  quorumIn,
  ready,
  said,
  VERSION,
} from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { follow } from '../e2e/history.ts';
import { bringOwnCertificates, ownTls } from '../e2e/own-certificates.ts';
import { allKinds, inNamespace, onSameCluster, type Place } from '../e2e/place.ts';

const patience = { deadlineMs: 600_000 };
/** Much longer than a Pod may stay unschedulable outside of a drain. */
const MAINTENANCE_MS = 15_000;

type Change = (place: Place) => Promise<unknown>;

const editing =
  (spec: Partial<EtcdClusterSpec>): Change =>
  (place) =>
    edit(place, 'demo', spec);

const drain: Change = async (place) => {
  const node = (await podOf(place, 'demo-0')).spec?.nodeName ?? '';
  try {
    await place.kubectl(['drain', node, `--pod-selector=${LABELS.member}=demo-0,calm=${place.namespace}`]);
    await condition(() => clusterIn(place, 'demo'), 'Progressing', { reason: 'Unschedulable' });
    await pause(MAINTENANCE_MS);
  } finally {
    await place.kubectl(['uncordon', node]);
  }
};

const otherCAs: Change = async (place) => {
  const caChange = async () => (await quorumIn(place, 'demo')).status?.caChange;
  await bringOwnCertificates(place, 'demo');
  await eventually('the CA rotation has started', async () => (await caChange()) ?? notYet('it has no phase'));
  await eventually('the CA rotation has finished', async () => assert.equal(await caChange(), undefined), patience);
};

const changes: readonly (readonly [what: string, phase: string, make: Change])[] = [
  ['an upgrade', 'Updating', editing({ version: VERSION })],
  ['adding two members', 'Growing', editing({ replicas: 5 })],
  ['removing two members', 'Shrinking', editing({ replicas: 3 })],
  ['an option change', 'Updating', editing({ options: { snapshotCount: 20_000 } })],
  ['draining a node with a local volume', 'Moving', drain],
  ['a CA rotation', 'Updating', otherCAs],
];

test(
  'a cluster is never Degraded or Stalled because of',
  inNamespace('calm', async (place, t) => {
    await bringOwnCertificates(place, 'demo');
    // The drain selects by this label so that it does not evict Pods in other namespaces.
    const additionalMetadata = { labels: { calm: place.namespace } };
    await place.apply(etcdCluster('demo', { version: OLDER_VERSION, tls: ownTls, additionalMetadata }));
    await ready(place, 'demo', patience);
    for (const [what, phase, make] of changes) {
      await onSameCluster({ place, t }, what, async (own) => {
        await using history = await follow(place.kube, allKinds.etcdquorums, place);
        await make(place);
        await ready(place, 'demo', patience);
        const written = history.happenings.map(({ object }) => object);
        const phases = new Set<unknown>(written.map(({ status }) => status?.phase));
        own.diagnostic(`${written.length - 1} writes with the phases ${[...phases].join(', ')}`);
        const alarms = written.flatMap((one) =>
          ['Degraded', 'Stalled']
            .filter((type) => conditionOf(one, type)?.status === 'True')
            .map((type) => said(one, type)),
        );
        assert.deepEqual(alarms, []);
        assert.equal(history.gaps(), 0);
        assert.ok(phases.has(phase));
      });
    }
  }),
);

test(
  'the Ready condition becomes False once per scaling operation, and True only when it completes',
  inNamespace('steady', async (place) => {
    await place.apply(etcdCluster('demo'));
    await ready(place, 'demo', patience);
    await using history = await follow(place.kube, allKinds.etcdclusters, place);
    for (const replicas of [5, 3]) {
      await edit(place, 'demo', { replicas });
      await ready(place, 'demo', patience);
    }
    await eventually(
      'the watch has seen exactly these transitions',
      () => {
        const all = history.happenings.map(({ object }) => conditionOf(object, 'Ready')?.status);
        const turns = all.filter((status, at) => status !== all[at - 1]);
        assert.deepEqual(turns, ['True', 'False', 'True', 'False', 'True']);
      },
      { deadlineMs: 5_000 },
    );
  }),
);
