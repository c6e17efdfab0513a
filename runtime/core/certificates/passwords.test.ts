import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { present } from '../../../api/present.ts';
import { parseObserved } from '../../../test/scenarios/notation.ts';
import { known, unknown } from '../cluster/fact.ts';
import type { Observed, ObservedAuth } from '../cluster/observed.ts';
import type { Step } from '../cluster/steps.ts';
import { brokenInvariant } from '../invariants.ts';
import { plan } from '../plan.ts';

const WHOLE = [
  'formed c1',
  'want 1',
  'list 0-aaaaa=a1',
  'slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1',
].join('\n');

type Claim = { readonly enabled: boolean } | undefined;

const inTls = (config: string | undefined): string | undefined => config?.replaceAll('"http:', '"https:');

const observed = (
  auth: ObservedAuth,
  etcdCluster: Claim,
  recorded: boolean,
  served: 'tls' | 'clear' = 'clear',
): Observed => {
  const whole = parseObserved(WHOLE);
  const { quorum } = whole;
  assert.ok(quorum);
  return {
    ...whole,
    members: whole.members.map((member) => ({
      ...member,
      pods: member.pods.map((pod) => ({ ...pod, config: served === 'tls' ? inTls(pod.config) : pod.config })),
    })),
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
const CLAIMS: readonly Claim[] = [undefined, { enabled: true }, { enabled: false }];

describe('authentication', () => {
  it('plans no step that violates an invariant, for any combination of facts', () => {
    const steps = new Set<Step['do']>();
    for (const password of PASSWORDS)
      for (const kept of KEPT)
        for (const accepted of ACCEPTED)
          for (const enabled of ENABLED)
            for (const etcdCluster of CLAIMS)
              for (const recorded of [true, false]) {
                const { step, clusterState } = plan(
                  observed({ password, kept, accepted, enabled }, etcdCluster, recorded),
                );
                steps.add(step.do);
                const violation = brokenInvariant(clusterState, step);
                assert.equal(
                  violation,
                  undefined,
                  JSON.stringify({ step, password, kept, accepted, enabled, etcdCluster }),
                );
              }
    const all = ['KeepPassword', 'EnableAuth', 'ChangePassword', 'DisableAuth', 'RecordAuth', 'AskHuman', 'Settled'];
    for (const one of all) assert.ok(steps.has(one as Step['do']), `${one} is reached`);
  });

  it('has invariants that block setting a password that is in no Secret', () => {
    const auth: ObservedAuth = {
      password: { known: true },
      kept: known('missing'),
      accepted: 'earlier',
      enabled: known(true),
    };
    const { clusterState } = plan(observed(auth, { enabled: true }, true));
    const violation = (step: Step) => brokenInvariant(clusterState, step);
    assert.match(violation({ do: 'ChangePassword' }) ?? '', /not stored in the operator's Secret/);
    assert.match(violation({ do: 'EnableAuth', again: false }) ?? '', /not stored in the operator's Secret/);
    assert.match(violation({ do: 'KeepPassword', as: 'inForce' }) ?? '', /has not authenticated with the password/);
    assert.match(violation({ do: 'RecordAuth', enabled: false }) ?? '', /does not report this state/);
  });

  it('reports the problem with the Secret if no other password works, and that sending a password requires TLS', () => {
    const asked = (password: ObservedAuth['password'], etcdCluster: Claim, served: 'tls' | 'clear' = 'tls'): string => {
      const auth: ObservedAuth = { password, kept: known('missing'), accepted: 'none', enabled: known(true) };
      const { step } = plan(observed(auth, etcdCluster, true, served));
      return step.do === 'AskHuman' ? step.reason : step.do;
    };
    assert.equal(asked({ known: true }, { enabled: true }), 'AuthCredentialsRejected');
    assert.equal(asked(unreadable, { enabled: true }), 'SecretIncomplete');
    assert.equal(asked({ known: true }, undefined), 'AuthRequiredNotConfigured');
    assert.equal(asked({ known: true }, { enabled: true }, 'clear'), 'AuthRequiredNotConfigured');
  });
});

/** All locations that can hold a password. `undefined` means none. */
type Places = {
  readonly secret: string;
  readonly kept: { readonly password?: string; readonly next?: string };
  readonly etcd: { readonly on: boolean; readonly password?: string };
  readonly recorded: boolean;
};

/**
 * What the controller observes for these locations. The etcd client determines it by trying one login after another.
 */
const look = ({ secret, kept, etcd }: Places): ObservedAuth => {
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

const take = (places: Places, step: Step): Places => {
  const { secret, kept, etcd } = places;
  switch (step.do) {
    case 'KeepPassword': {
      if (step.as === 'inForce') return { ...places, kept: { password: secret } };
      const before = etcd.on && etcd.password === kept.next ? kept.next : kept.password;
      return { ...places, kept: { ...present({ password: before }), next: secret } };
    }
    case 'EnableAuth':
      return { ...places, etcd: { on: true, password: secret }, recorded: true };
    case 'ChangePassword':
      return { ...places, etcd: { ...etcd, password: secret } };
    case 'RecordAuth':
      return { ...places, recorded: step.enabled };
    default:
      return places;
  }
};

describe('a password change', () => {
  it('converges despite a controller crash at any step, however often the Secret changes', () => {
    const begin: Places = { secret: 'a', kept: {}, etcd: { on: false }, recorded: false };
    const reached = new Map<string, Places>([[JSON.stringify(begin), begin]]);
    for (const places of reached.values()) {
      const { step } = plan(observed(look(places), { enabled: true }, places.recorded));
      assert.notEqual(step.do, 'AskHuman', `locked out: ${JSON.stringify(places)}`);
      const nexts = [take(places, step), ...['a', 'b', 'c'].map((secret) => ({ ...places, secret }))];
      for (const next of nexts) reached.set(JSON.stringify(next), reached.get(JSON.stringify(next)) ?? next);
    }
    assert.ok(reached.size > 50, `${reached.size} states`);
    for (const places of reached.values()) {
      let now = places;
      for (let steps = 0; ; steps += 1) {
        const { step } = plan(observed(look(now), { enabled: true }, now.recorded));
        if (step.do === 'Settled') break;
        assert.ok(steps < 6, `no convergence from ${JSON.stringify(places)}: ${step.do} at ${JSON.stringify(now)}`);
        now = take(now, step);
      }
      assert.deepEqual(now, {
        secret: places.secret,
        kept: { password: places.secret },
        etcd: { on: true, password: places.secret },
        recorded: true,
      });
    }
  });
});
