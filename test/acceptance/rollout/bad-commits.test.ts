/**
 * Runs the bad commits that a kubelet or the scheduler finds, on clusters of one and three members, on volumes and in
 * memory. No node can reach a registry for these images, so the missing pull Secret fails like any other pull.
 */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, type TestContext, test } from 'node:test';
import { ANNOTATIONS, LABELS } from '../../../api/names.ts';
import { writeImageArchive } from '../../../scripts/release/image-archive.ts';
import { writer } from '../../e2e/support/client.ts';
import {
  condition,
  edit,
  etcdCluster,
  getCluster,
  getQuorum,
  podsOf,
  ready,
  uidsOf,
  VERSION,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { issuedBy, issuers } from '../../e2e/support/issuers.ts';
import {
  allKinds,
  connected,
  createNamespace,
  inNamespace,
  type TestNamespace,
  withDiagnostics,
} from '../../e2e/support/namespace.ts';
import { applyPolicy } from '../../e2e/support/policy.ts';
import { NOT_ETCD } from '../../tools/bad-commits/members.ts';
import type { Patch, PolicyPatch } from '../../tools/bad-commits/row.ts';
import {
  assertNames,
  BAD_COMMITS,
  type BadCommit,
  canLosePod,
  describeShape,
  mergePatchBetween,
  SHAPES,
  type Shape,
  specAfter,
  specBefore,
} from '../../tools/bad-commits/table.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs direct access to Pod IPs';

const THREE_MINUTES = 180_000;
const FIVE_MINUTES = 300_000;
/** Far longer than an election, and shorter than any outage that lasts until the operator goes back. */
const MAX_GAP_MS = 10_000;

type Manifests = { readonly spec: Patch; readonly policy?: PolicyPatch | undefined };

const change = async (ns: TestNamespace, from: Manifests, to: Manifests): Promise<void> => {
  await edit(ns, 'demo', mergePatchBetween(from.spec, to.spec));
  if (from.policy !== to.policy) await applyPolicy(ns, { existing: 'Change', patches: to.policy ? [to.policy] : [] });
};

const isReady = ({ status }: Awaited<ReturnType<typeof podsOf>>[number]) =>
  status?.conditions?.some(({ type, status: value }) => type === 'Ready' && value === 'True') === true;

/** A member in memory that cannot move keeps running while the kubelet refuses its new requests. */
const isResizeRefused = ({ status }: Awaited<ReturnType<typeof podsOf>>[number]) =>
  status?.conditions?.some(({ type, reason }) => type === 'PodResizePending' && reason === 'Infeasible') === true;

/** The function adds the size of an in-memory volume to the limit in the spec, so only a patch can make it too low. */
const forMemory = (bad: BadCommit): BadCommit => {
  if ((bad.value as { limits?: { memory?: string } } | undefined)?.limits?.memory === undefined) return bad;
  const operation = { op: 'replace', path: '/spec/template/spec/containers/0/resources', value: bad.value };
  return { ...bad, value: undefined, policy: { target: 'EtcdMember', operations: [operation] } as PolicyPatch };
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

/** Deletes the Pod of a member that serves. */
const losePod = async (ns: TestNamespace): Promise<void> => {
  const [pod] = (await podsOf(ns, 'demo')).filter((pod) => isReady(pod) && pod.metadata.labels?.[LABELS.role]);
  if (pod !== undefined) await ns.kubectl(['delete', 'pod', pod.metadata.name, '--wait=false', '--ignore-not-found']);
};

/** With `isLostEarly`, the Pod is lost as soon as the operator has reacted, and otherwise once it has gone back. */
const survive = async (ns: TestNamespace, t: TestContext, shape: Shape, bad: BadCommit, isLostEarly: boolean) => {
  const { replicas, isInMemory } = shape;
  const original = { spec: specBefore('plain', shape) };
  const committed = { spec: specAfter(original.spec, bad, ''), policy: bad.policy };
  const uids = uidsOf(await podsOf(ns, 'demo'));
  const deadlineMs = bad.isFoundLate || (bad.found === 'placement' && isInMemory) ? 3 * FIVE_MINUTES : FIVE_MINUTES;
  const reported = (type: string, status: string) =>
    condition(() => getCluster(ns, 'demo'), type, { status }, { deadlineMs: THREE_MINUTES });
  await using writes = await writer(ns, 'demo', 250, 3_000);
  const started = performance.now();
  try {
    await change(ns, original, committed);
    await reported('Ready', 'False');
    if (isLostEarly) await losePod(ns);
    await untilBack(ns, replicas, deadlineMs);
    const seconds = Math.round((performance.now() - started) / 1_000);
    // Crossplane's cache may show the stall before the changed EtcdMember, from which the function takes the field.
    const { reason } = await eventually('the stall names the mistake', async () => {
      const stalled = await reported('Stalled', 'True');
      assertNames(stalled.message ?? '', bad, shape);
      return stalled;
    });
    const { failed, longestGapMs } = writes.stats();
    t.diagnostic(`${reason} after ${seconds} s, ${failed} failed writes, longest gap ${longestGapMs} ms`);
    if (!isLostEarly) {
      if (replicas > 1) assert.ok(longestGapMs < MAX_GAP_MS, `no write for ${longestGapMs} ms`);
      if (bad.ends.is === 'held back') assert.deepEqual([uidsOf(await podsOf(ns, 'demo')), failed], [uids, 0]);
      if (canLosePod(shape)) await losePod(ns);
      await untilBack(ns, replicas, deadlineMs);
    }
  } finally {
    await change(ns, committed, original);
    await ready(ns, 'demo', { deadlineMs: THREE_MINUTES });
    assert.deepEqual((await writes.stop()).lost, []);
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

  for (const [nth, shape] of SHAPES.entries()) {
    describe(`with ${describeShape(shape)}`, { concurrency: false }, () => {
      let ns: TestNamespace;
      before(async () => {
        ns = await createNamespace('bad-commits');
        await ns.apply({ ...etcdCluster('demo'), spec: specBefore('plain', shape) } as never);
        await ready(ns, 'demo', { deadlineMs: THREE_MINUTES });
      });
      after(async () => {
        await ns.kubectl(['delete', 'etcdpolicy', ns.namespace, '--ignore-not-found']);
        await ns.kube.delete({ resource: allKinds.namespaces, name: ns.namespace });
      });
      for (const [i, bad] of BAD_COMMITS.filter(({ found }) => found !== undefined).entries()) {
        const isLostEarly = canLosePod(shape) && (i + nth) % 2 === 0;
        test(bad.name, async (t) => {
          const surviving = survive(ns, t, shape, shape.isInMemory ? forMemory(bad) : bad, isLostEarly);
          await withDiagnostics(ns, surviving);
        });
      }
    });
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
