import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ContainerState, Pod } from 'kubernetes-types/core/v1.js';
import { LABELS, SEED_ROLE } from '../../../api/names.ts';
import { describeSeedProblem } from '../../core/restore/seed-failures.ts';
import type { Stored } from '../../ports/kube.ts';
import type { SetupContext } from './helper-pods.ts';
import { observedSeed, observeSeed } from './seed-pods.ts';

type States = Record<string, ContainerState>;

const exited = (exitCode: number, message = ''): ContainerState => ({ terminated: { exitCode, message } });
const INITIALIZING = { waiting: { reason: 'PodInitializing' } };
const statuses = (states: States) => Object.entries(states).map(([name, state]) => ({ name, state }));
const observe = (phase: string, init: States, containers: States) =>
  observedSeed({
    metadata: { labels: { [LABELS.role]: SEED_ROLE } },
    status: { phase, initContainerStatuses: statuses(init), containerStatuses: statuses(containers) },
  } as unknown as Stored<Pod>);

test('a seed Pod has succeeded when its last step has, whatever its sidecars do', () => {
  for (const [phase, proxy] of [
    ['Running', { running: {} }],
    ['Pending', { waiting: { reason: 'ErrImagePull' } }],
    ['Failed', exited(2, 'no control plane')],
  ] as const) {
    assert.deepEqual(observe(phase, { native: exited(137), fetch: exited(0) }, { proxy, report: exited(0, '{}') }), {
      state: 'succeeded',
      report: '{}',
      problem: undefined,
      createdFrom: undefined,
    });
  }
});

test('a native sidecar that was killed does not hide the step that failed', () => {
  const seed = observe('Failed', { native: exited(137), fetch: exited(1, 'NotFound: k') }, { report: INITIALIZING });
  assert.equal(seed?.problem && describeSeedProblem(seed.problem), 'fetch ended with 1: NotFound: k');
});

test('an injected init container is reported if it keeps the steps from starting', () => {
  const seed = observe('Failed', { setup: exited(1, 'no iptables'), fetch: INITIALIZING }, { report: INITIALIZING });
  assert.equal(seed?.problem && describeSeedProblem(seed.problem), 'setup ended with 1: no iptables');
});

test('a failed pull reads the same during an attempt and during the back-off, so the status does not change', () => {
  const problem = (reason: string, message: string) =>
    observe('Pending', { fetch: { waiting: { reason, message } } }, { report: INITIALIZING })?.problem;
  const backOff = problem('ImagePullBackOff', 'Back-off pulling image');
  assert.match(backOff === undefined ? '' : describeSeedProblem(backOff), /fetch: the image .* cannot be pulled/);
  for (const reason of ['ErrImagePull', 'RegistryUnavailable', 'SignatureValidationFailed'])
    assert.deepEqual(problem(reason, 'read tcp 10.0.0.1:41234'), backOff, reason);
  assert.notDeepEqual(problem('InvalidImageName', 'invalid reference format'), backOff);
});

test('an OOM kill of the fetch step names the limit to raise, and when it happened', () => {
  const fetch = { terminated: { exitCode: 137, reason: 'OOMKilled', finishedAt: '1970-01-01T00:05:00Z' } };
  const seed = observe('Failed', { fetch }, { report: INITIALIZING });
  assert.match(
    seed?.problem === undefined ? '' : describeSeedProblem(seed.problem),
    /OOMKilled.*increase spec\.helperPods\.resources\.limits\.memory/,
  );
  assert.equal(seed?.failedAt, 300_000);
});

test('an archive is reported as open while the Pod waits for it, but not during the first look', async () => {
  const startedAt = '2030-01-01T00:00:00Z';
  const reasonAfter = async (seconds: number, init: States) => {
    const pod = {
      metadata: { labels: { [LABELS.role]: SEED_ROLE } },
      status: { phase: 'Pending', initContainerStatuses: statuses(init) },
    } as unknown as Stored<Pod>;
    const ctx = { clock: { now: () => Date.parse(startedAt) + seconds * 1_000 } } as SetupContext;
    return (await observeSeed(ctx, pod, new AbortController().signal))?.problem?.reason;
  };
  const running = { running: { startedAt } };
  assert.equal(await reasonAfter(3, { await: running, fetch: INITIALIZING }), undefined);
  assert.equal(await reasonAfter(30, { await: running, fetch: INITIALIZING }), 'ArchiveOpen');
  assert.equal(await reasonAfter(30, { await: exited(0), fetch: running }), undefined);
});
