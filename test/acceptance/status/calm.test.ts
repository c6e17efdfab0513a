/**
 * Planned changes must not trigger alerts. A watch sees every status update, so even a brief `Degraded` fails the test.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { LABELS } from '../../../api/names.ts';
import {
  condition,
  conditionOf,
  edit,
  etcdCluster,
  formatCondition,
  getCluster,
  getQuorum,
  OLDER_VERSION,
  podOf,
  ready,
  VERSION,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { allKinds, inNamespace, onSameCluster, type TestNamespace } from '../../e2e/support/namespace.ts';
import { applyOwnCertificates, ownTls } from '../../e2e/support/own-certificates.ts';

const timeout = { deadlineMs: 600_000 };
/** Much longer than a Pod may stay unschedulable outside of a drain. */
const MAINTENANCE_MS = 15_000;

type Change = (ns: TestNamespace) => Promise<unknown>;

const editSpec =
  (spec: Partial<EtcdClusterSpec>): Change =>
  (ns) =>
    edit(ns, 'demo', spec);

const drain: Change = async (ns) => {
  const node = (await podOf(ns, 'demo-0')).spec?.nodeName ?? '';
  try {
    await ns.kubectl(['drain', node, `--pod-selector=${LABELS.member}=demo-0,calm=${ns.namespace}`]);
    await condition(() => getCluster(ns, 'demo'), 'Progressing', { reason: 'Unschedulable' });
    await pause(MAINTENANCE_MS);
  } finally {
    await ns.kubectl(['uncordon', node]);
  }
};

const rotateCAs: Change = async (ns) => {
  const caChange = async () => (await getQuorum(ns, 'demo')).status?.caChange;
  await applyOwnCertificates(ns, 'demo');
  await eventually('the CA rotation has started', async () => (await caChange()) ?? notYet('it has no phase'));
  await eventually('the CA rotation has finished', async () => assert.equal(await caChange(), undefined), timeout);
};

const changes: readonly (readonly [what: string, phase: string, make: Change])[] = [
  ['an upgrade', 'Updating', editSpec({ version: VERSION })],
  ['adding two members', 'Growing', editSpec({ replicas: 5 })],
  ['removing two members', 'Shrinking', editSpec({ replicas: 3 })],
  ['an option change', 'Updating', editSpec({ options: { snapshotCount: 20_000 } })],
  ['draining a node with a local volume', 'Moving', drain],
  ['a CA rotation', 'Updating', rotateCAs],
];

test(
  'a cluster is never Degraded or Stalled because of',
  inNamespace('calm', async (ns, t) => {
    await applyOwnCertificates(ns, 'demo');
    // The drain selects by this label so that it does not evict Pods in other namespaces.
    const additionalMetadata = { labels: { calm: ns.namespace } };
    await ns.apply(etcdCluster('demo', { version: OLDER_VERSION, tls: ownTls, additionalMetadata }));
    await ready(ns, 'demo', timeout);
    for (const [what, phase, applyChange] of changes) {
      await onSameCluster({ ns, t }, what, async (own) => {
        await using history = await recordHistory(ns.kube, allKinds.etcdquorums, ns);
        await applyChange(ns);
        await ready(ns, 'demo', timeout);
        const written = history.events.map(({ object }) => object);
        const phases = new Set<unknown>(written.map(({ status }) => status?.phase));
        own.diagnostic(`${written.length - 1} writes with the phases ${[...phases].join(', ')}`);
        const alarms = written.flatMap((cluster) =>
          ['Degraded', 'Stalled']
            .filter((type) => conditionOf(cluster, type)?.status === 'True')
            .map((type) => formatCondition(cluster, type)),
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
  inNamespace('steady', async (ns) => {
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', timeout);
    await using history = await recordHistory(ns.kube, allKinds.etcdclusters, ns);
    for (const replicas of [5, 3]) {
      await edit(ns, 'demo', { replicas });
      await ready(ns, 'demo', timeout);
    }
    await eventually(
      'the watch has seen exactly these transitions',
      () => {
        const all = history.events.map(({ object }) => conditionOf(object, 'Ready')?.status);
        const transitions = all.filter((status, at) => status !== all[at - 1]);
        assert.deepEqual(transitions, ['True', 'False', 'True', 'False', 'True']);
      },
      { deadlineMs: 5_000 },
    );
  }),
);
