import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { describe, type TestContext, test } from 'node:test';
import type { Secret } from 'kubernetes-types/core/v1.js';
import { IN_USE_TYPE } from '../../api/names.ts';
import { CLIENT_AUTH, issue, SERVER_AUTH } from '../../functions/server/certificates.fixture.ts';
import { readTlsSecret } from './tls-secret.ts';

const HOUR = 3_600_000;
const secret = (data: Record<string, string>, type = 'kubernetes.io/tls'): Secret => ({
  type,
  data: Object.fromEntries(Object.entries(data).map(([key, text]) => [key, Buffer.from(text).toString('base64')])),
});

const startedAt = Date.now();
const root = issue({ subject: 'root', isCA: true, notAfter: 100 * HOUR });
const leaf = issue({
  subject: 'leaf',
  issuer: root,
  usages: [SERVER_AUTH],
  dnsNames: ['*.demo.ns.svc', 'demo.ns.svc'],
});

const good = { 'tls.crt': leaf.certificate, 'tls.key': leaf.key, 'ca.crt': root.certificate };

describe('reading a TLS Secret', () => {
  test('returns the names, usages, key match, chain and expiry of a valid Secret', () => {
    const observed = readTlsSecret(secret(good));
    assert.deepEqual(observed.missing, []);
    assert.equal(observed.unreadable, undefined);
    assert.deepEqual(observed.leaf?.names, ['*.demo.ns.svc', 'demo.ns.svc']);
    assert.deepEqual(observed.leaf?.usages, ['serverAuth']);
    assert.equal(observed.leaf?.keyMatches, true);
    assert.equal(observed.leaf?.trustedBy, observed.authorities[0]?.fingerprint);
    assert.ok(Math.abs((observed.leaf?.notAfter ?? 0) - startedAt - HOUR) < 60_000);
    assert.match(observed.leaf?.issuer ?? '', /root/);
  });

  test('takes intermediate certificates from tls.crt, and uses the earliest expiry in the chain', () => {
    const middle = issue({ subject: 'middle', issuer: root, isCA: true, notAfter: HOUR / 2 });
    const own = issue({ subject: 'leaf', issuer: middle });
    const both = readTlsSecret(
      secret({ ...good, 'tls.crt': own.certificate + middle.certificate, 'tls.key': own.key }),
    );
    assert.equal(both.leaf?.trustedBy, both.authorities[0]?.fingerprint);
    assert.ok((both.leaf?.notAfter ?? Infinity) < Date.now() + HOUR / 2 + 60_000);
    const without = readTlsSecret(secret({ ...good, 'tls.crt': own.certificate, 'tls.key': own.key }));
    assert.equal(without.leaf?.trustedBy, undefined);
  });

  test('does not accept another CA with the same name', () => {
    const impostor = issue({ subject: 'root', isCA: true });
    assert.equal(readTlsSecret(secret({ ...good, 'ca.crt': impostor.certificate })).leaf?.trustedBy, undefined);
  });

  test('finds the right CA among several, as during a CA rotation', () => {
    const next = issue({ subject: 'next', isCA: true });
    const observed = readTlsSecret(secret({ ...good, 'ca.crt': next.certificate + root.certificate }));
    assert.equal(observed.authorities.length, 2);
    assert.equal(observed.leaf?.trustedBy, observed.authorities[1]?.fingerprint);
  });

  test("verifies a client certificate against another Secret's ca.crt, as members do", () => {
    const clients = issue({ subject: 'clients', isCA: true });
    const client = issue({ subject: 'operator', issuer: clients, usages: [CLIENT_AUTH] });
    const own = secret({ 'tls.crt': client.certificate, 'tls.key': client.key });
    const authorities = secret({ 'ca.crt': clients.certificate });
    assert.deepEqual(readTlsSecret(own).missing, ['ca.crt']);
    const observed = readTlsSecret(own, authorities);
    assert.deepEqual(observed.missing, []);
    assert.equal(observed.leaf?.trustedBy, observed.authorities[0]?.fingerprint);
  });

  test('reports a mismatched key and an unparsable entry without quoting either', () => {
    const other = issue({ subject: 'other' });
    assert.equal(readTlsSecret(secret({ ...good, 'tls.key': other.key })).leaf?.keyMatches, false);
    const broken = other.key.replace('BEGIN', 'BEGUN');
    const observed = readTlsSecret(secret({ ...good, 'tls.key': broken }));
    assert.match(observed.unreadable ?? '', /^tls\.key: /);
    assert.ok(!JSON.stringify(observed).includes(broken.slice(60, 90)));
    assert.match(readTlsSecret(secret({ ...good, 'tls.crt': 'hello' })).unreadable ?? '', /^tls\.crt: /);
    assert.match(
      readTlsSecret(secret({ ...good, 'ca.crt': root.certificate.replace(/M/g, '!') })).unreadable ?? '',
      /^ca\.crt: /,
    );
  });

  test('never returns the private key, because the result ends up in logs and decisions', () => {
    const observed = JSON.stringify(readTlsSecret(secret(good)));
    assert.ok(!observed.includes('PRIVATE KEY'));
    assert.ok(!observed.includes(leaf.key.split('\n')[1] ?? '?'));
  });

  test('reads a certificate without a subject, as cert-manager issues when given only DNS names', () => {
    const nameless = issue({ subject: '', issuer: root, dnsNames: ['demo.ns.svc'] });
    const observed = readTlsSecret(secret({ ...good, 'tls.crt': nameless.certificate, 'tls.key': nameless.key }));
    assert.equal(observed.leaf?.subject, '(no subject)');
    assert.equal(observed.leaf?.trustedBy, observed.authorities[0]?.fingerprint);
  });

  test('reports which keys are missing or empty, and the type of the Secret', () => {
    const observed = readTlsSecret(secret({ 'tls.crt': leaf.certificate, 'tls.key': '' }, 'Opaque'));
    assert.deepEqual(observed.missing, ['tls.key', 'ca.crt']);
    assert.equal(observed.type, 'Opaque');
  });
});

/** Reads the Secret and counts the signature verifications, each of which can be slow. */
const measured = (t: TestContext, data: Record<string, string>) => {
  const { mock } = t.mock.method(X509Certificate.prototype, 'verify');
  const observed = readTlsSecret(secret(data));
  return { observed, checks: mock.callCount() };
};

const USUAL = Buffer.from([1, 0, 1]);

describe('a malicious TLS Secret', () => {
  test('is rejected if it has deliberately slow keys', (t) => {
    const slow = issue({ subject: 'slow', isCA: true, rsa: { bits: 3_072, exponent: Buffer.alloc(384, 0x7f) } });
    for (const data of [
      { ...good, 'ca.crt': slow.certificate.repeat(200) },
      { ...good, 'tls.crt': slow.certificate },
      // A missing entry does not make the others harmless, because the controller would still connect with this ca.crt.
      { 'ca.crt': slow.certificate },
    ]) {
      const { observed, checks } = measured(t, data);
      assert.match(
        observed.tooLarge ?? '',
        /^(ca|tls)\.crt: certificate 1 \(O=slow\) has an RSA key with an exponent of 30\d\d bits; supported keys are RSA \(up to 8192 bits/,
      );
      assert.equal(checks, 0);
    }
    const large = issue({ subject: 'large', isCA: true, rsa: { bits: 16_384, exponent: USUAL } });
    assert.match(
      measured(t, { ...good, 'ca.crt': large.certificate }).observed.tooLarge ?? '',
      /an RSA key of 16384 bits/,
    );
  });

  test('is rejected if an entry has too many certificates or bytes', (t) => {
    for (const [data, text] of [
      [{ ...good, 'ca.crt': root.certificate.repeat(201) }, /^ca\.crt: it exceeds the limit of 200 certificates/],
      [{ ...good, 'tls.crt': leaf.certificate.repeat(11) }, /^tls\.crt: it exceeds the limit of 10 certificates/],
      [{ ...good, 'ca.crt': 'x'.repeat(600_000) }, /^ca\.crt: it is 586 KiB, which exceeds the limit of 512 KiB/],
      [{ ...good, 'tls.key': 'x'.repeat(600_000) }, /^tls\.key: it is 586 KiB, which exceeds the limit of 32 KiB/],
    ] as const) {
      const { observed, checks } = measured(t, data);
      assert.match(observed.tooLarge ?? '', text);
      assert.equal(checks, 0);
    }
  });

  test("causes few signature verifications, however many CAs have the issuer's name", (t) => {
    const sameNameCAs = Array.from({ length: 200 }, () => issue({ subject: 'root', isCA: true }).certificate);
    const between = Array.from({ length: 9 }, () => issue({ subject: 'root', isCA: true }).certificate);
    const { observed, checks } = measured(t, {
      ...good,
      'tls.crt': leaf.certificate + between.join(''),
      'ca.crt': sameNameCAs.join(''),
    });
    assert.equal(observed.tooLarge, undefined);
    assert.equal(observed.leaf?.trustedBy, undefined);
    assert.ok(checks > 0 && checks <= 200, `${checks} checks`);
  });
});

describe('a corporate CA bundle', () => {
  test('may contain many CAs with large keys, and text between them', () => {
    const text = `# A corporate CA\n${'        Data: ab:cd\n'.repeat(200)}`;
    const others = Array.from(
      { length: 80 },
      (_, i) => text + issue({ subject: `ca ${i}`, isCA: true, rsa: { bits: 4_096, exponent: USUAL } }).certificate,
    );
    const observed = readTlsSecret(secret({ ...good, 'ca.crt': others.join('') + root.certificate }));
    assert.equal(observed.tooLarge, undefined);
    assert.equal(observed.authorities.length, 81);
    assert.equal(observed.leaf?.trustedBy, observed.authorities[80]?.fingerprint);
  });

  test("may be twice as large in the controller's copy while members also trust the previous CAs", () => {
    const copy = { ...secret({ ...good, 'ca.crt': root.certificate.repeat(400) }), type: IN_USE_TYPE };
    assert.equal(readTlsSecret(copy).authorities.length, 400);
  });
});
