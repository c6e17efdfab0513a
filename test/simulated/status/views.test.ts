/** Tests what the plugin, the metrics and Argo CD show for adopted and suspended clusters, against the full operator. */

import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { ctl } from '../../../kubectl/commands/ctl/command.ts';
import { defrag } from '../../../kubectl/commands/defrag/command.ts';
import { explain } from '../../../kubectl/commands/explain/command.ts';
import { lead } from '../../../kubectl/commands/lead/command.ts';
import { logs } from '../../../kubectl/commands/logs/command.ts';
import { replace } from '../../../kubectl/commands/replace/command.ts';
import { status } from '../../../kubectl/commands/status/command.ts';
import { loadClusterPage } from '../../../kubectl/commands/ui/command.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { requestDefrag } from '../defragmentation/defrag.crashes.ts';
import { withCluster } from '../support/canary.ts';
import { runCrashTest } from '../support/crashes.ts';
import { type Harness, NAMESPACE } from '../support/harness.ts';
import { OLD_PODS } from '../takeover/adoption.crashes.ts';
import { adopt, breakOldPod, urlOf } from '../takeover/old-stateful-set.ts';
import { argoHealth, pluginContext, runPlugin, scrapeMetrics } from './views.ts';

describe('a cluster that is adopted in place', () => {
  const test = (name: string, run: (harness: Harness) => Promise<void>) =>
    it(name, async () => void (await runCrashTest({ name, setup: adopt, run })));

  test('is healthy, with the adopted Pods as its members', async (harness) => {
    const ctx = pluginContext(harness, { metrics: async () => '' });
    const { code, text } = await runPlugin(ctx, status, 'demo');
    assert.equal(code, 0);
    assert.match(text, /3 of 3 members, one can fail/);
    assert.match(text, /^mydb-\d \(adopted\) +leader +another +serving +3\./m);
    assert.doesNotMatch(text, /demo-0|Placement/);
    assert.match((await runPlugin(ctx, explain, 'demo')).text, /StatefulSet mydb.*No action is needed/s);
    const page = await loadClusterPage(ctx, new Map(), NAMESPACE, 'demo');
    assert.deepEqual([page.measures.map(({ pod }) => pod), page.database.volume], [OLD_PODS, undefined]);
    assert.match(await scrapeMetrics(harness), /are="serving"\} 3\n.*are="voters"\} 3/);
    for (const object of [harness.etcdCluster, harness.quorum]) assert.equal(argoHealth(object), 'Healthy');
    assert.match((await runPlugin(ctx, replace, 'demo-1')).text, /adopted in place/);
    await assert.rejects(runPlugin(ctx, lead, 'mydb-1'), /adopted in place/);
    assert.match((await runPlugin(ctx, lead, 'demo-1')).text, /adopted in place/);
  });

  test('points to a failing Pod and reads its log, even if it was recreated without our labels', async (harness) => {
    breakOldPod(harness, 'mydb-1');
    await harness.advance(15_000);
    harness.change(resources.pods, 'mydb-1', ({ metadata, spec }) => {
      metadata.labels = { 'statefulset.kubernetes.io/pod-name': 'mydb-1' };
      spec?.containers.push({ name: 'proxy' }, { name: 'db', ports: [{ containerPort: 2379 }] });
    });
    const ctx = pluginContext(harness, { read: async (args) => `2030-01-01T00:00:00.000Z ${args.join(' ')}` });
    const { code, text } = await runPlugin(ctx, explain, 'demo');
    assert.equal(code, 2);
    assert.match(text, /2 of 3 members, none can fail.*OldMemberDown.*describe pod mydb-1/s);
    assert.match((await runPlugin(ctx, logs, 'demo')).text, /logs mydb-1 --container=db/);
  });

  test('counts own and adopted voters while both exist', async (harness) => {
    harness.edit({ takeover: { mode: 'Join', keepOldMembers: true } });
    await harness.advance(120_000);
    const { text } = await runPlugin(pluginContext(harness), status, 'demo');
    assert.match(text, /two can fail/);
    assert.equal(text.match(/(leader|voter) .* serving/g)?.length, 6);

    // A StatefulSet with the cluster's name has Pods with the names of the EtcdMembers.
    harness.change(resources.etcdquorums, 'demo', (quorum) => {
      quorum.status = JSON.parse(JSON.stringify(quorum.status).replaceAll('mydb-', 'demo-'));
    });
    const renamed = await runPlugin(pluginContext(harness), status, 'demo');
    assert.deepEqual(renamed.text.match(/\S+ +leader/g), ['(adopted)  leader']);
    await harness.advance(60_000);
  });

  test('runs etcdctl in a temporary Pod with the image and user of the spec', async (harness) => {
    const temporary = () => harness.pods.find(({ metadata }) => metadata.name.includes('etcdctl'));
    const run = async (): Promise<number> => {
      const { containers: [container] = [], securityContext } = temporary()?.spec ?? {};
      const { spec } = harness.member(0).spec.template;
      assert.equal(container?.image, spec.containers[0]?.image);
      assert.equal(securityContext?.runAsUser, spec.securityContext?.runAsUser);
      assert.deepEqual(container?.env?.[0]?.value?.split(',').toSorted(), OLD_PODS.map(urlOf));
      return 7;
    };
    const running = { phase: 'Running', containerStatuses: [{ name: 'etcdctl', state: { running: {} } }] };
    const pause = async () =>
      harness.change(resources.pods, temporary()?.metadata.name ?? '', (pod) =>
        Object.assign(pod, { status: running }),
      );
    assert.equal((await runPlugin({ ...pluginContext(harness, { run }), pause }, ctl, 'demo', 'get', 'a')).code, 7);
  });
});

describe('a suspended cluster', () => {
  const test = (name: string, run: (harness: Harness) => Promise<void>) =>
    it(
      name,
      withCluster({}, async (harness) => {
        harness.edit({ suspend: true });
        await harness.advance(10_000);
        await run(harness);
      }),
    );

  test('is shown as suspended, and refuses requests that would wait indefinitely', async (harness) => {
    const ctx = pluginContext(harness);
    const { code, text } = await runPlugin(ctx, explain, 'demo');
    assert.equal(code, 0);
    assert.match(text, /^demo is suspended\. It is serving.*remove spec\.suspend/s);
    assert.match((await runPlugin(ctx, status)).text, /demo +suspended +3\/3/);
    assert.match((await runPlugin(ctx, replace, 'demo-1')).text, /is suspended/);
    assert.match((await runPlugin(ctx, defrag, 'demo')).text, /is suspended/);
    assert.match((await runPlugin(ctx, lead, `demo-${(harness.leader() + 1) % 3}`)).text, /is suspended/);
    assert.match(await scrapeMetrics(harness), /cluster_suspended\{.*cluster="demo"\} 1/);
    requestDefrag(harness, 'now');
    await harness.advance(10_000);
    for (const object of [harness.etcdCluster, harness.quorum, harness.get(resources.etcddefrags, 'now')])
      assert.equal(argoHealth(object), 'Suspended');
  });

  test('needs action if an edit is pending', async (harness) => {
    harness.edit({ version: '3.7.3' });
    await harness.advance(30_000);
    assert.equal((await runPlugin(pluginContext(harness), status, 'demo')).code, 4);
    assert.equal(argoHealth(harness.etcdCluster), 'Suspended');
  });

  test('is degraded without a member, and does not promise a repair', async (harness) => {
    harness.remove(resources.pods, harness.podOf(1).metadata.name);
    await harness.advance(30_000);
    const { code, text } = await runPlugin(pluginContext(harness), explain, 'demo');
    assert.deepEqual([code, argoHealth(harness.etcdCluster)], [2, 'Degraded']);
    assert.match(text, /remove spec\.suspend/);
    assert.doesNotMatch(text, /resolve automatically|Wait, because/);
    harness.edit({ suspend: null });
    await harness.settled();
  });
});
