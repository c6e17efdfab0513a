/**
 * Members with wrong data. With its locked configuration, etcd refuses an empty disk, but it runs on another cluster's data without an
 * error. So the runtime checks the identity of each start before clients can connect. If only the container restarts, the Service
 * stops sending clients as soon as the Pod is not ready. The tests change the volumes on the disks of the nodes.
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

/** Whether `pod` was open to clients in any state of the Service at or after the moment `fromMs`. */
const wasOpen = (history: History<EndpointSlice>, pod: string, fromMs: number): boolean =>
  history.happenings.some(
    ({ object, atMs }) =>
      atMs >= fromMs &&
      (object.endpoints ?? []).some(
        ({ conditions, targetRef }) => conditions?.ready === true && targetRef?.name === pod,
      ),
  );

/** When the Service first stopped sending clients to the Pod, in milliseconds since the history began. */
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

/** Copies the data of a paused cluster. The same member must not run twice. */
const dataOf = async (place: Place, name: string, folder: string): Promise<{ copy: string; incarnation: string }> => {
  const volume = await volumeOf(place, `${name}-0`);
  await place.kubectl(['scale', `etcdcluster/${name}`, '--replicas=0']);
  await eventually('the other cluster is paused', async () => {
    if ((await place.get(allKinds.pods, volume.incarnation)) !== undefined) notYet('its Pod is there');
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
 * Takes a follower while a client writes. Afterwards the cluster has to be the same as before, no write may be lost, and clients may not
 * have waited long.
 * @param mayLoseOwn whether writes may be lost that this Pod acknowledged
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
  assert.equal(history.gaps(), 0, 'the watch of the Service saw everything');
};

/** The Pod was closed to clients, and never opened again. */
const staysClosed = ({ history, victim }: Scene): void => {
  const closed = closedAt(history, victim.metadata.name) ?? assert.fail('it was never closed to clients');
  assert.ok(!wasOpen(history, victim.metadata.name, closed + 1), 'the Pod was open to clients again');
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
  // No change in Kubernetes is necessary: the next start of the container finds the data.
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
    if (pod !== undefined && pod.metadata.deletionTimestamp === undefined) notYet('it runs');
  });
  t.diagnostic(`it answered with foreign data ${spy.foreign()} times, to clients ${spy.servedAt.length} times`);
  assert.deepEqual(
    spy.servedAt.filter((at) => how === 'pod' || at > (spy.closedAt(victim.metadata.name) ?? 0)),
    [],
    'answers from foreign data through the client Service',
  );
  staysClosed(setup);
  assert.equal(conditionOf(await clusterIn(place, 'demo'), 'Available')?.status, 'True', 'the others serve');
  assert.equal((await volumesOf(place, 'demo')).length, 3, 'its volume is kept');
  for (const pod of await openPods(place, 'demo')) {
    const [open] = reachable([(await place.get(allKinds.pods, pod)) ?? notYet(`${pod} is gone`)]);
    assert.ok(open !== undefined);
    assert.equal(await read(place, open, 'secret-of-other'), undefined);
  }

  await putBack(volume, aside);
  assert.ok(
    !(await isReady(place, follower)),
    'the runtime starts no Pod before a person asks for it with the retry annotation',
  );
  await place.kubectl(['annotate', 'etcdmember', follower, `${ANNOTATIONS.retry}=true`]);
  await ready(place, 'demo', { deadlineMs: 120_000 });
  assert.equal(
    (await memberIn(place, follower)).metadata.annotations?.[ANNOTATIONS.retry],
    undefined,
    'the runtime removes the retry annotation',
  );
  // Crossplane writes Ready apart from the other conditions, so these can be older for a moment.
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
    // The data of a cluster of one can start alone, so only the operator keeps it from serving.
    const [address = { name: '', ip: '' }] = reachable([await podOf(place, 'other-0')]);
    await put(place, address, 'secret-of-other', 'foreign');
    const { clusterID } = await selfOf(place, address);
    const folder = await mkdtemp(join(stateFolder, 'foreign-'));
    try {
      const other = { ...(await dataOf(place, 'other', folder)), clusterID };
      const here = { place, t };
      await onSameCluster(here, 'never serves if it was emptied before its container restarts, and says so', (own) =>
        withFollower({ place, t: own }, emptiedBeforeRestart),
      );
      await onSameCluster(here, 'never serves if it was emptied before its Pod was made again', (own) =>
        withFollower({ place, t: own }, emptiedBeforeNewPod),
      );
      await onSameCluster(
        here,
        'is stopped before it serves clients if its new Pod finds the data of another cluster',
        (own) => withFollower({ place, t: own }, (setup) => foreignData(setup, 'pod', other)),
      );
      // Kubelet and API server need some time until the Service knows that a container ended. The next start can be faster
      // (decision 2). In that time only the Pod itself could refuse clients, and it loses what they write.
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
