/** Runs the commands while the real controller reconciles a cluster of fakes. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createHarness, type Harness } from '../../../test/simulated/support/harness.ts';
import type { Command } from '../../cli/command.ts';
import { readCluster } from '../../cli/read.ts';
import { lead } from '../lead/command.ts';
import { NAMESPACE, runAs } from '../user.fixture.ts';
import { replace, retry } from './command.ts';
import { followReplacement } from './model.ts';

const withMembers = async (replicas = 3): Promise<Harness> => {
  const harness = createHarness();
  harness.apply({ replicas });
  await harness.settled();
  await harness.put('canary', 'alive');
  return harness;
};

const run = (harness: Harness, command: Command, name: string, answer?: () => string | Promise<string>) =>
  runAs(
    harness,
    command,
    { name },
    { ...(answer === undefined ? {} : { answer }), now: harness.clock.now, whileWaiting: () => harness.advance(2_000) },
  );

const incarnations = (harness: Harness) => harness.members.map(({ status }) => status?.incarnation);

describe('kubectl etcd replace', () => {
  it('replaces a member after the user types its name, and keeps the data', async () => {
    const harness = await withMembers();
    const [first, before, last] = incarnations(harness);
    const { code, output: printed } = await run(harness, replace, 'demo-1', () => 'demo-1');
    assert.equal(code, 0, printed);
    assert.match(printed, /demo-0 and demo-2 keep serving, so quorum is maintained.* none of them can fail/);
    assert.match(printed, /demo-1 was replaced\. The new member is serving/);
    const now = incarnations(harness);
    assert.deepEqual([now[0], now[2]], [first, last]);
    assert.notEqual(now[1], before);
    assert.equal(await harness.read('canary'), 'alive');
    harness.close();
  });

  it('reports that the new member is being added once the old one is gone', async () => {
    const harness = await withMembers();
    harness.kubelet.makeUnschedulable(/demo-1/);
    const { output: printed } = await run(harness, replace, 'demo-1', () => 'demo-1');
    assert.match(printed.trim().split('\n').at(-1) ?? '', /^Adding the new demo-1\./);
    harness.close();
  });

  it('never goes back to an earlier step, between whichever writes it polls', async () => {
    const harness = await withMembers();
    const [, former] = incarnations(harness);
    const reader = { kube: harness.server.kube, signal: new AbortController().signal, deadlineMs: undefined };
    const lines: string[] = [];
    harness.intercept(async (_call, proceed) => {
      const { says } = followReplacement(
        await readCluster(reader, NAMESPACE, 'demo', harness.clock.now),
        'demo-1',
        former,
      );
      const line = says.split(/\.( |$)/)[0] ?? '';
      if (line !== lines.at(-1)) lines.push(line);
      return proceed();
    });
    await run(harness, replace, 'demo-1', () => 'demo-1');
    assert.deepEqual(
      lines.filter((line) => !line.includes('replicating')).filter((line, at, all) => line !== all[at - 1]),
      [
        'Waiting for the operator to begin the replacement',
        'Adding a stand-in while demo-1 keeps serving',
        'Removing the old demo-1 and deleting its volume',
        'Adding the new demo-1',
        'The new demo-1 has joined',
        'demo-1 was replaced',
      ],
    );
    harness.close();
  });

  it('refuses if quorum would be lost, including when a member fails during the prompt', async () => {
    const harness = await withMembers();
    const before = incarnations(harness);
    const { code, output: printed } = await run(harness, replace, 'demo-1', async () => {
      harness.kubelet.loseNode('node-2');
      await harness.advance(60_000);
      return 'demo-1';
    });
    assert.equal(code, 2, printed);
    const again = await run(harness, replace, 'demo-1', () => assert.fail('unexpected prompt'));
    assert.match(
      again.output,
      /Without demo-1, demo would lose quorum: 2 of demo-0 and demo-2 must be serving \(serving now: demo-0\)/,
    );
    assert.deepEqual([again.code, incarnations(harness)], [2, before]);
    harness.close();
  });

  it('replaces the only member with the help of a stand-in', async () => {
    const harness = await withMembers(1);
    const { code, output: printed } = await run(harness, replace, 'demo-0', () => 'demo-0');
    assert.match(printed, /A stand-in joins first.*demo-0 was replaced/s);
    assert.deepEqual([code, harness.quorum?.status?.voters], [0, ['demo-0']]);
    harness.close();
  });

  it('lists the existing members for an unknown name', async () => {
    const harness = await withMembers();
    await assert.rejects(run(harness, replace, 'demo-7'), /no EtcdMember demo-7\. It has: demo-0, demo-1, demo-2\./);
    harness.close();
  });
});

describe('kubectl etcd retry', () => {
  it('changes nothing while the member serves', async () => {
    const harness = await withMembers();
    const { code, output: printed } = await run(harness, retry, 'demo-1');
    assert.deepEqual([code, printed.trim()], [2, 'demo-1 is serving. There is nothing to retry.']);
    harness.close();
  });
});

describe('kubectl etcd lead', () => {
  it('tries once for each request, and refuses a member that does not serve', async () => {
    const harness = await withMembers();
    const former = harness.leader();
    const chosen = (former + 1) % 3;
    harness.etcd.failNext({ operation: 'moveLeader', reason: 'Timeout' });
    const failed = await run(harness, lead, `demo-${chosen}`);
    assert.deepEqual([failed.code, harness.leader()], [2, former], failed.output);
    const done = await run(harness, lead, `demo-${chosen}`);
    assert.deepEqual([done.code, harness.leader(), harness.steps.get('MoveLeader')], [0, chosen, 2], done.output);
    harness.kubelet.loseNode(`node-${former}`);
    assert.match(
      (await run(harness, lead, `demo-${former}`)).output,
      /^demo-\d is not serving, so it cannot become the leader/,
    );
    harness.close();
  });
});
