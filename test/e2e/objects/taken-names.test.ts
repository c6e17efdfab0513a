/** Unrelated objects have names that a cluster needs. They stay as they are, and the cluster continues without them. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KEY_ANNOTATION } from '../../../api/ownership.ts';
import { variant } from '../../tools/variants.ts';
import { createDocsRunner } from '../support/docs-runner.ts';
import { condition, edit, etcdCluster, getCluster, ready } from '../support/etcd-cluster.ts';
import { eventually } from '../support/eventually.ts';
import { issuers } from '../support/issuers.ts';
import { allKinds, inNamespace, type TestNamespace } from '../support/namespace.ts';

const SLOW = { deadlineMs: 180_000 };

const versionsOf = (ns: TestNamespace, ...objects: string[]): Promise<string> =>
  ns.kubectl(['get', ...objects, '-o', 'custom-columns=VERSION:.metadata.resourceVersion']);

const waitForTaken = async (ns: TestNamespace, ...objects: string[]): Promise<void> => {
  const expected = { status: 'True', reason: 'NameTaken', pattern: new RegExp(`^${objects.join(', ')} `) } as const;
  await condition(() => getCluster(ns, 'demo'), 'Stalled', expected, SLOW);
  assert.deepEqual((await getCluster(ns, 'demo')).status?.takenNames, objects);
};

test(
  'a cluster waits for the names of its Services, and later for that of its EtcdDefragPolicy',
  inNamespace('taken', async (ns) => {
    await using reader = await createDocsRunner(ns);
    const services = ['Service/demo', 'Service/demo-client'];
    for (const name of ['demo', 'demo-client'])
      await ns.kubectl(['create', 'service', 'clusterip', name, '--tcp=2379']);
    const before = await versionsOf(ns, ...services);
    const demo = etcdCluster('demo', { replicas: 1 });
    await ns.apply(demo);
    await waitForTaken(ns, ...services);
    assert.deepEqual(await ns.list(allKinds.etcdmembers), []);
    await ns.kubectl(['delete', 'etcdcluster', 'demo', '--cascade=foreground']);
    await ns.apply(demo);
    await waitForTaken(ns, ...services);
    assert.equal(await versionsOf(ns, ...services), before);

    const advice = await reader.run('kubectl etcd explain demo');
    await reader.run(/kubectl delete Service.*/.exec(advice)?.[0] ?? assert.fail(advice));
    await ready(ns, 'demo', SLOW);

    const policy = 'EtcdDefragPolicy/demo-of-claim';
    const theirs = {
      apiVersion: demo.apiVersion,
      kind: 'EtcdDefragPolicy',
      metadata: { name: 'demo-of-claim' },
      spec: { clusterRef: { name: 'other' }, schedule: '0 3 * * *' },
    };
    await ns.apply(theirs);
    const version = await versionsOf(ns, policy);
    await edit(ns, 'demo', { networkPolicy: {}, defragmentation: {} });
    await waitForTaken(ns, policy);
    assert.equal(await versionsOf(ns, policy), version);
    const composed = await ns.kubectl(['get', 'networkpolicy', 'demo-members', '-o', 'json']);
    assert.match(composed, /snapshot-of/, 'the rest of the edit is applied');

    await reader.follow('runbooks/change-stuck.md', 'A name is taken', {
      names: { OBJECT: policy, KEY: 'defragmentation' },
    });
    await condition(() => getCluster(ns, 'demo'), 'Accepted', { status: 'True' }, SLOW);
    assert.equal((await getCluster(ns, 'demo')).status?.takenNames, undefined);
    assert.equal(await ns.kubectl(['get', policy, '-o', 'jsonpath={.metadata.ownerReferences[0].name}']), 'demo');
  }),
);

variant(
  'Crossplane continues after it has failed to apply an object that was handed over',
  inNamespace('taken-failed', async (ns) => {
    await using reader = await createDocsRunner(ns);
    const demo = () => getCluster(ns, 'demo');
    // It cannot become headless, so every attempt fails.
    await ns.kubectl(['create', 'service', 'clusterip', 'demo', '--tcp=2379']);
    await ns.apply(etcdCluster('demo', { replicas: 1 }));
    await waitForTaken(ns, 'Service/demo');
    const handOver = () =>
      reader.follow('runbooks/change-stuck.md', 'A name is taken', {
        names: { OBJECT: 'service/demo', KEY: 'peer-service' },
      });
    await handOver();
    await condition(demo, 'Stalled', { status: 'True', reason: 'ObjectRefused' }, SLOW);

    await ns.kubectl(['annotate', 'service/demo', `${KEY_ANNOTATION}-`]);
    await edit(ns, 'demo', { defragmentation: {} });
    await condition(demo, 'Synced', { status: 'False', pattern: /without required/ }, SLOW);
    await handOver();
    await condition(demo, 'Stalled', { status: 'True', reason: 'ObjectRefused' }, SLOW);

    await ns.kubectl(['delete', 'service/demo']);
    await ready(ns, 'demo', SLOW);
  }),
);

variant(
  'neither an unrelated Certificate nor the Secret that cert-manager would write is overwritten',
  inNamespace('taken-tls', async (ns) => {
    const [certificate, secret] = ['Certificate/demo-server', 'Secret/demo-server-tls'];
    const theirs = {
      apiVersion: 'cert-manager.io/v1',
      kind: 'Certificate',
      metadata: { name: 'demo-server' },
      spec: { secretName: 'theirs', dnsNames: ['example.org'], issuerRef: { name: 'ca' } },
    };
    await ns.apply(...issuers('ca'), theirs);
    await ns.kubectl(['create', 'secret', 'generic', 'demo-server-tls', '--from-literal=tls.key=theirs']);
    const version = await versionsOf(ns, secret);
    await ns.apply(
      etcdCluster('demo', { replicas: 1, tls: { client: { certManager: { serverIssuerRef: { name: 'ca' } } } } }),
    );
    const demo = () => getCluster(ns, 'demo');
    await condition(demo, 'Accepted', { reason: 'NameTaken', pattern: new RegExp(certificate) }, SLOW);
    assert.equal(
      await ns.kubectl(['get', certificate, '-o', 'jsonpath={.spec.secretName}{.metadata.ownerReferences}']),
      'theirs',
    );

    await ns.kubectl(['delete', certificate]);
    await condition(demo, 'Accepted', { status: 'True' }, SLOW);
    await condition(demo, 'Stalled', { reason: 'SecretTaken', pattern: /demo-server-tls/ }, SLOW);
    await eventually(
      'cert-manager has tried to write the Secret',
      async () => {
        const log = await ns.cluster.kubectl(['-n', 'cert-manager', 'logs', 'deployment/cert-manager', '--since=3m']);
        assert.ok(log.includes('was not issued for the EtcdCluster'));
      },
      SLOW,
    );
    assert.equal(await versionsOf(ns, secret), version);
    await ns.kubectl(['delete', secret]);
    await ready(ns, 'demo', SLOW);
  }),
);
