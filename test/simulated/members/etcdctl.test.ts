/** What a user changes with etcdctl is undone, or ends in a condition that says what to do. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parse } from 'yaml';
import { etcdRoleName } from '../../../api/users.ts';
import { type EtcdMemberClient, prefixRange } from '../../../runtime/ports/etcd.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { assertCanary, bootstrapped } from '../support/canary.ts';
import { createHarness, type Harness } from '../support/harness.ts';
import { condition } from '../support/observe.ts';
import { assertUsers, createUser, memberURL, parseKey, sharedCluster, stateOf, untilState } from '../users/users.ts';

const MINUTE = 60_000;
const EXTRA = 'http://extra.example:2380';

const withHarness = (test: (harness: Harness) => Promise<void>) => async (): Promise<void> => {
  const harness = createHarness();
  try {
    await test(harness);
  } finally {
    harness.close();
  }
};

const urlOf = (harness: Harness, ordinal: number): string =>
  harness.kubelet.clientURL(harness.podOf(ordinal).metadata.name);
const etcdctl = (harness: Harness): EtcdMemberClient => harness.etcd.clients.dial({ url: urlOf(harness, 0) });
const idOf = (harness: Harness, ordinal: number): string => harness.member(ordinal).status?.memberID ?? '';
const addVoter = (harness: Harness): string => harness.etcd.addVoter(urlOf(harness, 0), EXTRA);
const stalled = (harness: Harness): string => {
  const { status, reason, message } = condition(harness, 'Stalled') ?? {};
  return `${status} ${reason}: ${message}`;
};
const offers = ({ quorum }: Harness): readonly string[] =>
  quorum?.status?.conditionDetails
    ?.find(({ type }) => type === 'Available')
    ?.recoveryOptions?.map(({ spec }) => spec) ?? [];

describe('a lasting loss of quorum', () => {
  type Loss = {
    readonly spec: Record<string, unknown>;
    readonly cause: (harness: Harness) => unknown;
    readonly says: RegExp;
  };
  const cutPeers = (harness: Harness): void => harness.etcd.partition(...[0, 1, 2].map((at) => [urlOf(harness, at)]));
  const namesExtra = /missing: \w+ \(http:\/\/extra\.example:2380, without an EtcdMember\)/;
  const losses: Readonly<Record<string, Loss>> = {
    'after "member add" on a single member': { spec: { replicas: 1 }, cause: addVoter, says: namesExtra },
    'after "member add" with an etcd whose Pods stay ready without quorum': {
      spec: { replicas: 1, version: '3.5.10' },
      cause: addVoter,
      says: namesExtra,
    },
    'after "member add" and the loss of one of three volumes': {
      spec: { replicas: 3 },
      cause: (harness) => {
        addVoter(harness);
        const { name } = harness.podOf(2).metadata;
        for (const kind of [resources.persistentvolumeclaims, resources.pods]) harness.remove(kind, name);
      },
      says: /2 of 4 voters respond, 3 are needed; missing: demo-2, \w+ \(http:\/\/extra/,
    },
    'between members that respond but cannot reach each other': {
      spec: { replicas: 3 },
      cause: cutPeers,
      says: /all 3 voters respond, but only 0 have a leader/,
    },
  };
  for (const [name, { spec, cause, says }] of Object.entries(losses)) {
    it(
      `${name} ends in a recovery that keeps the data`,
      withHarness(async (harness) => {
        await bootstrapped(harness, spec);
        cause(harness);
        await harness.advance(30_000);
        assert.deepEqual(offers(harness), [], 'the members get time to elect a leader');
        await harness.advance(2 * MINUTE);
        assert.match(stalled(harness), /^True /);
        assert.match(condition(harness, 'Available')?.message ?? '', says);
        harness.edit(parse(offers(harness)[0] ?? assert.fail('no recovery is offered')));
        await harness.until(({ quorum }) => quorum?.status?.recovered?.length === 1, 'the cluster has recovered');
        harness.etcd.heal();
        await harness.settled();
        await assertCanary(harness);
        assert.equal((await harness.membership())?.members.length, spec.replicas);
      }),
    );
  }

  it(
    'reports a mistyped confirmation while all voters respond',
    withHarness(async (harness) => {
      await bootstrapped(harness);
      cutPeers(harness);
      await harness.advance(30_000);
      const clusterID = harness.quorum?.status?.clusterID;
      harness.edit({ recovery: { survivor: 'demo-7', clusterID, acceptDataLoss: true } });
      await harness.advance(10_000);
      assert.match(stalled(harness), /^True RecoveryRefused: .*demo-7/);
    }),
  );

  it(
    'says how to save and use the data of an in-memory survivor',
    withHarness(async (harness) => {
      await bootstrapped(harness, { replicas: 1, storage: { medium: 'Memory' } });
      addVoter(harness);
      await harness.advance(3 * MINUTE);
      assert.match(stalled(harness), /^True QuorumLost: .*kubectl etcd snapshot save demo-0/);
      assert.match(offers(harness)[0] ?? '', /^recovery: \{source: /);
    }),
  );

  it(
    'offers a stored file if no member responds and no snapshot is known',
    withHarness(async (harness) => {
      await bootstrapped(harness, { replicas: 1 });
      harness.kubelet.loseNode(harness.podOf(0).spec?.nodeName ?? '');
      await harness.advance(4 * MINUTE);
      assert.match(offers(harness)[0] ?? '', /^recovery: \{source: /);
    }),
  );
});

describe('etcdctl on a cluster that keeps its quorum', () => {
  type Row = { readonly run: (harness: Harness) => unknown; readonly ends: RegExp };
  const UNDONE = /^False Settled/;
  const UNKNOWN = /^True MemberListUnknownMember: .*etcdctl member remove/;
  const arm = (alarm: 'NOSPACE' | 'CORRUPT') => (harness: Harness) => harness.etcd.raiseAlarm(idOf(harness, 1), alarm);
  const rows: Readonly<Record<string, Row>> = {
    'member add': { run: addVoter, ends: UNKNOWN },
    'member add --learner': { run: (harness) => etcdctl(harness).memberAddLearner([EXTRA]), ends: UNKNOWN },
    'member remove': { run: (harness) => etcdctl(harness).memberRemove(idOf(harness, 2)), ends: UNDONE },
    'member update': { run: (harness) => etcdctl(harness).memberUpdate(idOf(harness, 2), [EXTRA]), ends: UNDONE },
    'a NOSPACE alarm without a cause': { run: arm('NOSPACE'), ends: UNDONE },
    'a CORRUPT alarm without a cause': { run: arm('CORRUPT'), ends: UNDONE },
    'auth enable': {
      run: (harness) => harness.etcd.enableAuth(urlOf(harness, 0), { root: 'theirs' }),
      ends: /^True AuthRequiredNotConfigured: .*a member that restarts gets no clients/,
    },
  };
  for (const [name, { run, ends }] of Object.entries(rows)) {
    it(
      name,
      withHarness(async (harness) => {
        await bootstrapped(harness);
        await run(harness);
        await harness.advance(5 * MINUTE);
        assert.match(stalled(harness), ends);
        if (ends !== UNDONE) return;
        await harness.put('after', 'written');
        const listed = (await harness.membership())?.members ?? [];
        assert.deepEqual(
          listed.flatMap(({ peerURLs }) => peerURLs.map((url) => new URL(url).hostname.split('.')[0])).toSorted(),
          harness.pods.map(({ metadata }) => metadata.name).toSorted(),
        );
        assert.equal(listed.length, 3);
      }),
    );
  }
});

describe('etcdctl on the user and role of an EtcdUser', () => {
  const APP = 'shop/app';
  const role = etcdRoleName(parseKey(APP));
  const rows: Readonly<Record<string, (root: EtcdMemberClient) => Promise<void>>> = {
    'user delete': (root) => root.userDelete(APP),
    'user revoke-role': (root) => root.userRevokeRole(APP, role),
    'role revoke-permission': (root) => root.roleRevokePermission(role, prefixRange(`/${APP}/`)),
  };
  const runAsRoot = async (harness: Harness, run: (root: EtcdMemberClient) => Promise<void>): Promise<void> => {
    const tls = { ca: new Uint8Array(), certificate: new Uint8Array(), key: new Uint8Array() };
    const auth = { username: 'root', password: 'of-root' };
    await run(harness.etcd.clients.dial({ url: memberURL(harness), tls, auth }));
    await harness.advance(MINUTE);
  };
  const withApp = (test: (harness: Harness) => Promise<void>) =>
    withHarness(async (harness) => {
      await sharedCluster(harness);
      createUser(harness, APP);
      await untilState(harness, APP);
      await test(harness);
    });

  for (const [name, run] of Object.entries(rows)) {
    it(
      `${name} is undone`,
      withApp(async (harness) => {
        await runAsRoot(harness, run);
        assertUsers(harness, APP);
      }),
    );
  }

  it(
    'role delete is reported, because the role marks the user as ours, and deleting the user ends that',
    withApp(async (harness) => {
      await runAsRoot(harness, (root) => root.roleDelete(role));
      assert.equal(stateOf(harness, APP), 'False NameTaken');
      await runAsRoot(harness, (root) => root.userDelete(APP));
      assertUsers(harness, APP);
    }),
  );
});
