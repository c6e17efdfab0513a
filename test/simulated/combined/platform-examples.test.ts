/** The examples for Cozystack and Kamaji. test/acceptance/combined/cozystack.test.ts runs them against real etcd. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { parse } from 'yaml';
import type { EtcdCluster } from '../../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../../api/generated/etcdmember.gen.ts';
import type { EtcdPolicy } from '../../../api/generated/etcdpolicy.gen.ts';
import { clientAddress, connectionConfigMapName, inUseSecretName } from '../../../api/names.ts';
import { matchesSelector, type Selector } from '../../../api/selectors.ts';
import { reconcile } from '../../../functions/policy/policy.fixture.ts';
import { resources } from '../../../runtime/ports/kube.ts';
import { type DataStore, readExample } from '../../e2e/support/application-examples.ts';
import { peerIdentity, serverIdentity } from '../../e2e/support/own-secrets.ts';
import { ca, clusterIdentity, longValidity, operator, peerCA, putTlsSecret } from '../certificates/tls-secrets.ts';
import { CLUSTER, createHarness, type Harness, NAMESPACE } from '../support/harness.ts';
import { condition } from '../support/observe.ts';

const INSTANCE = 'app.kubernetes.io/instance';

// The harness has a fixed cluster name and namespace.
const chart = await readExample('cozystack.yaml', {
  'etcd.tenant-root': `${CLUSTER}.${NAMESPACE}`,
  [`${INSTANCE}: etcd`]: `${INSTANCE}: ${CLUSTER}`,
});
const { spec } = chart.find<EtcdCluster>('EtcdCluster');
const policy = (await readExample('cozystack-policy.yaml')).find<EtcdPolicy>('EtcdPolicy');

const installChart = async (t: TestContext, storage: object = {}): Promise<Harness> => {
  const harness = createHarness();
  t.after(() => harness.close());
  const issued = (name: string) => ({
    ...longValidity,
    dnsNames: chart.find<{ spec: { dnsNames: string[] } }>('Certificate', name).spec.dnsNames,
  });
  putTlsSecret(harness, 'etcd-server-tls', serverIdentity(ca, clusterIdentity, issued('etcd-server')));
  putTlsSecret(
    harness,
    'etcd-peer-tls',
    peerIdentity(peerCA, clusterIdentity, issued('etcd-peer')),
    peerCA.certificate,
  );
  putTlsSecret(harness, 'etcd-client-tls', operator);
  harness.apply({ ...spec, storage: { ...spec.storage, ...storage } });
  await harness.settled();
  return harness;
};

describe("Cozystack's chart", () => {
  it("gets a healthy cluster whose ConfigMap has the DataStore's address, and whose Pods its selectors match", async (t) => {
    const harness = await installChart(t);
    assert.equal(condition(harness, 'CertificatesValid')?.status, 'True');
    assert.deepEqual(
      harness.events.filter(({ type }) => type === 'Warning'),
      [],
    );
    const [address] = chart.find<DataStore>('DataStore').spec.endpoints;
    assert.equal(
      harness.get(resources.configmaps, connectionConfigMapName(CLUSTER))?.data?.endpoints,
      `https://${address}`,
    );

    const scrape = chart.find<{ spec: { selector: Selector; podMetricsEndpoints: [{ port: string }] } }>(
      'VMPodScrape',
    ).spec;
    const selectors = [
      scrape.selector,
      { matchLabels: chart.find<{ spec: { selector: Record<string, string> } }>('WorkloadMonitor').spec.selector },
      { matchLabels: spec.additionalMetadata?.labels },
      spec.topologySpreadConstraints?.[0]?.labelSelector,
      spec.affinity?.podAntiAffinity?.preferredDuringSchedulingIgnoredDuringExecution?.[0]?.podAffinityTerm
        .labelSelector,
    ] as readonly Selector[];
    assert.equal(harness.pods.length, 3);
    for (const pod of harness.pods) {
      for (const selector of selectors)
        assert.ok(matchesSelector(pod.metadata.labels ?? {}, selector), JSON.stringify(selector));
      assert.ok(pod.spec?.containers[0]?.ports?.some(({ name }) => name === scrape.podMetricsEndpoints[0].port));
      assert.deepEqual(pod.spec?.topologySpreadConstraints, spec.topologySpreadConstraints);
    }
  });

  for (const [what, storage, left] of [
    ['blocks a restore with the default retention', {}, 3],
    ["is ready for a restore with the policy's retention", policy.spec.defaults?.storage, 0],
  ] as const) {
    it(`when deleted, ${what}`, async (t) => {
      const harness = await installChart(t, storage);
      harness.remove(resources.etcdclusters, CLUSTER);
      await harness.advance(60_000);
      assert.equal(harness.etcdCluster, undefined);
      assert.equal(harness.volumes.filter(({ metadata }) => metadata.labels?.[INSTANCE] === CLUSTER).length, left);
    });
  }

  it("gets the policy's retention only in a tenant's namespace, with the same Pod template", () => {
    const [tenant, other] = [{ 'namespace.cozystack.io/etcd': 'tenant-root' }, {}].map(
      (namespaceLabels) =>
        reconcile({ claim: spec, policies: [policy], namespaceLabels }).desired.resources?.['member-0']
          ?.resource as EtcdMember,
    );
    assert.deepEqual(tenant?.spec.storage, { medium: '', retention: 'Delete' });
    assert.notEqual(other?.spec.storage.retainFor, undefined);
    assert.deepEqual(tenant?.spec.template, other?.spec.template);
  });

  it('passes the enforced baseline only once that allows its label', async () => {
    const baseline = parse(await readFile(join(import.meta.dirname, '../../../deploy/policy/baseline.yaml'), 'utf8'));
    baseline.spec.mode = 'Enforce';
    const accepted = () =>
      reconcile({ claim: spec, policies: [baseline] }).conditions.find(({ type }) => type === 'Accepted');
    assert.match(accepted()?.message ?? '', /cozystack\.io\/service/);
    baseline.spec.limits.metadata.push('cozystack.io/service');
    assert.equal(accepted()?.status, 'True');
  });
});

it("the Kamaji example's DataStore names the client Service, the issuer's key and a certificate for root", async () => {
  const example = await readExample('kamaji.yaml');
  const { tls, auth, options } = example.find<EtcdCluster>('EtcdCluster', 'kamaji').spec;
  const { endpoints, tlsConfig } = example.find<DataStore>('DataStore').spec;
  const { serverIssuerRef, operatorClientIssuerRef, consumer } = tls?.client?.certManager ?? assert.fail();
  const issuer = example.find<{ spec: { ca: { secretName: string } } }>('Issuer', serverIssuerRef.name);
  assert.deepEqual(endpoints, [clientAddress('kamaji', 'kamaji-etcd', undefined)]);
  assert.deepEqual(operatorClientIssuerRef, serverIssuerRef);
  assert.equal(tlsConfig.certificateAuthority.privateKey.secretReference.name, issuer.spec.ca.secretName);
  assert.equal(tlsConfig.clientCertificate.privateKey.secretReference.name, inUseSecretName('kamaji', 'consumer'));
  assert.deepEqual([consumer?.commonName, auth?.enabled, options?.autoCompactionRetention], ['root', true, '5m']);
});
