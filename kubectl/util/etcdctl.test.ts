import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { callOf } from './etcdctl.ts';

const call = (line: string, mayWrite = false) => callOf(line.split(' '), mayWrite, 'demo');
const refusal = (line: string, mayWrite = false): string => {
  const found = call(line, mayWrite);
  return 'refused' in found ? found.refused : '';
};

describe('a command of etcdctl', () => {
  it('that reads is passed on as it is', () => {
    const words = ['get', '/', '--prefix', '-w', 'json'];
    assert.deepEqual(callOf(words, false, 'demo'), {
      args: words,
      isEndless: false,
      readsInput: false,
      readsPassword: false,
    });
  });

  it('that changes something needs --write', () => {
    for (const line of ['put a b', 'del a', 'compact 7', 'lease revoke 1', 'role add app', 'txn']) {
      assert.match(refusal(line), /add --write: kubectl etcd ctl demo --write -- …/, line);
      assert.equal(refusal(line, true), '', line);
    }
  });

  it('that would interfere with the operator is refused, also with --write, and the right way is named', () => {
    const ways: readonly [string, RegExp][] = [
      ['member add x', /kubectl scale etcdcluster demo/],
      ['member remove 1', /kubectl etcd replace/],
      ['member update 1', /by itself/],
      ['member promote 1', /by itself/],
      ['move-leader 1', /kubectl etcd lead/],
      ['defrag --cluster', /by itself/],
      ['alarm disarm', /by itself/],
      ['downgrade enable 3.5', /spec\.version/],
      ['auth disable', /spec\.auth\.enabled/],
      ['snapshot restore x', /EtcdRestore/],
      ['snapshot save x', /snapshot download/],
    ];
    for (const [line, way] of ways) assert.match(refusal(line, true), way, line);
  });

  it('cannot be hidden by a short form or a flag in front of it', () => {
    for (const line of ['memb rem 1', 'member rem 1', 'defr', '-w json member remove 1', 'member --hex remove 1']) {
      assert.match(refusal(line, true), /is not known here/, line);
    }
  });

  it('has no connection and no password of its own', () => {
    for (const flag of ['--user=root:x', '--password x', '--endpoints=y', '--insecure-skip-tls-verify', '-d x']) {
      assert.match(refusal(`get ${flag} a`), /^Leave out -/, flag);
    }
    assert.equal(refusal('get -- --user'), '', 'this is a key');
    assert.match(refusal('user add app:x', true), /Other processes can read/);
    assert.match(refusal('user add app --new-user-password=x', true), /Other processes can read/);
  });

  it('does not touch the user root, whose password the operator keeps', () => {
    for (const line of ['user passwd root', 'user delete root', 'user revoke-role root root', 'role delete root']) {
      assert.match(refusal(line, true), /^The user root belongs to the operator/, line);
    }
  });

  it('reads a new password from its input, since its Pod has no terminal', () => {
    const found = call('user add app', true);
    assert.ok('args' in found);
    assert.deepEqual(found.args, ['user', 'add', '--interactive=false', 'app']);
    assert.ok(found.readsInput && found.readsPassword);
    const without = call('user add app --no-password', true);
    assert.ok('args' in without && !without.readsInput);
  });
});

it('only the member that the operator leaves to a person can be removed, and only with --write', () => {
  const isAllowed = (line: string, mayWrite: boolean): boolean =>
    !('refused' in callOf(line.split(' '), mayWrite, 'demo', 'f1'));
  assert.ok(isAllowed('member remove f1', true));
  assert.match(JSON.stringify(callOf(['member', 'remove', 'f1'], false, 'demo', 'f1')), /refused.*add --write/);
  for (const line of ['member remove a1', 'member remove f1 a1', 'member promote f1'])
    assert.ok(!isAllowed(line, true), line);
});
