/**
 * Plays sequences of the property test in test/simulated/rollout/sequences on the real cluster. It takes those that need no
 * simulated platform and leave the other namespaces alone, so that several can run at once.
 */
import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import * as fc from 'fast-check';
import { LABELS } from '../../../api/names.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { writer } from '../../e2e/support/client.ts';
import {
  conditionOf,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podsOf,
  ready,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { connected, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import type { Action } from '../../simulated/rollout/sequences/actions.ts';
import { EDITS, type Edit, type Manifest, nth, specOf } from '../../simulated/rollout/sequences/edits.ts';
import { firstManifest, type Sequence, sequences } from '../../simulated/rollout/sequences/run-sequence.ts';
import { describeShape, mergePatchBetween } from '../../tools/bad-commits/table.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs direct access to Pod IPs';

const COUNT = 20;
const WAIT = { deadlineMs: 900_000, everyMs: 2_000 };

const remove = (ns: TestNamespace, ...what: string[]) =>
  ns.kubectl(['delete', ...what, '--wait=false', '--ignore-not-found']);

const EVENTS: Partial<Record<Action, (ns: TestNamespace, n: number) => Promise<unknown>>> = {
  losePod: async (ns, n) => {
    const pod = nth(await podsOf(ns, 'demo'), n);
    return pod && remove(ns, 'pod', pod.metadata.name);
  },
  loseAllPods: (ns) => remove(ns, 'pods', `--selector=${LABELS.cluster}=demo`),
};

const isEdit = (action: Action): action is Edit => action in EDITS;

/** The writer speaks no TLS, and a kubelet finds only some mistakes, or takes ten minutes to. */
const canPlay = (sequence: Sequence): boolean => {
  let manifest = firstManifest(sequence);
  return sequence.moves.every(([action, n, seconds]) => {
    if (seconds > 60) return false;
    if (!isEdit(action)) return action in EVENTS && !manifest.isInMemory;
    manifest = EDITS[action](manifest, n);
    const { mistake, good } = manifest;
    const isQuick = mistake?.found === 'placement' ? !manifest.isInMemory : mistake?.found === 'start';
    const isFound = mistake === undefined || (isQuick && !mistake.isFoundLate);
    return isFound && good.tls === undefined && memberEtcdVersions.some((version) => version === good.version);
  });
};

const servesDespiteMistake = (ns: TestNamespace, replicas: unknown) =>
  eventually(
    'all members serve, and the mistake is reported',
    async () => {
      const [claim, { status }] = await Promise.all([getCluster(ns, 'demo'), getQuorum(ns, 'demo')]);
      const isStalled = conditionOf(claim, 'Stalled')?.status === 'True';
      if (!isStalled || (status?.readyMembers ?? 0) < Number(replicas)) notYet(JSON.stringify(status?.decision));
    },
    WAIT,
  );

const play = async (ns: TestNamespace, t: TestContext, sequence: Sequence): Promise<void> => {
  let manifest = firstManifest(sequence);
  const commit = async (next: Manifest): Promise<void> => {
    await edit(ns, 'demo', mergePatchBetween(specOf(manifest), specOf(next)));
    manifest = next;
  };
  await ns.apply({ ...etcdCluster('demo'), spec: specOf(manifest) } as never);
  await ready(ns, 'demo', WAIT);
  await using writes = await writer(ns, 'demo', 500, 3_000);
  for (const [action, n, seconds] of sequence.moves) {
    await (isEdit(action) ? commit(EDITS[action](manifest, n)) : EVENTS[action]?.(ns, n));
    await pause(seconds * 1_000);
  }
  await commit({ ...manifest, isPaused: false });
  if (manifest.mistake !== undefined) await servesDespiteMistake(ns, manifest.good.replicas);
  await commit(EDITS.revert(manifest));
  await ready(ns, 'demo', WAIT);
  const { acknowledged, lost } = await writes.stop();
  t.diagnostic(`${acknowledged} acknowledged writes`);
  assert.deepEqual(lost, []);
};

describe('a sequence of commits ends well', { concurrency: 4, skip }, async () => {
  const playable = sequences.filter((sequence) => sequence.moves.length >= 3 && canPlay(sequence));
  for (const sequence of await fc.sample<Sequence>(playable, { seed: 1, numRuns: COUNT, plugins: [fc.unbiased()] })) {
    test(
      `with ${describeShape(sequence.shape)} on etcd ${sequence.version}: ${JSON.stringify(sequence.moves)}`,
      inNamespace('sequence', (ns, t) => play(ns, t, sequence)),
    );
  }
});
