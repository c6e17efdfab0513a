/** The harness also checks every reconcile at rest of every other test; see ../support/unplanned.ts. */
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { hasOnlyWritten } from '../../../runtime/core/at-rest.ts';
import type { EtcdMemberStatus } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { serverIdentity } from '../../e2e/support/own-secrets.ts';
import { bootstrappedWithTls, ca, clusterIdentity, longValidity, putTlsSecret } from '../certificates/tls-secrets.ts';
import { addLearnerManually } from '../support/by-hand.ts';
import { createHarness, type Harness, NAMESPACE } from '../support/harness.ts';

/** The harness's interval for a settled cluster. */
const POLL_MS = 60_000;

const untilAtRest = (harness: Harness) =>
  harness.until(({ last }) => last?.isAtRest === true, 'the cluster is at rest');

const resting = async (spec = {}, hasNeighbours = true): Promise<Harness> => {
  const harness = createHarness({ hasNeighbours });
  harness.apply(spec);
  await harness.settled();
  await untilAtRest(harness);
  return harness;
};

/** The calls of each of the next polls, with too few writes in between for a sample of the latencies. */
const callsOfPolls = async (harness: Harness, count: number): Promise<string[]> => {
  let calls: string[] = [];
  harness.intercept((call, proceed) => {
    calls.push(call.what);
    return proceed();
  });
  const polls: string[] = [];
  while (polls.length < count) {
    if (polls.length % 7 === 0) await harness.put('key', `${polls.length}`);
    calls = [];
    await harness.advance(POLL_MS);
    polls.push(calls.join());
  }
  assert.deepEqual(harness.violations, []);
  harness.close();
  return polls;
};

for (const [what, spec, hasNeighbours, expected] of [
  ['only the leader', {}, true, 'status'],
  ['one member on each node that no other cluster reaches', {}, false, 'status,status,status'],
  ['every member whose readiness ignores the quorum', { version: '3.5.10' }, true, 'status,status,status'],
] as const) {
  test(`most polls of a quiet cluster ask ${what}, and one in five minutes asks for everything`, async () => {
    const polls = await callsOfPolls(await resting(spec, hasNeighbours), 30);
    const full = polls.map((calls) => calls.includes('memberList'));
    assert.deepEqual(new Set(polls.filter((_, at) => !full[at])), new Set([expected]));
    assert.ok(full.filter(Boolean).length <= 10, polls.join(' '));
    assert.doesNotMatch(full.map(Number).join(''), /0{6}/);
  });
}

describe('a cluster at rest reports within one poll', () => {
  const follower = (harness: Harness) => (harness.leader() + 1) % 3;
  const urlOf = (harness: Harness, ordinal: number) => harness.kubelet.clientURL(harness.podOf(ordinal).metadata.name);
  const idOf = (harness: Harness, ordinal: number) => harness.member(ordinal).status?.memberID ?? '';
  const failures: Record<string, (harness: Harness) => unknown> = {
    'a leader that hangs': (harness) => harness.etcd.hang(urlOf(harness, harness.leader())),
    'a follower that hangs': (harness) => harness.etcd.hang(urlOf(harness, follower(harness))),
    'a follower that is cut off': (harness) => harness.etcd.partition([urlOf(harness, follower(harness))]),
    'a lost quorum': (harness) => harness.etcd.partition([urlOf(harness, 0)], [urlOf(harness, 1)]),
    'a new leader': (harness) =>
      harness.etcd.clients.dial({ url: urlOf(harness, harness.leader()) }).moveLeader(idOf(harness, follower(harness))),
    "a follower's alarm": (harness) => harness.etcd.raiseAlarm(idOf(harness, follower(harness)), 'CORRUPT'),
    'a database that is nearly full': ({ etcd, kubelet, pods }) => {
      for (const { metadata } of pods) etcd.fill(kubelet.diskOf(metadata.name), 2n << 30n);
    },
    'a member that was added by hand': (harness) => addLearnerManually(harness, 'http://by-hand:2380'),
    'authentication that was enabled by hand': (harness) => harness.etcd.enableAuth(urlOf(harness, 0), { root: 'x' }),
    'a second disruption budget': ({ store, budget }) =>
      store.create(
        resources.poddisruptionbudgets,
        { metadata: { name: 'other', namespace: NAMESPACE }, spec: budget?.spec } as never,
        'user',
      ),
  };
  for (const [name, cause] of Object.entries(failures)) {
    test(name, async () => {
      // The failure falls at different times of a rest.
      for (const polls of [0, 1, 2]) {
        const harness = await resting();
        await harness.advance(polls * POLL_MS);
        const [before, events] = [JSON.stringify(harness.quorum?.status), harness.events.length];
        await cause(harness);
        await harness.advance(POLL_MS);
        assert.ok(JSON.stringify(harness.quorum?.status) !== before || harness.events.length > events);
        harness.close();
      }
    });
  }
});

test('a quorum loss reports the revision that a poll at rest has seen', async () => {
  const harness = await resting();
  await harness.put('key', 'value');
  await harness.advance(POLL_MS);
  assert.equal(harness.last?.isAtRest, true);
  const { revision } = await harness.etcd.clients
    .dial({ url: harness.kubelet.clientURL(harness.podOf(0).metadata.name) })
    .status();
  for (const { metadata } of harness.pods) harness.kubelet.loseNode(harness.kubelet.nodeOf(metadata.name));
  await harness.until(({ quorum }) => quorum?.status?.loss !== undefined, 'the loss is reported');
  assert.equal(harness.quorum?.status?.loss?.lastRevision, String(revision));
  harness.close();
});

test('the checks that repeat every five minutes are not put off by a rest', async () => {
  const harness = createHarness({ hasNeighbours: true });
  await bootstrappedWithTls(harness);
  const askedAt: number[] = [];
  harness.intercept((call, proceed) => {
    if (call.what === 'authStatus') askedAt.push(harness.clock.now());
    return proceed();
  });
  await harness.advance(60 * POLL_MS);
  assert.deepEqual(new Set(askedAt.slice(1).map((at, n) => at - (askedAt[n] ?? 0))), new Set([5 * POLL_MS]));
  harness.close();
});

test('a renewed certificate that a member loads late, and then fails with, is reported within one poll', async () => {
  const harness = createHarness({ hasNeighbours: true });
  await bootstrappedWithTls(harness);
  await untilAtRest(harness);
  putTlsSecret(harness, 'server', serverIdentity(ca, clusterIdentity, longValidity));
  await harness.advance(POLL_MS + 30_000);
  // The controller's open connection keeps working.
  const follower = harness.podOf((harness.leader() + 1) % 3).metadata.name;
  harness.etcd.refuseHandshakes(harness.kubelet.clientURL(follower), 'unable to get issuer certificate');
  const isReported = ({ quorum }: Harness): boolean =>
    quorum?.status?.conditions?.some(({ reason }) => reason === 'TLSHandshakeFailed') === true;
  await harness.until(isReported, 'the failure is reported', POLL_MS);
  harness.close();
});

test('hashes that differ are compared again at the next poll', async () => {
  const harness = await resting();
  const { etcd, kubelet } = harness;
  const { name } = harness.podOf((harness.leader() + 1) % 3).metadata;
  etcd.corrupt(kubelet.diskOf(name));
  const client = etcd.clients.at({ url: kubelet.clientURL(harness.podOf(harness.leader()).metadata.name) });
  await client.compact(await client.put('key', 'value'));
  const comparisons = (): number => etcd.calls.filter(({ operation }) => operation === 'hashKv').length;
  await harness.until(() => comparisons() > 0, 'the hashes are compared');
  const first = comparisons();
  await harness.until(() => comparisons() > first, 'they are compared again', POLL_MS);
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
    await untilAtRest(harness);
    await harness.until(isExpired, 'the expiry is reported', 60 * POLL_MS);
    const reportedAt = Date.parse(harness.quorum?.status?.certificatesExpireAt ?? '');
    assert.ok(harness.clock.now() - reportedAt <= POLL_MS);
    assert.deepEqual(harness.violations, []);
    harness.close();
  }
});

test('a member has only written if its counters have grown together, and not by much', () => {
  const before = { revision: 5n, raftIndex: 9n, raftAppliedIndex: 9n, raftTerm: 2n, dbSize: 99n, dbSizeInUse: 50n };
  const written = (entries: bigint) => ({
    revision: 5n + entries,
    raftIndex: 9n + entries,
    raftAppliedIndex: 9n + entries,
  });
  const cases: readonly (readonly [string, Partial<EtcdMemberStatus>, boolean])[] = [
    ['nothing', {}, true],
    ['written', { ...written(1_000n), dbSize: 4_096n, dbSizeInUse: 4_096n }, true],
    ['written too much', written(1_001n), false],
    ['rolled back', written(-1n), false],
    ['an entry without a revision', { raftIndex: 10n, raftAppliedIndex: 10n }, false],
    ['an entry is not applied', { ...written(1n), raftIndex: 11n }, false],
    ['shrunk', { dbSize: 98n }, false],
    ['grown too much', { dbSizeInUse: 2n << 20n }, false],
    ['a counter that is not projected', { raftTerm: 3n }, false],
    ['a new field', { writesBlocked: true }, false],
  ];
  for (const [name, change, expected] of cases)
    assert.equal(
      hasOnlyWritten(before as EtcdMemberStatus, { ...before, ...change } as EtcdMemberStatus),
      expected,
      name,
    );
});
