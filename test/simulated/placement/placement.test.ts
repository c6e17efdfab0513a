import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { explain } from '../../../kubectl/commands/explain/command.ts';
import { status } from '../../../kubectl/commands/status/command.ts';
import { TOPOLOGY_KEYS } from '../../../runtime/core/placement/domains.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { argoHealth, pluginContext, runPlugin, scrapeMetrics } from '../status/views.ts';
import { withCluster } from '../support/canary.ts';
import type { Harness } from '../support/harness.ts';

const TYPE = 'PlacementHealthy';
const condition = ({ etcdCluster }: Harness) => etcdCluster?.status?.conditions?.find(({ type }) => type === TYPE);

/** Nodes after the third have no kubelet and are cordoned. */
const inZones =
  (zones: string) =>
  ({ store }: Harness): void => {
    for (const [index, zone] of [...zones].entries()) {
      const name = `node-${index}`;
      const node = store.get({ resource: resources.nodes, name });
      const labels = { [TOPOLOGY_KEYS.node]: name, [TOPOLOGY_KEYS.zone]: zone };
      store.put(resources.nodes, {
        spec: { unschedulable: true },
        ...node,
        metadata: { ...node?.metadata, name, labels },
      });
    }
  };

describe('PlacementHealthy', () => {
  for (const [zones, reason, message] of [
    ['', 'MembersSpread', /any one node$/],
    ['aaa', 'MembersSpread', /but not of zone a/],
    ['abb', 'MembersSpread', /but not of zone b/],
    ['abc', 'MembersSpread', /node or zone$/],
    ['abbc', 'QuorumInOneZone', /^zone b holds 2 of 3 voters/],
  ] as const) {
    it(
      `is ${reason} with nodes in the zones "${zones}"`,
      withCluster(
        {},
        async (harness) => {
          assert.equal(condition(harness)?.reason, reason);
          assert.match(condition(harness)?.message ?? '', message);
          const { code, text } = await runPlugin(pluginContext(harness), status, 'demo');
          assert.deepEqual([code, text.includes(condition(harness)?.message ?? '?')], [0, true]);
        },
        inZones(zones),
      ),
    );
  }

  it(
    'reports a shared node without making the cluster unhealthy',
    withCluster(
      {},
      async (harness) => {
        assert.deepEqual([condition(harness)?.status, condition(harness)?.reason], ['False', 'QuorumOnOneNode']);
        assert.deepEqual([harness.etcdCluster, harness.quorum].map(argoHealth), ['Healthy', 'Healthy']);
        assert.match(await scrapeMetrics(harness), /placement_at_risk\{.*cluster="demo",reason="QuorumOnOneNode"\} 1/);
        const { code, text } = await runPlugin(pluginContext(harness), explain, 'demo');
        assert.equal(code, 0);
        assert.match(text, new RegExp(`kubectl etcd replace demo-[^${harness.leader()}]`));

        harness.edit({ replicas: 1 });
        await harness.settled();
        assert.equal(condition(harness)?.status, 'Unknown');
        assert.doesNotMatch(await scrapeMetrics(harness), /placement_at_risk\{/);
      },
      ({ kubelet }) => kubelet.cordon('node-2'),
    ),
  );

  it(
    'is absent for one member',
    withCluster({ replicas: 1 }, async (harness) => assert.equal(condition(harness), undefined)),
  );

  it(
    'is Unknown while a voter cannot be scheduled',
    withCluster({}, async (harness) => {
      const { metadata, spec } = harness.podOf(1);
      harness.kubelet.cordon(spec?.nodeName ?? '');
      harness.remove(resources.pods, metadata.name);
      await harness.until((now) => condition(now)?.status === 'Unknown', 'the placement is unknown', 1_800_000);
    }),
  );

  it('appears in the write that reports Ready, and stays the same during restarts and scaling', () => {
    const written: (readonly [ready: string | undefined, placement: string | undefined])[] = [];
    return withCluster(
      {},
      async (harness) => {
        harness.remove(resources.pods, harness.podOf(1).metadata.name);
        await harness.advance(30_000);
        for (const edit of [{ version: '3.7.3' }, { replicas: 5 }, { replicas: 3 }]) {
          harness.edit(edit);
          await harness.settled();
        }
        const first = written.findIndex(([, placement]) => placement !== undefined);
        assert.equal(
          first,
          written.findIndex(([ready]) => ready === 'True'),
        );
        assert.deepEqual([...new Set(written.slice(first).map(([, placement]) => placement))], ['True']);
      },
      ({ store }) =>
        store.onChange(({ object }) => {
          const read = (type: string) =>
            (object as unknown as EtcdQuorum).status?.conditions?.find((condition) => condition.type === type)?.status;
          if (object.kind === 'EtcdQuorum') written.push([read('Ready'), read(TYPE)]);
        }),
    )();
  });
});
