import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import { createTlsProbe } from './tls-probe.ts';

const etcdError = (reason: EtcdErrorReason, operation = 'status'): EtcdError =>
  new EtcdError({ reason, operation, url: 'https://10.0.0.1:2379', detail: 'bad certificate', mayHaveHappened: false });

/** Simulates one member. Each call is a reconcile at the given second. */
const member = () => {
  const probe = createTlsProbe();
  const connections: number[] = [];
  const reconcile = (
    second: number,
    { open, fresh, version = '1' }: { open?: EtcdError; fresh?: EtcdError; version?: string } = {},
  ) =>
    probe.run({ container: 'a', now: second * 1_000, error: open }, version, async () => {
      connections.push(second);
      if (fresh !== undefined) throw fresh;
    });
  return { pass: reconcile, connections };
};

describe('the TLS probe', () => {
  test('connects to a healthy member every five minutes, and more often for three minutes after a renewal', async () => {
    const { pass: reconcile, connections } = member();
    for (let second = 0; second <= 1_260; second += 60) await reconcile(second, { version: second < 720 ? '1' : '2' });
    assert.deepEqual(connections, [300, 600, 720, 780, 840, 900, 1_200]);
  });

  test('treats an error response from etcd as a successful handshake', async () => {
    const { pass: reconcile } = member();
    assert.equal(await reconcile(0, { open: etcdError('TlsRefused') }), 'bad certificate');
    assert.equal(await reconcile(10, { fresh: etcdError('AuthRequired') }), undefined);
  });

  test('keeps reporting a failure for a minute while connections are only reset', async () => {
    const { pass: reconcile } = member();
    await reconcile(0, { open: etcdError('TlsRefused') });
    assert.equal(await reconcile(30, { open: etcdError('Unreachable') }), 'bad certificate');
    assert.equal(await reconcile(60, { open: etcdError('Unreachable') }), undefined);
  });

  test('reports new connections that get no response for a minute, until one succeeds', async () => {
    const { pass: reconcile } = member();
    await reconcile(0);
    assert.equal(await reconcile(300, { fresh: etcdError('Timeout') }), undefined);
    assert.match((await reconcile(360, { fresh: etcdError('Unreachable') })) ?? '', /timed out or been reset/);
    assert.equal(await reconcile(370), undefined);
  });

  test('reports no failure unless a handshake failed', async () => {
    const { pass: reconcile } = member();
    assert.equal(await reconcile(0, { open: etcdError('Timeout') }), undefined);
    assert.equal(await reconcile(1, { open: etcdError('TlsRefused', 'dial') }), undefined);
    assert.equal(await reconcile(400, { fresh: etcdError('Timeout') }), undefined);
  });
});
