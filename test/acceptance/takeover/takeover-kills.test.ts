/** Kills the controller at random points of a takeover, and rolls the takeover back from each phase. */
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import {
  etcdCluster,
  formatCondition,
  getCluster,
  getQuorum,
  OLDER_VERSION,
  podsOf,
  ready,
} from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { fetchMemberList, reachable } from '../../e2e/support/identity.ts';
import { random } from '../../e2e/support/kill-settings.ts';
import { allKinds, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { oldCluster } from '../../e2e/support/old-cluster.ts';
import {
  agentImage,
  fullRuntimeLog,
  type HostRuntime,
  hostRuntime,
  runtimeKubeconfig,
  withoutRuntime,
} from '../../e2e/support/runtime.ts';
import {
  discoveredClusterID,
  edit,
  routeToNewMembers,
  TAKEOVER_WAIT,
  waitForConsentRequest,
  waitForOldMembers,
} from '../../e2e/support/takeover.ts';
import { startApplication } from './application.ts';

const MAX_LIFETIME_MS = 20_000;

const withRandomKills =
  (runtime: HostRuntime, { cluster }: TestNamespace, t: TestContext) =>
  async (phase: string, body: () => Promise<unknown>): Promise<void> => {
    // The lifetime is counted from the end of startup, because on a busy machine the controller might otherwise always
    // be killed before it acts.
    const hasStarted = async () =>
      assert.equal((await fullRuntimeLog(cluster)).match(/caches synced/g)?.length, runtime.starts());
    const lifetime = (longestMs: number) =>
      eventually('the controller has started', hasStarted, TAKEOVER_WAIT).then(() =>
        pause(random() * longestMs, false),
      );
    const before = runtime.starts();
    const done = body().then(() => true);
    // The first lifetime is short so that short phases also get a kill.
    for (let ms = 2_000; !(await Promise.race([done, lifetime(ms)])); ms = MAX_LIFETIME_MS) await runtime.kill();
    await lifetime(0);
    t.diagnostic(`${phase}: ${runtime.starts() - before} kills`);
  };

const listMembers = async (ns: TestNamespace) =>
  fetchMemberList(ns, reachable(await ns.list(allKinds.pods, 'app=mydb'))[0] ?? notYet('no old Pod'));

const rollBack = async (ns: TestNamespace): Promise<void> => {
  await edit(ns, 'prod', { clusterID: null });
  await eventually(
    'only the old members are left',
    async () => {
      assert.deepEqual((await listMembers(ns)).map(({ name }) => name).toSorted(), ['mydb-0', 'mydb-1', 'mydb-2']);
      assert.deepEqual(
        (await podsOf(ns, 'prod')).map(({ metadata }) => metadata.name),
        [],
      );
    },
    TAKEOVER_WAIT,
  );
  await waitForConsentRequest(ns, 'prod');
};

const runTakeover = async (
  ns: TestNamespace,
  clusterID: string,
  phase: ReturnType<typeof withRandomKills>,
): Promise<void> => {
  const confirm = () => edit(ns, 'prod', { clusterID, keepOldMembers: true });
  const joinAll = () => confirm().then(() => ready(ns, 'prod', TAKEOVER_WAIT));
  await phase('a learner joins', async () => {
    await confirm();
    await eventually(
      'etcd lists the learner',
      async () => assert.ok((await listMembers(ns)).some(({ isLearner }) => isLearner)),
      TAKEOVER_WAIT,
    );
  });
  await phase('rollback with a learner', () => rollBack(ns));
  await phase('all new members join', joinAll);
  await phase('rollback with six voters', () => rollBack(ns));
  await phase('all new members join again', joinAll);
  await routeToNewMembers(ns, 'mydb-client');
  await phase('old members are removed', async () => {
    await edit(ns, 'prod', { keepOldMembers: null });
    await eventually(
      'an old member has been removed',
      async () => assert.notEqual((await getQuorum(ns, 'prod')).status?.takingOver?.oldMembers.length, 3),
      TAKEOVER_WAIT,
    );
  });
  await phase('too late to roll back', async () => {
    await edit(ns, 'prod', { clusterID: null });
    await eventually(
      'the EtcdCluster reports that it is too late, unless all old members are already removed',
      async () => {
        const now = await getCluster(ns, 'prod');
        if (now.status?.oldMembers !== 0) assert.match(formatCondition(now, 'Stalled'), /cannot be undone/);
      },
      TAKEOVER_WAIT,
    );
    await edit(ns, 'prod', { clusterID });
    await waitForOldMembers(ns, 'prod', 0);
    await ready(ns, 'prod', TAKEOVER_WAIT);
  });
};

test(
  'a takeover interrupted by kills and rollbacks results in one cluster with every key',
  inNamespace('takeover-kills', async (ns, t) => {
    const { cluster } = ns;
    await oldCluster(ns, 'mydb', OLDER_VERSION);
    await using app = await startApplication(ns, 'mydb', undefined);
    await ns.apply(etcdCluster('prod', { takeover: { service: 'mydb' } }));
    const clusterID = await discoveredClusterID(ns, 'prod');
    await using directory = await mkdtempDisposable(join(tmpdir(), 'etcd-operator-e2e-'));
    const options = {
      logFile: join(directory.path, 'runtime.log'),
      kubeconfig: await runtimeKubeconfig(cluster, directory.path),
      agentImage: await agentImage(cluster),
    };
    await withoutRuntime(cluster, async () => {
      const runtime = await hostRuntime(cluster, options);
      await runTakeover(ns, clusterID, withRandomKills(runtime, ns, t)).finally(() => runtime.stop());
    });
    await app.verify(t, { clusterID, members: /^prod-\d-/ });
  }),
);
