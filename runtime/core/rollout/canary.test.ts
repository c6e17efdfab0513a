import assert from 'node:assert/strict';
import { it } from 'node:test';
import { runCommand } from '../../../test/scenarios/runner.ts';
import { observe, reconcile } from '../../../test/scenarios/simulate.ts';
import { emptySimulation } from '../../../test/scenarios/simulation.ts';

it('gives an untried revision to one member at a time when all run, but none serves', () => {
  const sim = emptySimulation();
  const run = (...commands: string[]) => {
    for (const command of commands) runCommand(sim, command);
  };
  const reconcileOnReadyNodes = (times: number) => {
    for (let count = 0; count < times; count++) {
      const observed = observe(sim);
      const members = observed.members.map((member) => ({
        ...member,
        pods: member.pods.map((pod) => ({ ...pod, ready: false, host: { is: 'ready' } as const })),
      }));
      reconcile(sim, undefined, { ...observed, members });
    }
  };
  run('claim replicas=3', 'run', 'cut demo-0', 'cut demo-1', 'cut demo-2');
  for (let minute = 0; minute < 3; minute++) {
    run('turn 60000');
    reconcileOnReadyNodes(2);
  }

  run('claim snapshotCount=5000');
  reconcileOnReadyNodes(5);
  assert.deepEqual(sim.quorum?.status.trial?.members, [{ name: 'demo-0', was: 'Down' }]);

  run('gone demo-0', 'gone demo-1', 'gone demo-2');
  reconcileOnReadyNodes(1);
  assert.deepEqual(
    observe(sim).members.map(({ restartHash, pods }) => pods.map((pod) => pod.restartHash === restartHash)),
    [[true], [false], [false]],
  );
});
