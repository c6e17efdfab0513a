/**
 * Applies each bad commit to clusters of one and three members, on volumes and in memory, while a client writes. No
 * node can reach a registry for these images, so the missing pull Secret fails like any other pull.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { before, describe, type TestContext, test } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../api/names.ts';
import { writeImageArchive } from '../../scripts/release/image-archive.ts';
import { BAD_COMMITS, type BadCommit, losesPod, NOT_ETCD } from '../bad-commits.ts';
import { writer } from '../e2e/client.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  inMemory,
  podsOf,
  ready,
  uidsOf,
  VERSION,
} from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { issuedBy, issuers } from '../e2e/issuers.ts';
import { connected, inNamespace, type TestNamespace } from '../e2e/namespace.ts';
import { applyPolicy } from '../e2e/policy.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs direct access to Pod IPs';

const THREE_MINUTES = 180_000;
const SEVEN_MINUTES = 420_000;
/** Far longer than an election, and shorter than any outage that lasts until the operator goes back. */
const MAX_GAP_MS = 10_000;

const patchMembers = (ns: TestNamespace, operations: readonly object[]) =>
  applyPolicy(ns, {
    existing: 'Change',
    patches: operations.length === 0 ? [] : [{ target: 'EtcdMember', operations }],
  } as never);

const commit = (ns: TestNamespace, { change }: BadCommit) =>
  'spec' in change ? edit(ns, 'demo', change.spec) : patchMembers(ns, [change.patch]);

const revert = (ns: TestNamespace, { change }: BadCommit, original: object) =>
  'spec' in change
    ? edit(ns, 'demo', { ...Object.fromEntries(Object.keys(change.spec).map((key) => [key, null])), ...original })
    : patchMembers(ns, []);

const isReady = ({ status }: Awaited<ReturnType<typeof podsOf>>[number]) =>
  status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;

/** A member in memory that cannot move keeps running while the kubelet refuses its new requests. */
const isResizeRefused = ({ status }: Awaited<ReturnType<typeof podsOf>>[number]) =>
  status?.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible') === true;

/** The function adds the size of an in-memory volume to the limit in the spec, so only a patch can make it too low. */
const forMemory = (bad: BadCommit): BadCommit => {
  const { resources } = ('spec' in bad.change ? bad.change.spec : {}) as { resources?: { limits?: object } };
  const patch = { op: 'replace', path: '/spec/template/spec/containers/0/resources', value: resources } as const;
  return resources?.limits === undefined ? bad : { ...bad, change: { patch } };
};

/** Waits until the cluster is Stalled and has all its members, none of which has the new settings. */
const untilBack = (ns: TestNamespace, replicas: number, deadlineMs: number) =>
  eventually(
    'all members serve with their previous settings',
    async () => {
      const [{ status }, pods] = await Promise.all([getQuorum(ns, 'demo'), podsOf(ns, 'demo')]);
      const stalled = status?.conditions?.find(({ type, status: value }) => type === 'Stalled' && value === 'True');
      const hashes = pods.flatMap((pod) =>
        isResizeRefused(pod) ? [] : pod.metadata.annotations?.[ANNOTATIONS.restart],
      );
      const isWhole =
        pods.length === replicas &&
        pods.every((pod) => isReady(pod) && pod.metadata.deletionTimestamp === undefined) &&
        hashes.every((hash) => hash === status?.servedSettings?.restartHash) &&
        status?.members === `${replicas}/${replicas}`;
      return stalled !== undefined && isWhole ? stalled : notYet(JSON.stringify(status?.decision));
    },
    { deadlineMs, strict: true, everyMs: 2_000 },
  );

/** Deletes a member's Pod as soon as the operator has reacted to the commit. */
const loseHealthyPod = async (ns: TestNamespace) => {
  await eventually(
    'the operator has reacted',
    async () => {
      const { status } = await getQuorum(ns, 'demo');
      const isReacting = status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'False');
      if (!isReacting) notYet('the cluster is still Ready');
    },
    { deadlineMs: THREE_MINUTES },
  );
  const [pod] = (await podsOf(ns, 'demo')).filter((pod) => isReady(pod) && pod.metadata.labels?.[LABELS.role]);
  if (pod !== undefined) await ns.kubectl(['delete', 'pod', pod.metadata.name, '--wait=false', '--ignore-not-found']);
};

type Shape = { readonly replicas: number; readonly isInMemory: boolean };

const survive = async (ns: TestNamespace, t: TestContext, shape: Shape, bad: BadCommit, isPodLost: boolean) => {
  const { replicas, isInMemory } = shape;
  const uids = uidsOf(await podsOf(ns, 'demo'));
  await using writes = await writer(ns, 'demo', 250, 3_000);
  const started = performance.now();
  try {
    await commit(ns, bad);
    if (isPodLost) await loseHealthyPod(ns);
    const deadlineMs = bad.found === 'placement' && isInMemory ? SEVEN_MINUTES : THREE_MINUTES;
    const { reason, message = '' } = await untilBack(ns, replicas, deadlineMs);
    const seconds = Math.round((performance.now() - started) / 1_000);
    const { lost, failed, longestGapMs } = await writes.stop();
    t.diagnostic(`${reason} after ${seconds} s, ${failed} failed writes, longest gap ${longestGapMs} ms`);
    if (reason === 'RolloutFailed')
      assert.ok(message.includes(bad.field) && bad.causes.some((cause) => message.includes(cause)), message);
    else assert.equal(reason, isInMemory && replicas === 1 ? 'RolloutHeld' : 'Unschedulable', message);
    await condition(() => getCluster(ns, 'demo'), 'Stalled', { status: 'True' }, { deadlineMs: THREE_MINUTES });
    assert.deepEqual(lost, []);
    if (!isPodLost && replicas > 1) assert.ok(longestGapMs < MAX_GAP_MS, `no write for ${longestGapMs} ms`);
    if (!isPodLost && bad.found === 'image') assert.deepEqual([uidsOf(await podsOf(ns, 'demo')), failed], [uids, 0]);
  } finally {
    await revert(ns, bad, { version: VERSION });
    await ready(ns, 'demo', { deadlineMs: THREE_MINUTES });
  }
};

describe('a bad commit', { concurrency: true, skip }, () => {
  before(async () => {
    await using directory = await mkdtempDisposable(join(tmpdir(), 'not-etcd-'));
    const archive = join(directory.path, 'image.tar');
    const files = [{ path: '/bin/busybox', from: '/bin/busybox' }];
    await writeImageArchive(archive, { names: [`${NOT_ETCD}:v${VERSION}`], files });
    await cluster.loadImage(archive);
  });

  for (const replicas of [3, 1]) {
    for (const isInMemory of [false, true]) {
      test(
        `${replicas} ${isInMemory ? 'in memory' : 'on volumes'}`,
        { concurrency: false },
        inNamespace('bad-commits', async (ns, t) => {
          t.after(() => ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']));
          await ns.apply(etcdCluster('demo', { replicas, ...(isInMemory ? { storage: inMemory } : {}) }));
          await ready(ns, 'demo', { deadlineMs: THREE_MINUTES });
          for (const [i, bad] of BAD_COMMITS.entries()) {
            await t.test(`${bad.name}${losesPod(i, replicas, isInMemory) ? ', and a Pod is lost' : ''}`, (own) =>
              survive(
                ns,
                own,
                { replicas, isInMemory },
                isInMemory ? forMemory(bad) : bad,
                losesPod(i, replicas, isInMemory),
              ),
            );
          }
        }),
      );
    }
  }

  test(
    'does not hold up a CA rotation',
    inNamespace('bad-commits', async (ns) => {
      await ns.apply(...issuers('first'), ...issuers('second'), ...issuers('peers'));
      await ns.apply(etcdCluster('demo', { tls: issuedBy('first', 'peers') }));
      await ready(ns, 'demo', { deadlineMs: THREE_MINUTES });
      const rotation = (isRunning: boolean) =>
        eventually(
          `the rotation has ${isRunning ? 'begun' : 'ended'}`,
          async () => {
            const { status } = await getQuorum(ns, 'demo');
            if ((status?.caChange !== undefined) !== isRunning) notYet(JSON.stringify(status?.decision));
          },
          { deadlineMs: 900_000 },
        );
      await edit(ns, 'demo', { tls: issuedBy('second', 'peers') });
      await rotation(true);
      await edit(ns, 'demo', { resources: { requests: { memory: '8Mi' }, limits: { memory: '8Mi' } } });
      await rotation(false);
      assert.equal((await untilBack(ns, 3, THREE_MINUTES)).reason, 'RolloutFailed');
    }),
  );
});
