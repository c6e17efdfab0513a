import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { known, unknown } from './fact.ts';
import {
  type CertificateRole,
  certificateProblem,
  covers,
  endingSoon,
  expiringFrom,
  namesNeeded,
  type ObservedCertificate,
  type ObservedLeaf,
  type ObservedSecret,
  trustBundle,
} from './trust.ts';

const DAY = 24 * 3_600_000;
const NOW = Date.UTC(2030, 0, 1);

const leaf: ObservedLeaf = {
  fingerprint: 'aa',
  subject: 'CN=leaf',
  issuer: 'CN=root',
  notBefore: NOW - DAY,
  notAfter: NOW + 90 * DAY,
  names: ['*.demo.ns.svc', 'demo.ns.svc', 'demo-client.ns.svc'],
  usages: ['serverAuth', 'clientAuth'],
  keyMatches: true,
  trustedBy: 'cc',
};
const secret: ObservedSecret = { type: 'kubernetes.io/tls', missing: [], unreadable: undefined, leaf, authorities: [] };

const certificate = (
  of: Partial<ObservedSecret> | 'absent' | 'unread',
  role: CertificateRole = 'server',
): ObservedCertificate => ({
  role,
  secretName: 'mine',
  secret: of === 'absent' ? known(undefined) : of === 'unread' ? unknown('forbidden') : known({ ...secret, ...of }),
  inUse: known(undefined),
});
const authorities = (count: number, name: string) =>
  Array.from({ length: count }, (_, n) => ({ fingerprint: `${name}${n}`, subject: name, notAfter: NOW, pem: '' }));
const trusting = (count: number): ObservedCertificate['inUse'] =>
  known({
    name: 'demo-server-in-use',
    version: '1',
    ours: true,
    changedAt: undefined,
    secret: { ...secret, authorities: authorities(count, 'former') },
  });
const problem = (observed: ObservedCertificate) => certificateProblem(observed, 'demo', 'ns', NOW);
const withLeaf = (change: Partial<ObservedLeaf>): Partial<ObservedSecret> => ({ leaf: { ...leaf, ...change } });

describe('problems of a TLS Secret', () => {
  const table: readonly [what: string, seen: ObservedCertificate, reason: string | undefined, words?: RegExp][] = [
    ['nothing', certificate({}), undefined],
    ['nothing, if the user made it without a type', certificate({ type: 'Opaque' }), undefined],
    ['it cannot be read', certificate('unread'), 'SecretUnread', /forbidden/],
    ['it is not there', certificate('absent'), 'SecretMissing', /Secret mine/],
    ['it is of another type', certificate({ type: 'kubernetes.io/basic-auth' }), 'SecretWrongType', /basic-auth/],
    ['it lacks a key', certificate({ missing: ['ca.crt'], leaf: undefined }), 'SecretIncomplete', /no ca\.crt/],
    [
      'it is rubbish',
      certificate({ unreadable: 'tls.key: x', leaf: undefined }),
      'CertificateUnreadable',
      /tls\.key: x/,
    ],
    [
      'it would take too long to read',
      certificate({ tooLarge: 'ca.crt: it has more than 200 certificates', leaf: undefined }),
      'SecretTooLarge',
      /more than 200/,
    ],
    [
      'nothing, if it doubles the authorities that members trust',
      { ...certificate({ authorities: authorities(200, 'new') }), inUse: trusting(200) },
      undefined,
    ],
    [
      'members trust too many authorities already',
      { ...certificate({ authorities: authorities(1, 'new') }), inUse: trusting(400) },
      'SecretTooLarge',
      /would trust 401 authorities.* at most 400 are allowed/,
    ],
    ['the key is of another certificate', certificate(withLeaf({ keyMatches: false })), 'KeyMismatch'],
    ['it has expired', certificate(withLeaf({ notAfter: NOW })), 'CertificateExpired', /2030-01-01T00:00:00Z/],
    ['it is not valid yet', certificate(withLeaf({ notBefore: NOW + 1 })), 'CertificateNotYetValid'],
    ['another authority signed it', certificate(withLeaf({ trustedBy: undefined })), 'CaMismatch', /CN=root/],
    [
      'it is not for the members',
      certificate(withLeaf({ names: ['demo-client.ns.svc', '*.demo.other.svc'] })),
      'SanMissing',
      /does not carry \*\.demo\.ns\.svc;/,
    ],
    [
      'it is not for the Service',
      certificate(withLeaf({ names: ['*.demo.ns.svc'] })),
      'SanMissing',
      /does not carry demo-client\.ns\.svc;/,
    ],
    ['peers could not tell who dials', certificate(withLeaf({ names: ['*.demo.ns.svc'] }), 'peer'), 'SanMissing'],
    [
      'a peer is a client, too',
      certificate(withLeaf({ usages: ['serverAuth'] }), 'peer'),
      'UsageMissing',
      /clientAuth/,
    ],
    ['a server is none', certificate(withLeaf({ usages: ['serverAuth'] })), undefined],
    ['a client needs no name', certificate(withLeaf({ names: [], usages: ['clientAuth'] }), 'client'), undefined],
    ['a client is no server', certificate(withLeaf({ usages: ['serverAuth'] }), 'client'), 'UsageMissing'],
    ['an unrestricted one is for everything', certificate(withLeaf({ usages: undefined }), 'peer'), undefined],
  ];
  for (const [what, observed, reason, words] of table) {
    test(`${reason ?? 'no problem'}: ${what}`, () => {
      const found = problem(observed);
      assert.equal(found?.reason, reason);
      if (words !== undefined) assert.match(found?.message ?? '', words);
    });
  }

  test('a message names only some of a thousand names', () => {
    const names = Array.from({ length: 1_000 }, (_, n) => `name-${n}`);
    assert.match(problem(certificate(withLeaf({ names })))?.message ?? '', /name-9 and 990 more$/);
  });

  test('only the first problem is reported, in the order in which a person would check', () => {
    const all = { keyMatches: false, notAfter: NOW - 1, trustedBy: undefined, names: [] };
    assert.equal(problem(certificate(withLeaf(all)))?.reason, 'KeyMismatch');
    assert.equal(problem(certificate(withLeaf({ ...all, keyMatches: true })))?.reason, 'CertificateExpired');
  });
});

test('a wildcard covers one label and itself, as in TLS', () => {
  assert.ok(covers('*.demo.ns.svc', 'demo-0-x1y2z.demo.ns.svc'));
  assert.ok(covers('*.demo.ns.svc', '*.demo.ns.svc'));
  assert.ok(covers('Demo.ns.svc', 'demo.NS.svc'));
  assert.ok(!covers('*.ns.svc', 'demo-0-x1y2z.demo.ns.svc'));
  assert.ok(!covers('*.ns.svc', '*.demo.ns.svc'));
  assert.ok(!covers('*.demo.ns.svc', 'demo.ns.svc'));
  assert.ok(!covers('demo-0-x1y2z.demo.ns.svc', '*.demo.ns.svc'));
});

test('no certificate needs a name in the cluster domain, which the runtime does not know', () => {
  for (const role of ['server', 'peer', 'client'] as const) {
    for (const name of namesNeeded(role, 'demo', 'ns')) assert.match(name, /\.svc$/);
  }
});

test('the runtime warns thirty days before a certificate expires, or with a sixth of a shorter life left, and never if cert-manager renews in time', () => {
  const year = { notBefore: NOW, notAfter: NOW + 365 * DAY };
  assert.equal(expiringFrom(year), year.notAfter - 30 * DAY);
  const quarter = { notBefore: NOW, notAfter: NOW + 90 * DAY };
  assert.equal(expiringFrom(quarter), quarter.notAfter - 15 * DAY);
  assert.ok(expiringFrom(quarter) > quarter.notAfter - 30 * DAY, 'after cert-manager has renewed');
  const soon = [certificate(withLeaf({ notBefore: NOW - 80 * DAY, notAfter: NOW + 10 * DAY }))];
  assert.equal(endingSoon(soon, NOW)?.reason, 'CertificateExpiring');
  assert.equal(endingSoon([certificate({})], NOW), undefined);
});

test('equal sets of CAs give equal texts, because the runtime compares Pods by these texts', () => {
  const one = { fingerprint: '1', subject: '', notAfter: 0, pem: 'ONE\n' };
  const two = { fingerprint: '2', subject: '', notAfter: 0, pem: 'TWO\n' };
  assert.equal(trustBundle([two, one, two]), 'ONE\nTWO\n');
  assert.equal(trustBundle([one, two]), trustBundle([two, one]));
});
