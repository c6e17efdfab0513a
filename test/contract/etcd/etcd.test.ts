/**
 * Contract tests for the etcd port, run against real etcd and the fake. The planner's tests rely on the fake behaving
 * like etcd.
 */

import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { after, before, describe, test } from 'node:test';
import { compareMinors, minorOf } from '../../../api/upgrade-path.ts';
import { classifyExit } from '../../../runtime/core/pods/exit-causes.ts';
import {
  EtcdError,
  type EtcdErrorReason,
  type EtcdMember,
  type EtcdMemberClient,
  type EtcdMemberStatus,
} from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { fakeEtcd } from '../support/etcd-fake.ts';
import type { EtcdLab, EtcdUnderTest, MemberAddress, StartOptions } from '../support/etcd-lab.ts';
import { realEtcd } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

const implementations: readonly EtcdUnderTest[] = [
  ...memberEtcdVersions.map(fakeEtcd),
  ...memberEtcdVersions.map(realEtcd),
];

const catchEtcdError = async (call: Promise<unknown>): Promise<EtcdError> => {
  const failure = await call.then(
    () => assert.fail('expected the call to fail'),
    (cause: unknown) => cause,
  );
  if (!(failure instanceof EtcdError)) throw failure;
  return failure;
};

const assertFailsWith = async (call: Promise<unknown>, ...reasons: EtcdErrorReason[]): Promise<EtcdError> => {
  const fault = await catchEtcdError(call);
  assert.ok(reasons.includes(fault.reason), `expected one of ${reasons.join(', ')}, got ${fault.message}`);
  assert.equal(fault.message.includes('\n'), false);
  return fault;
};

/**
 * etcd 3.5 acknowledges a membership change before Raft knows that it was applied, and drops without a response any
 * other change that arrives in between. A linearizable read returns only after that, and the controller makes one too.
 */
const waitForLastChange = (client: EtcdMemberClient) => eventually(() => client.memberList({ linearizable: true }));

const collect = async (client: EtcdMemberClient) => {
  const pieces: Uint8Array[] = [];
  const remaining: bigint[] = [];
  for await (const { blob, remainingBytes } of client.snapshot()) {
    pieces.push(blob);
    remaining.push(remainingBytes);
  }
  return { bytes: Buffer.concat(pieces), remaining };
};

/** A cluster whose initial members are all voters and start with the same member list. */
class Cluster implements AsyncDisposable {
  readonly lab: EtcdLab;
  readonly addresses: MemberAddress[] = [];
  readonly token = 'contract';

  private constructor(lab: EtcdLab) {
    this.lab = lab;
  }

  static async bootstrap(implementation: EtcdUnderTest, size: number): Promise<Cluster> {
    const cluster = new Cluster(await implementation.open());
    for (let ordinal = 0; ordinal < size; ordinal += 1)
      cluster.addresses.push(await cluster.lab.allocateAddress(`m${ordinal}`));
    await Promise.all(cluster.addresses.map((place) => cluster.lab.run(place, cluster.start('new'))));
    await cluster.settled();
    return cluster;
  }

  start(state: StartOptions['state'], addresses: readonly MemberAddress[] = this.addresses): StartOptions {
    return { state, token: this.token, initialCluster: addresses.map(({ name, peerURL }) => ({ name, peerURL })) };
  }

  /** Start options for a member that already has data: its initial cluster lists only itself. */
  locked(place: MemberAddress): StartOptions {
    return this.start('existing', [place]);
  }

  at(index: number): MemberAddress {
    const place = this.addresses[index];
    assert.ok(place !== undefined);
    return place;
  }

  client(place: MemberAddress): EtcdMemberClient {
    return this.lab.clients.at({ url: place.clientURL });
  }

  /**
   * Waits until these members agree on a leader and every voter has published its client URLs. Members are not
   * restarted, so this fails with the termination message if one exits.
   */
  async settled(addresses: readonly MemberAddress[] = this.addresses): Promise<readonly EtcdMemberStatus[]> {
    const ended = addresses.map(async (place) => {
      const { exitCode, terminationMessage } = await this.lab.exited(place);
      throw new Error(`${place.name} exited with ${exitCode}: ${terminationMessage}`);
    });
    const settled = eventually(async () => {
      const all = await Promise.all(addresses.map((place) => this.client(place).status()));
      const leaders = new Set(all.map(({ leaderId }) => leaderId));
      assert.ok(leaders.size === 1 && !leaders.has(undefined));
      const [first] = addresses;
      assert.ok(first !== undefined);
      const { members } = await this.client(first).memberList({ linearizable: true });
      assert.ok(members.every(({ isLearner, clientURLs }) => isLearner || clientURLs.length > 0));
      return all;
    });
    return Promise.race([settled, ...ended]);
  }

  async leader(): Promise<{ place: MemberAddress; id: string }> {
    const all = await this.settled();
    const index = all.findIndex(({ memberId, leaderId }) => memberId === leaderId);
    return { place: this.at(index), id: all[index]?.memberId ?? '' };
  }

  async followers(): Promise<readonly { place: MemberAddress; id: string }[]> {
    const all = await this.settled();
    return all.flatMap(({ memberId, leaderId }, index) =>
      memberId === leaderId ? [] : [{ place: this.at(index), id: memberId }],
    );
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.lab[Symbol.asyncDispose]();
  }
}

for (const implementation of implementations) {
  describe(`the etcd port on ${implementation.title}`, { concurrency: 1 }, () => {
    describe('with three voters', () => {
      let cluster: Cluster;
      before(async () => {
        cluster = await Cluster.bootstrap(implementation, 3);
      });
      after(() => cluster[Symbol.asyncDispose]());

      test('rejects adding a learner right after startup, and reports that nothing changed', async () => {
        const fault = await assertFailsWith(
          cluster.client(cluster.at(0)).memberAddLearner(['http://127.0.0.1:9']),
          'UnhealthyCluster',
        );
        assert.equal(fault.retry, 'soon');
        assert.equal(fault.mayHaveHappened, false);
        const { members } = await cluster.client(cluster.at(0)).memberList({ linearizable: true });
        assert.equal(members.length, 3);
      });

      test('bootstraps one cluster in which each member reports its own ID', async () => {
        const all = await cluster.settled();
        assert.equal(new Set(all.map(({ clusterId }) => clusterId)).size, 1);
        assert.equal(new Set(all.map(({ memberId }) => memberId)).size, 3);
        const lists = await Promise.all(
          cluster.addresses.map((place) => cluster.client(place).memberList({ linearizable: true })),
        );
        for (const list of lists) assert.deepEqual(list, lists[0]);
        const [list] = lists;
        assert.ok(list !== undefined);
        assert.equal(list.clusterId, all[0]?.clusterId);
        assert.deepEqual(list.members.map(({ id }) => id).toSorted(), all.map(({ memberId }) => memberId).toSorted());
        for (const [index, { memberId }] of all.entries()) {
          const place = cluster.at(index);
          const expected: EtcdMember = {
            id: memberId,
            name: place.name,
            peerURLs: [place.peerURL],
            clientURLs: [place.clientURL],
            isLearner: false,
          };
          assert.deepEqual(
            list.members.find(({ id }) => id === memberId),
            expected,
          );
        }
      });

      test('formats IDs like etcdctl: lowercase hexadecimal without leading zeros', async () => {
        for (const { memberId, clusterId, leaderId } of await cluster.settled()) {
          for (const id of [memberId, clusterId, leaderId ?? '']) assert.match(id, /^[1-9a-f][0-9a-f]{0,15}$/);
        }
      });

      test('reports version, sizes and indexes of a voter', async () => {
        for (const status of await cluster.settled()) {
          assert.equal(status.version, implementation.version);
          assert.equal(status.isLearner, false);
          assert.deepEqual(status.errors, []);
          for (const fact of [
            'dbSize',
            'dbSizeInUse',
            'raftIndex',
            'raftAppliedIndex',
            'raftTerm',
            'revision',
          ] as const) {
            assert.equal(typeof status[fact], 'bigint');
            assert.ok(status[fact] > 0n, fact);
          }
        }
      });

      test("reports quota and storage version since 3.6, although the client's proto files lack these fields", async () => {
        const older = implementation.version.startsWith('3.5.');
        for (const place of cluster.addresses) {
          await eventually(async () => {
            const { dbSizeQuota, storageVersion } = await cluster.client(place).status();
            assert.equal(dbSizeQuota, older ? undefined : 2_147_483_648n);
            assert.equal(storageVersion, older ? undefined : `${minorOf(implementation.version)}.0`);
          });
        }
      });

      test('increments the revision on each write, and reads the value from every member', async () => {
        const client = cluster.client(cluster.at(0));
        const first = await client.put('greeting', 'hello');
        const second = await client.put('greeting', Buffer.from([0, 255]));
        assert.equal(second, first + 1n);
        for (const place of cluster.addresses) {
          const found = await cluster.client(place).get('greeting');
          assert.deepEqual([...(found?.value ?? [])], [0, 255]);
          assert.equal(found?.modRevision, second);
        }
        assert.equal((await client.status()).revision, second);
        assert.equal(await client.delete('greeting'), 1);
        assert.equal(await client.delete('greeting'), 0);
        assert.equal(await client.get('greeting'), undefined);
      });

      test('returns the same hash for a revision on every member', async () => {
        const client = cluster.client(cluster.at(0));
        const revision = await client.put('hashed', '1');
        await client.put('hashed', '2');
        await Promise.all(cluster.addresses.map((place) => cluster.client(place).get('hashed')));
        const hashes = await Promise.all(cluster.addresses.map((place) => cluster.client(place).hashKv(revision)));
        assert.equal(hashes[0]?.hashRevision, revision);
        assert.equal(new Set(hashes.map(({ hash }) => hash)).size, 1);
        const later = await client.hashKv(0n);
        assert.notEqual(later.hash, hashes[0]?.hash);
        assert.ok(later.hashRevision > revision);
      });

      test('rejects hashing a compacted or future revision, with distinct reasons', async () => {
        const client = cluster.client(cluster.at(0));
        const old = await client.put('compacted', '1');
        const present = await client.put('compacted', '2');
        await client.compact(present);
        assert.equal((await client.hashKv(0n)).compactRevision, present);
        await assertFailsWith(client.hashKv(old - 1n), 'Compacted');
        await assertFailsWith(client.hashKv(present + 1_000n), 'FutureRevision');
        await assertFailsWith(client.compact(old), 'Compacted');
      });

      test('counts the keys that existed at a revision', async () => {
        const client = cluster.client(cluster.at(0));
        const before = await client.countKeys(await client.put('counted-0', '1'));
        await client.put('counted-1', '1');
        const present = await client.put('counted-1', '2');
        assert.equal(await client.countKeys(present), before + 1n);
        await client.delete('counted-0');
        const { revision } = await client.status();
        assert.equal(await client.countKeys(revision), before);
        assert.equal(await client.countKeys(present), before + 1n);
        await assertFailsWith(client.countKeys(revision + 1_000n), 'FutureRevision');
        await client.compact(revision);
        await assertFailsWith(client.countKeys(present), 'Compacted');
      });

      test('lists key sizes in order, one page at a time', async () => {
        const client = cluster.client(cluster.at(0));
        for (const value of ['1', '22', '333']) await client.put('measured/a', value);
        await client.put('measured/b', '1');
        await client.delete('measured/b');
        await client.put('measured/b', '4444');
        const page = async (after: string, limit: number) =>
          (await client.keySizes(Buffer.from(after), limit)).map(({ key, ...rest }) => ({ key: String(key), ...rest }));
        const [a, b] = [
          { key: 'measured/a', sizeBytes: 13, version: 3 },
          { key: 'measured/b', sizeBytes: 14, version: 1 },
        ];
        assert.deepEqual(await page('measured/', 2), [a, b]);
        assert.deepEqual(await page('measured/', 1), [a]);
        assert.deepEqual(await page('measured/a', 1), [b]);
      });

      test('defragments a member, which keeps responding', async () => {
        const client = cluster.client(cluster.at(1));
        await client.defragment();
        assert.ok((await client.status()).dbSize > 0n);
      });

      test('streams the database followed by its SHA-256, and reports the remaining bytes', async () => {
        const client = cluster.client(cluster.at(2));
        for (let i = 0; i < 8; i += 1) await client.put(`filler-${i}`, Buffer.alloc(64 * 1024, i));
        const { bytes, remaining } = await collect(client);
        const database = bytes.subarray(0, -32);
        assert.deepEqual(createHash('sha256').update(database).digest(), bytes.subarray(-32));
        assert.equal(database.length % 512, 0);
        assert.equal(remaining.at(-1), 0n);
        assert.deepEqual(
          remaining,
          remaining.toSorted((a, b) => (a < b ? 1 : -1)),
        );
      });

      test('serves other calls after a client abandons a snapshot stream', async () => {
        const client = cluster.client(cluster.at(2));
        for await (const { blob } of client.snapshot()) {
          assert.ok(blob.length > 0);
          break;
        }
        await client.status();
      });

      test('rejects writes while a member has an alarm, and disarms alarms by member and type', async () => {
        const client = cluster.client(cluster.at(0));
        assert.deepEqual(await client.alarms(), []);
        const { memberId } = await cluster.client(cluster.at(1)).status();

        await cluster.lab.arm(cluster.at(0), memberId, 'NOSPACE');
        assert.deepEqual(await client.alarms(), [{ memberId, alarm: 'NOSPACE' }]);
        await eventually(() => assertFailsWith(client.put('full', '1'), 'NoSpace'));
        assert.ok((await client.status()).errors.some((error) => error.includes('NOSPACE')));
        await client.disarm({ memberId, alarm: 'NOSPACE' });
        assert.deepEqual(await client.alarms(), []);
        await eventually(() => client.put('full', '1'));

        await cluster.lab.arm(cluster.at(0), memberId, 'CORRUPT');
        assert.deepEqual(await client.alarms(), [{ memberId, alarm: 'CORRUPT' }]);
        await eventually(() => assertFailsWith(client.put('corrupt', '1'), 'Corrupt'));
        await eventually(async () => {
          for (const place of cluster.addresses)
            assert.equal((await cluster.lab.probe.readyz(place.metricsURL)).ok, false);
        });
        await client.disarm({ memberId, alarm: 'NOSPACE' });
        assert.deepEqual(await client.alarms(), [{ memberId, alarm: 'CORRUPT' }]);
        await client.disarm({ memberId, alarm: 'CORRUPT' });
        await client.disarm({ memberId, alarm: 'CORRUPT' });
        await eventually(() => client.put('corrupt', '1'));
      });

      test('transfers leadership only when called on the leader, and only to a voter', async () => {
        const leader = await cluster.leader();
        const [target, other] = await cluster.followers();
        assert.ok(target !== undefined && other !== undefined);
        await assertFailsWith(cluster.client(other.place).moveLeader(target.id), 'NotLeader');
        await assertFailsWith(cluster.client(leader.place).moveLeader('abc'), 'BadLeaderTarget');
        await cluster.client(leader.place).moveLeader(target.id);
        await eventually(async () => {
          for (const { leaderId } of await cluster.settled()) assert.equal(leaderId, target.id);
        });
      });

      test('rejects an invalid member ID without sending a request', async () => {
        const client = cluster.client(cluster.at(0));
        for (const id of ['', '0x1', 'XYZ', '8E9E', '11112222333344445']) {
          const fault = await assertFailsWith(client.memberRemove(id), 'InvalidRequest');
          assert.equal(fault.mayHaveHappened, false);
        }
      });

      test('is live and ready, and reports version, leader and revision on the metrics port', async () => {
        for (const [index, status] of (await cluster.settled()).entries()) {
          const { metricsURL } = cluster.at(index);
          assert.deepEqual(await cluster.lab.probe.livez(metricsURL), { ok: true });
          await eventually(async () => assert.deepEqual(await cluster.lab.probe.readyz(metricsURL), { ok: true }));
          const metrics = await cluster.lab.probe.metrics(metricsURL);
          assert.equal(metrics.version, implementation.version);
          assert.equal(metrics.hasLeader, true);
          assert.equal(metrics.isLeader, status.memberId === status.leaderId);
          assert.equal(metrics.isLearner, false);
          assert.equal(metrics.clusterVersion, implementation.version.split('.').slice(0, 2).join('.'));
          const present = await cluster.client(cluster.at(index)).status();
          assert.equal(metrics.currentRevision, present.revision);
          await eventually(async () => assert.ok((await cluster.lab.probe.metrics(metricsURL)).hasAppliedLog));
          if (implementation.title.startsWith('etcd')) assert.ok((metrics.cpuSeconds ?? 0) > 0);
        }
      });

      test('aborts a cancelled call, whether or not it has started', async () => {
        const place = cluster.at(0);
        const given = AbortSignal.abort();
        await assertFailsWith(cluster.client(place).status({ signal: given }), 'Cancelled');
        await cluster.lab.hang(place);
        try {
          const caller = new AbortController();
          const call = cluster.client(place).status({ signal: caller.signal, deadlineMs: 60_000 });
          setImmediate(() => caller.abort());
          await assertFailsWith(call, 'Cancelled');
        } finally {
          await cluster.lab.resume(place);
        }
        await cluster.settled();
      });

      test('rejects calls on a closed client without affecting other clients', async () => {
        const own = cluster.lab.clients.dial({ url: cluster.at(0).clientURL });
        await own.status();
        own.close();
        own.close();
        const fault = await assertFailsWith(own.memberRemove('abc'), 'Closed');
        assert.equal(fault.mayHaveHappened, false);
        await cluster.client(cluster.at(0)).status();
      });

      test('reports Timeout for a hung member in time, and reconnects when it resumes', async () => {
        const [{ place } = assert.fail('no follower')] = await cluster.followers();
        await cluster.lab.hang(place);
        const startedAt = performance.now();
        try {
          const errors = await Promise.all([
            assertFailsWith(cluster.client(place).status({ deadlineMs: 300 }), 'Timeout'),
            assertFailsWith(cluster.lab.probe.livez(place.metricsURL, { deadlineMs: 300 }), 'Timeout'),
            assertFailsWith(cluster.client(place).put('late', '1', { deadlineMs: 300 }), 'Timeout'),
          ]);
          assert.ok(performance.now() - startedAt < 2_000);
          assert.deepEqual(
            errors.map(({ mayHaveHappened }) => mayHaveHappened),
            [false, false, true],
          );
        } finally {
          await cluster.lab.resume(place);
        }
        await eventually(() => cluster.client(place).status());
      });

      test('reports Unreachable for a killed member, and reconnects after its restart', async () => {
        const [{ place } = assert.fail('no follower')] = await cluster.followers();
        await cluster.lab.kill(place);
        for (let i = 0; i < 5; i += 1) await assertFailsWith(cluster.client(place).status(), 'Unreachable');
        const fault = await assertFailsWith(cluster.client(place).memberRemove('abc'), 'Unreachable');
        assert.equal(fault.mayHaveHappened, false);
        await assertFailsWith(cluster.lab.probe.livez(place.metricsURL), 'Unreachable');
        await cluster.lab.run(place, cluster.locked(place));
        await cluster.settled();
      });
    });

    test('adds a learner, promotes it once it has caught up, and removes a voter', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const { lab } = cluster;
      await cluster.client(cluster.at(0)).put('before', 'the learner');
      await lab.waitForStableConnections();

      const newcomer = await lab.allocateAddress('m3');
      const { memberId, membership } = await eventually(() =>
        cluster.client(cluster.at(0)).memberAddLearner([newcomer.peerURL]),
      );
      const unnamed = { id: memberId, name: '', peerURLs: [newcomer.peerURL], clientURLs: [], isLearner: true };
      assert.deepEqual(
        membership.members.find(({ id }) => id === memberId),
        unnamed,
      );
      assert.deepEqual(await cluster.client(cluster.at(1)).memberList({ linearizable: true }), membership);

      const early = await assertFailsWith(cluster.client(cluster.at(0)).memberPromote(memberId), 'LearnerNotReady');
      assert.equal(early.mayHaveHappened, false);
      // etcd derives the ID from the URL and the current second and checks the ID first, so either reason is possible.
      await assertFailsWith(
        cluster.client(cluster.at(0)).memberAddLearner([newcomer.peerURL]),
        'MemberExists',
        'PeerURLExists',
      );
      await waitForLastChange(cluster.client(cluster.at(0)));
      await assertFailsWith(cluster.client(cluster.at(0)).memberAddLearner(['http://127.0.0.1:9']), 'TooManyLearners');

      await lab.run(newcomer, cluster.start('existing', [...cluster.addresses, newcomer]));
      const learner = cluster.client(newcomer);
      const status = await eventually(async () => {
        const observed = await learner.status();
        assert.notEqual(observed.leaderId, undefined);
        return observed;
      });
      assert.equal(status.memberId, memberId);
      assert.equal(status.isLearner, true);
      await assertFailsWith(learner.get('before'), 'NotServedByLearner');
      await assertFailsWith(learner.put('by', 'learner'), 'NotServedByLearner');
      await eventually(async () => {
        const found = await learner.get('before', { serializable: true });
        assert.equal(Buffer.from(found?.value ?? []).toString(), 'the learner');
      });
      assert.equal((await lab.probe.metrics(newcomer.metricsURL)).isLearner, true);
      const leader = await cluster.leader();
      await assertFailsWith(cluster.client(leader.place).moveLeader(memberId), 'BadLeaderTarget');

      const promoted = await eventually(() => cluster.client(cluster.at(0)).memberPromote(memberId));
      assert.equal(promoted.members.find(({ id }) => id === memberId)?.isLearner, false);
      await assertFailsWith(cluster.client(cluster.at(0)).memberPromote(memberId), 'NotALearner');
      cluster.addresses.push(newcomer);
      await eventually(async () => assert.equal((await learner.status()).isLearner, false));
      await cluster.settled();

      const [{ place: leaving, id } = assert.fail('no follower')] = await cluster.followers();
      await lab.waitForStableConnections();
      const staying = cluster.addresses.filter((place) => place !== leaving);
      const witness = staying[0] ?? assert.fail('no remaining member');
      const after = await cluster.client(witness).memberRemove(id);
      assert.equal(after.members.length, 3);
      assert.equal(
        after.members.some((member) => member.id === id),
        false,
      );
      await waitForLastChange(cluster.client(witness));
      await assertFailsWith(cluster.client(witness).memberRemove(id), 'MemberNotFound');
      await assertFailsWith(cluster.client(witness).memberPromote(id), 'MemberNotFound');
      await lab.exited(leaving);
      await cluster.settled(staying);
    });

    test('without quorum, rejects linearizable reads but still serves serializable ones', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const [survivor, ...others] = cluster.addresses;
      assert.ok(survivor !== undefined);
      const client = cluster.client(survivor);
      await client.put('last', 'acknowledged');
      const list = await client.memberList({ linearizable: true });
      await Promise.all(others.map((place) => cluster.lab.kill(place)));
      await eventually(async () => assert.equal((await client.status()).leaderId, undefined));

      await assertFailsWith(
        client.memberList({ linearizable: true }, { deadlineMs: 500 }),
        'Timeout',
        'ServerTimeout',
        'NoLeader',
      );
      await assertFailsWith(client.get('last', { deadlineMs: 500 }), 'Timeout', 'ServerTimeout', 'NoLeader');
      const fault = await assertFailsWith(
        client.put('never', '1', { deadlineMs: 500 }),
        'Timeout',
        'ServerTimeout',
        'NoLeader',
      );
      assert.ok(fault.reason === 'NoLeader' || fault.mayHaveHappened);

      assert.deepEqual(await client.memberList({ linearizable: false }), list);
      assert.equal((await client.get('last', { serializable: true }))?.value.length, 12);
      assert.ok((await client.status()).errors.some((error) => error.includes('no leader')));
      assert.ok((await client.hashKv(0n)).hash > 0);
      assert.ok((await collect(client)).bytes.length > 32);
      assert.equal((await cluster.lab.probe.metrics(survivor.metricsURL)).hasLeader, false);
      assert.deepEqual(await cluster.lab.probe.livez(survivor.metricsURL), { ok: true });
    });

    test('rejects a new learner while a voter is down, and accepts it once that voter is removed', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const [{ place: dead, id } = assert.fail('no follower')] = await cluster.followers();
      await cluster.lab.kill(dead);
      const living = cluster.addresses.filter((place) => place !== dead);
      await cluster.lab.waitForStableConnections();
      const client = cluster.client(living[0] ?? assert.fail('no running member'));
      await assertFailsWith(client.memberAddLearner(['http://127.0.0.1:9']), 'UnhealthyCluster');
      assert.equal((await client.memberRemove(id)).members.length, 2);
      await waitForLastChange(client);
      await eventually(() => client.memberAddLearner(['http://127.0.0.1:9']));
    });

    test('accepts an initial member that starts late, but not a second time with an empty disk', async () => {
      const lab = await implementation.open();
      await using _ = lab;
      const addresses = [
        await lab.allocateAddress('m0'),
        await lab.allocateAddress('m1'),
        await lab.allocateAddress('m2'),
      ];
      const initialCluster = addresses.map(({ name, peerURL }) => ({ name, peerURL }));
      const start = { initialCluster, state: 'new', token: 'late' } as const;
      const [first, second, late] = addresses;
      assert.ok(first !== undefined && second !== undefined && late !== undefined);
      const client = (place: MemberAddress) => lab.clients.at({ url: place.clientURL });

      await lab.run(first, start);
      await assertFailsWith(client(first).status({ deadlineMs: 500 }), 'Unreachable', 'Timeout');
      await lab.run(second, start);
      await eventually(async () => assert.ok((await client(first).status()).leaderId));
      await eventually(() => client(first).put('before', 'the third'));
      await lab.run(late, start);
      await eventually(async () => assert.ok((await client(late).get('before')) !== undefined));
      assert.equal((await client(late).status()).clusterId, (await client(first).status()).clusterId);

      await lab.terminate(late);
      await lab.wipe(late);
      await lab.run(late, start);
      const { exitCode, terminationMessage } = await lab.exited(late);
      assert.equal(exitCode, 1);
      assert.equal(classifyExit({ exitCode: 1, message: terminationMessage }).reason, 'AlreadyBootstrapped');
    });

    test('does not start a member that was never added, or whose member list is wrong', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const { lab } = cluster;
      const exitReason = async (place: MemberAddress) => {
        const { exitCode, terminationMessage } = await lab.exited(place);
        return classifyExit({ exitCode: exitCode ?? 0, message: terminationMessage, joining: true }).reason;
      };

      const unknownMember = await lab.allocateAddress('outsider');
      await lab.run(unknownMember, cluster.start('existing', [...cluster.addresses, unknownMember]));
      assert.equal(await exitReason(unknownMember), 'MemberCountUnequal');

      const newcomer = await lab.allocateAddress('m3');
      await lab.waitForStableConnections();
      await eventually(() => cluster.client(cluster.at(0)).memberAddLearner([newcomer.peerURL]));
      const elsewhere = { ...cluster.at(2), peerURL: unknownMember.peerURL };
      await lab.run(newcomer, cluster.start('existing', [cluster.at(0), cluster.at(1), elsewhere, newcomer]));
      assert.equal(await exitReason(newcomer), 'PeerURLsDiffer');
      await lab.wipe(newcomer);

      const alone = await lab.allocateAddress('alone');
      const nobody = { name: 'nobody', peerURL: 'http://127.0.0.1:9' };
      const start: StartOptions = { token: cluster.token, state: 'existing', initialCluster: [alone, nobody] };
      await lab.run(alone, start);
      assert.equal(await exitReason(alone), 'PeersNotReached');
    });

    test('after a restart without quorum, serves no clients but reports its revision on the metrics port', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const { lab } = cluster;
      const [survivor, ...others] = cluster.addresses;
      assert.ok(survivor !== undefined);
      const client = cluster.client(survivor);
      const revision = await client.put('last', 'write');
      for (const place of others) await lab.kill(place);
      await lab.terminate(survivor);
      await lab.run(survivor, cluster.locked(survivor));
      await eventually(async () => {
        const metrics = await lab.probe.metrics(survivor.metricsURL);
        assert.equal(metrics.currentRevision, revision);
        assert.equal(metrics.hasLeader, false);
      });
      await assertFailsWith(client.status({ deadlineMs: 500 }), 'Timeout');

      for (const place of others) await lab.run(place, cluster.locked(place));
      await cluster.settled();
      assert.ok((await client.get('last')) !== undefined);
    });

    test('exits when a removed member restarts', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const { lab } = cluster;
      const [{ place, id } = assert.fail('no follower')] = await cluster.followers();
      await lab.kill(place);
      const witness = cluster.addresses.find((other) => other !== place) ?? assert.fail('no remaining member');
      await eventually(() => cluster.client(witness).memberRemove(id));
      await lab.run(place, cluster.locked(place));
      const { exitCode, terminationMessage } = await lab.exited(place);
      const { reason } = classifyExit({ exitCode: exitCode ?? 0, message: terminationMessage });
      assert.ok(reason === 'Stopped' || reason === 'RemovedMember', `${exitCode} ${terminationMessage}`);
    });

    test('starts a member whose initial cluster lists only itself on existing data, but not on an empty disk', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 3);
      const { lab } = cluster;
      const [{ place, id } = assert.fail('no follower')] = await cluster.followers();
      await lab.terminate(place);
      await lab.run(place, cluster.locked(place));
      await cluster.settled();
      assert.equal((await cluster.client(place).status()).memberId, id);

      await lab.terminate(place);
      await lab.wipe(place);
      await lab.run(place, cluster.locked(place));
      const { exitCode, terminationMessage } = await lab.exited(place);
      assert.equal(exitCode, 1);
      assert.equal(classifyExit({ exitCode: 1, message: terminationMessage }).reason, 'WipedOrWalGone');
    });

    test('requires a user once authentication is enabled, and allows root every call', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 1);
      const { lab } = cluster;
      const place = cluster.at(0);
      const url = place.clientURL;
      const as = (username: string, password = 'correct') => lab.clients.at({ url, auth: { username, password } });

      // A client with a password also works before authentication is enabled.
      await as('root').put('early', '1');
      await lab.enableAuth(place, 'correct');

      const anonymous = cluster.client(place);
      for (const call of [
        () => anonymous.status(),
        () => anonymous.get('early'),
        () => anonymous.memberRemove('abc'),
        () => anonymous.hashKv(0n),
        () => collect(anonymous),
      ]) {
        const fault = await assertFailsWith(call(), 'AuthRequired');
        assert.equal(fault.mayHaveHappened, false);
      }

      const root = as('root');
      assert.equal(root, as('root'));
      await root.status();
      await root.put('late', '2');
      assert.equal((await root.memberList({ linearizable: true })).members.length, 1);
      assert.ok((await root.hashKv(0n)).hash > 0);
      const { bytes } = await collect(root);
      assert.deepEqual(createHash('sha256').update(bytes.subarray(0, -32)).digest(), bytes.subarray(-32));
      assert.deepEqual(await root.alarms(), []);
      await root.defragment();

      for (const call of [() => as('root', 'wrong').status(), () => as('outsider').put('a', 'b')]) {
        const fault = await assertFailsWith(call(), 'InvalidAuth');
        assert.equal(fault.message.includes('wrong') || fault.message.includes('correct'), false);
      }
      await assertFailsWith(as('nobody').put('late', '3'), 'PermissionDenied');
      await assertFailsWith(as('nobody').hashKv(0n), 'PermissionDenied');
      await assertFailsWith(collect(as('nobody')), 'PermissionDenied');

      assert.equal(await root.authStatus(), 'onForRoot');
      assert.equal(await as('nobody').authStatus(), 'onForOthers');
      assert.equal(await anonymous.authStatus(), 'onForOthers');
      // A restart invalidates all tokens, so the client must request a new one automatically.
      await lab.terminate(place);
      await lab.run(place, cluster.locked(place));
      await eventually(() => root.put('after', 'restart'));
      await collect(root);

      await lab.disableAuth(place, 'correct');
      await anonymous.put('open', '1');
      await root.put('open', '2');
    });

    test('enables and disables authentication, and accepts a changed password immediately', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 1);
      const url = cluster.at(0).clientURL;
      const anonymous = cluster.client(cluster.at(0));
      const root = (password: string) => cluster.lab.clients.at({ url, auth: { username: 'root', password } });
      assert.equal(await anonymous.authStatus(), 'off');
      await assertFailsWith(anonymous.authEnable(), 'RootMissing');
      await anonymous.userAdd('root', 'first');
      await assertFailsWith(anonymous.userAdd('root', 'first'), 'UserExists');
      await anonymous.roleAdd('root');
      await assertFailsWith(anonymous.roleAdd('root'), 'RoleExists');
      await anonymous.userGrantRole('root', 'root');
      await anonymous.userGrantRole('root', 'root');
      await anonymous.userChangePassword('root', 'second');
      await anonymous.authEnable();
      await assertFailsWith(anonymous.put('a', 'b'), 'AuthRequired');
      await assertFailsWith(root('first').put('a', 'b'), 'InvalidAuth');
      await root('second').put('a', 'b');
      await root('second').authEnable();
      await root('second').userChangePassword('root', 'third');
      await root('third').put('a', 'c');
      // etcd 3.7 returns the auth revision to any client.
      if (compareMinors(implementation.version, '3.7.0') < 0)
        await assertFailsWith(anonymous.authRevision(), 'AuthRequired');
      const before = await root('third').authRevision();
      await root('third').userAdd('somebody', 'else');
      assert.ok((await root('third').authRevision()) > before, 'each user change increments the auth revision');
      await assertFailsWith(
        cluster.lab.clients.dial({ url, auth: { username: 'root', password: 'second' } }).status(),
        'InvalidAuth',
      );
      await root('third').authDisable();
      assert.equal(await anonymous.authStatus(), 'off');
      await anonymous.put('open', '1');
    });

    test('authenticates to a learner with a token from a voter, because learners issue no tokens', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 1);
      const { lab } = cluster;
      const voter = cluster.at(0);
      const newcomer = await lab.allocateAddress('late');
      await eventually(() => cluster.client(voter).memberAddLearner([newcomer.peerURL]));
      await lab.run(newcomer, cluster.start('existing', [...cluster.addresses, newcomer]));
      await eventually(() => cluster.client(newcomer).status());
      await lab.enableAuth(voter, 'correct');
      const nowhere = { url: (await lab.allocateAddress('nowhere')).clientURL };
      let addresses = [nowhere];
      const as = (password: string) => ({ username: 'root', password, loginAt: () => addresses });
      const learner = lab.clients.at({ url: newcomer.clientURL, auth: as('correct') });
      await assertFailsWith(learner.status(), 'Unreachable');
      // The list had no serving voter when the client was created, so the client must use the current list.
      addresses = [nowhere, { url: voter.clientURL }];
      const { isLearner } = await eventually(() => learner.status());
      assert.equal(isLearner, true);
      await assertFailsWith(lab.clients.at({ url: newcomer.clientURL, auth: as('wrong') }).status(), 'InvalidAuth');
      // A restart invalidates all tokens.
      await lab.terminate(newcomer);
      await lab.run(newcomer, cluster.locked(newcomer));
      await eventually(() => learner.status());
    });

    test('changes the peer URLs of a member, which keeps its ID', async () => {
      await using cluster = await Cluster.bootstrap(implementation, 1);
      const client = cluster.client(cluster.at(0));
      const [member] = (await client.memberList({ linearizable: true })).members;
      assert.ok(member);
      const url = (member.peerURLs[0] ?? '').replace('http:', 'https:');
      const { members } = await client.memberUpdate(member.id, [url]);
      assert.deepEqual(members, [{ ...member, peerURLs: [url] }]);
      await waitForLastChange(client);
      await assertFailsWith(client.memberUpdate('abc', [url]), 'MemberNotFound');
    });
  });
}
