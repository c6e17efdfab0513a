/** Runs the commands while the real controller reconciles a cluster of fakes. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resources } from '../../../runtime/ports/kube.ts';
import { openStage, type Stage } from '../../../test/controllers/stage.ts';
import type { Command } from '../../cli/command.ts';
import { lead } from '../lead/command.ts';
import { runAs } from '../user.fixture.ts';
import { replace, retry } from './command.ts';

const withMembers = async (replicas = 3): Promise<Stage> => {
  const stage = openStage();
  stage.apply({ replicas });
  await stage.settled();
  await stage.put('canary', 'alive');
  return stage;
};

const run = (stage: Stage, command: Command, name: string, answer?: () => string | Promise<string>) =>
  runAs(
    stage,
    command,
    { name },
    { ...(answer === undefined ? {} : { answer }), now: stage.clock.now, meanwhile: () => stage.pass(2_000) },
  );

const incarnations = (stage: Stage) => stage.members.map(({ status }) => status?.incarnation);

describe('kubectl etcd replace', () => {
  it('replaces a member after the user types its name, and keeps the data', async () => {
    const stage = await withMembers();
    const [first, before, last] = incarnations(stage);
    const { code, said } = await run(stage, replace, 'demo-1', () => 'demo-1');
    assert.equal(code, 0, said);
    assert.match(said, /demo-0 and demo-2 keep serving, so quorum is maintained.* none of them can fail/);
    assert.match(said, /demo-1 was replaced\. The new member is serving/);
    const now = incarnations(stage);
    assert.deepEqual([now[0], now[2]], [first, last]);
    assert.notEqual(now[1], before);
    assert.equal(await stage.read('canary'), 'alive');
    stage.close();
  });

  it('refuses if quorum would be lost, including when a member fails during the prompt', async () => {
    const stage = await withMembers();
    const before = incarnations(stage);
    const { code, said } = await run(stage, replace, 'demo-1', async () => {
      stage.kubelet.loseNode('node-2');
      await stage.pass(60_000);
      return 'demo-1';
    });
    assert.equal(code, 2, said);
    const again = await run(stage, replace, 'demo-1', () => assert.fail('unexpected prompt'));
    assert.match(
      again.said,
      /Without demo-1, demo would lose quorum: 2 of demo-0 and demo-2 must be serving \(serving now: demo-0\)/,
    );
    assert.deepEqual([again.code, incarnations(stage)], [2, before]);
    stage.close();
  });

  it('refuses to delete the only copy of the data', async () => {
    const stage = await withMembers(1);
    const { code, said } = await run(stage, replace, 'demo-0', () => 'demo-0');
    assert.match(said, /demo-0 is the only voter.*\n.*\n +kubectl scale etcdcluster demo --replicas=3/);
    assert.deepEqual([code, stage.get(resources.etcdmembers, 'demo-0')?.metadata.deletionTimestamp], [2, undefined]);
    stage.close();
  });

  it('lists the existing members for an unknown name', async () => {
    const stage = await withMembers();
    await assert.rejects(run(stage, replace, 'demo-7'), /no EtcdMember demo-7\. It has: demo-0, demo-1, demo-2\./);
    stage.close();
  });
});

describe('kubectl etcd retry', () => {
  it('changes nothing while the member serves', async () => {
    const stage = await withMembers();
    const { code, said } = await run(stage, retry, 'demo-1');
    assert.deepEqual([code, said.trim()], [2, 'demo-1 is serving. There is nothing to retry.']);
    stage.close();
  });
});

describe('kubectl etcd lead', () => {
  it('tries once for each request, and refuses a member that does not serve', async () => {
    const stage = await withMembers();
    const former = stage.leader();
    const chosen = (former + 1) % 3;
    stage.etcd.failNext({ operation: 'moveLeader', reason: 'Timeout' });
    const failed = await run(stage, lead, `demo-${chosen}`);
    assert.deepEqual([failed.code, stage.leader()], [2, former], failed.said);
    const done = await run(stage, lead, `demo-${chosen}`);
    assert.deepEqual([done.code, stage.leader(), stage.steps.get('MoveLeader')], [0, chosen, 2], done.said);
    stage.kubelet.loseNode(`node-${former}`);
    assert.match(
      (await run(stage, lead, `demo-${former}`)).said,
      /^demo-\d is not serving, so it cannot become the leader/,
    );
    stage.close();
  });
});
