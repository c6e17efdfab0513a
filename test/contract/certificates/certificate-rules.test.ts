/** Checks that the controller and real etcd accept and reject the same certificates and PEM files. */
import assert from 'node:assert/strict';
import { createPrivateKey, generateKeyPairSync } from 'node:crypto';
import { once } from 'node:events';
import { request } from 'node:https';
import { describe, test } from 'node:test';
import {
  type CertificateAuthority,
  type CertificateOptions,
  CLIENT_AUTH,
  extension,
  type Identity,
  issue,
  SERVER_AUTH,
  sequence,
  tlv,
} from '../../../functions/server/certificates.fixture.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import { normalizedKeyPair, readTlsSecret } from '../../../runtime/adapters/tls-secret.ts';
import { known } from '../../../runtime/core/cluster/fact.ts';
import { certificateProblem } from '../../../runtime/core/cluster/trust.ts';
import { etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { EtcdError } from '../../../runtime/ports/etcd.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { tlsSecret } from '../../e2e/support/own-secrets.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';

const HOST = 'member.demo.team-a.svc';
const HOUR = 3_600_000;

type Bundle = Identity & { readonly ca: string };

let chains = 0;

/** A client certificate issued by an intermediate CA, with only the root in `ca.crt`. */
const chain = (of: Partial<Record<'root' | 'intermediate' | 'leaf', Partial<CertificateOptions>>> = {}): Bundle => {
  chains += 1;
  const root = issue({ subject: `root ${chains}`, isCA: true, ...of.root });
  const intermediate = issue({ subject: `team ${chains}`, issuer: root, isCA: true, ...of.intermediate });
  const leaf = issue({ subject: 'client', issuer: intermediate, usages: [CLIENT_AUTH], ...of.leaf });
  return { certificate: leaf.certificate + intermediate.certificate, key: leaf.key, ca: root.certificate };
};

const signedBy = (issuer: CertificateAuthority, ca: string): Bundle => ({
  ...issue({ subject: 'client', issuer }),
  ca,
});

const constrained = (which: 0xa0 | 0xa1, name: Buffer, dnsNames: string[]): Bundle =>
  chain({
    intermediate: { extensions: [extension('2.5.29.30', true, sequence(tlv(which, sequence(name))))] },
    leaf: { dnsNames },
  });
const dns = (name: string): Buffer => tlv(0x82, Buffer.from(name));
const TEN_SLASH_EIGHT = tlv(0x87, Buffer.from([10, 0, 0, 0, 255, 0, 0, 0]));
const unknownExtension = (critical: boolean): Buffer => extension('1.3.6.1.4.1.99999.1', critical, sequence());

const team = issue({ subject: 'team', issuer: issue({ subject: 'offline', isCA: true }), isCA: true });
const expired = issue({ subject: 'renewed', isCA: true, notBefore: -2 * HOUR, notAfter: -HOUR });
const renewed = issue({ subject: 'renewed', isCA: true, privateKey: expired.privateKey });
const upperCase = issue({ subject: 'CASE', isCA: true });
const pinned = issue({ subject: 'pinned' });
const explicit = generateKeyPairSync('ec', { namedCurve: 'P-256', paramEncoding: 'explicit' }).privateKey;

const ACCEPTED: Readonly<Record<string, Bundle>> = {
  'a typical chain': chain(),
  'an intermediate CA without its root': signedBy(team, team.certificate),
  'a certificate that is itself in ca.crt': { ...pinned, ca: pinned.certificate },
  'a root self-signed with SHA-1': chain({ root: { sha1: true } }),
  'an expired root alongside its renewal': signedBy(expired, expired.certificate + renewed.certificate),
  'a chain exactly at the path length limit': chain({ root: { pathLength: 1 }, intermediate: { pathLength: 0 } }),
  'an unknown non-critical extension': chain({ leaf: { extensions: [unknownExtension(false)] } }),
  'names within the name constraints': constrained(0xa0, dns('svc'), ['*.demo.team-a.SVC', '127.0.0.1']),
  'an address within the name constraints': constrained(0xa0, TEN_SLASH_EIGHT, ['10.1.2.3']),
  'an Ed25519 key': chain({ leaf: { privateKey: generateKeyPairSync('ed25519').privateKey } }),
};

const REJECTED: Readonly<Record<string, readonly [Bundle, RegExp]>> = {
  'a SHA-1 signature': [chain({ leaf: { sha1: true } }), /such as SHA-1/],
  'an intermediate CA that is signed with SHA-1': [chain({ intermediate: { sha1: true } }), /team.*such as SHA-1/],
  'a negative serial number': [chain({ leaf: { negativeSerial: true } }), /negative serial/],
  'an intermediate that is not a CA': [chain({ intermediate: { isCA: false } }), /CA:TRUE/],
  'a root that is not a CA': [chain({ root: { isCA: false } }), /CA:TRUE/],
  'a chain that is too long for its root': [chain({ root: { pathLength: 0 } }), /only 0 intermediate/],
  'an unknown critical extension': [chain({ leaf: { extensions: [unknownExtension(true)] } }), /critical extension/],
  'a duplicate extension': [
    chain({ leaf: { extensions: [false, false].map(unknownExtension) } }),
    /has a duplicate extension/,
  ],
  'a critical key identifier': [
    chain({ leaf: { extensions: [extension('2.5.29.14', true, tlv(0x04, Buffer.from([1])))] } }),
    /as critical/,
  ],
  'a non-ASCII DNS name': [chain({ leaf: { dnsNames: ['bücher.example'] } }), /malformed/],
  'a name outside the name constraints': [constrained(0xa0, dns('svc'), ['a.svc', 'localhost']), /forbid localhost/],
  'an excluded name': [constrained(0xa1, dns('.svc'), ['a.svc']), /forbid a\.svc/],
  'an address outside the name constraints': [constrained(0xa0, TEN_SLASH_EIGHT, ['127.0.0.1']), /forbid 127\.0\.0\.1/],
  'a CA for servers only': [chain({ intermediate: { usages: [SERVER_AUTH] } }), /extended key usage clientAuth/],
  'a CA that is not valid yet': [chain({ intermediate: { notBefore: HOUR / 2 } }), /is not valid before/],
  'an issuer name that differs in case': [
    signedBy({ ...upperCase, subject: 'case' }, upperCase.certificate),
    /encoded differently/,
  ],
  'explicit curve parameters': [chain({ intermediate: { privateKey: explicit } }), /explicit curve parameters/],
};

const findProblem = ({ ca, ...identity }: Bundle): string | undefined => {
  const secret = known(readTlsSecret(tlsSecret('own', identity, ca)));
  const certificate = { role: 'client', secretName: 'own', secret, inUse: known(undefined) } as const;
  return certificateProblem(certificate, 'demo', 'team-a', Date.now())?.message;
};

const server = issue({ subject: 'server', issuer: team, usages: [SERVER_AUTH, CLIENT_AUTH], dnsNames: [HOST] });

const withExplicitKey = (): Identity => {
  const named = explicit.export({ format: 'jwk' });
  const privateKey = createPrivateKey({ key: named, format: 'jwk' });
  const { certificate } = issue({ subject: 'server', issuer: team, dnsNames: [HOST], privateKey });
  return { certificate, key: explicit.export({ type: 'sec1', format: 'pem' }).toString() };
};

/** Files that OpenSSL can parse but Go cannot. */
const MALFORMED: Readonly<Record<string, Identity>> = {
  'certificates concatenated without a newline': {
    ...server,
    certificate: server.certificate.trimEnd() + team.certificate,
  },
  'a byte order mark before the certificate': { ...server, certificate: `\uFEFF${server.certificate}` },
  'a byte order mark before the key': { ...server, key: `\uFEFF${server.key}` },
  'a key with explicit curve parameters': withExplicitKey(),
};

const writeKeyPair = async (bench: EtcdWorkbench, { certificate, key }: Identity): Promise<void> => {
  await bench.write(certificate, 'm0', 'tls.crt');
  await bench.write(key, 'm0', 'tls.key');
};

/** With `ca`, the member requires client certificates. */
const start = async (bench: EtcdWorkbench, version: string, ca?: string) => {
  const plain = await freeAddress('m0');
  const place = { ...plain, clientURL: plain.clientURL.replace('http:', 'https:') };
  await writeKeyPair(bench, server);
  await bench.write(ca ?? '', 'm0', 'ca.crt');
  const clientTls = {
    certFile: bench.path('m0', 'tls.crt'),
    keyFile: bench.path('m0', 'tls.key'),
    ...(ca === undefined ? {} : { trustedCAFile: bench.path('m0', 'ca.crt') }),
    clientCertAuth: ca !== undefined,
  };
  const config = buildConfig(version, place, bench.path('m0', 'data'), {
    token: 'contract',
    state: 'new',
    initialCluster: [place],
  });
  return { url: place.clientURL, etcd: await bench.start(version, 'm0', etcdConfigFile({ ...config, clientTls })) };
};

const isAcceptedAt = async (url: string, { certificate, key }: Identity): Promise<boolean> => {
  // At its default security level, OpenSSL would not even send a weak certificate.
  const options = { cert: certificate, key, ciphers: 'DEFAULT:@SECLEVEL=0', rejectUnauthorized: false, agent: false };
  const call = request(`${url}/version`, options).end();
  try {
    await once(call, 'response');
    return true;
  } catch {
    return false;
  } finally {
    call.destroy();
  }
};

/** The result of a request on a new connection. */
const connectTo = async (url: string): Promise<string> => {
  const client = createMemberClient({ url, tls: { ca: Buffer.from(team.certificate), serverName: HOST } });
  try {
    await client.status({ deadlineMs: 30_000 });
    return 'answered';
  } catch (error) {
    return error instanceof EtcdError ? `${error.reason}: ${error.detail}` : String(error);
  } finally {
    client.close();
  }
};

describe('the controller', () => {
  for (const [name, bundle] of Object.entries(ACCEPTED)) {
    test(`accepts ${name}`, () => assert.equal(findProblem(bundle), undefined));
  }
  for (const [name, [bundle, message]] of Object.entries(REJECTED)) {
    test(`rejects ${name}`, () => assert.match(findProblem(bundle) ?? 'accepted', message));
  }
});

for (const version of memberEtcdVersions) {
  describe(`etcd ${version}`, () => {
    test('accepts and rejects the same certificates as the controller', async () => {
      await using bench = await EtcdWorkbench.open();
      const all = [
        ...Object.entries(ACCEPTED),
        ...Object.entries(REJECTED).map(([name, [bundle]]) => [name, bundle] as const),
      ];
      const { url, etcd } = await start(bench, version, all.map(([, { ca }]) => ca).join(''));
      await etcd.waitForLine(/serving client traffic/);
      const accepted: string[] = [];
      for (const [name, bundle] of all) if (await isAcceptedAt(url, bundle)) accepted.push(name);
      assert.deepEqual(accepted, Object.keys(ACCEPTED));
    });

    test('rejects new connections while a PEM file is malformed, and accepts them once it is normalized', async () => {
      await using bench = await EtcdWorkbench.open();
      const { url, etcd } = await start(bench, version);
      await etcd.waitForLine(/serving client traffic/);
      for (const [name, identity] of Object.entries(MALFORMED)) {
        await writeKeyPair(bench, identity);
        assert.equal(await connectTo(url), 'TlsRefused: tlsv1 alert internal error', name);
        const secret = tlsSecret('own', identity, team.certificate);
        assert.equal(readTlsSecret(secret).isNormalized, false, name);
        const normalized = normalizedKeyPair(secret);
        await writeKeyPair(bench, { certificate: atob(normalized['tls.crt']), key: atob(normalized['tls.key']) });
        assert.equal(await connectTo(url), 'answered', name);
        assert.equal(readTlsSecret({ ...secret, data: { ...secret.data, ...normalized } }).isNormalized, true, name);
      }
    });

    test('fails to start with an unparsable CA, even an unused one, so the controller rejects it', async () => {
      const bundle = chain();
      const ca = bundle.ca + issue({ subject: 'unused', isCA: true, negativeSerial: true }).certificate;
      assert.match(findProblem({ ...bundle, ca }) ?? 'accepted', /ca\.crt.*unused.*negative serial/);
      await using bench = await EtcdWorkbench.open();
      const { etcd } = await start(bench, version, ca);
      assert.match((await etcd.exited).terminationMessage, /negative serial number/);
    });
  });
}
