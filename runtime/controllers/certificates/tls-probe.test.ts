import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { EtcdError, type EtcdErrorReason } from '../../ports/etcd.ts';
import { createTlsProbe } from './tls-probe.ts';

const fault = (reason: EtcdErrorReason, operation = 'status'): EtcdError =>
  new EtcdError({ reason, operation, url: 'https://10.0.0.1:2379', detail: 'bad certificate', mayHaveHappened: false });

/** Simulates one member. Each call is a reconcile at the given second. */
const member = () => {
  const probe = createTlsProbe();
  const connections: number[] = [];
  const pass = (
    second: number,
    { open, fresh, version = '1' }: { open?: EtcdError; fresh?: EtcdError; version?: string } = {},
  ) =>
    probe({ container: 'a', now: second * 1_000, error: open }, version, async () => {
      connections.push(second);
      if (fresh !== undefined) throw fresh;
    });
  return { pass, connections };
};

describe('the TLS probe', () => {
  test('connects to a healthy member every five minutes, and more often for three minutes after a renewal', async () => {
    const { pass, connections } = member();
    for (let second = 0; second <= 1_260; second += 60) await pass(second, { version: second < 720 ? '1' : '2' });
    assert.deepEqual(connections, [300, 600, 720, 780, 840, 900, 1_200]);
  });

  test('treats an error response from etcd as a successful handshake', async () => {
    const { pass } = member();
    assert.equal(await pass(0, { open: fault('TlsRefused') }), 'bad certificate');
    assert.equal(await pass(10, { fresh: fault('AuthRequired') }), undefined);
  });

  test('keeps reporting a failure for a minute while connections are only reset', async () => {
    const { pass } = member();
    await pass(0, { open: fault('TlsRefused') });
    assert.equal(await pass(30, { open: fault('Unreachable') }), 'bad certificate');
    assert.equal(await pass(60, { open: fault('Unreachable') }), undefined);
  });

  test('reports new connections that get no response for a minute, until one succeeds', async () => {
    const { pass } = member();
    await pass(0);
    assert.equal(await pass(300, { fresh: fault('Timeout') }), undefined);
    assert.match((await pass(360, { fresh: fault('Unreachable') })) ?? '', /timed out or been reset/);
    assert.equal(await pass(370), undefined);
  });

  test('reports no failure unless a handshake failed', async () => {
    const { pass } = member();
    assert.equal(await pass(0, { open: fault('Timeout') }), undefined);
    assert.equal(await pass(1, { open: fault('TlsRefused', 'dial') }), undefined);
    assert.equal(await pass(400, { fresh: fault('Timeout') }), undefined);
  });
});
