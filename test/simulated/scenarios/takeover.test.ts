/**
 * Random events during a takeover: members stop and return, the user edits the spec, and the EtcdQuorum is deleted. A
 * second cluster must never elect a leader, and the original cluster must end up with only the new members.
 */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { randomFrom } from '../../tools/random.ts';
import { runCommand } from './runner.ts';
import { emptySimulation } from './simulation.ts';

const SEEDS = 30;
const EVENTS = 40;

const runSeed = (seed: number): string => {
  const random = randomFrom(seed);
  const upTo = (max: number): number => Math.floor(random() * (max + 1));
  const oneOf = (choices: readonly string[]): string => choices[upTo(choices.length - 1)] ?? '';
  const sim = emptySimulation();
  const transcript: string[] = [];
  const runLine = (line: string): void => void transcript.push(`${line}: ${runCommand(sim, line)}`);
  const size = 1 + upTo(4);
  const event = (): string =>
    oneOf([
      ...Array.from({ length: 12 }, () => `pass ${1 + upTo(7)}`),
      'turn 3',
      'turn 30',
      oneOf(['takeover', 'takeover consent', 'takeover consent keep']),
      `claim replicas=${upTo(4)}`,
      'delete quorum',
      `old stops mydb-${upTo(size - 1)}`,
      'old starts',
      `delete pod demo-${upTo(2)}`,
      `lose demo-${upTo(2)}`,
      `recover demo-${upTo(2)}`,
      `die after=${upTo(3)}`,
    ]);
  try {
    for (const line of [`old ${size}`, 'claim replicas=3', 'takeover consent', 'run until=BeginTakeover'])
      runLine(line);
    for (let i = 0; i < EVENTS; i += 1) runLine(event());
    for (const line of ['old starts', ...[0, 1, 2, 3].map((i) => `recover demo-${i}`)]) runLine(line);
    for (const line of ['claim replicas=3', 'takeover consent', 'run', 'turn 400', 'run']) runLine(line);
    const [old] = sim.etcd;
    assert.equal(sim.quorum?.status.clusterID, old?.id);
    assert.equal(old?.members.filter(({ name }) => name.startsWith('demo-')).length, 3);
    assert.equal(old?.members.length, 3);
  } catch (error) {
    throw new Error(`seed ${seed}:\n${transcript.join('\n')}`, { cause: error });
  }
  return transcript.join('\n');
};

test('random faults and edits during a takeover neither bootstrap a second cluster nor block the takeover permanently', () => {
  const transcript = Array.from({ length: SEEDS }, (_, seed) => runSeed(seed)).join('\n');
  // Guards against a change to the events that would leave restarted or rolled-back takeovers untested.
  for (const step of ['RemoveOldMember', 'RemoveMember demo-', 'TakingOver: a new member joins once old member'])
    assert.ok(transcript.includes(step), `no run reached ${step}`);
});
