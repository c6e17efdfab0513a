/** The harness also checks every unplanned reconcile of every other test; see ../unplanned.ts. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isOnTheWay, project } from '../../../runtime/core/at-rest.ts';
import type { Observed } from '../../../runtime/core/cluster/observed.ts';
import type { EtcdMemberStatus } from '../../../runtime/ports/etcd.ts';
import { serverIdentity } from '../../e2e/own-secrets.ts';
import { createHarness, type Harness } from '../harness.ts';
import { bootstrappedWithTls, ca, clusterIdentity, putTlsSecret } from '../security/tls-secrets.ts';

/** The harness's interval for a settled cluster. */
const POLL_MS = 60_000;

const pollWasPlanned = async (harness: Harness): Promise<boolean> => {
  await harness.advance(POLL_MS);
  return harness.last?.unplanned === undefined;
};

const resting = async (): Promise<Harness> => {
  const harness = createHarness();
  harness.apply({ replicas: 3 });
  await harness.settled();
  await harness.until(({ last }) => last?.unplanned !== undefined, 'a poll is not planned');
  return harness;
};

test('most polls of a quiet cluster are not planned, although each asks every member and the data changes', async () => {
  const harness = createHarness();
  await bootstrappedWithTls(harness);
  await harness.advance(5 * POLL_MS);
  let statuses = 0;
  harness.intercept((call, proceed) => {
    statuses += Number(call.what === 'status');
    return proceed();
  });
  const planned: boolean[] = [];
  while (planned.length < 30) {
    await harness.put('key', `${planned.length}`);
    planned.push(await pollWasPlanned(harness));
  }
  assert.ok(planned.filter(Boolean).length <= 10, planned.join());
  assert.ok(planned.filter(Boolean).length >= 2, 'a rest lasts ten minutes at most');
  assert.ok(statuses >= 3 * planned.length);
  assert.deepEqual(harness.violations, []);
  harness.close();
});

test('a quorum loss reports the revision that an unplanned poll has seen', async () => {
  const harness = await resting();
  await harness.put('key', 'value');
  assert.equal(await pollWasPlanned(harness), false);
  const etcd = harness.last?.unplanned?.members[0]?.pods[0]?.etcd;
  for (const { metadata } of harness.pods) harness.kubelet.loseNode(harness.kubelet.nodeOf(metadata.name));
  await harness.until(({ quorum }) => quorum?.status?.loss !== undefined, 'the loss is reported');
  assert.equal(harness.quorum?.status?.loss?.lastRevision, etcd?.known ? String(etcd.value.revision) : 'unknown');
  harness.close();
});

test('a certificate is reported as expired by the first poll after it has', async () => {
  // The expiry falls at different times of a rest.
  for (const minutes of [21, 24, 27]) {
    const harness = createHarness();
    await bootstrappedWithTls(harness);
    const expiresAt = harness.clock.now() + minutes * POLL_MS;
    const validity = { notAfter: expiresAt - Date.now() };
    putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, validity));
    const isExpired = ({ quorum }: Harness): boolean =>
      quorum?.status?.conditions?.some(({ reason }) => reason === 'CertificateExpired') === true;
    await harness.until(({ last }) => last?.unplanned !== undefined, 'a poll is not planned');
    await harness.until(isExpired, 'the expiry is reported', 60 * POLL_MS);
    const reportedAt = Date.parse(harness.quorum?.status?.certificatesExpireAt ?? '');
    assert.ok(harness.clock.now() - reportedAt <= POLL_MS);
    assert.deepEqual(harness.violations, []);
    harness.close();
  }
});

test('an observation is on the way only if nothing but the time and the counters of all members have grown', async () => {
  const harness = await resting();
  const from = harness.last?.unplanned ?? assert.fail();
  harness.close();
  const withStatus = (change: (status: EtcdMemberStatus, ordinal: number) => Partial<EtcdMemberStatus>): Observed => ({
    ...from,
    members: from.members.map((member) => ({
      ...member,
      pods: member.pods.map(({ etcd, ...pod }) => ({
        ...pod,
        etcd: etcd.known ? { ...etcd, value: { ...etcd.value, ...change(etcd.value, member.ordinal) } } : etcd,
      })),
    })),
  });
  const written = (entries: bigint) => (status: EtcdMemberStatus) => ({
    revision: status.revision + entries,
    raftIndex: status.raftIndex + entries,
    raftAppliedIndex: status.raftAppliedIndex + entries,
  });
  const cases: readonly (readonly [string, Observed, boolean])[] = [
    ['later', { ...from, now: from.now + 600_000 }, true],
    ['too late', { ...from, now: from.now + 600_001 }, false],
    ['the clock was set back', { ...from, now: from.now - 1 }, false],
    ['written', withStatus(written(1_000n)), true],
    ['written too much', withStatus(written(1_001n)), false],
    ['one member lags', withStatus((status, ordinal) => written(ordinal === 2 ? 0n : 5n)(status)), false],
    ['entries are not applied', withStatus(({ raftIndex }) => ({ raftIndex: raftIndex + 1n })), false],
    ['shrunk', withStatus(({ dbSize }) => ({ dbSize: dbSize - 1n })), false],
    ['a counter that is not projected', withStatus(({ raftTerm }) => ({ raftTerm: raftTerm + 1n })), false],
    ['a new field', { ...from, hasUsers: true }, false],
    ['a field is gone', { ...from, budget: undefined }, false],
    ['a member is gone', { ...from, members: from.members.slice(0, 2) }, false],
  ];
  for (const [name, observed, expected] of cases)
    assert.equal(isOnTheWay(observed, from, project(from)), expected, name);
});
