/** Every reader of a Secret copes with the same marks of editors and shells. Stores and encryption have their own tests. */
import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { describe, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { issue } from '../../functions/server/certificates.fixture.ts';
import { toSigningKey } from '../controllers/certificates/signing-keys.ts';
import { trustPastedCAs } from './pasted-ca.ts';
import { describeStrayCharacters } from './pasted-credential.ts';
import { normalizedKeyPair, readTlsSecret } from './tls-secret.ts';

const PASTED: Readonly<Record<string, (text: string) => Buffer>> = {
  'with a final newline': (text) => Buffer.from(`${text}\r\n`),
  'after a space': (text) => Buffer.from(` ${text}`),
  'with a byte order mark': (text) => Buffer.from(`\ufeff${text}`),
  'in UTF-16': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'in quotes': (text) => Buffer.from(`"${text.trim()}"`),
};

for (const [how, paste] of Object.entries(PASTED)) {
  describe(`a value ${how}`, () => {
    const ca = issue({ subject: 'root', isCA: true });

    test('works in a TLS Secret, and the members get it clean', () => {
      const { certificate, key } = issue({ subject: 'leaf', issuer: ca });
      const secretOf = (write: (text: string) => Buffer) => ({
        data: {
          'tls.crt': write(certificate).toString('base64'),
          'tls.key': write(key).toString('base64'),
          'ca.crt': write(ca.certificate).toString('base64'),
        },
      });
      const { leaf, isNormalized } = readTlsSecret(secretOf(paste));
      assert.deepEqual([leaf?.keyMatches, leaf?.trustedBy !== undefined, isNormalized], [true, true, false]);
      assert.deepEqual(normalizedKeyPair(secretOf(paste)), normalizedKeyPair(secretOf((text) => Buffer.from(text))));
    });

    test('works as the key that signs JWTs, but is kept as it is for an HMAC', () => {
      const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
      const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
      assert.equal(toSigningKey(paste(pem), 'ES256').toString(), pem);
      assert.deepEqual(toSigningKey(paste('secret'), 'HS256'), paste('secret'));
    });

    test("works as a store's CA", (t) => {
      const before = getCACertificates();
      t.after(() => setDefaultCACertificates(before));
      trustPastedCAs(paste(ca.certificate));
      const trusted = getCACertificates().map((pem) => pem.trim());
      assert.ok(trusted.includes(ca.certificate.trim()));
      assert.ok(trusted.length > 1, 'the public CAs stay');
    });

    test('is noticed in a password', () => {
      assert.notEqual(describeStrayCharacters(paste('s3cret').toString()), undefined);
    });
  });
}

test('a generated password has no stray characters', () => {
  for (const password of ['s3cret', 'two words', '"a!b#"', 'pässwörd'])
    assert.equal(describeStrayCharacters(password), undefined);
});
