/** Kills the controller at random points of a takeover, and rolls the takeover back from each phase. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { clusterIn, etcdCluster, OLDER_VERSION, podsOf, quorumIn, ready, said } from '../e2e/etcd-cluster.ts';
import { eventually, notYet } from '../e2e/eventually.ts';
import { listOf, reachable } from '../e2e/identity.ts';
import { random } from '../e2e/kill-chance.ts';
import { oldCluster } from '../e2e/old-cluster.ts';
import { allKinds, inNamespace, type Place } from '../e2e/place.ts';
import {
  agentImage,
  type HostRuntime,
  hostRuntime,
  runtimeKubeconfig,
  wholeRuntimeLog,
  withoutRuntime,
} from '../e2e/runtime.ts';
import { edit, foundID, leadToNewMembers, oldMembersLeft, PATIENCE, untilAsked } from '../e2e/takeover.ts';
import { application } from './takeover/application.ts';

const MAX_LIFE_MS = 20_000;

const underKills =
  (runtime: HostRuntime, { cluster }: Place, t: TestContext) =>
  async (phase: string, body: () => Promise<unknown>): Promise<void> => {
    // The lifetime is counted from the end of startup, because on a busy machine the controller might otherwise always
    // be killed before it acts.
    const hasStarted = async () =>
      assert.equal((await wholeRuntimeLog(cluster)).match(/caches synced/g)?.length, runtime.starts());
    const life = (longestMs: number) =>
      eventually('the controller has started', hasStarted, PATIENCE).then(() => pause(random() * longestMs, false));
    const before = runtime.starts();
    const done = body().then(() => true);
    // The first lifetime is short so that short phases also get a kill.
    for (let ms = 2_000; !(await Promise.race([done, life(ms)])); ms = MAX_LIFE_MS) await runtime.kill();
    await life(0);
    t.diagnostic(`${phase}: ${runtime.starts() - before} kills`);
  };

const listed = async (place: Place) =>
  listOf(place, reachable(await place.list(allKinds.pods, 'app=mydb'))[0] ?? notYet('no old Pod'));

const goBack = async (place: Place): Promise<void> => {
  await edit(place, 'prod', { clusterID: null });
  await eventually(
    'only the old members are left',
    async () => {
      assert.deepEqual((await listed(place)).map(({ name }) => name).toSorted(), ['mydb-0', 'mydb-1', 'mydb-2']);
      assert.deepEqual(
        (await podsOf(place, 'prod')).map(({ metadata }) => metadata.name),
        [],
      );
    },
    PATIENCE,
  );
  await untilAsked(place, 'prod');
};

const play = async (place: Place, clusterID: string, phase: ReturnType<typeof underKills>): Promise<void> => {
  const consent = () => edit(place, 'prod', { clusterID, keepOldMembers: true });
  const joinAll = () => consent().then(() => ready(place, 'prod', PATIENCE));
  await phase('a learner joins', async () => {
    await consent();
    await eventually(
      'etcd lists the learner',
      async () => assert.ok((await listed(place)).some(({ isLearner }) => isLearner)),
      PATIENCE,
    );
  });
  await phase('rollback with a learner', () => goBack(place));
  await phase('all new members join', joinAll);
  await phase('rollback with six voters', () => goBack(place));
  await phase('all new members join again', joinAll);
  await leadToNewMembers(place, 'mydb-client');
  await phase('old members are removed', async () => {
    await edit(place, 'prod', { keepOldMembers: null });
    await eventually(
      'an old member has been removed',
      async () => assert.notEqual((await quorumIn(place, 'prod')).status?.takingOver?.oldMembers.length, 3),
      PATIENCE,
    );
  });
  await phase('too late to roll back', async () => {
    await edit(place, 'prod', { clusterID: null });
    await eventually(
      'the EtcdCluster reports that it is too late, unless all old members are already removed',
      async () => {
        const now = await clusterIn(place, 'prod');
        if (now.status?.oldMembers !== 0) assert.match(said(now, 'Stalled'), /cannot be undone/);
      },
      PATIENCE,
    );
    await edit(place, 'prod', { clusterID });
    await oldMembersLeft(place, 'prod', 0);
    await ready(place, 'prod', PATIENCE);
  });
};

test(
  'a takeover interrupted by kills and rollbacks results in one cluster with every key',
  inNamespace('takeover-kills', async (place, t) => {
    const { cluster } = place;
    await oldCluster(place, 'mydb', OLDER_VERSION);
    await using app = await application(place, 'mydb', undefined);
    await place.apply(etcdCluster('prod', { takeover: { service: 'mydb' } }));
    const clusterID = await foundID(place, 'prod');
    await using folder = await mkdtempDisposable(join(tmpdir(), 'etcd-operator-e2e-'));
    const options = {
      logFile: join(folder.path, 'runtime.log'),
      kubeconfig: await runtimeKubeconfig(cluster, folder.path),
      agentImage: await agentImage(cluster),
    };
    await withoutRuntime(cluster, async () => {
      const runtime = await hostRuntime(cluster, options);
      await play(place, clusterID, underKills(runtime, place, t)).finally(() => runtime.stop());
    });
    await app.verify(t, { clusterID, members: /^prod-\d-/ });
  }),
);
