import assert from 'node:assert/strict';
import { test } from 'node:test';
import { namedKubeconfig } from './cluster.ts';
import { adminKubeconfig } from './layout.ts';
import { requireCapableMachine } from './lifecycle.ts';

test('on a machine that cannot run the cluster, the message names the reason and the alternative', () => {
  for (const [platform, uid, why] of [
    ['darwin', 501, /needs Linux and this is darwin/],
    ['linux', 1000, /needs root/],
  ] as const) {
    assert.throws(
      () => requireCapableMachine(platform, uid),
      (error: Error) => {
        assert.match(error.message, why);
        assert.match(error.message, /set KUBECONFIG to use an existing cluster\.$/);
        assert.equal(error.message.split('. ').length, 1);
        return true;
      },
    );
  }
  assert.doesNotThrow(() => requireCapableMachine('linux', 0));
});

test('KUBECONFIG chooses another cluster, unless it names the local one', () => {
  assert.equal(namedKubeconfig({ KUBECONFIG: '/home/me/.kube/config' }), '/home/me/.kube/config');
  assert.equal(namedKubeconfig({ KUBECONFIG: adminKubeconfig }), undefined);
  assert.equal(namedKubeconfig({ KUBECONFIG: '' }), undefined);
  assert.equal(namedKubeconfig({}), undefined);
});
