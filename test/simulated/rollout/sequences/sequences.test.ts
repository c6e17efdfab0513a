/** Sequences that once ended badly, and a few random ones. `npm run soak -- sequences` runs many more. */

import assert from 'node:assert/strict';
import { describe } from 'node:test';
import type { Cases } from '../../../tools/cases.ts';
import { testEach } from '../../../tools/cases.ts';
import { MISTAKES } from './edits.ts';
import { checkSequences, type Move, runSequence, type Sequence } from './run-sequence.ts';

const mistake = (name: RegExp, seconds: number): Move => {
  const index = MISTAKES.findIndex((row) => name.test(row.name));
  assert.ok(index >= 0, `no mistake matches ${name}`);
  return ['mistake', index, seconds];
};

const CRASH = /^options.autoCompactionRetention/;
const SIDECAR = /sidecar that cannot start/;
const EVICTION = /ephemeral storage/;

const three = (...moves: Move[]): Sequence => ({ shape: { replicas: 3, isInMemory: false }, version: '3.5.35', moves });
const one = (...moves: Move[]): Sequence => ({ ...three(...moves), shape: { replicas: 1, isInMemory: false } });

const KNOWN: Readonly<Record<string, Sequence>> = {
  'a revert while the canary runs but never serves': three(mistake(/never serves/, 60), ['revert', 0, 0]),
  'an upgrade during an upgrade': three(['upgrade', 0, 10], ['upgrade', 0, 0]),
  'a crash of the canary under a new quota': three(['demandLimits', 0, 15], ['evictPod', 2, 200], ['losePod', 0, 0]),
  'a crash of the canary after the old image is gone': three(['removeImage', 0, 15], ['killEtcd', 2, 0]),
  'an upgrade whose Pods are refused': three(mistake(/^priorityClassName/, 0), ['upgrade', 0, 0]),
  'a typo while TLS is being turned on': three(['tls', 0, 44], mistake(CRASH, 200)),
  'the loss of all Pods while TLS is being turned on': three(['tls', 0, 44], ['loseAllPods', 0, 0]),
  'a bad annotation during two changes of an option': three(['option', 0, 0], mistake(SIDECAR, 46), ['option', 1, 46]),
  'a bad annotation during an upgrade': three(['upgrade', 0, 42], mistake(SIDECAR, 50)),
  'a bad annotation before a rollout in memory': {
    ...three(mistake(SIDECAR, 46), ['cpu', 0, 46]),
    shape: { replicas: 3, isInMemory: true },
  },
  'a bad annotation under a good label, and then another mistake': three(
    mistake(SIDECAR, 42),
    ['label', 0, 42],
    mistake(/never serves/, 10),
  ),
  'a restore while a bad annotation is reverted': three(
    mistake(SIDECAR, 50),
    ['restore', 0, 2],
    mistake(/wildcard/, 10),
  ),
  'TLS for one member together with a bad limit': one(mistake(/AppArmor/, 25), ['tls', 0, 50], mistake(EVICTION, 42)),
  'a label together with scaling': three(['label', 0, 0], ['scale', 2, 0]),
  'a Pod is lost with a bad annotation while a label is tried': three(
    mistake(SIDECAR, 42),
    ['label', 0, 2],
    ['losePod', 0, 50],
  ),
  'a bad annotation during an upgrade in memory': {
    ...three(['upgrade', 0, 0], mistake(SIDECAR, 70)),
    shape: { replicas: 5, isInMemory: true },
  },
  'a deleted EtcdQuorum while the canary never serves': three(mistake(/never serves/, 42), ['deleteObject', 0, 10]),
  'the digest of another version while a stand-in joins with TLS': {
    ...three(mistake(/never serves/, 50), ['tls', 0, 2], mistake(/digest of another version/, 38)),
    shape: { replicas: 3, isInMemory: true },
    version: '3.6.16',
  },
  'a stand-in that is refused with the new settings and fails with the old': {
    ...three(['losePod', 0, 2], ['removeImage', 0, 46], mistake(/AppArmor/, 2), ['upgrade', 221, 38]),
    shape: { replicas: 3, isInMemory: true },
    version: '3.6.16',
  },
  'the canary of a good change is killed once a second member has it': three(['option', 160, 46], ['killEtcd', 149, 0]),
  'a restore while a limit is tried that evicts the members': three(mistake(EVICTION, 10), ['restore', 180, 42]),
  'a second member crashes while the canary never serves': {
    ...three(['killEtcd', 115, 2], mistake(/never serves/, 50), ['killEtcd', 215, 46]),
    shape: { replicas: 5, isInMemory: false },
  },
  'a good label on a stand-in that a bad limit evicts': {
    ...three(mistake(EVICTION, 42), ['label', 94, 70]),
    shape: { replicas: 3, isInMemory: true },
    version: '3.6.16',
  },
  'two upgrades and a restore while the only member is on a lost node': {
    ...one(['loseNode', 219, 38], ['upgrade', 0, 200], ['upgrade', 0, 50], ['restore', 86, 10]),
    version: '3.5.35',
  },
  'a deleted EtcdQuorum while the restored member cannot start': {
    ...three(
      ['removeImage', 0, 38],
      ['restore', 85, 0],
      ['evictPod', 192, 0],
      ['revert', 0, 38],
      ['deleteObject', 84, 42],
    ),
    version: '3.5.35',
  },
  'a restore together with a typo': three(['restore', 0, 0], mistake(CRASH, 0)),
  'an upgrade of one member together with a bad limit': one(mistake(EVICTION, 42), ['upgrade', 0, 42]),
  'a deleted member while its Pod is refused': three(mistake(/^tolerations/, 46), ['deleteObject', 199, 0]),
  'a Pod that is refused with the new settings and fails with the old': three(
    ['killEtcd', 0, 42],
    ['removeImage', 0, 10],
    mistake(/CPU that no node has/, 50),
  ),
};

const cases: Cases = new Map([
  ...Object.entries(KNOWN).map(([name, sequence]) => [name, () => runSequence(sequence)] as const),
  ['random sequences', () => checkSequences(1, 30)],
]);

describe('a sequence of commits and events ends well', () => testEach(cases));
