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
import { stateFolder } from '../../cluster/places.ts';
import { put, read, servedThroughout, spyOn, writer } from '../client.ts';
import {
  clusterIn,
  condition,
  conditionOf,
  etcdCluster,
  memberIn,
  openPods,
  podOf,
  ready,
  volumesOf,
} from '../etcd-cluster.ts';
import { eventually, notYet } from '../eventually.ts';
import { follow, type History } from '../history.ts';
import { leaderAndFollower, oneCluster, reachable, selfOf } from '../identity.ts';
import { allKinds, connected, inNamespace, onSameCluster, type Place } from '../place.ts';
import { copyOf, killAfter, putBack, putIn, takeAway, type Volume, volumeOf } from '../volume.ts';

const { cluster } = await connected();
const skip = cluster.local ? false : 'needs the nodes of the local cluster';

const endpointHistory = (place: Place, name: string): Promise<History<EndpointSlice>> =>
  follow(place.kube, allKinds.endpointslices, {
    namespace: place.namespace,
    labelSelector: `kubernetes.io/service-name=${clientServiceName(name)}`,
  });

/** Whether `pod` was a ready endpoint of the Service at any time from `fromMs` on. */
const wasOpen = (history: History<EndpointSlice>, pod: string, fromMs: number): boolean =>
  history.happenings.some(
    ({ object, atMs }) =>
      atMs >= fromMs &&
      (object.endpoints ?? []).some(
        ({ conditions, targetRef }) => conditions?.ready === true && targetRef?.name === pod,
      ),
  );

/** When the Pod first stopped being a ready endpoint, in milliseconds since the recording started. */
const closedAt = (history: History<EndpointSlice>, pod: string): number | undefined => {
  let open = false;
  for (const { object, atMs } of history.happenings) {
    const now = (object.endpoints ?? []).some(
      ({ conditions, targetRef }) => conditions?.ready === true && targetRef?.name === pod,
    );
    if (open && !now) return atMs;
    open = now;
  }
  return undefined;
};

const isReady = async (place: Place, member: string): Promise<boolean> =>
  conditionOf(await memberIn(place, member), 'Ready')?.status === 'True';

/** Pauses a cluster and copies its data, so that the same member never runs twice. */
const dataOf = async (place: Place, name: string, folder: string): Promise<{ copy: string; incarnation: string }> => {
  const volume = await volumeOf(place, `${name}-0`);
  await place.kubectl(['scale', `etcdcluster/${name}`, '--replicas=0']);
  await eventually('the other cluster is paused', async () => {
    if ((await place.get(allKinds.pods, volume.incarnation)) !== undefined) notYet('its Pod still exists');
  });
  const copy = join(folder, 'data');
  await copyOf(volume, copy);
  return { copy, incarnation: volume.incarnation };
};

type Scene = {
  readonly place: Place;
  readonly t: TestContext;
  readonly before: Awaited<ReturnType<typeof oneCluster>>;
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
  { place, t }: { readonly place: Place; readonly t: TestContext },
  body: (setup: Scene) => Promise<void>,
  mayLoseOwn = false,
): Promise<void> => {
  await ready(place, 'demo');
  const before = await oneCluster(place, 'demo', 3);
  const { follower } = await leaderAndFollower(place, 'demo');
  const victim = await podOf(place, follower);
  const volume = await volumeOf(place, follower);
  await using history = await endpointHistory(place, 'demo');
  await using writes = await writer(place, 'demo');
  await body({ place, t, before, follower, victim, volume, history });
  await ready(place, 'demo', { deadlineMs: 120_000 });
  assert.deepEqual(await oneCluster(place, 'demo', 3), before);
  await servedThroughout(writes, t, ({ pod }) => mayLoseOwn && pod === victim.metadata.name);
  await history.stop();
  assert.equal(history.gaps(), 0, 'the EndpointSlice watch missed no events');
};

/** Asserts that the Pod was removed from the ready endpoints and never added back. */
const staysClosed = ({ history, victim }: Scene): void => {
  const closed =
    closedAt(history, victim.metadata.name) ?? assert.fail('the Pod was never removed from the ready endpoints');
  assert.ok(!wasOpen(history, victim.metadata.name, closed + 1), 'the Pod became a ready endpoint again');
};

const emptiedBeforeRestart = async (setup: Scene): Promise<void> => {
  const { place, t, follower, victim, volume } = setup;
  const aside = await killAfter(victim.metadata, () => takeAway(volume));
  const { message } = await condition(() => memberIn(place, follower), 'Ready', {
    status: 'False',
    reason: 'VolumeEmpty',
  });
  t.diagnostic(`EtcdMember ${follower}: ${message}`);
  const degraded = await condition(() => clusterIn(place, 'demo'), 'Degraded', {
    status: 'True',
    reason: 'VolumeEmpty',
    words: new RegExp(follower),
  });
  t.diagnostic(`EtcdCluster: Degraded ${degraded.reason}: ${degraded.message}`);
  assert.equal(conditionOf(await clusterIn(place, 'demo'), 'Available')?.status, 'True');
  staysClosed(setup);
  assert.equal((await openPods(place, 'demo')).length, 2);
  assert.equal((await volumesOf(place, 'demo')).length, 3, 'its volume is kept');
  // Nothing has to change in Kubernetes, because the container finds the data on its next restart.
  await putBack(volume, aside);
};

const emptiedBeforeNewPod = async (setup: Scene): Promise<void> => {
  const { place, follower, victim, volume } = setup;
  const aside = await takeAway(volume);
  await place.kubectl(['delete', 'pod', victim.metadata.name, '--wait=false']);
  await condition(() => memberIn(place, follower), 'Ready', { status: 'False', reason: 'VolumeEmpty' });
  staysClosed(setup);
  await putBack(volume, aside);
};

type How = 'container' | 'pod';

const foreignData = async (setup: Scene, how: How, other: { copy: string; clusterID: string }): Promise<void> => {
  const { place, t, before, follower, victim, volume } = setup;
  await using spy = await spyOn(
    place,
    'demo',
    async () => reachable([await podOf(place, follower)])[0],
    before.clusterID,
  );
  const exchange = async (): Promise<string> => {
    const old = await takeAway(volume);
    await putIn(volume, other.copy);
    return old;
  };
  const aside = how === 'container' ? await killAfter(victim.metadata, exchange) : await exchange();
  if (how === 'pod') await place.kubectl(['delete', 'pod', victim.metadata.name, '--wait=false']);

  const { message } = await condition(() => memberIn(place, follower), 'Ready', {
    status: 'False',
    reason: 'ForeignData',
    words: new RegExp(other.clusterID),
  });
  t.diagnostic(`EtcdMember ${follower}: ${message}`);
  const stalled = await condition(() => clusterIn(place, 'demo'), 'Stalled', {
    status: 'True',
    reason: 'ForeignData',
    words: new RegExp(follower),
  });
  t.diagnostic(`EtcdCluster: Stalled ${stalled.reason}: ${stalled.message}`);
  await eventually('its Pod is stopped', async () => {
    const pod = await place.get(allKinds.pods, victim.metadata.name);
    if (pod !== undefined && pod.metadata.deletionTimestamp === undefined) notYet('it is still running');
  });
  t.diagnostic(
    `it responded with foreign data ${spy.foreign()} times, ${spy.servedAt.length} of them as a ready endpoint`,
  );
  assert.deepEqual(
    spy.servedAt.filter((at) => how === 'pod' || at > (spy.closedAt(victim.metadata.name) ?? 0)),
    [],
    'responses with foreign data through the client Service',
  );
  staysClosed(setup);
  assert.equal(
    conditionOf(await clusterIn(place, 'demo'), 'Available')?.status,
    'True',
    'the other members keep serving',
  );
  assert.equal((await volumesOf(place, 'demo')).length, 3, 'its volume is kept');
  for (const pod of await openPods(place, 'demo')) {
    const [open] = reachable([(await place.get(allKinds.pods, pod)) ?? notYet(`${pod} is gone`)]);
    assert.ok(open !== undefined);
    assert.equal(await read(place, open, 'secret-of-other'), undefined);
  }

  await putBack(volume, aside);
  assert.ok(!(await isReady(place, follower)), 'the controller starts no Pod until the retry annotation is set');
  await place.kubectl(['annotate', 'etcdmember', follower, `${ANNOTATIONS.retry}=true`]);
  await ready(place, 'demo', { deadlineMs: 120_000 });
  assert.equal(
    (await memberIn(place, follower)).metadata.annotations?.[ANNOTATIONS.retry],
    undefined,
    'the controller removes the retry annotation',
  );
  // Crossplane writes Ready separately from the other conditions, so they can lag briefly.
  await condition(() => clusterIn(place, 'demo'), 'Stalled', { status: 'False' });
};

const otherDirectory = async (setup: Scene, other: { copy: string; incarnation: string }): Promise<void> => {
  const { place, follower, victim, volume } = setup;
  const aside = await killAfter(victim.metadata, async () => {
    const old = await takeAway(volume);
    await putIn({ ...volume, data: join(volume.path, other.incarnation) }, other.copy);
    return old;
  });
  await condition(() => memberIn(place, follower), 'Ready', { status: 'False', reason: 'VolumeEmpty' });
  assert.equal((await openPods(place, 'demo')).includes(victim.metadata.name), false);
  await putBack(volume, aside);
};

test(
  'a member with wrong data on its volume',
  { skip },
  inNamespace('volume', async (place, t) => {
    await Promise.all([place.apply(etcdCluster('demo')), place.apply(etcdCluster('other', { replicas: 1 }))]);
    await Promise.all([ready(place, 'demo'), ready(place, 'other')]);
    // The data of a single-member cluster can start on its own, so only the operator prevents it from serving.
    const [address = { name: '', ip: '' }] = reachable([await podOf(place, 'other-0')]);
    await put(place, address, 'secret-of-other', 'foreign');
    const { clusterID } = await selfOf(place, address);
    const folder = await mkdtemp(join(stateFolder, 'foreign-'));
    try {
      const other = { ...(await dataOf(place, 'other', folder)), clusterID };
      const here = { place, t };
      await onSameCluster(
        here,
        'reports VolumeEmpty and never serves if the volume was emptied before a container restart',
        (own) => withFollower({ place, t: own }, emptiedBeforeRestart),
      );
      await onSameCluster(here, 'never serves if the volume was emptied before its Pod was recreated', (own) =>
        withFollower({ place, t: own }, emptiedBeforeNewPod),
      );
      await onSameCluster(
        here,
        'is stopped before it serves clients if its new Pod finds the data of another cluster',
        (own) => withFollower({ place, t: own }, (setup) => foreignData(setup, 'pod', other)),
      );
      // A container can restart faster than the kubelet and API server remove it from the Service (see
      // docs/design/bootstrap.md#identity-verification-after-a-restart). During that window only the Pod itself could
      // reject clients, and the writes that it accepts are lost.
      await onSameCluster(here, 'is stopped if its restarted container finds the data of another cluster', (own) =>
        withFollower({ place, t: own }, (setup) => foreignData(setup, 'container', other), true),
      );
      await onSameCluster(here, 'does not start if its data has the name of another member', (own) =>
        withFollower({ place, t: own }, (setup) => otherDirectory(setup, other)),
      );
    } finally {
      await rm(folder, { recursive: true, force: true });
    }
  }),
);
