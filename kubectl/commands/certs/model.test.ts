import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { EtcdQuorum } from '../../../api/generated/etcdquorum.gen.ts';
import { known, type ObservedCluster, type Read } from '../../cluster/observed.ts';
import { buildCertificateReport, certificatesExitCode, type IssuedCertificate } from './model.ts';
import { certificatesText } from './text.ts';

const page = { width: Number.POSITIVE_INFINITY, colours: false };

const render = (tls: object, issued: Read<readonly IssuedCertificate[]>, status: object = {}) => {
  const quorum = known({ spec: { tls }, status } as unknown as EtcdQuorum);
  const now = Date.parse('2026-01-01T00:00:00Z');
  const observed = { name: 'demo', namespace: 'a', now, etcdCluster: known(undefined), quorum } as ObservedCluster;
  const report = buildCertificateReport(observed, issued);
  return { code: certificatesExitCode(report), text: certificatesText(page, report) };
};

const client = { serverSecretName: 'demo-server-tls', mutual: false };
const byCertManager = { client: { ...client, source: 'CertManager' } };
const byUser = { client: { ...client, source: 'Secret' } };
const missing = { known: false, missing: { what: 'when', why: 'you lack permission' } } as const;

const issued = (notAfter: string, ready = 'True'): Read<readonly IssuedCertificate[]> =>
  known([
    {
      spec: { secretName: 'demo-server-tls' },
      status: { notAfter, conditions: [{ type: 'Ready', status: ready, reason: 'Denied', message: 'no issuer' }] },
    },
  ]);

describe('the certificates of a cluster', () => {
  it('show when they expire and who renews them', () => {
    const { code, text } = render(byCertManager, issued('2026-03-02T00:00:00Z'));
    assert.equal(code, 0);
    assert.match(text, /demo-server-tls +in 60 days +cert-manager/);
    const own = render(byUser, known([]), { certificatesExpireAt: '2026-01-03T00:00:00Z' });
    assert.match(
      own.text,
      /demo-server-tls +- +you.*expiry is 2026-01-03T00:00:00Z \(in 2 days\).*Put a new certificate into the same Secret/s,
    );
  });

  it('exit with 2 if one has expired or could not be renewed', () => {
    assert.equal(render(byCertManager, issued('2025-12-31T00:00:00Z')).code, 2);
    const denied = render(byCertManager, issued('2026-03-02T00:00:00Z', 'False'));
    assert.match(denied.text, /demo-server-tls: Denied.*: no issuer/);
    assert.equal(denied.code, 2);
    assert.equal(render(byUser, known([]), { certificatesExpireAt: '2025-12-31T00:00:00Z' }).code, 2);
  });

  it('are not reported as valid if unreadable, and need no cert-manager permissions unless it issues them', () => {
    const { code, text } = render(byCertManager, missing);
    assert.equal(code, 1);
    assert.match(text, /Not shown +when: you lack permission/);
    assert.doesNotMatch(render(byUser, missing).text, /Not shown/);
    assert.match(render({}, missing).text, /demo uses no certificates/);
  });
});
