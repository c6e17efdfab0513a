/** Runs the equivalent of each of the eleven commands of the cozystack/etcd-operator plugin. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { condition, etcdCluster, getCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { assertSingleCluster, callGateway, leaderAndFollower, reachable } from '../../e2e/support/identity.ts';
import { inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { assertMatchesTranscript, openTerminal, type Terminal } from './terminal.ts';

const MIB = 1 << 20;
const TIMEOUT = { deadlineMs: 240_000 };

const callEtcd = async (ns: TestNamespace, path: string, body: object): Promise<unknown> => {
  const [pod] = reachable([await podOf(ns, 'demo-0')]);
  return callGateway(ns, pod ?? assert.fail('demo-0 has no address'), path, body, 20_000);
};
const put = (ns: TestNamespace, value: string) => callEtcd(ns, '/v3/kv/put', { key: btoa('big'), value: btoa(value) });

/** Fills the database with revisions of one key until the operator can no longer reclaim space. */
const fill = (ns: TestNamespace): Promise<unknown> =>
  eventually(
    'the database is full',
    async () => {
      await assert.rejects(async () => {
        for (;;) await put(ns, '.'.repeat(MIB));
      }, /database space exceeded/);
      return condition(() => getCluster(ns, 'demo'), 'Stalled', { reason: 'SpaceExhausted' }, { deadlineMs: 5_000 });
    },
    TIMEOUT,
  );

const testAlarmsAndSpace = async ({ type }: Terminal, ns: TestNamespace): Promise<void> => {
  await fill(ns);
  await type('kubectl etcd ctl demo -- alarm list', /NOSPACE/);
  await type('kubectl etcd ctl demo --write -- alarm disarm', /The operator does this automatically/, 1);
  await type('kubectl etcd explain demo', /compact --physical/, 4);
  await type('kubectl etcd snapshot take demo full', /is complete/);
  await type('kubectl etcd snapshot download full', /Checksum verified/);
  await type('etcdutl snapshot restore full.db --data-dir restored 2>/dev/null && ls restored/member/snap', /^db$/m);
  const revision = `kubectl etcd ctl demo -- get / -w fields | sed -n 's/^"Revision" : //p'`;
  await type(`kubectl etcd ctl demo --write -- compact --physical "$(${revision})"`, /compacted revision/);
  await eventually('clients can write again', () => put(ns, 'small'), TIMEOUT);
  await ready(ns, 'demo', TIMEOUT);
  await type('kubectl etcd ctl demo -- alarm list', /^$/);
  await type('kubectl etcd defrag demo now --all', /3 members defragmented/);
};

const testMemberCommands = async ({ type }: Terminal, ns: TestNamespace): Promise<void> => {
  await type('kubectl etcd replace demo-1 --yes', /demo-1 was replaced/);
  await type('kubectl etcd lead demo-1', /demo-1 is the leader until/);
  assert.equal((await leaderAndFollower(ns, 'demo')).leader, 'demo-1');
  await eventually('etcd accepts an unknown member', () =>
    callEtcd(ns, '/v3/cluster/member/add', { peerURLs: ['http://elsewhere:2380'], isLearner: true }),
  );
  await condition(() => getCluster(ns, 'demo'), 'Stalled', { reason: 'MemberListUnknownMember' }, TIMEOUT);
  const idOf = (word: string): string => `"$(kubectl etcd ctl demo -- member list | grep ${word} | cut -d, -f1)"`;
  await type(`kubectl etcd ctl demo --write -- member remove ${idOf('demo-0')}`, /would interfere/, 1);
  await type(`kubectl etcd ctl demo --write -- member remove ${idOf('elsewhere')}`, /removed from cluster/);
  for (const replicas of [4, 3]) {
    await type(`kubectl scale etcdcluster demo --replicas=${replicas}`, /scaled/);
    await ready(ns, 'demo', TIMEOUT);
    await eventually('etcd lists all members', () => assertSingleCluster(ns, 'demo', replicas));
    await type('kubectl etcd ctl demo -- member list', new RegExp(`^(.*, started, .*\n){${replicas}}$`));
  }
};

test(
  'every command of the cozystack/etcd-operator plugin has a working equivalent',
  inNamespace('go-commands', async (ns, t) => {
    const bucket = await ensureBucket(ns.cluster, 'backups');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    // The retention leaves the compaction to the user.
    const options = { quotaBackendBytes: 80 * MIB, autoCompactionRetention: '0' };
    await ns.apply(bucket.secret('s3'), etcdCluster('demo', { options, backup }));
    await ready(ns, 'demo', TIMEOUT);
    const terminal = await openTerminal(ns, t);
    await terminal.type('kubectl etcd status demo', /leader/);
    await terminal.type('kubectl etcd ctl demo -- endpoint status --cluster -w table', /DB SIZE/);
    await testAlarmsAndSpace(terminal, ns);
    await testMemberCommands(terminal, ns);
    await assertMatchesTranscript('go-plugin.txt', terminal);
  }),
);
