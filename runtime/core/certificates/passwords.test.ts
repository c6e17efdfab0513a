import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { Observed, ObservedAuth } from '../cluster/observed.ts';
import { classify } from '../cluster/state.ts';
import type { Step } from '../cluster/steps.ts';
import { findViolation } from '../invariants.ts';
import { plan } from '../plan.ts';
import { restartConfig } from '../pods/member-config.ts';

const HEALTHY = [
  'formed c1',
  'want 1',
  'list 0-aaaaa=a1',
  'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1',
].join('\n');

type AuthSpec = { readonly enabled: boolean } | undefined;

/** Healthy members that serve clients with TLS. */
const withTls = (healthy: Observed): Observed => {
  const tls = { client: { secretName: 'server', mutual: false } };
  const s = classify({
    ...healthy,
    members: healthy.members.map((member) => ({ ...member, spec: { ...member.spec, tls } })),
  });
  const members = s.slots.map((slot) => ({
    ...slot.member,
    pods: slot.member.pods.map((pod) => ({ ...pod, config: restartConfig(s, slot, pod.incarnation)?.text })),
  }));
  return { ...healthy, members };
};

const observed = (
  auth: ObservedAuth,
  etcdCluster: AuthSpec,
  recorded: boolean,
  served: 'tls' | 'clear' = 'tls',
): Observed => {
  const healthy = served === 'tls' ? withTls(parseObserved(HEALTHY)) : parseObserved(HEALTHY);
  const { quorum } = healthy;
  assert.ok(quorum);
  return {
    ...healthy,

    quorum: {
      ...quorum,
      spec: {
        ...quorum.spec,
        tls: { client: { source: 'Secret', mutual: false, serverSecretName: 'server' } },
        ...(etcdCluster === undefined
          ? {}
          : { auth: { enabled: etcdCluster.enabled, rootCredentialsSecretName: 'root' } }),
      },
      status: { ...quorum.status, ...(recorded ? { authEnabled: true } : {}) },
    },
    auth,
  };
};

const unreadable = { known: false, reason: 'SecretIncomplete', why: 'Secret root has no password' } as const;

const PASSWORDS: readonly ObservedAuth['password'][] = [{ known: true }, unreadable];
const KEPT: readonly ObservedAuth['kept'][] = [known('alone'), known('among'), known('missing'), unknown('not read')];
const ACCEPTED: readonly ObservedAuth['accepted'][] = ['password', 'earlier', 'certificate', 'none'];
const ENABLED: readonly ObservedAuth['enabled'][] = [known(true), known(false), unknown('no leader')];
const AUTH_SPECS: readonly AuthSpec[] = [undefined, { enabled: true }, { enabled: false }];

describe('authentication', () => {
  it('plans no step that violates an invariant, for any combination of facts', () => {
    const steps = new Set<Step['do']>();
    for (const password of PASSWORDS)
      for (const kept of KEPT)
        for (const accepted of ACCEPTED)
          for (const enabled of ENABLED)
            for (const etcdCluster of AUTH_SPECS)
              for (const recorded of [true, false]) {
                const { step, clusterState } = plan(
                  observed({ password, kept, accepted, enabled }, etcdCluster, recorded),
                );
                steps.add(step.do);
                const violation = findViolation(clusterState, step);
                assert.equal(
                  violation,
                  undefined,
                  JSON.stringify({ step, password, kept, accepted, enabled, etcdCluster }),
                );
              }
    const all = ['KeepPassword', 'EnableAuth', 'ChangePassword', 'DisableAuth', 'RecordAuth', 'AskHuman', 'Settled'];
    for (const action of all) assert.ok(steps.has(action as Step['do']), `${action} is reached`);
  });

  it('is not enabled while members serve without the TLS in the spec, which would lock the operator out', () => {
    const auth: ObservedAuth = {
      password: { known: true },
      kept: known('alone'),
      accepted: 'password',
      enabled: known(false),
    };
    const stepWith = (served: 'tls' | 'clear') => plan(observed(auth, { enabled: true }, false, served)).step.do;
    assert.deepEqual([stepWith('clear'), stepWith('tls')], ['Wait', 'EnableAuth']);
  });

  it('has invariants that block setting a password that is in no Secret', () => {
    const auth: ObservedAuth = {
      password: { known: true },
      kept: known('missing'),
      accepted: 'earlier',
      enabled: known(true),
    };
    const { clusterState } = plan(observed(auth, { enabled: true }, true));
    const violation = (step: Step) => findViolation(clusterState, step);
    assert.match(violation({ do: 'ChangePassword' }) ?? '', /not stored in the operator's Secret/);
    assert.match(violation({ do: 'EnableAuth', again: false }) ?? '', /not stored in the operator's Secret/);
    assert.match(violation({ do: 'KeepPassword', as: 'inForce' }) ?? '', /has not authenticated with the password/);
    assert.match(violation({ do: 'RecordAuth', enabled: false }) ?? '', /does not report this state/);
  });

  it('reports the problem with the Secret if no other password works, and that sending a password requires TLS', () => {
    const reasonFor = (
      password: ObservedAuth['password'],
      etcdCluster: AuthSpec,
      served: 'tls' | 'clear' = 'tls',
    ): string => {
      const auth: ObservedAuth = { password, kept: known('missing'), accepted: 'none', enabled: known(true) };
      const { step } = plan(observed(auth, etcdCluster, true, served));
      return step.do === 'AskHuman' ? step.reason : step.do;
    };
    assert.equal(reasonFor({ known: true }, { enabled: true }), 'AuthCredentialsRejected');
    assert.equal(reasonFor(unreadable, { enabled: true }), 'SecretIncomplete');
    assert.equal(reasonFor({ known: true }, undefined), 'AuthRequiredNotConfigured');
    assert.equal(reasonFor({ known: true }, { enabled: true }, 'clear'), 'AuthRequiredNotConfigured');
  });
});

/** All locations that can hold a password. `undefined` means none. */
type Passwords = {
  readonly secret: string;
  readonly kept: { readonly password?: string; readonly next?: string };
  readonly etcd: { readonly on: boolean; readonly password?: string };
  readonly recorded: boolean;
};

/**
 * What the controller observes for these locations. The etcd client determines it by trying one login after another.
 */
const observeAuth = ({ secret, kept, etcd }: Passwords): ObservedAuth => {
  const tried = [
    ['password', secret],
    ['earlier', kept.next],
    ['earlier', kept.password],
  ] as const;
  const taken = tried.find(([, password]) => !etcd.on || password === etcd.password);
  const has = [kept.password, kept.next].includes(secret);
  return {
    password: { known: true },
    kept: known(!has ? 'missing' : kept.next === undefined ? 'alone' : 'among'),
    accepted: taken?.[0] ?? 'none',
    enabled: known(etcd.on),
  };
};

const applyStep = (passwords: Passwords, step: Step): Passwords => {
  const { secret, kept, etcd } = passwords;
  switch (step.do) {
    case 'KeepPassword': {
      if (step.as === 'inForce') return { ...passwords, kept: { password: secret } };
      const before = etcd.on && etcd.password === kept.next ? kept.next : kept.password;
      return { ...passwords, kept: { ...omitUndefined({ password: before }), next: secret } };
    }
    case 'EnableAuth':
      return { ...passwords, etcd: { on: true, password: secret }, recorded: true };
    case 'ChangePassword':
      return { ...passwords, etcd: { ...etcd, password: secret } };
    case 'RecordAuth':
      return { ...passwords, recorded: step.enabled };
    default:
      return passwords;
  }
};

describe('a password change', () => {
  it('converges despite a controller crash at any step, however often the Secret changes', () => {
    const begin: Passwords = { secret: 'a', kept: {}, etcd: { on: false }, recorded: false };
    const reached = new Map<string, Passwords>([[JSON.stringify(begin), begin]]);
    for (const passwords of reached.values()) {
      const { step } = plan(observed(observeAuth(passwords), { enabled: true }, passwords.recorded));
      assert.notEqual(step.do, 'AskHuman', `locked out: ${JSON.stringify(passwords)}`);
      const nexts = [applyStep(passwords, step), ...['a', 'b', 'c'].map((secret) => ({ ...passwords, secret }))];
      for (const next of nexts) reached.set(JSON.stringify(next), reached.get(JSON.stringify(next)) ?? next);
    }
    assert.ok(reached.size > 50, `${reached.size} states`);
    for (const passwords of reached.values()) {
      let now = passwords;
      for (let steps = 0; ; steps += 1) {
        const { step } = plan(observed(observeAuth(now), { enabled: true }, now.recorded));
        if (step.do === 'Settled') break;
        assert.ok(steps < 6, `no convergence from ${JSON.stringify(passwords)}: ${step.do} at ${JSON.stringify(now)}`);
        now = applyStep(now, step);
      }
      assert.deepEqual(now, {
        secret: passwords.secret,
        kept: { password: passwords.secret },
        etcd: { on: true, password: passwords.secret },
        recorded: true,
      });
    }
  });
});
