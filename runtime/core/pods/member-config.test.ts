import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseObserved } from '../../../test/simulated/scenarios/notation.ts';
import { type ClusterState, classify, type Slot } from '../cluster/state.ts';
import {
  bootstrapConfig,
  isLocked,
  joiningConfig,
  lockConfigText,
  type MemberConfig,
  nextConfig,
  restartConfig,
  uncheckedConfig,
} from './member-config.ts';

const setup = (notation: string, ordinal = 0): { s: ClusterState; slot: Slot; token: string } => {
  const s = classify(parseObserved(notation));
  const slot = s.slots.find(({ member }) => member.ordinal === ordinal);
  assert.ok(slot?.incarnation !== undefined, 'the slot holds an incarnation');
  return { s, slot, token: slot.incarnation };
};

const setting = (config: MemberConfig | undefined, key: string): unknown => {
  const line = new RegExp(`^${key}: (.*)$`, 'm').exec(config?.text ?? '')?.[1];
  return line === undefined ? undefined : JSON.parse(line);
};

const url = (name: string): string => `${name}=http://${name}.demo.team-a.svc:2380`;

const attempt = `
want 3
attempt 2 0-aaaaa 1-bbbbb 2-ccccc
slot 0
slot 1
slot 2`;

const running = `
formed c1
want 3
attempt 2 0-aaaaa 1-bbbbb 2-ccccc
list 0-aaaaa=a1 1-bbbbb=b1 2-ccccc=c1/unstarted
slot 0 inc=aaaaa id=a1 phase=Voter begun=aaaaa | pod aaaaa running ready voter proven | answers c1/a1@9 leader=a1 | volume aaaaa id=a1
slot 1 inc=bbbbb begun=bbbbb | pod bbbbb crashed | volume bbbbb
slot 2 inc=ccccc begun=ccccc | volume ccccc`;

describe('the bootstrap configuration', () => {
  const { s, slot, token } = setup(attempt);
  const config = bootstrapConfig(s, slot, token);

  it('lists all members and the token of the attempt, with the state "new"', () => {
    assert.equal(config?.initialState, 'new');
    assert.equal(setting(config, 'initial-cluster-state'), 'new');
    assert.equal(
      setting(config, 'initial-cluster'),
      [url('demo-0-aaaaa'), url('demo-1-bbbbb'), url('demo-2-ccccc')].join(','),
    );
    assert.equal(setting(config, 'initial-cluster-token'), 'claim-1-2');
    assert.ok(config !== undefined && !isLocked(config.text));
  });

  it('keeps data in a directory named after the incarnation, so that no other member finds it', () => {
    assert.equal(setting(config, 'name'), 'demo-0-aaaaa');
    assert.equal(setting(config, 'data-dir'), '/var/lib/etcd/demo-0-aaaaa');
  });

  it('is not written for an unsupported version', () => {
    const unknown = setup(`shape version=9.9.9\n${attempt}`);
    assert.equal(bootstrapConfig(unknown.s, unknown.slot, unknown.token), undefined);
  });
});

describe('the configuration of a later start', () => {
  it('lists only the member itself, so that etcd cannot join a cluster with an empty volume', () => {
    const { s, slot, token } = setup(running);
    const config = restartConfig(s, slot, token);
    assert.equal(config?.initialState, 'existing');
    assert.equal(setting(config, 'initial-cluster'), url('demo-0-aaaaa'));
    assert.ok(config !== undefined && isLocked(config.text));
  });

  it('does not change when the record of the attempt is lost', () => {
    const { s, slot, token } = setup(running);
    const without = setup(running.replace(/attempt.*\n/, ''));
    assert.equal(restartConfig(without.s, without.slot, without.token)?.text, restartConfig(s, slot, token)?.text);
  });

  it('omits the corruption check when there is no quorum to compare with', () => {
    const { s, slot, token } = setup(running);
    assert.equal(setting(restartConfig(s, slot, token), 'feature-gates'), 'InitialCorruptCheck=true');
    assert.equal(setting(uncheckedConfig(s, slot, token), 'feature-gates'), undefined);
    assert.ok(isLocked(uncheckedConfig(s, slot, token)?.text ?? ''));
  });
});

describe('peer TLS', () => {
  const peers = (version: string, secretName = 'demo-peer-tls', key = 'peer-transport-security'): unknown => {
    const { s, slot, token } = setup(running);
    const spec = { ...slot.member.spec, version, tls: { peer: { secretName } } };
    return setting(restartConfig(s, { ...slot, member: { ...slot.member, spec } }, token), key);
  };

  it('requires the name of the cluster in certificates, because the same CA may sign for other clusters', () => {
    assert.deepEqual(peers('3.6.16'), {
      'cert-file': '/etc/etcd/tls/peer/tls.crt',
      'key-file': '/etc/etcd/tls/peer/tls.key',
      'trusted-ca-file': '/etc/etcd/peer-ca.crt',
      'client-cert-auth': true,
      'allowed-hostname': ['demo.team-a.svc'],
      'skip-client-san-verification': true,
    });
  });

  it('requires only the CA in etcd versions that do not support a list of names', () => {
    assert.ok(!('allowed-hostname' in (peers('3.5.14') as object)));
  });

  it("checks a peer's address in those versions, unless the CA has signed nothing else", () => {
    assert.equal(peers('3.5.14', 'demo-peer-tls', 'PeerTLSInfo'), undefined);
    assert.deepEqual(peers('3.5.14', 'demo-generated-peer', 'PeerTLSInfo'), { SkipClientSANVerify: true });
  });
});

describe('the configuration of a new member', () => {
  it('lists the current members', () => {
    const { s, slot, token } = setup(running.replace('2-ccccc=c1/unstarted', '2-ccccc=c1'), 2);
    assert.equal(
      setting(joiningConfig(s, slot, token), 'initial-cluster'),
      [url('demo-0-aaaaa'), url('demo-1-bbbbb'), url('demo-2-ccccc')].join(','),
    );
  });

  it('includes its own name, although etcd lists it without one until its first start', () => {
    const { s, slot, token } = setup(running, 2);
    assert.match(String(setting(joiningConfig(s, slot, token), 'initial-cluster')), /demo-2-ccccc=/);
  });

  it('is unavailable while another listed member has not started, because etcd would reject the member count', () => {
    const { s, slot, token } = setup(running.replace('1-bbbbb=b1', '1-bbbbb=b1/unstarted'), 2);
    assert.equal(joiningConfig(s, slot, token), undefined);
  });

  it('is unavailable without a confirmed member list', () => {
    const { s, slot, token } = setup(running.replace(/list .*/, 'list unknown'), 2);
    assert.equal(joiningConfig(s, slot, token), undefined);
  });
});

describe('the next configuration of a member', () => {
  const kinds: readonly [string, string, number, 'locked' | 'joining'][] = [
    ['that is running', running, 0, 'locked'],
    ['that etcd has seen start, though its identity was never recorded', running, 1, 'locked'],
    ['that never started', running, 2, 'joining'],
    [
      'that etcd lists as unstarted, but whose volume has a member ID',
      running.replace('volume ccccc', 'volume ccccc id=c1'),
      2,
      'locked',
    ],
    [
      'without a quorum, if it is not known whether it has started',
      running.replace(/list .*/, 'list unknown'),
      2,
      'locked',
    ],
  ];
  for (const [what, notation, ordinal, kind] of kinds) {
    it(`is ${kind} for one ${what}`, () => {
      const { s, slot, token } = setup(notation, ordinal);
      assert.equal(isLocked(nextConfig(s, slot, token)?.text ?? ''), kind === 'locked');
    });
  }
});

describe('relocked', () => {
  it('locks the configuration and changes no other line', () => {
    const forming = setup(attempt);
    const text = `${bootstrapConfig(forming.s, forming.slot, forming.token)?.text ?? ''}some-setting: "of an older minor"\n`;
    const { s } = setup(running);
    const closed = lockConfigText(s, text, 'demo-0-aaaaa');
    assert.ok(!isLocked(text));
    assert.ok(isLocked(closed));
    const rest = (of: string): string[] => of.split('\n').filter((line) => !line.startsWith('initial-cluster'));
    assert.deepEqual(rest(closed), rest(text));
    assert.equal(lockConfigText(s, closed, 'demo-0-aaaaa'), closed);
  });
});

describe('isLocked', () => {
  const file = (name: string, list: string, state: string): string =>
    `name: "${name}"\ninitial-cluster: "${list}"\ninitial-cluster-state: "${state}"\n`;
  for (const [text, locked, why] of [
    [file('a', 'a=http://a:2380', 'existing'), true, 'it lists only itself'],
    [file('a', 'a=http://a:2380', 'new'), false, 'it would bootstrap its own cluster'],
    [file('a', 'a=http://a:2380,b=http://b:2380', 'existing'), false, 'an empty disk could join b'],
    [file('a', 'b=http://b:2380', 'existing'), false, 'it lists another member'],
    [file('a', '', 'existing'), false, 'it lists no member'],
    ['', false, 'it is empty'],
  ] as const) {
    it(`is ${locked} because ${why}`, () => assert.equal(isLocked(text), locked));
  }
});
