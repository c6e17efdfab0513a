/** The upgrade checks, on clusters that the function and the controller have built. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { describe, it } from 'node:test';
import type { EtcdClusterSpec } from '../../../api/generated/etcdcluster.gen.ts';
import { OPEN_NETWORK_POLICY } from '../../../api/network-access.ts';
import { fullTls, putCertificates } from '../../../test/simulated/certificates/tls-secrets.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../../../test/simulated/support/harness.ts';
import { authOn, setRootPassword } from '../../../test/simulated/users/auth.crashes.ts';
import { type Frozen, membersIn } from '../../../test/unit/stored/pipeline.ts';
import { forbidding } from '../user.fixture.ts';
import { networkPolicies, readClusters } from './read-installation.ts';
import type { Check } from './result.ts';
import { type InstalledCluster, upgradeChecks } from './upgrade.ts';

const checksFor = async ({ server: { kube } }: Pick<Harness, 'server'>): Promise<Check[]> =>
  upgradeChecks(await readClusters({ kube, signal: new AbortController().signal, deadlineMs: undefined }));

/** Runs `use` with a cluster from which the default NetworkPolicy is removed, because earlier releases had none. */
const beforeUpgrade = async (spec: object, use: (harness: Harness) => Promise<void>): Promise<void> => {
  const harness = createHarness();
  try {
    putCertificates(harness);
    setRootPassword(harness, 'first');
    harness.apply({ replicas: 1, ...spec });
    await harness.until(({ quorum }) => quorum?.status?.phase === 'Running' || 'takeover' in spec, 'it runs');
    await harness.advance(10_000);
    const own = { resource: networkPolicies, namespace: NAMESPACE, name: `${CLUSTER}-members` };
    if (!('networkPolicy' in spec) && harness.store.get(own) !== undefined) {
      assert.deepEqual(await checksFor(harness), [], 'nothing is reported after the upgrade');
      harness.store.delete(own);
    }
    await use(harness);
  } finally {
    await harness.close();
  }
};

const serverOnly = { client: { serverSecretRef: fullTls.client.serverSecretRef } };

describe('kubectl etcd check before an upgrade', () => {
  for (const [what, spec] of Object.entries({ 'without TLS': {}, 'with a server certificate': { tls: serverOnly } })) {
    it(`names a cluster ${what}, with the edit that keeps its clients`, () =>
      beforeUpgrade(spec, async (harness) => {
        const [{ result, says, todo = '' } = assert.fail(), ...others] = await checksFor(harness);
        assert.deepEqual([result, others], ['Warning', []]);
        assert.match(says, /^team-a\/demo .* admits only its own namespace/);
        const [, patch = ''] = /kubectl patch etcdcluster demo -n team-a --type=merge -p '(.*)'$/.exec(todo) ?? [];
        assert.deepEqual((JSON.parse(patch) as { spec: EtcdClusterSpec }).spec, { networkPolicy: OPEN_NETWORK_POLICY });
      }));
  }

  for (const [what, spec] of Object.entries({
    'client certificates': { tls: fullTls },
    passwords: { tls: serverOnly, ...authOn },
    'spec.networkPolicy': { networkPolicy: OPEN_NETWORK_POLICY },
    'spec.takeover': { takeover: { service: 'old' } },
  })) {
    it(`does not name a cluster with ${what}`, () =>
      beforeUpgrade(spec, async (harness) => {
        assert.ok(harness.quorum);
        assert.deepEqual(await checksFor(harness), []);
      }));
  }

  it('does not name a cluster that another NetworkPolicy in its namespace restricts', () =>
    beforeUpgrade({}, async (harness) => {
      const deny = (namespace: string): void =>
        void harness.store.put(networkPolicies, { metadata: { name: 'deny', namespace }, spec: { podSelector: {} } });
      deny('elsewhere');
      assert.equal((await checksFor(harness)).length, 1);
      deny(NAMESPACE);
      assert.deepEqual(await checksFor(harness), []);
    }));

  it('names the permission that it lacks', () =>
    beforeUpgrade({}, async (harness) => {
      for (const kind of ['etcdquorums', 'etcdmembers', 'networkpolicies']) {
        const says = `you lack permission to list ${kind} in all namespaces`;
        assert.deepEqual(await checksFor(forbidding(harness, `list ${kind}`)), [
          { name: 'clusters', result: 'Unknown', says },
        ]);
      }
    }));
});

describe('kubectl etcd check on the objects of the previous release', () => {
  const frozen = readFileSync(new URL('../../../test/unit/stored/ef69681.jsonl', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => JSON.parse(line) as Frozen);

  const checksOf = (which: string, change: (cluster: InstalledCluster) => void = () => undefined): string[] => {
    const { objects } = structuredClone(frozen.find(({ name }) => name === which)) ?? assert.fail(which);
    const quorum = objects.quorum ?? assert.fail();
    const cluster = { name: 'demo', namespace: 'a', quorum, members: membersIn(objects), networkPolicies: [] };
    change(cluster);
    return upgradeChecks({ known: true, value: [cluster] })
      .filter(({ name }) => name !== 'network')
      .map(({ says, todo = '' }) => `${says}; ${todo}`);
  };

  it('names only the cluster whose peers are less protected than its clients', () => {
    const named = frozen.filter(({ name }) => checksOf(name).length > 0).map(({ name }) => name);
    assert.deepEqual(named, ['server certificate only']);
  });

  for (const [spec, expected] of [
    [{ replicas: 3 }, /after the upgrade, so that they use TLS among themselves; $/],
    [{ replicas: 0 }, /once it has resumed/],
    [{ replicas: 1 }, /is unavailable meanwhile; .*"replicas":3/],
    [{ replicas: 1, medium: 'Memory' }, /is Stalled until it has three; .*"replicas":3/],
  ] as const) {
    it(`says what the restart means with ${JSON.stringify(spec)}`, () =>
      assert.match(
        checksOf('server certificate only', ({ quorum }) => Object.assign(quorum.spec, spec)).join(),
        expected,
      ));
  }

  it('names a cluster whose affinity has replaced the default one', () => {
    const checks = checksOf('no storage size', ({ members }) => {
      for (const { spec } of members) spec.template.spec.affinity = { nodeAffinity: {} };
    });
    assert.match(checks.join(), /prefer separate nodes/);
  });

  it('names a cluster whose members share a node, unless it has decided about rebalancing', () => {
    const sharing = (rebalance?: boolean): string[] =>
      checksOf('no storage size', ({ quorum }) => {
        Object.assign(quorum.spec, { rebalance });
        Object.assign(quorum, { status: { conditions: [{ type: 'PlacementHealthy', status: 'False' }] } });
      });
    assert.match(sharing().join(), /a member moves .*"rebalance":false/);
    assert.deepEqual([sharing(false), sharing(true)], [[], []]);
  });
});
