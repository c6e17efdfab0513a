import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { ConfigMap, Service } from 'kubernetes-types/core/v1.js';
import { parseAllDocuments } from 'yaml';
import type { EtcdCertificateSet } from '../../api/generated/etcdcertificateset.gen.ts';
import type { EtcdCluster, EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdPolicy, EtcdPolicyPatch } from '../../api/generated/etcdpolicy.gen.ts';
import type { EtcdQuorum, EtcdQuorumStatus } from '../../api/generated/etcdquorum.gen.ts';
import { externalServiceName, LABELS, MAX_CLUSTER_NAME_LENGTH, voterSelector } from '../../api/names.ts';
import { POLICY_CRD } from '../policy/pipeline.ts';
import { clusterSpec, namespaceWith, policy, reconcile } from '../policy/policy.fixture.ts';

type Spec = Partial<EtcdClusterSpec>;

const issuer = { name: 'ca' };
const serverOnly: Spec = { tls: { client: { certManager: { serverIssuerRef: issuer } } } };
const mutual: Spec = { tls: { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } } } };
const login: Spec = { ...serverOnly, auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } } };

const external = (more: Partial<EtcdClusterSpec['externalService']> = {}, protection = mutual): Spec => ({
  ...protection,
  externalService: { type: 'LoadBalancer', names: ['etcd.example.org'], ...more },
});

type Situation = {
  /** The spec that the EtcdQuorum was rendered from. Defaults to the current one. */
  readonly was?: Spec;
  readonly quorum?: EtcdQuorumStatus;
  readonly service?: Service | undefined;
  readonly conditions?: readonly object[];
  readonly quota?: object;
  readonly policies?: readonly EtcdPolicy[];
};

const running: EtcdQuorumStatus = { phase: 'Running', clusterID: 'a1', observedGeneration: 2 };
const enforcing = (externalAccess: NonNullable<EtcdQuorumStatus['externalAccess']>): EtcdQuorumStatus => ({
  ...running,
  externalAccess: { missingNames: [], ...externalAccess },
});

const render = (spec: Spec, situation: Situation = {}) => {
  const {
    was = spec,
    quorum = enforcing({ mutualTLS: true }),
    service,
    conditions = [],
    quota,
    policies = [],
  } = situation;
  const before = reconcile({ claim: clusterSpec(was), policies: [] }).desired.resources?.quorum?.resource;
  const quotas = quota ? [{ kind: 'ResourceQuota', metadata: { name: 'team', namespace: 'shop' }, status: quota }] : [];
  const result = reconcile({
    claim: clusterSpec(spec),
    policies,
    status: { conditions },
    others: [POLICY_CRD, namespaceWith(), ...quotas],
    observed: {
      quorum: { resource: { ...before, metadata: { name: 'demo', generation: 2 }, status: quorum } },
      ...(service === undefined ? {} : { 'external-service': { resource: service } }),
    },
  });
  assert.equal(result.fatal, undefined);
  const objects = result.desired.resources ?? {};
  const find = (type: string) => result.conditions.find((condition) => condition.type === type);
  const rendered = objects['external-service']?.resource as Service | undefined;
  return {
    objects,
    service: rendered,
    role: rendered?.spec?.selector?.[LABELS.role],
    state: `${find('ExternalServiceReady')?.status} ${find('ExternalServiceReady')?.reason}`,
    message: find('ExternalServiceReady')?.message ?? '',
    accepted: find('Accepted'),
    status: (result.desired.composite?.resource as EtcdCluster | undefined)?.status?.external,
    published: (objects.connection?.resource as ConfigMap | undefined)?.data?.externalEndpoints,
    quorum: (objects.quorum?.resource as EtcdQuorum | undefined)?.spec,
    server: (objects.certificates?.resource as EtcdCertificateSet | undefined)?.spec.certificates[0]?.spec,
    watchesQuotas: result.requirements.some(({ resources }) => resources?.quotas !== undefined),
  };
};

/** The Service for this spec, as the API server and a load balancer controller complete it. */
const applied = (
  spec: Spec,
  ingress: readonly { ip?: string; hostname?: string }[] = [{ ip: '203.0.113.7' }],
): Service => {
  const { service = {} } = render(spec, { quorum: enforcing({ mutualTLS: true, auth: true }) });
  const ports = (service.spec?.ports ?? []).map((port) => ({ nodePort: 31000, ...port }));
  return { ...service, spec: { ...service.spec, ports }, status: { loadBalancer: { ingress: [...ingress] } } };
};

describe('the external Service', () => {
  test('exposes the client port of the voters with the requested settings', () => {
    const settings = {
      loadBalancerClass: 'example.org/internal',
      loadBalancerSourceRanges: ['192.0.2.0/24'],
      externalTrafficPolicy: 'Local' as const,
    };
    const { service } = render(external({ ...settings, annotations: { pool: 'a', [LABELS.role]: 'x' } }));
    assert.deepEqual(service?.spec, {
      type: 'LoadBalancer',
      selector: voterSelector('demo'),
      ports: [{ name: 'client', port: 2379, targetPort: 2379, protocol: 'TCP' }],
      ...settings,
    });
    assert.equal(service?.metadata?.annotations?.pool, 'a');
    assert.equal(service?.metadata?.annotations?.[LABELS.role], undefined);
  });

  test('has a valid name for the longest cluster name', () => {
    assert.equal(externalServiceName('demo'), 'demo-external');
    assert.equal(externalServiceName('a'.repeat(MAX_CLUSTER_NAME_LENGTH)).length, 63);
  });

  test('changes no member', () => {
    assert.deepEqual(render(external()).objects['member-0'], render(mutual).objects['member-0']);
  });

  for (const [when, quorum] of [
    ['the controller has reported', running],
    ['every member requires a certificate', enforcing({ mutualTLS: false })],
    ['the protection in the spec is enforced', enforcing({ auth: true })],
    ['the report is current', { ...enforcing({ mutualTLS: true }), observedGeneration: 1 }],
    ['the cluster has an ID', { observedGeneration: 2, phase: 'Bootstrapping', externalAccess: { mutualTLS: true } }],
  ] satisfies [string, EtcdQuorumStatus][]) {
    test(`is not created before ${when}`, () => {
      const { service, state, published } = render(external(), { quorum });
      assert.deepEqual([service, state, published], [undefined, 'False ExternalServiceClosed', undefined]);
    });
  }

  test("stays open while the controller's report is old or lost", () => {
    for (const quorum of [{ ...enforcing({ mutualTLS: true }), observedGeneration: 1 }, {}]) {
      assert.equal(render(external(), { quorum, service: applied(external()) }).role, 'voter');
    }
  });

  test('closes in the same call in which the spec replaces the only protection', () => {
    const { role, state } = render(external({}, login), { was: external(), service: applied(external()) });
    assert.deepEqual([role, state], ['none', 'False ExternalServiceClosed']);
  });

  test('closes before it is deleted, and before authentication is disabled', () => {
    const was = external({ annotations: { internal: 'true' } }, login);
    const situation = {
      was,
      quorum: enforcing({ auth: true }),
      conditions: [{ type: 'ExternalServiceReady', status: 'True' }],
    };
    const first = render(serverOnly, { ...situation, service: applied(was) });
    assert.deepEqual(
      [first.role, first.service?.metadata, first.quorum?.auth?.enabled],
      ['none', applied(was).metadata, true],
    );
    const second = render(serverOnly, { ...situation, quorum: running, service: first.service });
    assert.deepEqual([second.service, second.quorum?.auth], [undefined, undefined]);
    assert.equal(second.state, 'Unknown RemovalPending');
    assert.equal(render(serverOnly, { ...situation, quorum: running }).state, 'Unknown ExternalServiceNotConfigured');
  });

  test('closes before it is deleted even if its selector was edited', () => {
    const was = external({}, login);
    const service = applied(was);
    const edited = { ...service, spec: { ...service.spec, selector: { 'app.kubernetes.io/name': 'etcd' } } };
    const { role, quorum } = render(serverOnly, { was, quorum: enforcing({ auth: true }), service: edited });
    assert.deepEqual([role, quorum?.auth?.enabled], ['none', true]);
  });

  test("is refused if a policy's patch removes the protection", () => {
    const patch: EtcdPolicyPatch = { target: 'EtcdCluster', operations: [{ op: 'remove', path: '/spec/auth' }] };
    const { service, state, accepted } = render(external({}, login), {
      quorum: enforcing({ auth: true }),
      policies: [policy('open', { existing: 'Change', patches: [patch] })],
    });
    assert.deepEqual([service, state], [undefined, 'False ExternalServiceRefused']);
    assert.equal(accepted?.reason, 'ExternalServiceRefused');
  });

  test('is not applied without a patch that fails, but can still close', () => {
    const patch: EtcdPolicyPatch = { target: 'Service', operations: [{ op: 'remove', path: '/spec/missing' }] };
    const policies = [policy('broken', { existing: 'Change', patches: [patch] })];
    assert.equal(render(external(), { policies }).service, undefined);
    const service = applied(external({ annotations: { internal: 'true' } }));
    const kept = render(external(), { policies, service, quorum: enforcing({ mutualTLS: false }) });
    assert.deepEqual([kept.role, kept.service?.metadata?.annotations?.internal], ['none', 'true']);
  });
});

test('examples/tls-external.yaml results in a load balancer whose name is in the certificate', async () => {
  const text = await readFile(join(import.meta.dirname, '../../examples/tls-external.yaml'), 'utf8');
  const { spec } = parseAllDocuments(text)
    .map((document) => document.toJS())
    .find(({ kind }) => kind === 'EtcdCluster');
  const { state, published, server } = render(spec, { service: applied(spec) });
  assert.deepEqual([state, published], ['True ExternalServiceReady', 'https://etcd.example.org:2379']);
  assert.ok(server?.dnsNames?.includes('etcd.example.org'));
});

describe('the external endpoint', () => {
  test('is published once the load balancer has an address, which it does not contain', () => {
    const waiting = render(external(), { service: applied(external(), []) });
    assert.deepEqual(
      [waiting.state, waiting.status, waiting.published],
      ['False ExternalServicePending', { name: 'demo-external' }, undefined],
    );
    const { state, status, published } = render(external(), {
      service: applied(external(), [{ hostname: 'lb.example' }]),
    });
    assert.equal(state, 'True ExternalServiceReady');
    assert.equal(published, 'https://etcd.example.org:2379');
    assert.deepEqual(status, { name: 'demo-external', endpoint: published, addresses: ['lb.example'] });
  });

  test('has the node port that Kubernetes chose', () => {
    const spec = external({ type: 'NodePort', names: ['2001:db8::7'] });
    assert.equal(render(spec, { service: applied(spec, []) }).published, 'https://[2001:db8::7]:31000');
  });

  test('is not ready before the controller has checked a new name', () => {
    const spec = external({ names: ['new.example.org'] });
    assert.equal(render(spec, { was: external(), service: applied(spec) }).state, 'Unknown NotReported');
  });

  test('is not known to be reachable while the NetworkPolicy admits no address', () => {
    const stateWith = (networkPolicy: NonNullable<Spec['networkPolicy']>): string =>
      render({ ...external(), networkPolicy }, { service: applied(external()) }).state;
    assert.equal(stateWith({}), 'Unknown ExternalClientsNotAllowed');
    assert.equal(stateWith({ clients: [{ ipBlock: { cidr: '192.0.2.0/24' } }] }), 'True ExternalServiceReady');
  });
});

describe('a rejected external Service', () => {
  const quota = { hard: { 'services.loadbalancers': '1' }, used: { 'services.loadbalancers': '1' } };

  test('is left out if it exceeds a quota, which would stop Crossplane', () => {
    const { service, state, message } = render(external(), { quota });
    assert.deepEqual([service, state], [undefined, 'False ExternalServiceRejected']);
    assert.match(message, /ResourceQuota team allows 1 services\.loadbalancers/);
    assert.equal(render(external({ type: 'NodePort' }), { quota }).role, 'voter');
    assert.equal(render(external(), { quota: { ...quota, used: {} } }).role, 'voter');
  });

  test('keeps its type if the new one exceeds a quota', () => {
    const { service, state } = render(external(), { quota, service: applied(external({ type: 'NodePort' }), []) });
    assert.deepEqual([service?.spec?.type, state], ['NodePort', 'False ExternalServiceRejected']);
  });

  test('is not mistaken for one that uses up the quota itself', () => {
    const { state, watchesQuotas } = render(external(), { quota, service: applied(external()) });
    assert.deepEqual([state, watchesQuotas], ['True ExternalServiceReady', false]);
  });

  test('is reported whether it is new or changed', () => {
    const conditions = [{ type: 'Synced', status: 'False', message: 'Unsynced resources: external-service' }];
    for (const service of [undefined, applied(external({ type: 'NodePort' }))]) {
      const { state } = render(external({ type: 'NodePort', nodePort: 32379 }), { conditions, service });
      assert.equal(state, 'False ExternalServiceRejected');
    }
  });
});

describe('the external names', () => {
  const names = ['etcd.example.org', 'vault.prod.svc', '203.0.113.7', '10.0.0.1'];
  const signed = ({ server }: ReturnType<typeof render>): string[] =>
    [...(server?.dnsNames ?? []), ...(server?.ipAddresses ?? [])].filter((name) => names.includes(name));

  test("are in the certificate from the namespace's Issuer", () => {
    const result = render(external({ names }));
    assert.deepEqual([signed(result), result.accepted?.status], [names, 'True']);
  });

  test('are left out of a certificate from a ClusterIssuer if they may belong to another namespace', () => {
    const certManager = { serverIssuerRef: { name: 'ca', kind: 'ClusterIssuer' }, operatorClientIssuerRef: issuer };
    const result = render(external({ names }, { tls: { client: { certManager } } }));
    assert.deepEqual([signed(result), result.accepted?.reason], [['etcd.example.org', '203.0.113.7'], 'NamesRefused']);
    assert.match(
      result.accepted?.message ?? '',
      /^spec\.externalService\.names requests vault\.prod\.svc, 10\.0\.0\.1 /,
    );
  });
});
