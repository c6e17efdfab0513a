import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { Command } from 'commander';
import { readFlags, storeProxyOf } from './flags.ts';

const proxyFrom = (...flags: string[]) => storeProxyOf(readFlags(['node', 'main', ...flags]));

describe('the store proxy flags', () => {
  test('set no proxy by default, and exempt Services from one', () => {
    assert.equal(proxyFrom(), undefined);
    assert.deepEqual(proxyFrom('--store-proxy=http://proxy:3128', '--store-proxy-secret=login'), {
      url: 'http://proxy:3128',
      noProxy: 'localhost,.svc,.cluster.local',
      secretName: 'login',
    });
  });

  test('are rejected if they are wrong, without quoting a password', (t) => {
    t.mock.method(Command.prototype, 'error', (message: string) => assert.fail(message));
    assert.throws(
      () => proxyFrom('--store-proxy=http://me:hunter2@proxy'),
      ({ message }: Error) => /must not contain credentials/.test(message) && !message.includes('hunter2'),
    );
    for (const url of ['proxy:3128', 'socks5://proxy', 'http://proxy:port', 'http://proxy/proxy.pac']) {
      assert.throws(() => proxyFrom(`--store-proxy=${url}`), /must have the form http:/);
    }
    assert.throws(() => proxyFrom('--store-proxy-secret=login'), /requires --store-proxy/);
  });
});
