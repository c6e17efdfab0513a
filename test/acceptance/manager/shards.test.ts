/** Runs the controller with two shards and a standby, and stops a shard's process during a membership change. */
import assert from 'node:assert/strict';
import { glob, readFile } from 'node:fs/promises';
import { after, before, test } from 'node:test';
import { shardLeaseName, shardOf } from '../../../api/shards.ts';
import { runtimeName, systemNamespace } from '../../../scripts/release/names.ts';
import { writer } from '../../e2e/support/client.ts';
import { edit, etcdCluster, getQuorum, podsOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import { recordHistory } from '../../e2e/support/history.ts';
import { assertSingleCluster } from '../../e2e/support/identity.ts';
import { allKinds, connected, inNamespace, useNamespace } from '../../e2e/support/namespace.ts';
import { fullRuntimeLog } from '../../e2e/support/runtime.ts';

const SHARDS = 2;
const SLOW = { deadlineMs: 180_000 };
const system = useNamespace(await connected(), systemNamespace);

const deploy = async (replicas: number, args: readonly string[] | null): Promise<void> => {
  const patch = { spec: { replicas, template: { spec: { containers: [{ name: 'runtime', args }] } } } };
  await system.kubectl(['patch', 'deployment', runtimeName, '-p', JSON.stringify(patch)]);
  await system.kubectl(['rollout', 'status', 'deployment', runtimeName], { timeoutMs: SLOW.deadlineMs });
};
before(() => deploy(SHARDS + 1, [`--shards=${SHARDS}`]));
after(() => deploy(2, null));

const holderOf = async (shard: number): Promise<string> =>
  (await system.get(allKinds.leases, shardLeaseName(runtimeName, shard)))?.spec?.holderIdentity ?? '';

/** The nodes of the local cluster run on this machine. */
const processOf = async (pod: string): Promise<number> => {
  for await (const file of glob('/proc/[0-9]*/environ')) {
    const variables = (await readFile(file, 'utf8').catch(() => '')).split('\0');
    if (variables.includes(`POD_NAME=${pod}`)) return Number(file.split('/')[2]);
  }
  throw new Error(`${pod} has no process`);
};

const stepsIn = (log: string, namespace: string): { time: string; step: string }[] =>
  log
    .split('\n')
    .filter((line) => line.includes(`"cluster":"${namespace}/`) && line.includes('"msg":"step"'))
    .map((line) => JSON.parse(line.slice(line.indexOf('{'))));

for (const fate of ['is killed', 'freezes and resumes'] as const) {
  test(
    `another replica finishes a scale-up whose shard ${fate}, and no step is taken twice`,
    inNamespace('shards', async (ns, t) => {
      await ns.apply(etcdCluster('demo'));
      await ready(ns, 'demo', SLOW);
      const shard = shardOf(ns.namespace, SHARDS);
      const [owner, other] = [await holderOf(shard), await holderOf(1 - shard)];
      const stepsOf = async (pod: string, ...flags: string[]) =>
        stepsIn(await system.kubectl(['logs', pod, ...flags]), ns.namespace);
      const pid = await processOf(owner);
      const [witness] = await podsOf(ns, 'demo');
      await using writes = await writer(ns, 'demo');
      let isStopped = false;
      // The first new Pod belongs to a learner that etcd already lists.
      await using pods = await recordHistory(ns.kube, allKinds.pods, ns, ({ type }) => {
        if (type === 'ADDED' && !isStopped) isStopped = process.kill(pid, 'SIGSTOP');
      });
      await edit(ns, 'demo', { replicas: 5 });
      await eventually('the first learner has a Pod', () => isStopped || notYet('no new Pod'), SLOW);
      assert.equal((await getQuorum(ns, 'demo')).status?.operation?.kind, 'AddMember');
      const stepsBefore = await stepsOf(owner);
      if (fate === 'is killed') {
        // With its Pod, or the restarted container would take the shard back.
        await system.kubectl(['delete', 'pod', owner, '--wait=false']);
        process.kill(pid, 'SIGKILL');
      }
      const successor = await eventually(
        'the shard has moved',
        async () => {
          const holder = await holderOf(shard);
          return holder === owner || holder === '' ? notYet(holder) : holder;
        },
        SLOW,
      );
      if (fate === 'freezes and resumes') process.kill(pid, 'SIGCONT');

      await ready(ns, 'demo', SLOW);
      await assertSingleCluster(ns, 'demo', 5);
      assert.deepEqual((await writes.stop()).lost, []);
      assert.deepEqual([await holderOf(1 - shard), await stepsOf(other)], [other, []]);
      if (fate === 'freezes and resumes') {
        assert.deepEqual(await eventually('it has restarted', () => stepsOf(owner, '--previous')), stepsBefore);
      }
      const created = pods.events.filter(
        ({ type, object }) => type === 'ADDED' && !object.metadata.name.endsWith('-placeholder'),
      );
      assert.equal(created.length, 2);
      const etcdLog = await ns.kubectl(['logs', witness?.metadata.name ?? '']);
      const count = (message: string): number => etcdLog.split(`"msg":"${message}"`).length - 1;
      assert.deepEqual(['added member', 'promote member', 'removed member'].map(count), [5, 2, 0]);
      const stepsAfter = await stepsOf(successor);
      assert.equal([...stepsBefore, ...stepsAfter].filter(({ step }) => step === 'AddLearner').length, 2);
      assert.doesNotMatch(await fullRuntimeLog(ns.cluster), /step vetoed|Forbidden/);
      const gapMs = Date.parse(stepsAfter[0]?.time ?? '') - Date.parse(stepsBefore.at(-1)?.time ?? '');
      t.diagnostic(`the change paused for ${gapMs} ms, then: ${stepsAfter.map(({ step }) => step).join(' ')}`);
    }),
  );
}
