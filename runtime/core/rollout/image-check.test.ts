import type { ObservedContainer, ObservedImageCheck } from '../cluster/observed.ts';
import { checkImage, endImageChecks } from './image-check.ts';
import { ago, failure, operation, type Setup, summarize, table, timeAgo } from './rollout.fixture.ts';

type Pod = Partial<NonNullable<ObservedImageCheck['pod']>>;

const waiting = (waitingReason: string, age: number): Pod => ({
  createdAt: ago(age),
  container: { state: 'waiting', waitingReason } as ObservedContainer,
});
const exited = (code: number, message = ''): Pod => ({
  container: { state: 'terminated', lastExit: { code, reason: 'Error', message } } as ObservedContainer,
});
const pulling = (age: number) => waiting('ContainerCreating', age);
const failing = (age: number) => waiting('ErrImagePull', age);
const DONE = exited(0);
const EVICTED: Pod = { ...pulling(5), endedBecause: 'evicted' };

/** `refused` stands for a check whose Pod the API server has rejected. */
const withChecks = (pods: readonly (Pod | 'refused')[], setup: Setup = {}): Setup => {
  const imageChecks = pods.map((pod, at) => ({
    member: `demo-${at}`,
    pod:
      pod === 'refused'
        ? undefined
        : { name: `check-${at}`, uid: `${at}`, node: 'n1', restartHash: 'update', createdAt: ago(5), ...pod },
  })) as ObservedImageCheck[];
  return { update: { etcd: { image: 'next' } }, ...setup, observed: { imageChecks, ...setup.observed } };
};

const STARTS = /^CheckImage/;

table('the first image check', (s) => summarize(checkImage.evaluate(s)), {
  starts: [withChecks([]), STARTS],
  'starts on the remaining nodes': [withChecks([DONE]), STARTS],
  'is not simulated': [{ update: { etcd: { image: 'next' } } }, undefined],
  'is not needed for the same image': [withChecks([], { update: {} }), undefined],
  'is not needed once a canary has been chosen': [
    withChecks([], { trial: { members: [{ name: 'demo-2', was: 'Serving' }] } }),
    undefined,
  ],
  'does not delay a repair': [withChecks([], { last: { is: 'unready' } }), undefined],
  'waits for a membership change': [withChecks([], { status: operation('AddMember') }), undefined],
  'is not needed for a version that is refused': [withChecks([], { spec: { version: '3.9.0' } }), undefined],
  'is polled quickly at first': [
    withChecks([DONE, DONE, pulling(5)]),
    /^Wait RollingOut 200: pulling next on the members' nodes$/,
  ],
  'is polled slowly later': [withChecks([DONE, DONE, pulling(470)]), /^Wait RollingOut \d{4,}: pulling/],
  'fails if its Pod never starts': [
    withChecks([DONE, DONE, pulling(480)]),
    /RolloutFailed.*has not started within 8 minutes/,
  ],
  'outlasts a failed pull': [withChecks([DONE, DONE, failing(5)]), /^Wait.*with ImagePullFailed.*check spec.version/],
  'fails if pulls keep failing': [withChecks([DONE, DONE, failing(90)]), /RolloutFailed.*demo-2: node n1/],
  "fails with the program's output": [
    withChecks([exited(1, 'no such flag\n')]),
    /RolloutFailed.*code 1 on node n1: no such flag$/,
  ],
  'fails for another version': [
    withChecks([exited(1, '{"level":"info","etcd-version":"3.5.24"}')]),
    /RolloutFailed.*runs etcd 3.5.24 on node n1/,
  ],
  'skips Pods that say nothing about the image': [withChecks([DONE, 'refused', EVICTED]), undefined],
});

const failedAgo = (seconds: number, reason = 'CrashLooping', more: object = { inImageCheck: true }): Setup => ({
  trial: { failure: failure(reason, { ...more, time: timeAgo(seconds) }) },
});
const FAILED = failedAgo(120);
const NOT_PULLED = failedAgo(120, 'ImagePullFailed', {});
const DELETES = /^DeleteHelperPods check-0/;

table('an image check after a failure', (s) => summarize(checkImage.evaluate(s)), {
  'starts after two minutes': [withChecks([], FAILED), STARTS],
  'does not start earlier': [withChecks([], failedAgo(119)), undefined],
  'follows a member that could not pull': [withChecks([], NOT_PULLED), STARTS],
  'does not follow a member that crashed': [withChecks([], failedAgo(120, 'CrashLooping', {})), undefined],
  'does not follow the last attempt': [
    withChecks([], { trial: { ...NOT_PULLED.trial, earlierFailures: ['a', 'b', 'c'] } }),
    undefined,
  ],
  'waits until no member has the image': [withChecks([], { ...NOT_PULLED, last: { runs: 'update' } }), undefined],
  'waits for the pull': [withChecks([pulling(44)], FAILED), /^Wait.*checking next again/],
  'ends if the pull takes long': [withChecks([pulling(45)], FAILED), DELETES],
  'ends at the first error': [withChecks([failing(1)], FAILED), DELETES],
  'ends if no Pod has run': [withChecks([EVICTED], FAILED), DELETES],
  'starts the rollout again once it has passed': [
    withChecks([DONE], FAILED),
    /^RecordTrial: the image check has passed/,
  ],
});

table('the Pod of an image check', (s) => summarize(endImageChecks.evaluate(s)), {
  'stays while it is needed': [withChecks([pulling(5)]), undefined],
  'is deleted after another edit': [withChecks([{ ...pulling(5), restartHash: 'earlier' }]), DELETES],
  'is deleted after a revert': [withChecks([pulling(5)], { update: 'none' }), DELETES],
  'makes room for a lost Pod': [withChecks([pulling(5)], { last: { is: 'podless' }, hasQuorum: false }), DELETES],
});
