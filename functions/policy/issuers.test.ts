import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findViolations } from './violations.ts';

const violations = (issuers: string[], issuerRef: object): string[] =>
  findViolations({ issuers }, 'EtcdCluster', {
    now: { tls: { peer: { certManager: { issuerRef } } } },
    was: {},
    namespace: 'team-a',
  });

test("patterns for cert-manager's own kinds allow no external issuer", () => {
  const patterns = ['Issuer/*', 'Issuer*', '*Issuer/ca', 'ClusterIssuer/ca'];
  assert.deepEqual(violations(patterns, { name: 'ca', group: 'cert-manager.io' }), []);
  for (const kind of ['Issuer', 'ClusterIssuer']) {
    const [violation = ''] = violations(patterns, { name: 'ca', kind, group: 'example.org' });
    assert.ok(violation.startsWith(`spec.tls issuer ${kind.toLowerCase()}.example.org/ca (allowed`), violation);
  }
});

test('an external issuer is allowed by its kind, group and name', () => {
  const issuer = { name: 'ca', kind: 'AWSPCAIssuer', group: 'awspca.cert-manager.io' };
  assert.deepEqual(violations(['awspcaissuer.awspca.cert-manager.io/*'], issuer), []);
  assert.equal(violations(['awspcaissuer.awspca.cert-manager.io/other'], issuer).length, 1);
});
