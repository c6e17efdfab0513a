import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ObservedContainer } from '../cluster/observed.ts';
import { creationProblem, isLastingCreationProblem } from './container-problems.ts';
import { isFailing } from './crash-loop.ts';

const waiting = (waitingReason: string, more = {}) =>
  ({ state: 'waiting', waitingReason, ...more }) as ObservedContainer;

for (const [backOff, restarts, expected] of [
  ['40s', 3, true],
  ['1m20s', 3, true],
  ['20s', 70, false],
  ['10s', 200, true],
  ['30s', 5, true],
  ['2s', 4, false],
] as const)
  it(`takes ${restarts} restarts with a back-off of ${backOff} for ${expected ? 'a' : 'no'} crash loop`, () => {
    const waitingMessage = `back-off ${backOff} restarting failed container=etcd`;
    assert.equal(isFailing(waiting('CrashLoopBackOff', { waitingMessage, restarts, lastExit: { code: 1 } })), expected);
  });

it('gives a registry longer than an image name that can never work', () => {
  const verdict = (reason: string) => [
    creationProblem(waiting(reason))?.reason,
    isLastingCreationProblem(waiting(reason), 60_000),
  ];
  for (const reason of ['ErrImagePull', 'ImageInspectError', 'RegistryUnavailable', 'SignatureValidationFailed'])
    assert.deepEqual(verdict(reason), ['ImagePullFailed', false]);
  assert.deepEqual(verdict('InvalidImageName'), ['ImagePullFailed', true]);
});
