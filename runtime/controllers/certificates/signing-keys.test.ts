import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { test } from 'node:test';
import { describeUnusableKey } from './signing-keys.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 2_048 });
const ec = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
const pem = (key: typeof rsa.privateKey, type: 'pkcs1' | 'pkcs8' | 'sec1' | 'spki', more = {}) =>
  String(key.export({ type, format: 'pem', ...more }));
const encrypted = { cipher: 'aes-256-cbc', passphrase: 'secret' };
const PARAMETERS = '-----BEGIN EC PARAMETERS-----\nBggqhkjOPQMBBw==\n-----END EC PARAMETERS-----\n';

const CASES: readonly [what: string, file: string, method: string, problem?: RegExp][] = [
  ['PKCS #1', pem(rsa.privateKey, 'pkcs1'), 'RS256'],
  ['PKCS #8 with Windows line ends', pem(rsa.privateKey, 'pkcs8').replaceAll('\n', '\r\n'), 'PS512'],
  ['SEC 1 after a comment', `# for etcd\n${pem(ec.privateKey, 'sec1')}`, 'ES256'],
  ['any text', 'secret', 'HS256'],
  ['any text', 'secret', 'RS256', /not in PEM format/],
  ['a public key', pem(rsa.publicKey, 'spki'), 'RS256', /PUBLIC KEY, but etcd needs the private key/],
  ['the default output of openssl ecparam', PARAMETERS + pem(ec.privateKey, 'sec1'), 'ES256', /EC PARAMETERS/],
  ['an encrypted key', pem(rsa.privateKey, 'pkcs8', encrypted), 'RS256', /encrypted/],
  ['an encrypted PKCS #1 key', pem(rsa.privateKey, 'pkcs1', encrypted), 'RS256', /encrypted/],
  ['an EC key', pem(ec.privateKey, 'pkcs8'), 'RS256', /no RSA key/],
  ['an RSA key', pem(rsa.privateKey, 'pkcs8'), 'ES256', /no prime256v1 key/],
  ['a key on another curve', pem(ec.privateKey, 'sec1'), 'ES512', /no secp521r1 key/],
];

for (const [what, file, method, problem] of CASES)
  test(`${what} is ${problem === undefined ? 'usable' : 'unusable'} for ${method}`, () =>
    assert.match(describeUnusableKey(Buffer.from(file), method) ?? '', problem ?? /^$/));
