import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Pod } from 'kubernetes-types/core/v1.js';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import type { ClusterExplanation } from '../../advice/explain.ts';
import { known, type ObservedCluster } from '../../cluster/observed.ts';
import { buildRecovery } from './model.ts';
import { recoveryText } from './text.ts';

const page = { width: 200, colours: false };

const running = (member: string): Pod =>
  ({
    metadata: { name: `${member}-a`, labels: { 'etcd-operator.cozystack.io/member': member } },
    status: { containerStatuses: [{ name: 'etcd', state: { running: {} } }] },
  }) as unknown as Pod;

const survivor = (member: string, revision: string, learner = false) =>
  ({ member, revision, learner, source: 'status', readable: true }) as const;

const nightly = { name: 'nightly', revision: '6', uri: 's3://x', takenAt: '2026-01-01T00:00:00Z' };
const toSnapshot = {
  snapshot: 'nightly',
  says: '',
  line: 'recovery: {snapshot: "nightly", clusterID: "c1", acceptDataLoss: true}',
};
const toSurvivor = {
  survivor: 'demo-2',
  says: '',
  line: 'recovery: {survivor: demo-2, clusterID: "c1", acceptDataLoss: true}',
};

const recoveryFor = (
  status: Partial<EtcdQuorumStatus>,
  explanation: Partial<ClusterExplanation>,
  pods: readonly Pod[] | 'forbidden' = [],
) => {
  const quorum = known({ status: { phase: 'QuorumLost', clusterID: 'c1', ...status } } as unknown as EtcdQuorum);
  const observed = {
    quorum,
    pods: pods === 'forbidden' ? { known: false } : known(pods),
    etcdCluster: known(undefined),
  } as unknown as ObservedCluster;
  const rest = { name: 'demo', at: '2026-01-01T00:04:00Z', sentence: 'demo', state: 'NotServing', troubles: [] };
  const fullExplanation = { ...rest, actions: [], notShown: [], ...explanation } as unknown as ClusterExplanation;
  return buildRecovery(observed, fullExplanation, (words) => `kubectl ${words}`);
};

describe('the surviving data', () => {
  it('shows which revisions would be lost, newest data first', () => {
    const survivors = [survivor('demo-2', '9'), survivor('demo-3', '12', true)];
    const loss = { since: '', lastRevision: '12' };
    const { data } = recoveryFor({ survivors, snapshots: [nightly], loss }, { consents: [toSurvivor] });
    assert.deepEqual(
      data.map(({ name, loses }) => [name, loses]),
      [
        ['demo-3', 'unusable for recovery: it is a learner'],
        ['demo-2', 'revisions 10 to 12, and any later ones'],
        ['nightly', 'revisions 7 to 12, and any later ones'],
      ],
    );
    const [first] = recoveryFor({ snapshots: [nightly] }, { consents: [toSnapshot] }).data;
    assert.match(first?.loses ?? '', /amount unknown/);
  });
});

it('asks for another decision, instead of showing progress, if a recovery that has begun is refused', () => {
  const status = { operation: { kind: 'RecoverQuorum', step: 'filling' } } as Partial<EtcdQuorumStatus>;
  const stageFor = (reason: string) =>
    recoveryFor(status, { consents: [], waitsFor: { reason, message: '' } } as Partial<ClusterExplanation>).stage;
  assert.equal(stageFor('RecoveryRefused'), 'Undecided');
  assert.equal(stageFor('StoreUnreachable'), 'Recovering');
});

describe('a running but unresponsive member', () => {
  it('may have more data than a snapshot, so recovery from the snapshot is not offered', () => {
    const recovery = recoveryFor({ snapshots: [nightly] }, { consents: [toSnapshot] }, [running('demo-2')]);
    assert.deepEqual(recovery.unheard, ['demo-2']);
    const text = recoveryText(page, recovery);
    assert.match(text, /demo-2 +member +\? +- +unknown: it is running but not responding/);
    assert.match(text, /3\. Wait for demo-2 to respond/);
    assert.doesNotMatch(text, /acceptDataLoss/);
  });

  it('is not waited for if its node is lost or another survivor is offered', () => {
    const troubles = [{ member: 'demo-2', reason: 'NodeLost', message: '' }];
    const lost = recoveryFor({ snapshots: [nightly] }, { consents: [toSnapshot], troubles }, [running('demo-2')]);
    assert.deepEqual(lost.unheard, []);
    const status = { survivors: [survivor('demo-2', '9')] };
    const other = recoveryFor(status, { consents: [toSurvivor] }, [running('demo-1'), running('demo-2')]);
    assert.deepEqual(other.unheard, []);
  });
});

describe('the confirmation', () => {
  it('promises to write only a line that is complete', () => {
    const line = 'recovery: {source: {"s3":{"key":"SNAPSHOT.db"}}, clusterID: "c1", acceptDataLoss: true}';
    const incomplete = recoveryText(page, recoveryFor({}, { consents: [{ says: '', line }] }));
    assert.match(incomplete, /complete this line with the snapshot's location/);
    assert.doesNotMatch(incomplete, /--yes/);
    assert.match(recoveryText(page, recoveryFor({}, { consents: [toSnapshot] })), /with --yes, this command does it/);
  });

  it('waits for an unresponsive member even if the user cannot list Pods', () => {
    const troubles = [{ member: 'demo-1', reason: 'NotAnswering', message: '' }];
    assert.deepEqual(recoveryFor({}, { consents: [toSnapshot], troubles }, 'forbidden').unheard, ['demo-1']);
  });

  it('does not claim that a cluster has quorum if it has never served', () => {
    const text = recoveryText(page, recoveryFor({ phase: 'Bootstrapping' }, { consents: [] }));
    assert.equal(text, 'The operator reports no quorum loss for demo. There is nothing to recover.');
  });
});
