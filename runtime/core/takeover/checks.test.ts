import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { buildEtcdStatus, parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import type { EtcdMember, EtcdMemberStatus } from '../../ports/etcd.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { Observed, ObservedAuth, ObservedOldMember, ObservedOldPeer } from '../cluster/observed.ts';
import { classify, isRecorded } from '../cluster/state.ts';
import { checkTakeover } from './checks.ts';

const ids = ['a1', 'b1', 'c1'];

const endpoint = (id: string, change: Partial<EtcdMemberStatus> = {}): ObservedOldMember => ({
  name: `mydb-${id}`,
  ip: `10.0.0.${ids.indexOf(id)}`,
  etcd: known({ ...buildEtcdStatus({ clusterId: 'beef', memberId: id, leaderId: 'a1', revision: 9n }), ...change }),
});

const entry = (id: string, change: Partial<EtcdMember> = {}): EtcdMember => ({
  id,
  name: `mydb-${id}`,
  peerURLs: [`http://mydb-${id}.mydb:2380`],
  clientURLs: [`http://mydb-${id}.mydb:2379`],
  isLearner: false,
  ...change,
});

/** The check's result for a healthy three-member cluster with the given changes applied. */
const resultFor = (change: Partial<Observed>, spec: object = {}): string => {
  const plain = parseObserved('want 3\nslot 0\nslot 1\nslot 2');
  assert.ok(plain.quorum);
  const s = classify({
    ...plain,
    quorum: { ...plain.quorum, spec: { ...plain.quorum.spec, takeover: { service: 'mydb' }, ...spec } },
    membership: known({ clusterId: 'beef', members: ids.map((id) => entry(id)) }),
    oldMembers: known(ids.map((id) => endpoint(id))),
    oldOperators: known([]),
    ...change,
  });
  assert.ok(isRecorded(s));
  const checked = checkTakeover(s);
  return checked.is === 'ready' ? 'ready' : checked.why;
};

const endpoints = (...some: readonly ObservedOldMember[]): Partial<Observed> => ({ oldMembers: known(some) });
const listing = (...members: readonly EtcdMember[]): Partial<Observed> => ({
  membership: known({ clusterId: 'beef', members: [...members] }),
});

/** Another operator that renewed its Lease `ago` milliseconds ago. */
const operator = (lease: string, ago: number): Partial<Observed> => ({
  oldOperators: known([{ namespace: 'etcd-system', lease, renewedAt: parseObserved('want 3').now - ago }]),
});
const COZYSTACK_OPERATOR = 'aa20b3a9.etcd-operator.cozystack.io';
const PREDECESSOR = '1b04a718.etcd.aenix.io';

const peerTls = { tls: { peer: { source: 'Secret', secretName: 'peer' } } };

const withTls = listing(...ids.map((id) => entry(id, { peerURLs: [`https://mydb-${id}.mydb:2380`] })));

const resultForPeer = (peer: Partial<ObservedOldPeer>, takeover: object = {}): string =>
  resultFor(
    { ...withTls, oldPeers: [{ name: 'mydb-a1', url: 'https://a:2380', nameIsMissing: known(false), ...peer }] },
    { ...peerTls, takeover },
  );
const handshake = (distrusted: string | undefined, refuses = false) => ({ greeting: known({ distrusted, refuses }) });
const AUTO = { peerAutoTLS: true };

const resultForLogin = (
  accepted: ObservedAuth['accepted'],
  auth?: object,
  enabled: ObservedAuth['enabled'] = known(true),
): string =>
  resultFor(
    { auth: { accepted, enabled, password: { known: true }, kept: known('missing') } },
    { auth, tls: { client: {} } },
  );
const PASSWORD = { enabled: true, rootCredentialsSecretName: 'root' };

const resultForSize = (dbSize: bigint): string => {
  const volumeClaimTemplate = { metadata: {}, spec: { resources: { requests: { storage: '1Gi' } } } };
  const members = parseObserved('want 3\nslot 0').members.map((member) => ({
    ...member,
    spec: { ...member.spec, volumeClaimTemplate },
  }));
  return resultFor({ members, ...endpoints(endpoint('a1'), endpoint('b1', { dbSize }), endpoint('c1')) });
};

describe('the takeover check', () => {
  const table: readonly (readonly [name: string, text: string, expected: RegExp])[] = [
    ['accepts three healthy members', resultFor({}), /^ready$/],
    [
      'rejects a Service that cannot be read',
      resultFor({ oldMembers: unknown('timeout') }),
      /cannot read .* Service mydb: timeout/,
    ],
    ['rejects a Service without endpoints', resultFor(endpoints()), /set spec\.takeover\.service/],
    [
      'blocks while cozystack/etcd-operator runs, because it would create members for this EtcdCluster',
      resultFor(operator(COZYSTACK_OPERATOR, 15_000)),
      /still running in namespace etcd-system .*to zero/,
    ],
    ['ignores a stale Lease of cozystack/etcd-operator', resultFor(operator(COZYSTACK_OPERATOR, 120_000)), /^ready$/],
    ['ignores a Lease that was renewed in the future', resultFor(operator(COZYSTACK_OPERATOR, -3_600_000)), /^ready$/],
    [
      'blocks while the predecessor that created the members runs',
      resultFor({
        ...operator(PREDECESSOR, 0),
        ...endpoints(...ids.map((id) => ({ ...endpoint(id), managedBy: 'etcd-operator' }))),
      }),
      /still running/,
    ],
    ['allows the predecessor to run for other clusters', resultFor(operator(PREDECESSOR, 0)), /^ready$/],
    [
      'blocks if it cannot determine whether another operator runs',
      resultFor({ oldOperators: unknown('forbidden') }),
      /cannot determine whether .*forbidden/,
    ],
    [
      'rejects unreachable members',
      resultFor(endpoints({ name: 'mydb-0', ip: '10.0.0.1', etcd: unknown('refused') })),
      /no old member responds .*mydb-0: refused/,
    ],
    [
      'rejects a Service that points to two clusters',
      resultFor(endpoints(endpoint('a1'), endpoint('b1', { clusterId: 'f00d' }))),
      /two clusters: mydb-a1 is in beef, mydb-b1 in f00d/,
    ],
    ['rejects a cluster without quorum', resultFor({ membership: unknown('timeout') }), /no quorum: timeout/],
    [
      'rejects a cluster with a learner',
      resultFor(listing(entry('a1'), entry('b1'), entry('c1', { isLearner: true }))),
      /mydb-c1 is a learner/,
    ],
    [
      'rejects a cluster with a missing member',
      resultFor(endpoints(endpoint('a1'), endpoint('b1'))),
      /mydb-c1 does not respond/,
    ],
    [
      'rejects a cluster with an alarm',
      resultFor(endpoints(endpoint('a1', { errors: ['alarm:NOSPACE'] }), endpoint('b1'), endpoint('c1'))),
      /alarm.*NOSPACE/,
    ],
    [
      "rejects a version lower than the old members'",
      resultFor(endpoints(...ids.map((id) => endpoint(id, { version: '3.7.0' })))),
      /run etcd 3\.7\.0 and the spec requests 3\.6\.16/,
    ],
    [
      'rejects a member that reports no version',
      resultFor(endpoints(endpoint('a1', { version: '' }), endpoint('b1'), endpoint('c1'))),
      /does not report its etcd version/,
    ],
    [
      'rejects a member with an invalid peer URL',
      resultFor(listing(entry('a1', { peerURLs: ['mydb-0'] }), entry('b1'), entry('c1'))),
      /not a valid URL/,
    ],
    [
      'rejects a member with a loopback peer URL',
      resultFor(listing(entry('a1', { peerURLs: ['http://localhost:2380'] }), entry('b1'), entry('c1'))),
      /etcdctl member update/,
    ],
    ['rejects peer TLS on the new members only', resultFor({}, peerTls), /without TLS .*remove it/],
    ['rejects peer TLS on the old members only', resultFor(withTls), /with TLS .*same CA/],
    [
      'ignores the Lease of another tenant',
      resultFor(operator(COZYSTACK_OPERATOR, 0), { takeover: { operatorNamespace: 'ours' } }),
      /^ready$/,
    ],
    [
      'respects the Lease in the named namespace',
      resultFor(operator(COZYSTACK_OPERATOR, 0), { takeover: { operatorNamespace: 'etcd-system' } }),
      /still running/,
    ],
    ['accepts peers with the same CA', resultForPeer(handshake(undefined)), /^ready$/],
    ['rejects a peer name that does not resolve', resultForPeer({ nameIsMissing: known(true) }), /does not resolve/],
    [
      'blocks if DNS does not respond',
      resultForPeer({ nameIsMissing: unknown('timeout') }),
      /does not resolve.*timeout/,
    ],
    ['rejects a peer that cannot be probed', resultForPeer({ greeting: unknown('timeout') }), /cannot test .*timeout/],
    [
      'rejects a peer that rejects new members',
      resultForPeer(handshake('UNKNOWN', true), AUTO),
      /--peer-trusted-ca-file/,
    ],
    ['rejects a peer with another CA', resultForPeer(handshake('SELF_SIGNED')), /SELF_SIGNED.*peerAutoTLS/],
    ['accepts auto-TLS if the spec allows it', resultForPeer(handshake('SELF_SIGNED'), AUTO), /^ready$/],
    [
      'rejects peerAutoTLS if the certificates can be verified',
      resultForPeer(handshake(undefined), AUTO),
      /remove spec.takeover.peerAutoTLS/,
    ],
    ['accepts root by password', resultForLogin('password', PASSWORD), /^ready$/],
    ['accepts root by certificate', resultForLogin('certificate', { enabled: true }), /^ready$/],
    ['blocks without root access', resultForLogin('none', PASSWORD), /only root may add/],
    ['refuses to replace the root password', resultForLogin('certificate', PASSWORD), /Secret root does not contain/],
    [
      'refuses to disable authentication',
      resultForLogin('certificate', { enabled: false }),
      /require authentication, but the spec does not enable it/,
    ],
    ['refuses to enable authentication', resultForLogin('password', PASSWORD, known(false)), /lock their clients out/],
    [
      'blocks if the authentication status is unknown',
      resultForLogin('password', PASSWORD, unknown('timeout')),
      /cannot determine whether the old members require/,
    ],
    [
      'rejects JWT',
      resultFor(endpoints(endpoint('a1', { signsTokens: true }), endpoint('b1'), endpoint('c1'))),
      /--auth-token=simple/,
    ],
    [
      'accepts JWT if the new members issue them too',
      resultFor(endpoints(...['a1', 'b1', 'c1'].map((id) => endpoint(id, { signsTokens: true }))), {
        auth: { ...PASSWORD, jwt: true },
      }),
      /^ready$/,
    ],
    [
      'rejects JWT on the new members only',
      resultForLogin('password', { ...PASSWORD, jwt: true }),
      /remove spec.auth.jwt/,
    ],
    ['rejects a database larger than the quota', resultForSize(3n << 30n), /3072 MiB.*quotaBackendBytes/],
    ['rejects a database larger than the volume', resultForSize(3n << 29n), /1536 MiB.*storage.size/],
  ];
  for (const [name, text, expected] of table) it(name, () => assert.match(text, expected));
});
