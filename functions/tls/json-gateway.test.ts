/** The client certificate that the function requests for etcd's JSON gateway. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { EtcdClusterSpec, EtcdClusterTlsClientCertManager } from '../../api/generated/etcdcluster.gen.ts';
import { parseCluster } from '../composing/cluster.ts';
import { observedCluster } from '../composing/observed-cluster.fixture.ts';
import { INPUT_API_VERSION } from '../composing/step-input.ts';
import { resolveTls } from '../composing/transport-security.ts';
import { CERT_MANAGER_REQUIRED } from './cert-manager.ts';
import { renderCertificateSet } from './certificates.ts';
import { composeCertificates } from './compose-certificates.ts';

type Issuer = EtcdClusterTlsClientCertManager['serverIssuerRef'];

const clusterWith = (tls: NonNullable<EtcdClusterSpec['tls']>) =>
  parseCluster({ observed: { composite: observedCluster({ tls }) } });

const withClientIssuer = (issuer: Issuer | undefined) =>
  clusterWith({
    client: {
      certManager: {
        serverIssuerRef: { name: 'ca' },
        includeCommonName: true,
        ...(issuer && { operatorClientIssuerRef: issuer }),
      },
    },
  });

const requested = (issuer: Issuer | undefined) => {
  const cluster = withClientIssuer(issuer);
  const { certificates = [] } = renderCertificateSet(cluster, ['cluster.local'])?.spec ?? {};
  const spec = certificates.find(({ name }) => name === 'demo-json-gateway')?.spec;
  assert.equal(resolveTls(cluster)?.client?.gatewayClientSecretName, spec?.secretName);
  return spec;
};

test('the gateway gets no certificate without mutual TLS, or if the server certificate is from the client issuer', () => {
  for (const issuer of [undefined, { name: 'ca' }, { name: 'ca', kind: 'Issuer', group: 'cert-manager.io' }])
    assert.equal(requested(issuer), undefined);
});

test('any other client issuer signs one for client authentication only, and never with a common name', () => {
  for (const issuer of [
    { name: 'clients' },
    { name: 'ca', kind: 'ClusterIssuer' },
    { name: 'ca', group: 'example.org' },
  ]) {
    const spec = requested(issuer);
    assert.deepEqual(spec?.issuerRef, { group: 'cert-manager.io', kind: 'Issuer', ...issuer });
    assert.deepEqual(spec?.usages, ['digital signature', 'key encipherment', 'client auth']);
    assert.equal(spec?.commonName, undefined);
  }
});

test('the EtcdCertificateSet is ready without it', () => {
  const ready = { resource: { status: { conditions: [{ type: 'Ready', status: 'True' }] } } };
  const definition = {
    spec: { versions: [{ name: 'v1', served: true }] },
    status: { conditions: [{ type: 'Established', status: 'True' }] },
  };
  const { desired, conditions } = composeCertificates({
    input: { apiVersion: INPUT_API_VERSION, kind: 'Certificates' },
    observed: {
      composite: {
        resource:
          renderCertificateSet(withClientIssuer({ name: 'clients', kind: 'ClusterIssuer' }), ['cluster.local']) ?? {},
      },
      resources: { 'demo-server': ready, 'demo-operator-client': ready },
    },
    requiredResources: { [CERT_MANAGER_REQUIRED]: [{ resource: definition }] },
  });
  assert.deepEqual(
    [desired?.composite?.ready, desired?.resources?.['demo-json-gateway']?.ready, conditions?.[0]?.status],
    ['True', 'True', 'True'],
  );
});
