import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { ResourceRequirements } from 'kubernetes-types/core/v1.js';
import { parseObserved, START } from '../../../test/simulated/scenarios/notation.ts';
import type { ObservedPod, ObservedResources } from '../cluster/observed.ts';
import { plan } from '../plan.ts';
import { resizeInPlace } from './resize.ts';
import { certificate, clientTls, type Member, operation, type Setup, table } from './rollout.fixture.ts';

const burstable = (cpu: string, memory: string) => ({ requests: { cpu, memory: '1Gi' }, limits: { memory } });
const BEFORE = burstable('100m', '2Gi');
const MORE = burstable('200m', '4Gi');

const stepFor = (
  resources: ResourceRequirements,
  progress: Partial<ObservedResources> = {},
  change: Partial<ObservedPod> = {},
  failedRules: string[] = [],
  served?: ResourceRequirements,
  canaries = [{ name: 'demo-0', was: 'Serving' }],
) => {
  const observed = parseObserved(
    `formed c1\nwant 1\nlist 0-aaaaa=a1
    slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven outdated | answers c1/a1@9 leader=a1 | volume aaaaa id=a1`,
  );
  const state = { requested: BEFORE, actual: BEFORE, isInfeasible: false, ...progress };
  const members = observed.members.map((member) => ({
    ...member,
    fixedHash: 'same',
    spec: { ...member.spec, template: { metadata: {}, spec: { containers: [{ name: 'etcd', resources }] } } },
    pods: member.pods.map((pod) => ({ ...pod, fixedHash: 'same', resources: state, ...change })),
  }));
  const servedSettings = served && {
    restartHash: members[0]?.pods[0]?.restartHash,
    version: members[0]?.spec.version,
    pod: { containers: [{ name: 'etcd', resources: served }] },
  };
  const trial = { restartHash: members[0]?.restartHash, members: canaries };
  const quorum = { ...observed.quorum, status: { ...observed.quorum?.status, servedSettings, trial } };
  return plan({ ...observed, members, quorum } as typeof observed, {
    setbacks: failedRules.map((rule) => ({ rule, do: 'ResizePod' })),
  }).step;
};

const decide = (...args: Parameters<typeof stepFor>) => stepFor(...args).do;

it('requests the resources, waits for the kubelet and then marks the Pod as up to date', () => {
  assert.equal(decide(MORE), 'ResizePod');
  assert.equal(decide(MORE, { requested: MORE, requestedAt: START - 5_000 }), 'Wait');
  assert.equal(decide(MORE, { requested: MORE, actual: burstable('0.2', '4096Mi') }), 'WriteMetadata');
});

it('resizes back after a revert, and treats a missing request as the API server does', () => {
  assert.equal(decide(BEFORE, { requested: burstable('64', '2Gi'), isInfeasible: true }), 'ResizePod');
  const guaranteed = { requests: { cpu: '1', memory: '1Gi' }, limits: { cpu: '1', memory: '1Gi' } };
  assert.equal(decide({ limits: { cpu: '2', memory: '2Gi' } }, { requested: guaranteed }), 'ResizePod');
});

it('keeps a limit that a LimitRange has added, but not one that the spec no longer has', () => {
  const step = (served: ResourceRequirements, progress: Partial<ObservedResources> = {}) =>
    stepFor({ requests: MORE.requests }, progress, {}, [], served);
  const resources = burstable('200m', '2Gi');
  assert.partialDeepStrictEqual(step({ requests: BEFORE.requests }), { do: 'ResizePod', resources });
  assert.equal(step({ requests: BEFORE.requests }, { requested: resources, actual: resources }).do, 'WriteMetadata');
  assert.notEqual(step(BEFORE).do, 'ResizePod');
});

it("keeps the requests that an autoscaler's webhook has set, if the change does not touch them", () => {
  const recommended = { requests: { cpu: '2', memory: '1500Mi' }, limits: BEFORE.limits };
  const step = stepFor(burstable('100m', '4Gi'), { requested: recommended, actual: recommended }, {}, [], BEFORE);
  assert.partialDeepStrictEqual(step, { do: 'ResizePod', resources: { ...recommended, limits: { memory: '4Gi' } } });
});

it('records the canary before it resizes it', () => {
  assert.partialDeepStrictEqual(stepFor(MORE, {}, {}, [], BEFORE, []), { do: 'RecordTrial', starts: 'demo-0' });
});

it('suspects a resize after which the member does not serve for two minutes', () => {
  const after = (ms: number, ready = false) =>
    stepFor(MORE, { requested: MORE, requestedAt: START - ms }, { ready }, [], BEFORE);
  assert.equal(after(100_000).do, 'Wait');
  assert.notEqual(after(120_000, true).do, 'RecordTrial');
  assert.partialDeepStrictEqual(after(120_000), { trial: { suspicion: { member: 'demo-0', reason: 'NotReady' } } });
});

for (const [when, ...args] of [
  ['the memory limit is lowered', burstable('100m', '1500Mi')],
  ['a limit is removed', { requests: BEFORE.requests }],
  ['the QoS class changes', { limits: { cpu: '1', memory: '2Gi' } }],
  ['the node is too small', MORE, { requested: MORE, requestedAt: START, isInfeasible: true }],
  ['the kubelet keeps deferring', MORE, { requested: MORE, requestedAt: START - 30_000 }],
  ['the kubelet cannot resize', MORE, {}, { resources: undefined }],
  ['something else has changed too', MORE, {}, { fixedHash: 'other' }],
  ['the API server has rejected the request', MORE, {}, {}, ['resizeInPlace']],
] as [string, ...Parameters<typeof decide>][])
  it(`restarts the member if ${when}`, () => assert.equal(decide(...args), 'DeletePods'));

const resizing = (
  from: ResourceRequirements,
  to: ResourceRequirements,
  first: Member = {},
  last: Member = {},
): Setup => {
  const resources = { requested: from, actual: from, isInfeasible: false };
  const canary = {
    ...last,
    member: { fixedHash: 'same', ...last.member },
    pod: { fixedHash: 'same', resources, ...last.pod },
  };
  return {
    current: { etcd: { resources: from } },
    update: { etcd: { resources: to } },
    members: [first, {}, canary],
    trial: { members: [{ name: 'demo-2', was: 'Serving' }] },
  };
};

const cpu = (value: string) => ({ requests: { cpu: value } });
const [SMALL, LARGE] = [cpu('1'), cpu('2')];
const DOWN: Member = { is: 'silent' };
const NO_HASH = { member: { fixedHash: undefined as never }, pod: { fixedHash: undefined } };
const BOTH = { requests: { cpu: '1', memory: '1Gi' }, limits: { cpu: '2', memory: '1Gi' } };
const WITH_MEMORY = { requests: { cpu: '1', memory: '1Gi' } };
const DEFAULTED = { requests: SMALL.requests, limits: { cpu: '4' } };
const UNDER_WAY = {
  runs: 'earlier',
  pod: { resources: { requested: DEFAULTED, actual: DEFAULTED, isInfeasible: false, requestedAt: START } },
} as const;

table('a member is resized', (s) => (resizeInPlace.evaluate(s) as { resources?: object } | undefined)?.resources, {
  'to the new requests': [resizing(SMALL, LARGE), LARGE],
  'not during a membership change': [
    { ...resizing(SMALL, LARGE), status: operation('AddMember', 'demo-3') },
    undefined,
  ],
  'not while it does not serve': [resizing(SMALL, LARGE, {}, { is: 'unready' }), undefined],
  'not without the hash of the other settings': [resizing(SMALL, LARGE, {}, NO_HASH), undefined],
  'not out of BestEffort': [resizing({}, SMALL), undefined],
  'not into Guaranteed': [resizing(BOTH, { limits: BOTH.limits }), undefined],
  'up while another member is down': [resizing(SMALL, LARGE, DOWN), LARGE],
  'not down while another member is down': [resizing(LARGE, SMALL, DOWN), undefined],
  'to a first request': [resizing(SMALL, WITH_MEMORY), WITH_MEMORY],
  'to a lower CPU limit': [resizing(DEFAULTED, { ...SMALL, limits: { cpu: '2' } }), { ...SMALL, limits: { cpu: '2' } }],
  'to no first CPU limit': [resizing(SMALL, DEFAULTED), undefined],
  'to no first memory limit': [resizing(SMALL, { ...SMALL, limits: { memory: '1Gi' } }), undefined],
  'down while all serve': [resizing(LARGE, SMALL), SMALL],
  'with what admission has added, in the middle of a resize': [
    resizing(SMALL, LARGE, {}, UNDER_WAY),
    { ...DEFAULTED, ...LARGE },
  ],
});

table('a restart for new CAs', resizeInPlace.evaluate, {
  'is no resize': [
    {
      ...resizing({}, {}),
      update: 'none',
      current: clientTls(true),
      observed: { certificates: [certificate('client')] },
    },
    undefined,
  ],
});
