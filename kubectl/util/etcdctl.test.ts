import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseEtcdctlCall } from './etcdctl.ts';

const call = (line: string, mayWrite = false) => parseEtcdctlCall(line.split(' '), mayWrite, 'demo');
const refusal = (line: string, mayWrite = false): string => {
  const found = call(line, mayWrite);
  return 'refused' in found ? found.refused : '';
};

describe('an etcdctl command', () => {
  it('that only reads is passed through unchanged', () => {
    const words = ['get', '/', '--prefix', '-w', 'json'];
    assert.deepEqual(parseEtcdctlCall(words, false, 'demo'), {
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

  it('that would interfere with the operator is refused even with --write, and the alternative is suggested', () => {
    const ways: readonly [string, RegExp][] = [
      ['member add x', /kubectl scale etcdcluster demo/],
      ['member remove 1', /kubectl etcd replace/],
      ['member update 1', /automatically/],
      ['member promote 1', /automatically/],
      ['move-leader 1', /kubectl etcd lead/],
      ['defrag --cluster', /automatically/],
      ['alarm disarm', /automatically/],
      ['downgrade enable 3.5', /spec\.version/],
      ['auth disable', /spec\.auth\.enabled/],
      ['snapshot restore x', /EtcdRestore/],
      ['snapshot save x', /snapshot download/],
    ];
    for (const [line, way] of ways) assert.match(refusal(line, true), way, line);
  });

  it('cannot be disguised by an abbreviation or a leading flag', () => {
    for (const line of ['memb rem 1', 'member rem 1', 'defr', '-w json member remove 1', 'member --hex remove 1']) {
      assert.match(refusal(line, true), /is not supported/, line);
    }
  });

  it('may not contain connection flags or passwords', () => {
    for (const flag of ['--user=root:x', '--password x', '--endpoints=y', '--insecure-skip-tls-verify', '-d x']) {
      assert.match(refusal(`get ${flag} a`), /^Omit -/, flag);
    }
    assert.equal(refusal('get -- --user'), '', 'this is a key');
    assert.match(refusal('user add app:x', true), /Other processes can read/);
    assert.match(refusal('user add app --new-user-password=x', true), /Other processes can read/);
  });

  it('may not modify the root user, which the operator manages', () => {
    for (const line of ['user passwd root', 'user delete root', 'user revoke-role root root', 'role delete root']) {
      assert.match(refusal(line, true), /^The root user is managed by the operator/, line);
    }
  });

  it('reads a new password from stdin, because its Pod has no terminal', () => {
    const found = call('user add app', true);
    assert.ok('args' in found);
    assert.deepEqual(found.args, ['user', 'add', '--interactive=false', 'app']);
    assert.ok(found.readsInput && found.readsPassword);
    const without = call('user add app --no-password', true);
    assert.ok('args' in without && !without.readsInput);
  });
});

it('only the unknown member that the operator reports can be removed, and only with --write', () => {
  const isAllowed = (line: string, mayWrite: boolean): boolean =>
    !('refused' in parseEtcdctlCall(line.split(' '), mayWrite, 'demo', 'f1'));
  assert.ok(isAllowed('member remove f1', true));
  assert.match(
    JSON.stringify(parseEtcdctlCall(['member', 'remove', 'f1'], false, 'demo', 'f1')),
    /refused.*add --write/,
  );
  for (const line of ['member remove a1', 'member remove f1 a1', 'member promote f1'])
    assert.ok(!isAllowed(line, true), line);
});
