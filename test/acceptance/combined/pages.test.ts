/** Follows the guides in docs/ command by command, and checks the documented result. */
import assert from 'node:assert/strict';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { cacheDirectory } from '../../../scripts/lib/cache.ts';
import { root } from '../../../scripts/release/bundle.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { createDocsRunner, readShellBlocks } from '../../e2e/support/docs-runner.ts';
import {
  condition,
  etcdCluster,
  getCluster,
  OLDER_VERSION,
  podsOf,
  ready,
  VERSION,
} from '../../e2e/support/etcd-cluster.ts';
import { evacuateNode, waitForNode } from '../../e2e/support/evacuate-node.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { connected, inNamespace } from '../../e2e/support/namespace.ts';
import { connect } from '../../tools/cluster/cluster.ts';
import { libraryFiles, startMirror } from '../support/mirror.ts';

const connection = await connected();
const { cluster } = connection;
const skip = cluster.local ? false : 'needs the local cluster';
const longWait = { deadlineMs: 300_000 };

test(
  'quickstart.md: a key survives the replacement of a member and the deletion of its cluster',
  inNamespace('first', async (ns) => {
    await using reader = await createDocsRunner(ns);
    const follow = (heading: string) => reader.follow('getting-started/quickstart.md', heading);
    assert.match(await follow('Create a cluster'), /3 of 3 members/);
    await follow('Write a key');
    assert.match(await follow('Replace a member'), /demo-1 was replaced.*^hello$/ms);
    await follow('Delete the cluster');
    await follow('Create a cluster');
    assert.match(await reader.run('kubectl etcd ctl demo -- get greeting'), /hello/);
  }),
);

test(
  'upgrading-etcd.md: the target version is running when the commands return',
  { skip },
  inNamespace('upgrade', async (ns) => {
    const bucket = await ensureBucket(cluster, 'e2e-pages');
    const backup = { schedule: '0 0 1 1 *', destination: { s3: bucket.location } };
    await ns.apply(bucket.secret('s3'), etcdCluster('demo', { version: OLDER_VERSION, backup }));
    await ready(ns, 'demo', longWait);
    await using reader = await createDocsRunner(ns);
    const follow = (heading: string) => reader.follow('guides/upgrading-etcd.md', heading);
    assert.match(await follow('Preview the upgrade'), /restart/i);
    assert.match(await follow('Take a snapshot'), /is complete/);
    await follow('Change the version');
    assert.equal((await getCluster(ns, 'demo')).status?.version, VERSION);
    await reader.run('kubectl etcd ctl demo --write -- put written after-the-upgrade');
    await follow('Roll back');
    assert.equal((await getCluster(ns, 'demo')).status?.version, OLDER_VERSION);
    assert.match(await reader.run('kubectl etcd ctl demo -- get written'), /after-the-upgrade/);
  }),
);

test(
  'gitops.md: commits create a cluster and scale it up',
  { skip },
  inNamespace('argocd', async (ns, t) => {
    await connect({ addons: ['argocd'] });
    const application = ['-n', 'argocd', 'application/etcd-demo'];
    await using reader = await createDocsRunner(ns);
    await reader.run(`git init --bare origin.git; git clone "file://$PWD/origin.git" work; cd work
    git config user.name Reader; git config user.email reader@example.org`);
    const follow = (heading: string, cwd = join(reader.directory, 'work')) =>
      reader.follow('guides/gitops.md', heading, { cwd, names: { NAMESPACE: ns.namespace } });
    await follow('Add the health checks', root);
    await follow('Commit a cluster');
    try {
      t.diagnostic(await follow('Create the Application'));
      await follow('Scale with a commit');
      await eventually(
        'the Application is synced and healthy',
        async () => assert.match(await cluster.kubectl(['get', ...application]), /Synced +Healthy/),
        longWait,
      );
      assert.equal((await podsOf(ns, 'demo')).length, 5);
    } finally {
      await cluster.kubectl(['delete', '--ignore-not-found', ...application]);
    }
  }),
);

test(
  'node-failure.md: every node ends up with a member again',
  { skip },
  inNamespace('node-died', async (ns, t) => {
    const faults = cluster.faults ?? assert.fail('the local cluster supports fault injection');
    const node = await evacuateNode(connection);
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', longWait);
    const pod = (await podsOf(ns, 'demo')).find(({ spec }) => spec?.nodeName === node);
    assert.ok(pod, `demo has a member on ${node}`);
    await using reader = await createDocsRunner(ns);
    const names = { NODE: node, MEMBER: pod.metadata.name.replace(/-\w+$/, '') };
    const follow = (heading: string) => reader.follow('runbooks/node-failure.md', heading, { names });
    try {
      await faults.stopNode(node, 'power');
      await condition(() => getCluster(ns, 'demo'), 'Degraded', { reason: 'NodeLost' }, longWait);
      const output = await follow('Diagnosis');
      t.diagnostic(output);
      assert.match(output, new RegExp(`node ${node} has not been ready.*replaced after`));
      await follow('The node will not come back');
      assert.equal((await getCluster(ns, 'demo')).status?.readyMembers, 3);
      await follow('The member is unschedulable');
    } finally {
      await faults.startNode(node);
    }
    await waitForNode(connection, node);
    await follow('Spread the members again');
    const staying = (await podsOf(ns, 'demo')).filter(({ metadata }) => metadata.deletionTimestamp === undefined);
    assert.equal(new Set(staying.map(({ spec }) => spec?.nodeName)).size, 3);
  }),
);

test(
  'quickstart.md: the checks pass, the images are pushed, and Helm would install them',
  { skip },
  inNamespace('quickstart', async (ns, t) => {
    await using reader = await createDocsRunner(ns);
    await using mirror = await startMirror([], await libraryFiles());
    const registry = `${cluster.registry}/quickstart`;
    const how = { cwd: root, names: { REGISTRY: registry } };
    const [install] = await readShellBlocks('getting-started/quickstart.md', 'Install the operator');
    // Use a dry run, because the other tests need the installed operator.
    const dryRun = install.replace('--registry REGISTRY', '$& --dry-run=server');
    // The plugin is installed below HOME. The cache stays where it is, or the build would fetch its tools again.
    const variables = `HOME='${reader.directory}' ETCD_OPERATOR_CACHE='${dirname(cacheDirectory())}' ETCD_OPERATOR_DOWNLOADS=${mirror.url}`;
    const printed = await reader.run(`export ${variables} PATH='${dirname(process.execPath)}':$PATH\n${dryRun}`, how);
    t.diagnostic(printed);
    assert.match(printed, /The etcd operator is ready.*The operator is installed correctly/s);
  }),
);
