import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClusterSpec } from '../../api/generated/etcdcluster.gen.ts';
import type { EtcdMember } from '../../api/generated/etcdmember.gen.ts';
import type { EtcdQuorum } from '../../api/generated/etcdquorum.gen.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { composeMembers } from './compose.ts';

type Security = Pick<EtcdClusterSpec, 'tls' | 'auth'>;

const rendered = (security: Security, quorum?: object): { member: EtcdMember['spec']; quorum: EtcdQuorum['spec'] } => {
  const { desired } = composeMembers({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Members' },
    observed: {
      composite: observedCluster(security),
      ...(quorum && { resources: { quorum: { resource: quorum } } }),
    },
  });
  const resource = (key: string): unknown => desired?.resources?.[key]?.resource;
  return {
    member: (resource('member-0') as EtcdMember).spec,
    quorum: (resource('quorum') as EtcdQuorum).spec,
  };
};

const volumes = ({ template }: EtcdMember['spec']): Record<string, unknown> =>
  Object.fromEntries(
    (template.spec.volumes ?? []).flatMap(({ name, secret }) =>
      secret === undefined ? [] : [[name, secret.secretName]],
    ),
  );
const mounts = ({ template }: EtcdMember['spec']): Record<string, string> =>
  Object.fromEntries((template.spec.containers[0]?.volumeMounts ?? []).map(({ name, mountPath }) => [name, mountPath]));

const issuer = { name: 'ca' };

describe('member certificates', () => {
  test('a spec without TLS renders nothing related to TLS, so that running Pods do not restart', () => {
    const { member, quorum } = rendered({});
    assert.deepEqual(volumes(member), {});
    assert.deepEqual(Object.keys(mounts(member)).sort(), ['config', 'data']);
    assert.equal('tls' in member || 'tls' in quorum || 'auth' in quorum, false);
    assert.deepEqual(rendered({ tls: {} }).member, member);
  });

  test('user-provided Secrets are mounted by name, and clients need a certificate from their CA', () => {
    const { member, quorum } = rendered({
      tls: {
        client: { serverSecretRef: { name: 'mine' }, operatorClientSecretRef: { name: 'operator' } },
        peer: { secretRef: { name: 'among-us' } },
      },
    });
    assert.deepEqual(volumes(member), { 'client-tls': 'mine', 'peer-tls': 'among-us' });
    assert.equal(mounts(member)['client-tls'], '/etc/etcd/tls/client');
    assert.equal(mounts(member)['peer-tls'], '/etc/etcd/tls/peer');
    assert.deepEqual(member.tls, {
      client: { secretName: 'mine', mutual: true, clientCASecretName: 'mine' },
      peer: { secretName: 'among-us' },
    });
    assert.deepEqual(quorum.tls, {
      client: {
        source: 'Secret',
        serverSecretName: 'mine',
        mutual: true,
        clientCASecretName: 'mine',
        operatorClientSecretName: 'operator',
      },
      peer: { source: 'Secret', secretName: 'among-us' },
    });
  });

  test('cert-manager Secrets are mounted by names that are stable across renewals, and clients can have another CA', () => {
    const { member, quorum } = rendered({
      tls: {
        client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: { name: 'clients' } } },
        peer: { certManager: { issuerRef: issuer } },
      },
    });
    assert.deepEqual(volumes(member), { 'client-tls': 'demo-server-tls', 'peer-tls': 'demo-peer-tls' });
    assert.equal(member.tls?.client?.clientCASecretName, 'demo-operator-client-tls');
    assert.equal(quorum.tls?.client?.operatorClientSecretName, 'demo-operator-client-tls');
    assert.equal(quorum.tls?.peer?.source, 'CertManager');
  });

  test('with server-only TLS, clients need no certificate and no client CA is mounted', () => {
    const { member } = rendered({ tls: { client: { certManager: { serverIssuerRef: issuer } } } });
    assert.deepEqual(volumes(member), { 'client-tls': 'demo-server-tls', 'peer-tls': 'demo-generated-peer' });
    assert.deepEqual(member.tls?.client, { secretName: 'demo-server-tls', mutual: false });
  });

  test('probes use plain HTTP on the metrics port, because the kubelet has no client certificate', () => {
    const { member } = rendered({
      tls: { client: { certManager: { serverIssuerRef: issuer, operatorClientIssuerRef: issuer } } },
    });
    const container = member.template.spec.containers[0];
    for (const probe of [container?.startupProbe, container?.livenessProbe, container?.readinessProbe]) {
      assert.equal(probe?.httpGet?.scheme, 'HTTP');
      assert.equal(probe?.httpGet?.port, 2381);
    }
  });

  test('auth settings change no Pod, because only the controller uses them', () => {
    const tls = { client: { serverSecretRef: { name: 'mine' } } };
    const without = rendered({ tls });
    const { member, quorum } = rendered({ tls, auth: { enabled: true, rootCredentialsSecretRef: { name: 'root' } } });
    assert.deepEqual(quorum.auth, { enabled: true, rootCredentialsSecretName: 'root' });
    assert.deepEqual(member, without.member);
    assert.deepEqual(rendered({ tls, auth: { enabled: false } }).quorum.auth, { enabled: false });
  });
});

describe('authentication', () => {
  const auth = { enabled: true, rootCredentialsSecretRef: { name: 'root' } };
  const tls = { client: { serverSecretRef: { name: 'mine' } } };

  test('members mount only the key that signs tokens', () => {
    const { member, quorum } = rendered({ tls, auth: { ...auth, jwt: { secretRef: { name: 'keys', key: 'a.pem' } } } });
    const { secret } = member.template.spec.volumes?.find(({ name }) => name === 'jwt') ?? {};
    assert.partialDeepStrictEqual(secret, { secretName: 'keys', items: [{ key: 'a.pem', path: 'key' }] });
    assert.deepEqual(
      [mounts(member).jwt, member.jwt, quorum.auth?.jwt],
      ['/etc/etcd/jwt', { signMethod: 'RS256' }, true],
    );
  });

  test('the operator may log in without TLS until all members have it, or authentication is disabled', () => {
    const before = rendered({ auth: { ...auth, allowPlaintext: true } }).quorum;
    const allows = (security: Security, spec: object, status: string, authEnabled = true) =>
      rendered(security, {
        metadata: { generation: 2 },
        spec: { ...before, ...spec },
        status: { observedGeneration: 2, authEnabled, conditions: [{ type: 'SecurityEnforced', status }] },
      }).quorum.auth?.allowPlaintext;
    const withTls = { tls: rendered({ tls }).quorum.tls };
    assert.equal(allows({ tls, auth }, {}, 'True'), true);
    assert.equal(allows({ tls, auth }, withTls, 'False'), true);
    assert.equal(allows({ tls, auth }, withTls, 'True'), undefined);
    assert.equal(allows({ auth: { ...auth, enabled: false } }, {}, 'True'), true);
    assert.equal(allows({ auth: { ...auth, enabled: false } }, {}, 'True', false), undefined);
  });
});
