/** Runs the equivalent of each of the eleven commands of the cozystack/etcd-operator plugin. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bucketIn } from '../e2e/bucket.ts';
import { clusterIn, condition, etcdCluster, podOf, ready } from '../e2e/etcd-cluster.ts';
import { eventually } from '../e2e/eventually.ts';
import { askMember, leaderAndFollower, oneCluster, reachable } from '../e2e/identity.ts';
import { inNamespace, type Place } from '../e2e/place.ts';
import { assertInPage, openTerminal, type Terminal } from './plugin/terminal.ts';

const MIB = 1 << 20;
const PATIENCE = { deadlineMs: 240_000 };

const askEtcd = async (place: Place, path: string, body: object): Promise<unknown> => {
  const [pod] = reachable([await podOf(place, 'demo-0')]);
  return askMember(place, pod ?? assert.fail('demo-0 has no address'), path, body, 20_000);
};
const put = (place: Place, value: string) => askEtcd(place, '/v3/kv/put', { key: btoa('big'), value: btoa(value) });

/** Fills the database with revisions of one key until the operator can no longer reclaim space. */
const fill = (place: Place): Promise<unknown> =>
  eventually(
    'the database is full',
    async () => {
      await assert.rejects(async () => {
        for (;;) await put(place, '.'.repeat(MIB));
      }, /database space exceeded/);
      return condition(() => clusterIn(place, 'demo'), 'Stalled', { reason: 'SpaceExhausted' }, { deadlineMs: 5_000 });
    },
    PATIENCE,
  );

const alarmsAndSpace = async ({ type }: Terminal, place: Place): Promise<void> => {
  await fill(place);
  await type('kubectl etcd ctl demo -- alarm list', /NOSPACE/);
  await type('kubectl etcd ctl demo --write -- alarm disarm', /The operator does this automatically/, 1);
  await type('kubectl etcd explain demo', /compact --physical/, 4);
  await type('kubectl etcd snapshot take demo full', /is complete/);
  await type('kubectl etcd snapshot download full', /Checksum verified/);
  await type('etcdutl snapshot restore full.db --data-dir restored 2>/dev/null && ls restored/member/snap', /^db$/m);
  const revision = `kubectl etcd ctl demo -- get / -w fields | sed -n 's/^"Revision" : //p'`;
  await type(`kubectl etcd ctl demo --write -- compact --physical "$(${revision})"`, /compacted revision/);
  await eventually('clients can write again', () => put(place, 'small'), PATIENCE);
  await ready(place, 'demo', PATIENCE);
  await type('kubectl etcd ctl demo -- alarm list', /^$/);
  await type('kubectl etcd defrag demo now --all', /3 members defragmented/);
};

const members = async ({ type }: Terminal, place: Place): Promise<void> => {
  await type('kubectl etcd replace demo-1 --yes', /demo-1 was replaced/);
  await type('kubectl etcd lead demo-1', /demo-1 is the leader until/);
  assert.equal((await leaderAndFollower(place, 'demo')).leader, 'demo-1');
  await eventually('etcd accepts an unknown member', () =>
    askEtcd(place, '/v3/cluster/member/add', { peerURLs: ['http://elsewhere:2380'], isLearner: true }),
  );
  await condition(() => clusterIn(place, 'demo'), 'Stalled', { reason: 'MemberListUnknownMember' }, PATIENCE);
  const idOf = (word: string): string => `"$(kubectl etcd ctl demo -- member list | grep ${word} | cut -d, -f1)"`;
  await type(`kubectl etcd ctl demo --write -- member remove ${idOf('demo-0')}`, /would interfere/, 1);
  await type(`kubectl etcd ctl demo --write -- member remove ${idOf('elsewhere')}`, /removed from cluster/);
  for (const replicas of [4, 3]) {
    await type(`kubectl scale etcdcluster demo --replicas=${replicas}`, /scaled/);
    await ready(place, 'demo', PATIENCE);
    await eventually('etcd lists all members', () => oneCluster(place, 'demo', replicas));
    await type('kubectl etcd ctl demo -- member list', new RegExp(`^(.*, started, .*\n){${replicas}}$`));
  }
};

test(
  'every command of the cozystack/etcd-operator plugin has a working equivalent',
  inNamespace('go-commands', async (place, t) => {
    const bucket = await bucketIn(place.cluster, 'backups');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    await place.apply(bucket.secret('s3'), etcdCluster('demo', { options: { quotaBackendBytes: 80 * MIB }, backup }));
    await ready(place, 'demo', PATIENCE);
    const terminal = await openTerminal(place, t);
    await terminal.type('kubectl etcd status demo', /leader/);
    await terminal.type('kubectl etcd ctl demo -- endpoint status --cluster -w table', /DB SIZE/);
    await alarmsAndSpace(terminal, place);
    await members(terminal, place);
    await assertInPage('go-plugin.txt', terminal);
  }),
);
