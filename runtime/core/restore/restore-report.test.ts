import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdQuorumPastRestore, EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { describeLostData, type RestoreObserved, restoreStatus } from './restore-report.ts';
import { restoring } from './restoring.fixture.ts';
import { failedStep } from './seed-failures.ts';

const at = new Date(0).toISOString();
const verified = { at, revision: '20', keys: '3', sha256: 'a'.repeat(64), clusterID: 'c1' };
const past: EtcdQuorumPastRestore = {
  ...restoring(),
  outcome: 'Complete',
  at,
  lostClusterID: 'c1',
  clusterID: 'c2',
  revisionBefore: '57',
  revisionAfter: '1000000077',
  verified,
};

const observed = (status: Partial<EtcdQuorumStatus>, change: Partial<RestoreObserved> = {}): RestoreObserved => ({
  now: 0,
  uid: 'r1',
  generation: 1,
  createdAt: 0,
  clusterID: 'c1',
  status: {},
  source: {
    is: 'known',
    location: { kind: 'pvc', claimName: 'backups', subPath: 'last.db' },
    uri: 'pvc://backups/last.db',
  },
  quorum: {
    spec: { replicas: 3, version: '3.6.16', medium: '' },
    status: { clusterID: 'c1', phase: 'Running', readyMembers: 3, ...status },
  },
  seed: undefined,
  volumes: ['demo-0-aaaaa'],
  agentImage: 'runtime:test',
  ...change,
});
const summary = (of: RestoreObserved): string => {
  const { phase, conditions } = restoreStatus(of) ?? {};
  return `${phase} ${conditions?.[0]?.status} ${conditions?.[0]?.reason}`;
};
const message = (of: RestoreObserved): string => restoreStatus(of)?.conditions?.[0]?.message ?? '';

describe('the status of an EtcdRestore', () => {
  test('tells password clients to log in again as soon as the restored data is served', () => {
    const restored = { clusterID: 'c2', pastRestores: [past] };
    for (const readyMembers of [1, 3]) {
      assert.match(message(observed({ ...restored, readyMembers, authEnabled: true })), /must log in again/);
      assert.doesNotMatch(message(observed({ ...restored, readyMembers })), /log in/);
    }
    assert.doesNotMatch(message(observed({ restoring: restoring(), authEnabled: true })), /log in/);
  });

  test('is obsolete only if it was applied again after its cluster had been replaced', () => {
    const restored = { at: new Date(10).toISOString(), uri: 's3://b/k', revisionBefore: '1', revisionAfter: '2' };
    const rebuilt = { clusterID: 'c3', restored };
    const backupSearch = { parents: [{ clusterID: 'c1' }] } as NonNullable<EtcdQuorumStatus['backupSearch']>;
    const replaced = { clusterID: 'c2', pastRestores: [{ ...past, restoreUID: 'r0', at: restored.at }] };
    const recovered = [{ ...restored, id: 'x', lostClusterID: 'c1', clusterID: 'c2' }];
    const cases: readonly [string, Partial<EtcdQuorumStatus>, createdAt: number, true | undefined][] = [
      ['applied with a cluster that was rebuilt from a backup', rebuilt, 5, true],
      ['applied after the rebuild, for the cluster of that backup', { ...rebuilt, backupSearch }, 15, true],
      ['applied after the rebuild, with a mistyped ID', rebuilt, 15, undefined],
      ['applied with a new, empty cluster', { clusterID: 'c3', backupSearch }, 5, undefined],
      ['deleted and applied again', replaced, 15, true],
      ['waiting while another restore replaced the cluster', replaced, 5, undefined],
      ['applied after a recovery', { clusterID: 'c2', recovered }, 15, true],
      ['waiting during a recovery', { clusterID: 'c2', recovered, restored }, 5, undefined],
    ];
    for (const [name, status, createdAt, obsolete] of cases) {
      const of = observed(status, { createdAt });
      assert.deepEqual([summary(of), restoreStatus(of)?.obsolete], ['Failed False RestoreRefused', obsolete], name);
    }
  });

  test('reports what the restore is waiting for', () => {
    const adding = { id: 'x', kind: 'AddMember', target: 'demo-2', step: 'begun', since: at };
    const cases: [RestoreObserved, string][] = [
      [observed({}, { quorum: undefined }), 'Pending False ClusterNotFound'],
      [observed({ operation: adding }), 'Pending False RestoreWaiting'],
      [observed({ phase: 'QuorumLost' }), 'Pending False QuorumLost'],
      [observed({ restoring: restoring({ restoreUID: 'r0', restore: 'first' }) }), 'Pending False RestoreWaiting'],
      [observed({}, { agentImage: undefined }), 'Pending False AgentImageUnknown'],
      [observed({ clusterID: 'c2' }), 'Failed False RestoreRefused'],
      [observed({ restoring: restoring() }), 'Verifying False RestoreVerifying'],
      [observed({ restoring: restoring({ verified }), operation: adding }), 'Verifying False RestoreWaiting'],
      [
        observed(
          { restoring: restoring() },
          { seed: { state: 'failed', report: undefined, problem: failedStep('fetch', 1, 'Unavailable: 503') } },
        ),
        'Verifying False StoreUnreachable',
      ],
      [
        observed({ restoring: restoring() }, { seed: { state: 'succeeded', report: '{}', problem: undefined } }),
        'Verifying False SeedingFailed',
      ],
      [
        observed({ restoring: restoring(), operation: { ...adding, kind: 'RestoreInPlace', id: 'op1' } }),
        'Switching False Restoring',
      ],
      [observed({ clusterID: 'c2', pastRestores: [past], readyMembers: 1 }), 'Joining False Restoring'],
      [observed({ clusterID: 'c2', pastRestores: [past] }), 'Complete True RestoreComplete'],
      [
        observed({ pastRestores: [{ ...past, outcome: 'Failed', reason: 'SnapshotDamaged', message: 'altered' }] }),
        'Failed False SnapshotDamaged',
      ],
    ];
    for (const [of, expected] of cases) assert.equal(summary(of), expected);
  });

  test('names the unavailable node, before and after the snapshot is verified', () => {
    const one = { seedNode: 'n2', members: ['demo-1-bbbbb on node n2'] };
    const filling = observed({ restoring: restoring() }, { unavailable: one });
    assert.equal(summary(filling), 'Verifying False NodeLost');
    assert.match(message(filling), /node n2.* restarts on another node/);
    const waiting = observed({ restoring: restoring({ verified }) }, { unavailable: { ...one, seedNode: undefined } });
    assert.equal(summary(waiting), 'Verifying False NodeLost');
    assert.match(message(waiting), /the snapshot is valid.*demo-1-bbbbb on node n2.*out-of-service/);
  });

  test('names the required cluster ID, and recognises a cluster that was already replaced', () => {
    assert.match(message(observed({ clusterID: 'c2' })), /spec\.clusterID is c1, but the running cluster is c2/);
    const before = { ...past, restoreUID: 'r0' };
    assert.match(
      message(observed({ clusterID: 'c2', pastRestores: [before] })),
      /an earlier restore has already replaced/,
    );
  });

  test('names both clusters, the lost revisions and the volumes with the replaced data', () => {
    const status = restoreStatus(observed({ clusterID: 'c2', pastRestores: [past] }));
    assert.deepEqual(status?.before, { clusterID: 'c1', revision: '57', volumes: ['demo-0-aaaaa'] });
    assert.deepEqual(status?.after, { clusterID: 'c2', revision: '1000000077' });
    assert.equal(status?.lost, 'revisions 21 to 57 of cluster c1');
  });

  test('is complete after the data was replaced, even if the EtcdQuorum with the record was deleted', () => {
    const status = { phase: 'Joining', uri: past.uri, after: { clusterID: 'c2', revision: '1000000077' } } as const;
    assert.equal(summary(observed({ clusterID: 'c2' }, { status })), 'Complete True RestoreComplete');
  });

  test('changes after completion only if a volume is deleted', () => {
    const of = observed({ clusterID: 'c2', pastRestores: [past] });
    const status = restoreStatus(of);
    assert.ok(status);
    assert.equal(restoreStatus({ ...of, status }), undefined);
    assert.equal(restoreStatus({ ...observed({ phase: 'QuorumLost' }), status, now: 9_999 }), undefined);
    assert.deepEqual(restoreStatus({ ...of, status, volumes: [] })?.before?.volumes, []);
  });

  test('reports all data as lost if the snapshot is from another cluster', () => {
    const foreign = { ...past, verified: { ...verified, clusterID: 'c9' } };
    assert.match(
      describeLostData(foreign) ?? '',
      /all data of cluster c1, up to revision 57; the snapshot is from cluster c9/,
    );
    assert.equal(describeLostData({ ...past, revisionBefore: '20' }), 'nothing');
  });
});

test('a restore that is not verified yet says that it waits for a paused or suspended cluster', () => {
  const { quorum } = observed({ restoring: restoring() });
  assert.ok(quorum);
  const withSpec = (spec: object) =>
    summary(observed({}, { quorum: { ...quorum, spec: { ...quorum.spec, ...spec } } }));
  assert.equal(withSpec({}), 'Verifying False RestoreVerifying');
  assert.equal(withSpec({ replicas: 0 }), 'Verifying False ClusterPaused');
  assert.equal(withSpec({ suspend: true }), 'Verifying False ClusterSuspended');
});
