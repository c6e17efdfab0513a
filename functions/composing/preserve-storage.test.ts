import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterStorage } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../api/util/omit-undefined.ts';
import { composeMembers } from '../members/compose.ts';
import { composeStatus } from '../status/compose.ts';
import { asRecord, EFFECTIVE_SPEC_KEY } from './cluster.ts';
import { observedCluster } from './observed-cluster.fixture.ts';
import type { Condition, RunFunctionRequest } from './protocol.ts';
import { INPUT_API_VERSION } from './step-input.ts';

const ID = 'ef37ad9dc622a7c4';
type Observed = Record<string, object>;
type RequestOptions = {
  readonly observed?: Observed;
  /** Storage set by a policy. */
  readonly given?: EtcdClusterStorage;
};

const buildRequest = (
  step: string,
  storage: EtcdClusterStorage,
  { observed = {}, given }: RequestOptions,
): RunFunctionRequest => ({
  input: { apiVersion: INPUT_API_VERSION, kind: step },
  observed: {
    composite: observedCluster({ replicas: 1, storage }),
    resources: Object.fromEntries(Object.entries(observed).map(([key, resource]) => [key, { resource }])),
  },
  ...(given === undefined
    ? {}
    : { context: { [EFFECTIVE_SPEC_KEY]: { spec: { version: '3.6.16', replicas: 1, storage: given } } } }),
});

const rendered = (storage: EtcdClusterStorage, options: RequestOptions = {}): Observed =>
  Object.fromEntries(
    Object.entries(composeMembers(buildRequest('Members', storage, options)).desired?.resources ?? {}).map(
      ([key, { resource }]) => [key, resource ?? {}],
    ),
  );

/** The observed objects after the controller has written this status to the EtcdQuorum. */
const withQuorumStatus = (objects: Observed, status: object): Observed => ({
  ...objects,
  quorum: { ...objects.quorum, status },
});
const BOOTSTRAPPING = { phase: 'Bootstrapping', bootstrap: { attempt: 1, token: 'u-1', members: [] } };
const BOOTSTRAPPED = { phase: 'Bootstrapping', clusterID: ID };

const storageOf = (objects: Observed) => {
  const member = asRecord(asRecord(objects['member-0']).spec);
  const volume = asRecord(asRecord(member.volumeClaimTemplate).spec);
  return omitUndefined({
    quorum: asRecord(asRecord(objects.quorum).spec).medium,
    member: asRecord(member.storage).medium,
    class: volume.storageClassName,
    size: asRecord(asRecord(volume.resources).requests).storage,
  });
};
const acceptedCondition = (storage: EtcdClusterStorage, options: RequestOptions): Condition | undefined =>
  composeStatus(buildRequest('Status', storage, options)).conditions?.find(({ type }) => type === 'Accepted');

const slow = { medium: '', storageClassName: 'slow', size: '8Gi' } as const;
const fast = { medium: '', storageClassName: 'fast', size: '1Gi' } as const;

describe('cluster storage', () => {
  test('follows the spec until the cluster is bootstrapped', () => {
    const observed = withQuorumStatus(rendered(slow), BOOTSTRAPPING);
    assert.deepEqual(storageOf(rendered(fast, { observed })), { quorum: '', member: '', class: 'fast', size: '1Gi' });
    assert.equal(acceptedCondition(fast, { observed })?.status, 'True');
  });

  test('is kept if the cluster was bootstrapped just before the edit, and a condition reports that', () => {
    const observed = withQuorumStatus(rendered(slow), BOOTSTRAPPED);
    const kept = { quorum: '', member: '', class: 'slow', size: '8Gi' };
    assert.deepEqual(storageOf(rendered(fast, { observed })), kept);
    const { reason, message } = acceptedCondition(fast, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message ?? '', /^spec\.storage\.storageClassName and spec\.storage\.size changed/);
    assert.deepEqual(
      storageOf(rendered({ medium: '' }, { observed })),
      kept,
      'it is also kept if the fields were removed',
    );
  });

  test('is kept while no bootstrap attempt is recorded, because an existing cluster may have lost its status', () => {
    const composed = rendered(slow);
    const { quorum: _, ...lost } = composed;
    for (const observed of [composed, lost, withQuorumStatus(composed, { phase: 'Bootstrapping' })]) {
      assert.equal(storageOf(rendered(fast, { observed })).class, 'slow');
      assert.equal(storageOf(rendered({ medium: 'Memory', size: '8Gi' }, { observed })).quorum, '');
      assert.equal(acceptedCondition(fast, { observed })?.status, 'True');
    }
  });

  test('is kept across calls if a policy sets different storage, without rejecting the spec', () => {
    let observed = withQuorumStatus(rendered({ medium: '' }, { given: slow }), BOOTSTRAPPED);
    for (let call = 0; call < 3; call += 1) {
      observed = withQuorumStatus(rendered({ medium: '' }, { observed, given: fast }), BOOTSTRAPPED);
      assert.deepEqual(storageOf(observed), { quorum: '', member: '', class: 'slow', size: '8Gi' });
    }
    assert.equal(acceptedCondition({ medium: '' }, { observed, given: fast })?.status, 'True');
  });

  test('keeps the size along with the medium, because the new size was meant for the other medium', () => {
    const memory = { medium: 'Memory', size: '256Mi' } as const;
    const first = rendered(memory);
    const observed = withQuorumStatus(first, BOOTSTRAPPED);
    for (const size of ['100Mi', '100Gi']) {
      assert.deepEqual(rendered({ medium: '', size }, { observed })['member-0'], first['member-0']);
    }
    const { reason, message } = acceptedCondition({ medium: '', size: '100Gi' }, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message ?? '', /^spec\.storage\.medium and spec\.storage\.size changed/);
    const onVolumes = withQuorumStatus(rendered(slow), BOOTSTRAPPED);
    assert.equal(storageOf(rendered({ medium: 'Memory', size: '9Gi' }, { observed: onVolumes })).size, '8Gi');
  });

  test('never shrinks, and the message suggests a valid size instead of a new cluster', () => {
    const observed = withQuorumStatus(rendered({ medium: '' }, { given: slow }), BOOTSTRAPPED);
    const smaller = { ...slow, size: '1Gi' };
    assert.equal(storageOf(rendered(smaller, { observed })).size, '8Gi');
    const { reason, message = '' } = acceptedCondition(smaller, { observed }) ?? {};
    assert.equal(reason, 'StorageKept');
    assert.match(message, /^spec\.storage\.size is 1Gi, .* Set spec\.storage\.size to 8Gi or more$/);
    assert.doesNotMatch(message, /[Dd]elete/);
    assert.equal(acceptedCondition(slow, { observed })?.status, 'True', 'the suggested size is accepted');
  });

  test('is kept when a new EtcdCluster adopts an orphaned cluster, which only the required EtcdMembers reveal', () => {
    const resource = { ...rendered(slow)['member-0'], status: { clusterID: ID } };
    const request = { ...buildRequest('Members', fast, {}), requiredResources: { members: [{ resource }] } };
    const { resources = {} } = composeMembers(request).desired ?? {};
    assert.equal(storageOf({ 'member-0': resources['member-0']?.resource ?? {} }).class, 'slow');
  });

  test('can be lowered to the smallest volume while an expansion is incomplete, but no further', () => {
    const observed = withQuorumStatus(rendered(slow), { ...BOOTSTRAPPED, smallestVolumeSize: '2Gi' });
    assert.equal(storageOf(rendered({ ...slow, size: '2Gi' }, { observed })).size, '2Gi');
    assert.equal(acceptedCondition({ ...slow, size: '2Gi' }, { observed })?.status, 'True');
    assert.equal(storageOf(rendered({ ...slow, size: '1Gi' }, { observed })).size, '8Gi');
    assert.equal(acceptedCondition({ ...slow, size: '1Gi' }, { observed })?.reason, 'StorageKept');
  });

  test('returns to the class of the volumes, but goes to no third one without replaceVolumes', () => {
    const misspelt = rendered({ ...slow, storageClassName: 'fats', replaceVolumes: true });
    const observed = withQuorumStatus(misspelt, { ...BOOTSTRAPPED, volumeClass: { name: 'slow' } });
    assert.equal(acceptedCondition(slow, { observed })?.status, 'True');
    const third = { ...slow, storageClassName: 'fast' };
    assert.equal(storageOf(rendered(third, { observed })).class, 'slow');
    assert.match(acceptedCondition(third, { observed })?.message ?? '', /set spec\.storage\.replaceVolumes/);
  });

  test('grows with the spec', () => {
    const observed = withQuorumStatus(rendered(slow), BOOTSTRAPPED);
    assert.equal(storageOf(rendered({ ...slow, size: '9Gi' }, { observed })).size, '9Gi');
    assert.equal(acceptedCondition({ ...slow, size: '9Gi' }, { observed })?.status, 'True');
  });

  test('changes to Memory in the EtcdQuorum first, where the API server can validate it against the cluster ID', () => {
    const memory = { medium: 'Memory', size: '256Mi' } as const;
    const first = rendered(memory, { observed: withQuorumStatus(rendered(slow), BOOTSTRAPPING) });
    assert.deepEqual([storageOf(first).quorum, storageOf(first).member], ['Memory', '']);
    const second = rendered(memory, { observed: withQuorumStatus(first, BOOTSTRAPPING) });
    assert.deepEqual(storageOf(second), { quorum: 'Memory', member: 'Memory' });
    const late = rendered(memory, { observed: withQuorumStatus(rendered(slow), BOOTSTRAPPED) });
    assert.deepEqual([storageOf(late).quorum, storageOf(late).member], ['', '']);
  });
});

describe('storage.growUpTo', () => {
  const storage = { size: '1Gi', growUpTo: '8Gi' };
  const growth = { size: '4Gi', quotaBackendBytes: 1e9 };
  const status = { clusterID: ID, growth };
  const first = withQuorumStatus(rendered(storage), status);
  const grown = withQuorumStatus(rendered(storage, { observed: first }), status);
  const sizeAndQuota = (wanted: EtcdClusterStorage, observed: Observed): unknown[] => {
    const { spec } = rendered(wanted, { observed })['member-0'] as EtcdMember;
    return [spec.volumeClaimTemplate?.spec.resources?.requests?.storage, spec.options?.quotaBackendBytes];
  };

  test('renders the members with what the controller has recorded, up to the ceiling', () => {
    assert.deepEqual(sizeAndQuota(storage, first), ['4Gi', 1e9]);
    assert.equal(sizeAndQuota({ ...storage, growUpTo: '2Gi' }, first)[0], '2Gi');
    assert.equal(sizeAndQuota({ ...storage, size: '6Gi' }, grown)[0], '6Gi');
  });

  test('gives up an expansion that has not completed when the ceiling is lowered', () => {
    const stuck = withQuorumStatus(grown, { ...status, smallestVolumeSize: '2Gi' });
    assert.equal(sizeAndQuota(storage, stuck)[0], '4Gi');
    assert.equal(sizeAndQuota({ ...storage, growUpTo: '2Gi' }, stuck)[0], '2Gi');
  });

  test('lowers nothing when the ceiling is removed or the status is lost', () => {
    assert.deepEqual(sizeAndQuota({ size: '1Gi' }, grown), ['4Gi', 1e9]);
    assert.deepEqual(sizeAndQuota(storage, withQuorumStatus(grown, { clusterID: ID })), ['4Gi', 1e9]);
  });
});
