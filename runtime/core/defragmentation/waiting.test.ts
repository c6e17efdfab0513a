import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdDefragStatus } from '../../../api/generated/etcddefrag.gen.ts';
import type { EtcdQuorumStatus } from '../../../api/generated/etcdquorum.gen.ts';
import { restoring } from '../restore/restoring.fixture.ts';
import { type DefragObserved, dueAt, MAX_RUN_MS, waitingStatus } from './waiting.ts';

const START = Date.UTC(2030, 0, 1);
const startedAt = new Date(START).toISOString();

const observed = (status: EtcdDefragStatus, of: Partial<DefragObserved> = {}): DefragObserved => ({
  now: START,
  defrag: { name: 'now', uid: 'd1', resourceVersion: '1', generation: 1, createdAt: START, rule: undefined, status },
  quorum: quorum(),
  first: undefined,
  snapshotting: undefined,
  ...of,
});

const summary = (status: EtcdDefragStatus | undefined): string => {
  const { reason, message } = status?.conditions?.[0] ?? {};
  return `${status?.phase} ${reason}: ${message}`;
};

const quorum = (status: EtcdQuorumStatus = {}, replicas = 3): DefragObserved['quorum'] => ({
  spec: { replicas, version: '3.6.16', medium: '' },
  status,
});

describe('a pending EtcdDefrag', () => {
  it('reports what it is waiting for, and is not rewritten while that is unchanged', () => {
    const cases: [Partial<DefragObserved>, RegExp][] = [
      [{ quorum: undefined }, /^Pending ClusterNotFound: /],
      [{ quorum: quorum({}, 0) }, /^Pending ClusterPaused: /],
      [{ first: 'older' }, /^Pending DefragWaiting: EtcdDefrag older has to finish first$/],
      [{ snapshotting: 'nightly' }, /^Pending DefragWaiting: EtcdSnapshot nightly has to finish first$/],
      [{}, /^Pending DefragWaiting: it will start when all members are serving/],
    ];
    for (const [of, pattern] of cases) {
      const status = waitingStatus(observed({}, of));
      assert.match(summary(status), pattern);
      assert.equal(waitingStatus(observed(status ?? {}, of)), undefined);
    }
  });

  it('names the cluster operation that has to finish first', () => {
    const during = (status: EtcdQuorumStatus): string =>
      summary(waitingStatus(observed({}, { quorum: quorum(status) })));
    const operation = { id: 'op', kind: 'AddMember', target: 'demo-3', step: 'begun', since: startedAt };
    assert.match(during({ operation }), /AddMember of demo-3 has to finish first/);
    assert.match(during({ restoring: restoring() }), /EtcdRestore back has to finish first/);
  });
});

describe('a running EtcdDefrag', () => {
  const running: EtcdDefragStatus = {
    phase: 'Running',
    startedAt,
    members: [
      { name: 'demo-1', outcome: 'Defragmented' },
      { name: 'demo-2', outcome: 'Pending', reason: 'InProgress' },
      { name: 'demo-0', outcome: 'Pending' },
    ],
  };

  it('fails when it takes too long, so that later ones can start', () => {
    const end = dueAt(running, undefined);
    assert.equal(end, START + MAX_RUN_MS);
    assert.equal(waitingStatus(observed(running, { now: START + MAX_RUN_MS - 1 })), undefined);
    const status = waitingStatus(observed(running, { now: START + MAX_RUN_MS }));
    assert.match(
      summary(status),
      /^Failed DefragFailed: .* within 2 hours because it waited for demo-2\. .*another EtcdDefrag$/,
    );
    assert.deepEqual(
      status?.members?.map(({ outcome, reason }) => `${outcome} ${reason}`),
      ['Defragmented undefined', 'Failed DeadlineExceeded', 'Skipped RunFailed'],
    );
  });
});

it("an EtcdDefrag's TTL applies only once it has finished", () => {
  const ended: EtcdDefragStatus = { phase: 'Complete', startedAt, completedAt: startedAt };
  assert.equal(dueAt(ended, 60), START + 60_000);
  assert.equal(dueAt(ended, undefined), undefined);
  assert.equal(dueAt({ phase: 'Pending' }, 0), undefined);
});
