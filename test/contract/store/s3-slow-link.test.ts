/** Uploads over TLS to a server that reads steadily, but needs several idle timeouts for one part. */
import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { setDefaultCACertificates } from 'node:tls';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { listen, openStore } from '../../../runtime/adapters/s3/server.fixture.ts';

const MIB = 1024 * 1024;
/** The part is large and the link fast, because the kernel buffers several MiB on loopback. */
const PART = 64 * MIB;
const MS_PER_MIB = 125;
const IDLE_TIMEOUT_MS = 3_000;

test('a part that takes longer than the idle timeout arrives in one attempt', async (t) => {
  const ca = issue({ subject: 'authority', isCA: true });
  setDefaultCACertificates([ca.certificate]);
  const { certificate, key } = issue({ subject: 'store', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['localhost'] });
  let received = 0;
  const server = createServer({ cert: certificate, key }, async (request, response) => {
    let paused = 0;
    for await (const chunk of request) {
      received += chunk.length;
      for (; paused < Math.floor(received / MIB); paused += 1) await pause(MS_PER_MIB);
    }
    response.writeHead(request.method === 'PUT' ? 200 : 404).end();
  });
  const endpoint = `https://localhost:${await listen(t, server)}`;
  const store = openStore(t, { endpoint }, { silenceMs: IDLE_TIMEOUT_MS, maxAttempts: 1 });
  const options = { owner: 'a', expectedBytes: BigInt(PART) * 9_000n };
  await store.put('a.db', Readable.from([Buffer.alloc(PART)]), options);
  assert.equal(received, PART);
});
