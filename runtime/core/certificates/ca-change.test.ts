import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Fact, known, unknown } from '../cluster/fact.ts';
import type { ClusterState } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import type { CertificateRole, ObservedCA, ObservedCertificate, ObservedSecret } from '../cluster/trust.ts';
import { findViolation } from '../invariants.ts';
import { deleteStoppedOutdatedPods } from '../rollout/restarts.ts';
import { certificateToUse, currentCaRotation, dropObsoleteCAs, findCertificateBlocker } from './ca-change.ts';

const NOW = Date.UTC(2030, 0, 1);
const DAY = 24 * 3_600_000;

type Ca = 'old' | 'new';
const observedCA = (ca: Ca): ObservedCA => ({
  fingerprint: `ca-${ca}`,
  subject: `CN=${ca}`,
  notAfter: NOW + DAY,
  pem: `<${ca}>\n`,
});

/** A Secret with the certificate `leaf`, issued by `by`, and the given CAs. */
const secret = (leaf: string, by: Ca, authorities: readonly Ca[], notAfter = NOW + DAY): ObservedSecret => ({
  type: 'Opaque',
  missing: [],
  unreadable: undefined,
  leaf: {
    fingerprint: leaf,
    subject: 'CN=leaf',
    issuer: `CN=${by}`,
    notBefore: NOW - DAY,
    notAfter,
    names: ['*.demo.ns.svc', 'demo.ns.svc', 'demo-client.ns.svc'],
    usages: undefined,
    keyMatches: true,
    trustedBy: `ca-${by}`,
  },
  authorities: authorities.map(observedCA),
});

const certificate = (
  role: CertificateRole,
  offered: ObservedSecret | undefined,
  held: ObservedSecret | undefined,
  changedAt?: number,
): ObservedCertificate => ({
  role,
  secretName: 'mine',
  version: '1,1',
  secret: known(offered),
  inUse: known(
    held === undefined ? undefined : { name: 'demo-x-in-use', version: '2', ours: true, changedAt, secret: held },
  ),
});

type Member = { readonly trust: readonly Ca[]; readonly shows?: Fact<string> };

/** A cluster with one certificate, whose members trust the given CAs and present the given certificate. */
const clusterState = (observed: ObservedCertificate, ...members: readonly Member[]): ClusterState => {
  const side = observed.role === 'peer' ? 'peer' : 'client';
  const wanted = (observed.inUse.known ? observed.inUse.value?.secret.authorities : undefined) ?? [];
  const slots = members.map(({ trust, shows }, ordinal) => ({
    member: {
      name: `demo-${ordinal}`,
      templateHash: 'a',
      restartHash: 'a',
      spec: { tls: { [side]: { mutual: true } } },
    },
    pod: undefined as unknown,
    shows,
    trust,
    ordinal,
    lostVolumes: [],
    strayPods: [],
    strayVolumes: [],
  }));
  for (const slot of slots) {
    const pod = {
      name: `demo-${slot.ordinal}-aaaaa`,
      uid: `u${slot.ordinal}`,
      phase: 'Running',
      deleting: false,
      templateHash: 'a',
      restartHash: 'a',
      config: `${side}-transport-security:`,
      container: { state: 'running' },
      etcd: unknown('not queried'),
      trust: { [side]: slot.trust.map((ca) => observedCA(ca).pem).join('') },
      shows: slot.shows === undefined ? undefined : { [observed.role]: slot.shows },
    };
    slot.pod = pod;
    Object.assign(slot.member, { pods: [pod], volumes: [] });
  }
  return {
    observed: {
      cluster: 'demo',
      namespace: 'ns',
      now: NOW,
      certificates: [observed],
      membership: unknown('not asked'),
      etcdCluster: unknown('not asked'),
      members: [],
      foreign: [],
    },
    clusterID: 'f00d',
    quorum: { spec: { replicas: 3 }, status: {} },
    slots,
    occupied: slots,
    trust: { [side]: wanted.map(({ pem }) => pem).join('') },
  } as unknown as ClusterState;
};

const summarize = (step: Step | undefined): string | undefined =>
  step?.do === 'UseCertificate'
    ? `${step.what} ${step.fingerprint} ${step.authorities.replaceAll('\n', '')}`
    : step?.do;

const OLD: Member = { trust: ['old'] };
const BOTH: Member = { trust: ['new', 'old'] };
const held = secret('a', 'old', ['old']);
const heldWithBoth = secret('a', 'old', ['new', 'old']);
const offered = secret('b', 'new', ['new']);

const firstBlocker = (s: ClusterState) =>
  s.observed.certificates?.flatMap((observed) => findCertificateBlocker(s, observed) ?? [])[0];

describe("the members' next certificate", () => {
  test('is initially the one in the source Secret', () => {
    assert.equal(summarize(certificateToUse(clusterState(certificate('peer', held, undefined)))), 'begin a <old>');
  });

  test('is rejected if etcd would reject it, but one that is already in use does not block repairs', () => {
    const weak = { ...held, leaf: held.leaf && { ...held.leaf, rejected: 'it is signed with SHA-1' } };
    assert.equal(firstBlocker(clusterState(certificate('peer', weak, undefined)))?.reason, 'CertificateUnreadable');
    assert.equal(firstBlocker(clusterState(certificate('peer', weak, weak), OLD)), undefined);
    const renewed = secret('a2', 'old', ['old']);
    assert.equal(
      summarize(certificateToUse(clusterState(certificate('peer', renewed, weak), OLD))),
      'pass on a2 <old>',
    );
  });

  test('is delivered immediately and without a restart if the CA is unchanged', () => {
    const renewed = secret('a2', 'old', ['old']);
    assert.equal(
      summarize(certificateToUse(clusterState(certificate('peer', renewed, held), OLD, OLD))),
      'pass on a2 <old>',
    );
  });

  test('waits until every Pod trusts its CA, if the CA has changed', () => {
    const before = certificate('peer', offered, held);
    assert.equal(summarize(certificateToUse(clusterState(before, OLD, OLD))), 'widen a <new><old>');
    const widened = certificate('peer', offered, heldWithBoth);
    assert.equal(certificateToUse(clusterState(widened, BOTH, OLD)), undefined);
    assert.equal(currentCaRotation(clusterState(widened, BOTH, OLD))?.phase, 'TrustingBoth');
    assert.equal(summarize(certificateToUse(clusterState(widened, BOTH, BOTH))), 'pass on b <new><old>');
  });

  test('waits until clients have had time to load both CAs', () => {
    const just = certificate('server', offered, heldWithBoth, NOW - 119_000);
    assert.equal(certificateToUse(clusterState(just, BOTH)), undefined);
    assert.equal(currentCaRotation(clusterState(just, BOTH))?.phase, 'Announcing');
    const longAgo = certificate('server', offered, heldWithBoth, NOW - 120_000);
    assert.equal(summarize(certificateToUse(clusterState(longAgo, BOTH))), 'pass on b <new><old>');
  });

  test('is never an unusable one, so members keep the current one', () => {
    for (const broken of [undefined, secret('b', 'new', ['new'], NOW - 1)]) {
      const s = clusterState(certificate('peer', broken, held), OLD, OLD);
      assert.equal(certificateToUse(s), undefined);
      assert.equal(firstBlocker(s), undefined);
    }
  });

  test('requires manual action if members do not trust it and the current one is expired or lost', () => {
    for (const gone of [undefined, secret('a', 'old', ['old'], NOW - 1)]) {
      const s = clusterState(certificate('peer', offered, gone), OLD, OLD);
      assert.equal(certificateToUse(s), undefined);
      assert.equal(firstBlocker(s)?.reason, 'CaChangedAtOnce');
      assert.match(firstBlocker(s)?.message ?? '', /demo-0-aaaaa, demo-1-aaaaa/);
    }
  });

  test('can be from any CA if no member is running', () => {
    assert.equal(summarize(certificateToUse(clusterState(certificate('peer', offered, undefined)))), 'begin b <new>');
  });
});

describe('a CA that is no longer needed', () => {
  const delivering = certificate('peer', offered, secret('b', 'new', ['new', 'old']));
  const showing = (fingerprint: string): Member => ({ ...BOTH, shows: known(fingerprint) });

  test('is kept until every member presents the new certificate, which kubelets are prompted to sync', () => {
    const s = clusterState(delivering, showing('b'), showing('a'), { ...BOTH, shows: unknown('timeout') });
    const step = dropObsoleteCAs(s);
    assert.deepEqual(step?.do === 'FetchCertificates' && step.pods.map(({ name }) => name), [
      'demo-1-aaaaa',
      'demo-2-aaaaa',
    ]);
    assert.equal(currentCaRotation(s)?.phase, 'Delivering');
  });

  test('is dropped once all members present the new certificate', () => {
    assert.equal(summarize(dropObsoleteCAs(clusterState(delivering, showing('b'), showing('b')))), 'narrow b <new>');
  });

  test('is dropped without waiting for a member that cannot start because etcd fails to parse it', () => {
    const rejected = { ...observedCA('old'), rejected: 'it has a negative serial number' };
    const inUse = { ...offered, authorities: [observedCA('new'), rejected] };
    const s = clusterState(certificate('peer', offered, inUse), { trust: ['new'], shows: known('b') }, BOTH);
    const crashing = { state: 'waiting', waitingReason: 'CrashLoopBackOff', restarts: 9, lastExit: { code: 1 } };
    Object.assign(s.occupied[1]?.pod?.container ?? {}, crashing);
    const step = dropObsoleteCAs(s);
    assert.equal(summarize(step), 'narrow b <new>');
    assert.equal(step && findViolation(s, step), undefined);

    const deleted = deleteStoppedOutdatedPods({ ...s, trust: { peer: observedCA('new').pem } });
    assert.deepEqual(deleted?.do === 'DeletePods' && deleted.pods.map(({ name }) => name), ['demo-1-aaaaa']);
  });

  test('is kept if the source Secret still has it in ca.crt', () => {
    const both = certificate('peer', secret('b', 'new', ['new', 'old']), secret('b', 'new', ['new', 'old']));
    assert.equal(dropObsoleteCAs(clusterState(both, BOTH, BOTH)), undefined);
    assert.equal(currentCaRotation(clusterState(both, BOTH, BOTH)), undefined);
  });

  test('is reported as dropped only when no Pod trusts it', () => {
    const narrowed = certificate('peer', offered, offered);
    assert.equal(currentCaRotation(clusterState(narrowed, BOTH, { trust: ['new'] }))?.phase, 'DroppingOld');
    assert.equal(currentCaRotation(clusterState(narrowed, { trust: ['new'] }))?.phase, undefined);
  });
});

describe('the certificate invariants', () => {
  const use = (what: 'pass on' | 'narrow', fingerprint: string, authorities: readonly Ca[]): Step => ({
    do: 'UseCertificate',
    role: 'peer',
    what,
    from: 'mine',
    fingerprint,
    authorities: authorities.map((ca) => observedCA(ca).pem).join(''),
    versions: { from: '1,1', inUse: '2' },
  });
  const violation = (s: ClusterState, step: Step): string => findViolation(s, step) ?? 'allowed';

  test('allow a certificate only once all members trust it', () => {
    const observed = certificate('peer', offered, heldWithBoth);
    const step = use('pass on', 'b', ['new', 'old']);
    assert.match(violation(clusterState(observed, BOTH, OLD), step), /demo-1-aaaaa does not trust CN=new/);
    assert.equal(violation(clusterState(observed, BOTH, BOTH), step), 'allowed');
  });

  test('keep a CA until every member has been observed to work without it', () => {
    const observed = certificate('peer', offered, secret('b', 'new', ['new', 'old']));
    const step = use('narrow', 'b', ['new']);
    assert.match(
      violation(clusterState(observed, { ...BOTH, shows: known('a') }), step),
      /demo-0-aaaaa has not been observed/,
    );
    assert.match(
      violation(clusterState(observed, { ...BOTH, shows: unknown('timeout') }), step),
      /demo-0-aaaaa has not been observed/,
    );
    assert.equal(violation(clusterState(observed, { ...BOTH, shows: known('b') }), step), 'allowed');
  });

  test('keep the CA of the current certificate', () => {
    const observed = certificate('peer', offered, heldWithBoth);
    assert.match(violation(clusterState(observed, BOTH), use('narrow', 'a', ['new'])), /CN=old would not be trusted/);
  });
});

test("the Secrets of EtcdUsers are checked again before the clients' time has passed", () => {
  const s = clusterState(certificate('server', offered, heldWithBoth, NOW), BOTH);
  const userSecrets = { server: { waitingFor: 'secrets', recheckMs: 5_000 } } as const;
  assert.equal(currentCaRotation(s)?.recheckMs, 120_000);
  assert.equal(currentCaRotation({ ...s, observed: { ...s.observed, userSecrets } })?.recheckMs, 5_000);
});

test('a certificate from a new CA is held back while adopted members remain, but a renewal is not', () => {
  const withAdopted = (offered: ObservedSecret): ClusterState => {
    const s = clusterState(certificate('client', offered, secret('first', 'old', ['old', 'new'])));
    const takingOver = { statefulSet: { name: 'mydb', replicas: 1 }, oldMembers: [{ id: 'a1', name: 'mydb-0' }] };
    assert.equal(certificateToUse(s)?.do, 'UseCertificate');
    return { ...s, quorum: { ...s.quorum, status: { takingOver } } } as ClusterState;
  };
  assert.equal(certificateToUse(withAdopted(secret('second', 'new', ['new']))), undefined);
  assert.equal(certificateToUse(withAdopted(secret('second', 'old', ['old'])))?.do, 'UseCertificate');
});
