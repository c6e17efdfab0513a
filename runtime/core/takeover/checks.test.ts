import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { answer, parseObserved } from '../../../test/scenarios/notation.ts';
import type { EtcdMember, EtcdMemberStatus } from '../../ports/etcd.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { Observed, ObservedAuth, ObservedOldMember, ObservedOldPeer } from '../cluster/observed.ts';
import { classify, isRecorded } from '../cluster/state.ts';
import { check } from './checks.ts';

const ids = ['a1', 'b1', 'c1'];

const place = (id: string, change: Partial<EtcdMemberStatus> = {}): ObservedOldMember => ({
  name: `mydb-${id}`,
  ip: `10.0.0.${ids.indexOf(id)}`,
  etcd: known({ ...answer({ clusterId: 'beef', memberId: id, leaderId: 'a1', revision: 9n }), ...change }),
});

const entry = (id: string, change: Partial<EtcdMember> = {}): EtcdMember => ({
  id,
  name: `mydb-${id}`,
  peerURLs: [`http://mydb-${id}.mydb:2380`],
  clientURLs: [`http://mydb-${id}.mydb:2379`],
  isLearner: false,
  ...change,
});

/** What the check says about a cluster of three that could be taken over, but for the given difference. */
const said = (change: Partial<Observed>, spec: object = {}): string => {
  const plain = parseObserved('want 3\nslot 0\nslot 1\nslot 2');
  assert.ok(plain.quorum);
  const s = classify({
    ...plain,
    quorum: { ...plain.quorum, spec: { ...plain.quorum.spec, takeover: { service: 'mydb' }, ...spec } },
    membership: known({ clusterId: 'beef', members: ids.map((id) => entry(id)) }),
    oldMembers: known(ids.map((id) => place(id))),
    oldOperators: known([]),
    ...change,
  });
  assert.ok(isRecorded(s));
  const checked = check(s);
  return checked.is === 'ready' ? 'ready' : checked.why;
};

const places = (...some: readonly ObservedOldMember[]): Partial<Observed> => ({ oldMembers: known(some) });
const listing = (...members: readonly EtcdMember[]): Partial<Observed> => ({
  membership: known({ clusterId: 'beef', members: [...members] }),
});

/** Another operator that renewed its Lease so long ago. */
const operator = (lease: string, ago: number): Partial<Observed> => ({
  oldOperators: known([{ namespace: 'etcd-system', lease, renewedAt: parseObserved('want 3').now - ago }]),
});
const GO_OPERATOR = 'aa20b3a9.etcd-operator.cozystack.io';
const PREDECESSOR = '1b04a718.etcd.aenix.io';

const peerTls = { tls: { peer: { source: 'Secret', secretName: 'peer' } } };

const withTls = listing(...ids.map((id) => entry(id, { peerURLs: [`https://mydb-${id}.mydb:2380`] })));

const meeting = (peer: Partial<ObservedOldPeer>, takeover: object = {}): string =>
  said(
    { ...withTls, oldPeers: [{ name: 'mydb-a1', url: 'https://a:2380', nameIsMissing: known(false), ...peer }] },
    { ...peerTls, takeover },
  );
const greeted = (distrusted: string | undefined, refuses = false) => ({ greeting: known({ distrusted, refuses }) });
const AUTO = { peerAutoTLS: true };

const loggingIn = (
  accepted: ObservedAuth['accepted'],
  auth?: object,
  enabled: ObservedAuth['enabled'] = known(true),
): string =>
  said(
    { auth: { accepted, enabled, password: { known: true }, kept: known('missing') } },
    { auth, tls: { client: {} } },
  );
const PASSWORD = { enabled: true, rootCredentialsSecretName: 'root' };

const sized = (dbSize: bigint): string => {
  const volumeClaimTemplate = { metadata: {}, spec: { resources: { requests: { storage: '1Gi' } } } };
  const members = parseObserved('want 3\nslot 0').members.map((one) => ({
    ...one,
    spec: { ...one.spec, volumeClaimTemplate },
  }));
  return said({ members, ...places(place('a1'), place('b1', { dbSize }), place('c1')) });
};

describe('the check before a takeover', () => {
  const table: readonly (readonly [name: string, text: string, expected: RegExp])[] = [
    ['finds nothing wrong with three healthy members', said({}), /^ready$/],
    [
      'refuses a Service that cannot be read',
      said({ oldMembers: unknown('timeout') }),
      /cannot read .* mydb .*timeout/,
    ],
    ['refuses a Service without endpoints', said(places()), /set spec\.takeover\.service/],
    [
      'refuses while the Go operator of this API runs, since it would make members for this claim',
      said(operator(GO_OPERATOR, 15_000)),
      /still runs in namespace etcd-system .*to zero/,
    ],
    ['does not mind that the Go operator has run', said(operator(GO_OPERATOR, 120_000)), /^ready$/],
    ['does not wait for a Lease that was renewed in the future', said(operator(GO_OPERATOR, -3_600_000)), /^ready$/],
    [
      'refuses while the predecessor runs that made the members',
      said({
        ...operator(PREDECESSOR, 0),
        ...places(...ids.map((id) => ({ ...place(id), managedBy: 'etcd-operator' }))),
      }),
      /still runs/,
    ],
    ['lets the predecessor run for other clusters', said(operator(PREDECESSOR, 0)), /^ready$/],
    [
      'refuses if it cannot see whether another operator runs',
      said({ oldOperators: unknown('forbidden') }),
      /cannot see whether .*forbidden/,
    ],
    [
      'refuses members that do not answer',
      said(places({ name: 'mydb-0', ip: '10.0.0.1', etcd: unknown('refused') })),
      /no old member answers .*mydb-0: refused/,
    ],
    [
      'refuses a Service that leads to two clusters',
      said(places(place('a1'), place('b1', { clusterId: 'f00d' }))),
      /two clusters: mydb-a1 is of beef, mydb-b1 of f00d/,
    ],
    ['refuses a cluster without a quorum', said({ membership: unknown('timeout') }), /no quorum: timeout/],
    [
      'refuses a cluster with a learner',
      said(listing(entry('a1'), entry('b1'), entry('c1', { isLearner: true }))),
      /mydb-c1 is a learner/,
    ],
    ['refuses a cluster with a member away', said(places(place('a1'), place('b1'))), /mydb-c1 does not answer/],
    [
      'refuses a cluster with an alarm',
      said(places(place('a1', { errors: ['alarm:NOSPACE'] }), place('b1'), place('c1'))),
      /alarm.*NOSPACE/,
    ],
    [
      'refuses a version that would have to join newer ones',
      said(places(...ids.map((id) => place(id, { version: '3.7.0' })))),
      /3\.7\.0 runs and the claim asks for 3\.6\.16/,
    ],
    [
      'refuses a member that tells no version',
      said(places(place('a1', { version: '' }), place('b1'), place('c1'))),
      /which version/,
    ],
    [
      'refuses a member whose address is no URL',
      said(listing(entry('a1', { peerURLs: ['mydb-0'] }), entry('b1'), entry('c1'))),
      /no URL/,
    ],
    [
      'refuses a member whose address leads each member to itself',
      said(listing(entry('a1', { peerURLs: ['http://localhost:2380'] }), entry('b1'), entry('c1'))),
      /etcdctl member update/,
    ],
    ['refuses TLS between new members only', said({}, peerTls), /without TLS .*remove it/],
    ['refuses TLS between old members only', said(withTls), /with TLS .*same CA/],
    [
      'ignores the Lease of another tenant',
      said(operator(GO_OPERATOR, 0), { takeover: { operatorNamespace: 'ours' } }),
      /^ready$/,
    ],
    [
      'heeds the Lease in the named namespace',
      said(operator(GO_OPERATOR, 0), { takeover: { operatorNamespace: 'etcd-system' } }),
      /still runs/,
    ],
    ['accepts peers of the same CA', meeting(greeted(undefined)), /^ready$/],
    ['refuses a name without an address', meeting({ nameIsMissing: known(true) }), /does not resolve/],
    ['refuses if DNS does not answer', meeting({ nameIsMissing: unknown('timeout') }), /does not resolve.*timeout/],
    ['refuses a peer that cannot be tried', meeting({ greeting: unknown('timeout') }), /cannot try .*timeout/],
    ['refuses a peer that refuses new members', meeting(greeted('UNKNOWN', true), AUTO), /--peer-trusted-ca-file/],
    ['refuses a peer of another CA', meeting(greeted('SELF_SIGNED')), /SELF_SIGNED.*peerAutoTLS/],
    ['accepts auto-TLS if the claim says so', meeting(greeted('SELF_SIGNED'), AUTO), /^ready$/],
    ['refuses to check less than it could', meeting(greeted(undefined), AUTO), /remove spec.takeover.peerAutoTLS/],
    ['accepts root by password', loggingIn('password', PASSWORD), /^ready$/],
    ['accepts root by certificate', loggingIn('certificate', { enabled: true }), /^ready$/],
    ['refuses without root', loggingIn('none', PASSWORD), /only root may add/],
    ["refuses to replace root's password", loggingIn('certificate', PASSWORD), /Secret root does not have/],
    ['refuses to turn passwords off', loggingIn('certificate', { enabled: false }), /have to log in/],
    ['refuses to turn passwords on', loggingIn('password', PASSWORD, known(false)), /lock their clients out/],
    ['refuses if it cannot tell about passwords', loggingIn('password', PASSWORD, unknown('timeout')), /cannot tell/],
    ['refuses JWT', said(places(place('a1', { signsTokens: true }), place('b1'), place('c1'))), /--auth-token=simple/],
    ['refuses a database above the quota', sized(3n << 30n), /3072 MiB.*quotaBackendBytes/],
    ['refuses a database above the volume', sized(3n << 29n), /1536 MiB.*storage.size/],
  ];
  for (const [name, text, expected] of table) it(name, () => assert.match(text, expected));
});
