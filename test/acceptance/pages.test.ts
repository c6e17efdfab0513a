/** Follows the guides in docs/ command by command, and checks that each ends as it promises. */
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { root } from '../../scripts/release/bundle.ts';
import { connect } from '../cluster/cluster.ts';
import { bucketIn } from '../e2e/bucket.ts';
import { claim, claimIn, condition, OLDER_VERSION, podsOf, ready, VERSION } from '../e2e/claim.ts';
import { eventually } from '../e2e/eventually.ts';
import { connected, inNamespace } from '../e2e/place.ts';
import { nodeIsBack, quietNode } from '../e2e/quiet-node.ts';
import { readerIn, stepsOf } from '../e2e/reader.ts';

const connection = await connected();
const { cluster } = connection;
const skip = cluster.local ? false : 'needs the local cluster';
const patience = { deadlineMs: 300_000 };

test(
  'first-cluster.md: the key outlives a member, and the deletion of its cluster',
  inNamespace('first', async (place) => {
    await using reader = await readerIn(place);
    const follow = (heading: string) => reader.follow('first-cluster.md', heading);
    assert.match(await follow('Make it'), /3 of 3 members/);
    await follow('Write a key');
    assert.match(await follow('Lose a member'), /demo-1 was replaced.*^hello$/ms);
    await follow('Delete it');
    await follow('Make it');
    assert.match(await reader.run('kubectl etcd ctl demo -- get greeting'), /hello/);
  }),
);

test(
  'upgrade.md: when the commands return, the other version runs',
  { skip },
  inNamespace('upgrade', async (place) => {
    const bucket = await bucketIn(cluster, 'e2e-pages');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    await place.apply(bucket.secret('s3'), claim('demo', { version: OLDER_VERSION, backup }));
    await ready(place, 'demo', patience);
    await using reader = await readerIn(place);
    const follow = (heading: string) => reader.follow('upgrade.md', heading);
    assert.match(await follow('See what would happen'), /restart/i);
    assert.match(await follow('Take a snapshot'), /is complete/);
    await follow('Change the version');
    assert.equal((await claimIn(place, 'demo')).status?.version, VERSION);
    await reader.run('kubectl etcd ctl demo --write -- put written after-the-upgrade');
    await follow('Go back');
    assert.equal((await claimIn(place, 'demo')).status?.version, OLDER_VERSION);
    assert.match(await reader.run('kubectl etcd ctl demo -- get written'), /after-the-upgrade/);
  }),
);

test(
  'quickstart-argocd.md: commits make a cluster and let it grow',
  { skip },
  inNamespace('argocd', async (place, t) => {
    await connect({ addons: ['argocd'] });
    const application = ['-n', 'argocd', 'application/etcd-demo'];
    await using reader = await readerIn(place);
    await reader.run(`git init --bare origin.git; git clone "file://$PWD/origin.git" work; cd work
    git config user.name Reader; git config user.email reader@example.org`);
    const follow = (heading: string, cwd = join(reader.folder, 'work')) =>
      reader.follow('quickstart-argocd.md', heading, { cwd, names: { NAMESPACE: place.namespace } });
    await follow('Add the health checks', root);
    await follow('Commit a cluster');
    try {
      t.diagnostic(await follow('Make the Application'));
      await follow('Change it by a commit');
      await eventually(
        'Argo CD is content',
        async () => assert.match(await cluster.kubectl(['get', ...application]), /Synced +Healthy/),
        patience,
      );
      assert.equal((await podsOf(place, 'demo')).length, 5);
    } finally {
      await cluster.kubectl(['delete', '--ignore-not-found', ...application]);
    }
  }),
);

test(
  'node-died.md: in the end each node has a member again',
  { skip },
  inNamespace('node-died', async (place, t) => {
    const faults = cluster.faults ?? assert.fail('the local cluster has faults');
    const node = await quietNode(connection);
    await place.apply(claim('demo'));
    await ready(place, 'demo', patience);
    const pod = (await podsOf(place, 'demo')).find(({ spec }) => spec?.nodeName === node);
    assert.ok(pod, `demo has a member on ${node}`);
    await using reader = await readerIn(place);
    const names = { NODE: node, MEMBER: pod.metadata.name.replace(/-\w+$/, '') };
    const follow = (heading: string) => reader.follow('node-died.md', heading, { names });
    try {
      await faults.stopNode(node, 'power');
      await condition(() => claimIn(place, 'demo'), 'Degraded', { reason: 'NodeLost' }, patience);
      const told = await follow('Are clients served?');
      t.diagnostic(told);
      assert.match(told, new RegExp(`node ${node} has not been ready.*replaced from`));
      await follow('The node will not come back');
      assert.equal((await claimIn(place, 'demo')).status?.readyMembers, 3);
      await follow('The member finds no node');
    } finally {
      await faults.startNode(node);
    }
    await nodeIsBack(connection, node);
    await follow('Afterwards');
    const staying = (await podsOf(place, 'demo')).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    assert.equal(new Set(staying.map(({ spec }) => spec?.nodeName)).size, 3);
  }),
);

test(
  'quickstart-cluster.md: the checks pass, the images are pushed, and Helm would install them',
  { skip },
  inNamespace('quickstart', async (place, t) => {
    await using reader = await readerIn(place);
    const registry = `${cluster.registry}/quickstart`;
    const how = { cwd: root, names: { REGISTRY: registry } };
    const [check] = await stepsOf('quickstart-cluster.md', 'Check the cluster');
    t.diagnostic(await reader.run(`HOME='${reader.folder}' PATH='${dirname(process.execPath)}':$PATH\n${check}`, how));
    const [install] = await stepsOf('quickstart-cluster.md', 'Install the operator');
    // The other tests need the operator that is installed.
    const printed = await reader.run(`helm() { command helm "$@" --dry-run=server; }\n${install}`, how);
    assert.ok(printed.includes(`package: ${registry}/function-etcd`));
  }),
);
