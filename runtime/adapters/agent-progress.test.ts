import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { fetchProgress } from './agent-progress.ts';

const { signal } = new AbortController();
const GOOD = JSON.stringify({ bytes: '5', expected: '10', bytesPerSecond: '2' });

/** A generous deadline for responses that are immediate unless the machine is busy. */
const LONG_DEADLINE_MS = 60_000;

const fetchFrom = async (listener: RequestListener, deadlineMs = LONG_DEADLINE_MS) => {
  const server = createServer(listener).listen(0, '127.0.0.1');
  await once(server, 'listening');
  try {
    const { port } = server.address() as AddressInfo;
    return await fetchProgress(`http://127.0.0.1:${port}/progress`, signal, deadlineMs);
  } finally {
    server.closeAllConnections();
    server.close();
  }
};

test("parses the agent's progress", async () => {
  const progress = await fetchFrom((_, response) => response.end(GOOD));
  assert.deepEqual(progress, { bytes: 5n, expected: 10n, bytesPerSecond: 2n });
});

test('does not follow a redirect, which could point at any address that the controller can reach', async () => {
  const paths: (string | undefined)[] = [];
  const progress = await fetchFrom(({ url }, response) => {
    paths.push(url);
    if (url === '/progress') response.writeHead(302, { location: '/elsewhere' });
    response.end(GOOD);
  });
  assert.equal(progress, undefined);
  assert.deepEqual(paths, ['/progress']);
});

test('aborts an endless response at the size limit, and a trickling one at the deadline', async () => {
  let sent = 0;
  const endless: RequestListener = (_, response) => {
    const more = () => {
      do sent += 65_536;
      while (response.write(Buffer.alloc(65_536, ' ')));
      response.once('drain', more);
    };
    more();
  };
  assert.equal(await fetchFrom(endless), undefined);
  // Allows for the two socket buffers. Without the limit, the server would send for a full minute.
  assert.ok(sent < 32 * 1024 * 1024, `${sent} bytes`);
  const drip: RequestListener = (_, response) => {
    const timer = setInterval(() => response.write(' '), 50);
    response.on('close', () => clearInterval(timer));
  };
  assert.equal(await fetchFrom(drip, 200), undefined);
});

test('ignores a number that is too large for a status', async () => {
  const fetchWithBytes = (bytes: unknown) =>
    fetchFrom((_, response) => response.end(JSON.stringify({ bytes, expected: '1' })));
  for (const bytes of ['9'.repeat(500), '-1', 5, null]) assert.equal(await fetchWithBytes(bytes), undefined);
});
