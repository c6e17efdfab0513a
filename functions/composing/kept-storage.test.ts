import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterStorage } from '../../api/generated/etcdcluster.gen.ts';
import { present } from '../../api/present.ts';
import { composeMembers } from '../members/compose.ts';
import { composeStatus } from '../status/compose.ts';
import { EFFECTIVE_CLUSTER, record } from './cluster.ts';
import type { Condition, RunFunctionRequest } from './exchange.ts';
import { observedCluster } from './observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from './step-input.ts';

const ID = 'ef37ad9dc622a7c4';
type Observed = Record<string, object>;
type More = {
  readonly observed?: Observed;
  /** Storage set by a policy. */
  readonly given?: EtcdClusterStorage;
};

const asked = (step: string, storage: EtcdClusterStorage, { observed = {}, given }: More): RunFunctionRequest => ({
  input: { apiVersion: INPUT_API_VERSION, kind: step },
  observed: {
    composite: observedCluster({ replicas: 1, storage }),
    resources: Object.fromEntries(Object.entries(observed).map(([key, resource]) => [key, { resource }])),
  },
  ...(given === undefined
    ? {}
    : { context: { [EFFECTIVE_CLUSTER]: { spec: { version: '3.6.16', replicas: 1, storage: given } } } }),
});

const rendered = (storage: EtcdClusterStorage, more: More = {}): Observed =>
  Object.fromEntries(
    Object.entries(composeMembers(asked('Members', storage, more)).desired?.resources ?? {}).map(
      ([key, { resource }]) => [key, resource ?? {}],
    ),
  );

/** The observed objects after the controller has written this status to the EtcdQuorum. */
const reported = (objects: Observed, status: object): Observed => ({
  ...objects,
  quorum: { ...objects.quorum, status },
});
const FORMING = { phase: 'Bootstrapping', bootstrap: { attempt: 1, token: 'u-1', members: [] } };
const FORMED = { phase: 'Bootstrapping', clusterID: ID };

const storageOf = (objects: Observed) => {
  const member = record(record(objects['member-0']).spec);
  const volume = record(record(member.volumeClaimTemplate).spec);
  return present({
    quorum: record(record(objects.quorum).spec).medium,
    member: record(member.storage).medium,
    class: volume.storageClassName,
    size: record(record(volume.resources).requests).storage,
  });
};
const acceptedOf = (storage: EtcdClusterStorage, more: More): Condition | undefined =>
  composeStatus(asked('Status', storage, more)).conditions?.find(({ type }) => type === 'Accepted');

const slow = { medium: '', storageClassName: 'slow', size: '8Gi' } as const;
const fast = { medium: '', storageClassName: 'fast', size: '1Gi' } as const;

describe('cluster storage', () => {
  test('follows the spec until the cluster is bootstrapped', () => {
    const observed = reported(rendered(slow), FORMING);
    assert.deepEqual(storageOf(rendered(fast, { observed })), { quorum: '', member: '', class: 'fast', size: '1Gi' });
    assert.equal(acceptedOf(fast, { observed })?.status, 'True');
  });

  test('is kept if the cluster was bootstrapped just before the edit, and a condition reports that', () => {
    const observed = reported(rendered(slow), FORMED);
    const kept = { quorum: '', member: '', class: 'slow', size: '8Gi' };
    assert.deepEqual(storageOf(rendered(fast, { observed })), kept);
    const { reason, message } = acceptedOf(fast, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message ?? '', /^spec\.storage\.storageClassName and spec\.storage\.size changed/);
    assert.deepEqual(
      storageOf(rendered({ medium: '' }, { observed })),
      kept,
      'it is also kept if the fields were removed',
    );
  });

  test('is kept while no bootstrap attempt is recorded, because an existing cluster may have lost its status', () => {
    const made = rendered(slow);
    const { quorum: _, ...lost } = made;
    for (const observed of [made, lost, reported(made, { phase: 'Bootstrapping' })]) {
      assert.equal(storageOf(rendered(fast, { observed })).class, 'slow');
      assert.equal(storageOf(rendered({ medium: 'Memory', size: '8Gi' }, { observed })).quorum, '');
      assert.equal(acceptedOf(fast, { observed })?.status, 'True');
    }
  });

  test('is kept across calls if a policy sets different storage, without rejecting the spec', () => {
    let observed = reported(rendered({ medium: '' }, { given: slow }), FORMED);
    for (let call = 0; call < 3; call += 1) {
      observed = reported(rendered({ medium: '' }, { observed, given: fast }), FORMED);
      assert.deepEqual(storageOf(observed), { quorum: '', member: '', class: 'slow', size: '8Gi' });
    }
    assert.equal(acceptedOf({ medium: '' }, { observed, given: fast })?.status, 'True');
  });

  test('keeps the size along with the medium, because the new size was meant for the other medium', () => {
    const memory = { medium: 'Memory', size: '256Mi' } as const;
    const first = rendered(memory);
    const observed = reported(first, FORMED);
    for (const size of ['100Mi', '100Gi']) {
      assert.deepEqual(rendered({ medium: '', size }, { observed })['member-0'], first['member-0']);
    }
    const { reason, message } = acceptedOf({ medium: '', size: '100Gi' }, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message ?? '', /^spec\.storage\.medium and spec\.storage\.size changed/);
    const onVolumes = reported(rendered(slow), FORMED);
    assert.equal(storageOf(rendered({ medium: 'Memory', size: '9Gi' }, { observed: onVolumes })).size, '8Gi');
  });

  test('never shrinks, and the message suggests a valid size instead of a new cluster', () => {
    const observed = reported(rendered({ medium: '' }, { given: slow }), FORMED);
    const smaller = { ...slow, size: '1Gi' };
    assert.equal(storageOf(rendered(smaller, { observed })).size, '8Gi');
    const { reason, message = '' } = acceptedOf(smaller, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message, /^spec\.storage\.size is 1Gi, .* Set spec\.storage\.size to 8Gi or more$/);
    assert.doesNotMatch(message, /[Dd]elete/);
    assert.equal(acceptedOf(slow, { observed })?.status, 'True', 'the suggested size is accepted');
  });

  test('is kept when a new EtcdCluster adopts an orphaned cluster, which only the required EtcdMembers reveal', () => {
    const resource = { ...rendered(slow)['member-0'], status: { clusterID: ID } };
    const request = { ...asked('Members', fast, {}), requiredResources: { members: [{ resource }] } };
    const { resources = {} } = composeMembers(request).desired ?? {};
    assert.equal(storageOf({ 'member-0': resources['member-0']?.resource ?? {} }).class, 'slow');
  });

  test('grows with the spec', () => {
    const observed = reported(rendered(slow), FORMED);
    assert.equal(storageOf(rendered({ ...slow, size: '9Gi' }, { observed })).size, '9Gi');
    assert.equal(acceptedOf({ ...slow, size: '9Gi' }, { observed })?.status, 'True');
  });

  test('changes to Memory in the EtcdQuorum first, where the API server can validate it against the cluster ID', () => {
    const memory = { medium: 'Memory', size: '256Mi' } as const;
    const first = rendered(memory, { observed: reported(rendered(slow), FORMING) });
    assert.deepEqual([storageOf(first).quorum, storageOf(first).member], ['Memory', '']);
    const second = rendered(memory, { observed: reported(first, FORMING) });
    assert.deepEqual(storageOf(second), { quorum: 'Memory', member: 'Memory' });
    const late = rendered(memory, { observed: reported(rendered(slow), FORMED) });
    assert.deepEqual([storageOf(late).quorum, storageOf(late).member], ['', '']);
  });
});
