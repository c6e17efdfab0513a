/** Follows the remedies that depend on Crossplane or a store, which the harness lacks. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { waitUntilArchived } from '../../e2e/support/archive.ts';
import { ensureBucket } from '../../e2e/support/bucket.ts';
import { put, read } from '../../e2e/support/client.ts';
import { anyMember, loseNamespace, SLOW } from '../../e2e/support/disaster.ts';
import { edit, etcdCluster, podOf, ready } from '../../e2e/support/etcd-cluster.ts';
import { eventually } from '../../e2e/support/eventually.ts';
import { connected, inNamespace, type TestNamespace } from '../../e2e/support/namespace.ts';
import { editAsSuggested, waitForSuggestion } from './advice.ts';
import { openTerminal } from './terminal.ts';

const { cluster } = await connected();

const labelPods = (ns: TestNamespace): Promise<string> =>
  edit(ns, 'demo', { podMetadata: { labels: { edited: 'true' } } });
const waitForLabel = (ns: TestNamespace): Promise<void> =>
  eventually('the Pod has the label', async () => assert.ok((await podOf(ns, 'demo-0')).metadata.labels?.edited), SLOW);

test(
  'Crossplane is resumed',
  inNamespace('remedies', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    await ns.apply(etcdCluster('demo'));
    await ready(ns, 'demo', SLOW);

    await ns.kubectl(['annotate', 'etcdcluster', 'demo', 'crossplane.io/paused=true']);
    await labelPods(ns);
    await terminal.type((await waitForSuggestion(terminal, 'demo', 'resumeCrossplane')).command, /annotated/);
    await waitForLabel(ns);
  }),
);

test(
  'a rebuilt cluster finds its data once its destination is corrected',
  { skip: cluster.s3 === undefined && 'needs the S3 server' },
  inNamespace('remedies', async (ns, t) => {
    const terminal = await openTerminal(ns, t);
    const { name, location, secret } = await ensureBucket(cluster, 'remedies');
    const applyWith = (bucket: string): Promise<void> => {
      const backup = { continuous: {}, ifExists: 'Restore', destination: { s3: { ...location, bucket } } } as const;
      return ns.apply(secret('s3'), etcdCluster('demo', { replicas: 1, backup }));
    };
    await applyWith(name);
    await ready(ns, 'demo', SLOW);
    await put(ns, await anyMember(ns), 'greeting', 'hello');
    await waitUntilArchived(ns);

    await loseNamespace(ns);
    await applyWith('misspelt');
    await editAsSuggested(terminal, 'correctDestination', {
      field: 'spec.backup.destination',
      sed: `s/misspelt/${name}/`,
    });
    await ready(ns, 'demo', SLOW);
    assert.equal(await read(ns, await anyMember(ns), 'greeting'), 'hello');
  }),
);
