/**
 * Shows which peer certificates real etcd accepts. A ClusterIssuer's CA also signs certificates for members of other
 * clusters, so the CA alone does not identify the peer.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type RequestOptions, request } from 'node:https';
import { describe, test } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { CLIENT_AUTH, type Identity, issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { peerNames } from '../../../functions/tls/certificate-names.ts';
import { createPeerCertificate } from '../../../runtime/adapters/peer-certificate.ts';
import { peers } from '../../../runtime/adapters/peers.ts';
import { peersName, requiredDNSNames } from '../../../runtime/core/cluster/trust.ts';
import { type EtcdTlsFiles, etcdConfigFile } from '../../../runtime/core/pods/etcd-config.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import type { MemberAddress } from '../support/etcd-lab.ts';
import { type EtcdProcess, EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';

const ca = issue({ subject: 'shared', isCA: true });
/**
 * The peer certificate that cert-manager issues for a cluster. etcd resolves `localhost` to verify the caller's
 * address.
 */
const peerCertificateFor = (cluster: string, namespace: string): Identity => {
  const { dnsNames } = peerNames({ cluster, namespace, domains: ['cluster.local'] });
  return issue({
    subject: '',
    issuer: ca,
    usages: [SERVER_AUTH, CLIENT_AUTH],
    dnsNames: [...dnsNames, 'localhost'],
  });
};
const own = peerCertificateFor('demo', 'team-a');

/** Uses a host name in the peer URL, because the certificates in this test have no IP SANs. */
const peerAddress = async (name: string): Promise<MemberAddress> => {
  const place = await freeAddress(name);
  return { ...place, peerURL: place.peerURL.replace('http://127.0.0.1', 'https://localhost') };
};

const NAME = peersName('demo', 'team-a');

/** Starts a member of `demo`. Members that started before an upgrade of the operator have no `allowedName`. */
const start = async (
  bench: EtcdWorkbench,
  version: string,
  place: MemberAddress,
  {
    allowedName,
    members = [place],
    joinsAutoTls = false,
    generated,
  }: {
    allowedName?: string;
    members?: readonly MemberAddress[];
    joinsAutoTls?: boolean;
    generated?: Awaited<ReturnType<typeof createPeerCertificate>>;
  },
): Promise<EtcdProcess> => {
  const file = async (name: string, text: string): Promise<string> => {
    await bench.write(text, place.name, name);
    return bench.path(place.name, name);
  };
  const peerTls: EtcdTlsFiles = {
    certFile: await file('tls.crt', generated?.['tls.crt'] ?? own.certificate),
    keyFile: await file('tls.key', generated?.['tls.key'] ?? own.key),
    trustedCAFile: joinsAutoTls ? undefined : await file('ca.crt', generated?.['ca.crt'] ?? ca.certificate),
    clientCertAuth: !joinsAutoTls,
    hasExclusiveCA: generated !== undefined,
    ...omitUndefined({ allowedName }),
  };
  const initialCluster = members.map(({ name, peerURL }) => ({ name, peerURL }));
  const config = buildConfig(version, place, bench.path(place.name, 'data'), {
    token: 'contract',
    state: joinsAutoTls ? 'existing' : 'new',
    initialCluster,
  });
  const listen = { ...config.listen, peer: place.peerURL.replace('localhost', '127.0.0.1') };
  return bench.start(version, place.name, etcdConfigFile({ ...config, listen, peerTls, trustsAnyPeer: joinsAutoTls }));
};

/** The status code of a peer request, or the error that closed the connection. */
const requestAs = async (
  { certificate, key }: Identity,
  peerURL: string,
  more: RequestOptions = {},
): Promise<string> => {
  const tls = { ca: ca.certificate, cert: certificate, key, servername: 'localhost' };
  const call = request(`${peerURL}/members`, { ...tls, ...more });
  call.end();
  try {
    const [{ statusCode }] = await once(call, 'response');
    return String(statusCode);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? String(error);
  } finally {
    call.destroy();
  }
};

const handshakeAs = ({ certificate, key }: Identity, { peerURL }: MemberAddress) =>
  peers.greet(
    { host: '127.0.0.1', port: Number(new URL(peerURL).port) },
    {
      ca: Buffer.from(ca.certificate),
      certificate: Buffer.from(certificate),
      key: Buffer.from(key),
      serverName: 'localhost',
    },
    AbortSignal.timeout(20_000),
  );

/** Istio's sidecar connects to the container from this address, to which no name in a certificate resolves. */
const BEHIND_SIDECAR = { localAddress: '127.0.0.6', family: 4 };

const generate = () =>
  createPeerCertificate({
    caName: 'etcd peer CA',
    dnsNames: requiredDNSNames('peer', 'demo', 'team-a'),
    notBefore: new Date(Date.now() - 60_000),
    notAfter: new Date(Date.now() + 3_600_000),
  });

for (const version of memberEtcdVersions) {
  test(`a member of etcd ${version} with a generated certificate accepts only that, also behind a sidecar`, async () => {
    await using bench = await EtcdWorkbench.open();
    const [place, generated, another] = [await peerAddress('m0'), await generate(), await generate()];
    await (await start(bench, version, place, { generated })).waitForLine(/ready to serve client requests/);
    const options = { ...BEHIND_SIDECAR, ca: generated['ca.crt'], servername: `m0.${NAME}` };
    const ask = (certificate = '', key = '') => requestAs({ certificate, key }, place.peerURL, options);
    assert.equal(await ask(generated['tls.crt'], generated['tls.key']), '200');
    for (const answer of [await ask(another['tls.crt'], another['tls.key']), await ask()])
      assert.match(answer, /ALERT|ECONNRESET/);
  });

  test(`a new member of etcd ${version} joins an old one with --peer-auto-tls, using an undocumented configuration key`, async () => {
    await using bench = await EtcdWorkbench.open();
    const members = [await peerAddress('old'), await peerAddress('new')] as const;
    const [old, joining] = members;
    const config = buildConfig(version, old, bench.path('old', 'data'), {
      token: 'old',
      state: 'new',
      initialCluster: [old],
    });
    const running = await bench.start(
      version,
      'old',
      `${etcdConfigFile(config)}peer-transport-security: {auto-tls: true}\n`,
    );
    await running.waitForLine(/serving client traffic/);
    assert.deepEqual(await handshakeAs(own, old), { distrusted: 'DEPTH_ZERO_SELF_SIGNED_CERT', refuses: false });
    const body = JSON.stringify({ peerURLs: [joining.peerURL], isLearner: true });
    assert.ok((await fetch(`${old.clientURL}/v3/cluster/member/add`, { method: 'POST', body })).ok);
    await (await start(bench, version, joining, { members, joinsAutoTls: true })).waitForLine(
      /ready to serve client requests/,
    );
  });

  describe(`a member of etcd ${version} whose CA also signs for other clusters`, () => {
    test('accepts members of its own cluster and rejects those of other clusters', async () => {
      await using bench = await EtcdWorkbench.open();
      const place = await peerAddress('m0');
      const member = await start(bench, version, place, { allowedName: NAME });
      await member.waitForLine(/ready to serve client requests/);
      assert.equal(await requestAs(own, place.peerURL), '200');
      assert.equal(await requestAs(own, place.peerURL, BEHIND_SIDECAR), '200');
      assert.deepEqual(await handshakeAs(own, place), { distrusted: undefined, refuses: false });
      assert.equal((await handshakeAs(issue({ subject: 'outsider' }), place)).refuses, true);
      for (const foreign of [peerCertificateFor('demo', 'team-b'), peerCertificateFor('other', 'team-a')]) {
        assert.match(await requestAs(foreign, place.peerURL), /ALERT_BAD_CERTIFICATE|ECONNRESET/);
      }
    });

    test('accepts members of any cluster if no allowed name is set', async () => {
      await using bench = await EtcdWorkbench.open();
      const place = await peerAddress('m0');
      const member = await start(bench, version, place, {});
      await member.waitForLine(/ready to serve client requests/);
      assert.equal(await requestAs(peerCertificateFor('demo', 'team-b'), place.peerURL), '200');
      assert.notEqual(await requestAs(own, place.peerURL, BEHIND_SIDECAR), '200');
    });

    test('bootstraps with a member that checks no names, as during an operator upgrade', async () => {
      await using bench = await EtcdWorkbench.open();
      const members = [await peerAddress('old'), await peerAddress('new')] as const;
      const [before, after] = members;
      const running = await Promise.all([
        start(bench, version, before, { members }),
        start(bench, version, after, { members, allowedName: NAME }),
      ]);
      // Two members serve only if each can reach the other.
      for (const member of running) await member.waitForLine(/ready to serve client requests/);
    });
  });
}
