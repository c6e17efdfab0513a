/**
 * Members with the wrong data. With its locked configuration etcd refuses to start on an empty disk, but it runs on
 * another cluster's data without an error, so the controller verifies the identity after every start before clients can
 * connect. If only the container restarts, the Service stops routing to the Pod as soon as it is not ready. The tests
 * modify the volumes on the nodes' disks.
 */
import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EndpointSlice } from 'kubernetes-types/discovery/v1.js';
import { ANNOTATIONS, clientServiceName } from '../../../api/names.ts';
import type { Stored } from '../../../runtime/ports/kube.ts';
import { stateDirectory } from '../../tools/cluster/layout.ts';
import { assertNoOutage, probeForForeignData, put, read, writer } from '../support/client.ts';
import {
  condition,
  conditionOf,
  etcdCluster,
  getCluster,
  getMember,
  podOf,
  ready,
  readyEndpointPods,
  volumesOf,
} from '../support/etcd-cluster.ts';
import { eventually, notYet } from '../support/eventually.ts';
import { type History, recordHistory } from '../support/history.ts';
import { assertSingleCluster, fetchMemberStatus, leaderAndFollower, reachable } from '../support/identity.ts';
import { allKinds, connected, inNamespace, onSameCluster, type TestNamespace } from '../support/namespace.ts';
import {
  copyDataIn,
  copyDataOut,
  killAfter,
  moveDataAside,
  restoreData,
  type Volume,
  volumeOf,
} from '../support/volume.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the nodes of the local cluster';

const endpointHistory = (ns: TestNamespace, name: string): Promise<History<EndpointSlice>> =>
  recordHistory(ns.kube, allKinds.endpointslices, {
    namespace: ns.namespace,
    labelSelector: `kubernetes.io/service-name=${clientServiceName(name)}`,
  });

/** Whether `pod` was a ready endpoint of the Service at any time from `fromMs` on. */
const wasOpen = (history: History<EndpointSlice>, pod: string, fromMs: number): boolean =>
  history.events.some(
    ({ object, atMs }) =>
      atMs >= fromMs &&
      (object.endpoints ?? []).some(
        ({ conditions, targetRef }) => conditions?.ready === true && targetRef?.name === pod,
      ),
  );

/** When the Pod first stopped being a ready endpoint, in milliseconds since the recording started. */
const closedAt = (history: History<EndpointSlice>, pod: string): number | undefined => {
  let open = false;
  for (const { object, atMs } of history.events) {
    const now = (object.endpoints ?? []).some(
      ({ conditions, targetRef }) => conditions?.ready === true && targetRef?.name === pod,
    );
    if (open && !now) return atMs;
    open = now;
  }
  return undefined;
};

const isReady = async (ns: TestNamespace, member: string): Promise<boolean> =>
  conditionOf(await getMember(ns, member), 'Ready')?.status === 'True';

/** Pauses a cluster and copies its data, so that the same member never runs twice. */
const dataOf = async (
  ns: TestNamespace,
  name: string,
  directory: string,
): Promise<{ copy: string; incarnation: string }> => {
  const volume = await volumeOf(ns, `${name}-0`);
  await ns.kubectl(['scale', `etcdcluster/${name}`, '--replicas=0']);
  await eventually('the other cluster is paused', async () => {
    if ((await ns.get(allKinds.pods, volume.incarnation)) !== undefined) notYet('its Pod still exists');
  });
  const copy = join(directory, 'data');
  await copyDataOut(volume, copy);
  return { copy, incarnation: volume.incarnation };
};

type Fixture = {
  readonly ns: TestNamespace;
  readonly t: TestContext;
  readonly before: Awaited<ReturnType<typeof assertSingleCluster>>;
  /** The slot of a follower, its Pod and its volume. */
  readonly follower: string;
  readonly victim: Stored<Pod>;
  readonly volume: Volume;
  readonly history: History<EndpointSlice>;
};

/**
 * Runs `body` against a follower under write load. Afterwards the cluster must be unchanged, with no lost writes and no
 * long outage.
 * @param mayLoseOwn whether writes acknowledged by the follower's Pod may be lost
 */
const withFollower = async (
  { ns, t }: { readonly ns: TestNamespace; readonly t: TestContext },
  body: (setup: Fixture) => Promise<void>,
  mayLoseOwn = false,
): Promise<void> => {
  await ready(ns, 'demo');
  const before = await assertSingleCluster(ns, 'demo', 3);
  const { follower } = await leaderAndFollower(ns, 'demo');
  const victim = await podOf(ns, follower);
  const volume = await volumeOf(ns, follower);
  await using history = await endpointHistory(ns, 'demo');
  await using writes = await writer(ns, 'demo');
  await body({ ns, t, before, follower, victim, volume, history });
  await ready(ns, 'demo', { deadlineMs: 120_000 });
  assert.deepEqual(await assertSingleCluster(ns, 'demo', 3), before);
  await assertNoOutage(writes, t, ({ pod }) => mayLoseOwn && pod === victim.metadata.name);
  await history.stop();
  assert.equal(history.gaps(), 0, 'the EndpointSlice watch missed no events');
};

/** Asserts that the Pod was removed from the ready endpoints and never added back. */
const assertStaysUnready = ({ history, victim }: Fixture): void => {
  const closed =
    closedAt(history, victim.metadata.name) ?? assert.fail('the Pod was never removed from the ready endpoints');
  assert.ok(!wasOpen(history, victim.metadata.name, closed + 1), 'the Pod became a ready endpoint again');
};

const emptiedBeforeRestart = async (setup: Fixture): Promise<void> => {
  const { ns, t, follower, victim, volume } = setup;
  const aside = await killAfter(victim.metadata, () => moveDataAside(volume));
  const { message } = await condition(() => getMember(ns, follower), 'Ready', {
    status: 'False',
    reason: 'VolumeEmpty',
  });
  t.diagnostic(`EtcdMember ${follower}: ${message}`);
  const degraded = await condition(() => getCluster(ns, 'demo'), 'Degraded', {
    status: 'True',
    reason: 'VolumeEmpty',
    pattern: new RegExp(follower),
  });
  t.diagnostic(`EtcdCluster: Degraded ${degraded.reason}: ${degraded.message}`);
  assert.equal(conditionOf(await getCluster(ns, 'demo'), 'Available')?.status, 'True');
  assertStaysUnready(setup);
  assert.equal((await readyEndpointPods(ns, 'demo')).length, 2);
  assert.equal((await volumesOf(ns, 'demo')).length, 3, 'its volume is kept');
  // Nothing has to change in Kubernetes, because the container finds the data on its next restart.
  await restoreData(volume, aside);
};

const emptiedBeforeNewPod = async (setup: Fixture): Promise<void> => {
  const { ns, follower, victim, volume } = setup;
  const aside = await moveDataAside(volume);
  await ns.kubectl(['delete', 'pod', victim.metadata.name, '--wait=false']);
  await condition(() => getMember(ns, follower), 'Ready', { status: 'False', reason: 'VolumeEmpty' });
  assertStaysUnready(setup);
  await restoreData(volume, aside);
};

type RestartKind = 'container' | 'pod';

const foreignData = async (
  setup: Fixture,
  how: RestartKind,
  other: { copy: string; clusterID: string },
): Promise<void> => {
  const { ns, t, before, follower, victim, volume } = setup;
  await using probe = await probeForForeignData(
    ns,
    'demo',
    async () => reachable([await podOf(ns, follower)])[0],
    before.clusterID,
  );
  const exchange = async (): Promise<string> => {
    const old = await moveDataAside(volume);
    await copyDataIn(volume, other.copy);
    return old;
  };
  const aside = how === 'container' ? await killAfter(victim.metadata, exchange) : await exchange();
  if (how === 'pod') await ns.kubectl(['delete', 'pod', victim.metadata.name, '--wait=false']);

  const { message } = await condition(() => getMember(ns, follower), 'Ready', {
    status: 'False',
    reason: 'ForeignData',
    pattern: new RegExp(other.clusterID),
  });
  t.diagnostic(`EtcdMember ${follower}: ${message}`);
  const stalled = await condition(() => getCluster(ns, 'demo'), 'Stalled', {
    status: 'True',
    reason: 'ForeignData',
    pattern: new RegExp(follower),
  });
  t.diagnostic(`EtcdCluster: Stalled ${stalled.reason}: ${stalled.message}`);
  await eventually('its Pod is stopped', async () => {
    const pod = await ns.get(allKinds.pods, victim.metadata.name);
    if (pod !== undefined && pod.metadata.deletionTimestamp === undefined) notYet('it is still running');
  });
  t.diagnostic(
    `it responded with foreign data ${probe.foreign()} times, ${probe.servedAt.length} of them as a ready endpoint`,
  );
  assert.deepEqual(
    probe.servedAt.filter((at) => how === 'pod' || at > (probe.closedAt(victim.metadata.name) ?? 0)),
    [],
    'responses with foreign data through the client Service',
  );
  assertStaysUnready(setup);
  assert.equal(
    conditionOf(await getCluster(ns, 'demo'), 'Available')?.status,
    'True',
    'the other members keep serving',
  );
  assert.equal((await volumesOf(ns, 'demo')).length, 3, 'its volume is kept');
  for (const pod of await readyEndpointPods(ns, 'demo')) {
    const [open] = reachable([(await ns.get(allKinds.pods, pod)) ?? notYet(`${pod} is gone`)]);
    assert.ok(open !== undefined);
    assert.equal(await read(ns, open, 'secret-of-other'), undefined);
  }

  await restoreData(volume, aside);
  assert.ok(!(await isReady(ns, follower)), 'the controller starts no Pod until the retry annotation is set');
  await ns.kubectl(['annotate', 'etcdmember', follower, `${ANNOTATIONS.retry}=true`]);
  await ready(ns, 'demo', { deadlineMs: 120_000 });
  assert.equal(
    (await getMember(ns, follower)).metadata.annotations?.[ANNOTATIONS.retry],
    undefined,
    'the controller removes the retry annotation',
  );
  // Crossplane writes Ready separately from the other conditions, so they can lag briefly.
  await condition(() => getCluster(ns, 'demo'), 'Stalled', { status: 'False' });
};

const otherDirectory = async (setup: Fixture, other: { copy: string; incarnation: string }): Promise<void> => {
  const { ns, follower, victim, volume } = setup;
  const aside = await killAfter(victim.metadata, async () => {
    const old = await moveDataAside(volume);
    await copyDataIn({ ...volume, data: join(volume.path, other.incarnation) }, other.copy);
    return old;
  });
  await condition(() => getMember(ns, follower), 'Ready', { status: 'False', reason: 'VolumeEmpty' });
  assert.equal((await readyEndpointPods(ns, 'demo')).includes(victim.metadata.name), false);
  await restoreData(volume, aside);
};

test(
  'a member with wrong data on its volume',
  { skip },
  inNamespace('volume', async (ns, t) => {
    await Promise.all([ns.apply(etcdCluster('demo')), ns.apply(etcdCluster('other', { replicas: 1 }))]);
    await Promise.all([ready(ns, 'demo'), ready(ns, 'other')]);
    // The data of a single-member cluster can start on its own, so only the operator prevents it from serving.
    const [address = { name: '', ip: '' }] = reachable([await podOf(ns, 'other-0')]);
    await put(ns, address, 'secret-of-other', 'foreign');
    const { clusterID } = await fetchMemberStatus(ns, address);
    const directory = await mkdtemp(join(stateDirectory, 'foreign-'));
    try {
      const other = { ...(await dataOf(ns, 'other', directory)), clusterID };
      const here = { ns, t };
      await onSameCluster(
        here,
        'reports VolumeEmpty and never serves if the volume was emptied before a container restart',
        (own) => withFollower({ ns, t: own }, emptiedBeforeRestart),
      );
      await onSameCluster(here, 'never serves if the volume was emptied before its Pod was recreated', (own) =>
        withFollower({ ns, t: own }, emptiedBeforeNewPod),
      );
      await onSameCluster(
        here,
        'is stopped before it serves clients if its new Pod finds the data of another cluster',
        (own) => withFollower({ ns, t: own }, (setup) => foreignData(setup, 'pod', other)),
      );
      // A container can restart faster than the kubelet and API server remove it from the Service (see
      // docs/design/bootstrap.md#identity-verification-after-a-restart). During that window only the Pod itself could
      // reject clients, and the writes that it accepts are lost.
      await onSameCluster(here, 'is stopped if its restarted container finds the data of another cluster', (own) =>
        withFollower({ ns, t: own }, (setup) => foreignData(setup, 'container', other), true),
      );
      await onSameCluster(here, 'does not start if its data has the name of another member', (own) =>
        withFollower({ ns, t: own }, (setup) => otherDirectory(setup, other)),
      );
    } finally {
      await rm(directory, { recursive: true, force: true });
    }
  }),
);
