import assert from 'node:assert/strict';
import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { crossplaneCA, functionServer } from './certificates.fixture.ts';

const main = join(import.meta.dirname, 'main.ts');
/** The server normally starts in half a second, but can take 20 s on a busy machine. */
const TIMEOUT_MS = 120_000;
const EPHEMERAL_PORTS = ['--address=127.0.0.1:0', '--health-address=127.0.0.1:0', '--metrics-address=127.0.0.1:0'];

const run = (args: string[], environment: NodeJS.ProcessEnv = {}): ChildProcessWithoutNullStreams => {
  const { TLS_SERVER_CERTS_DIR: _, ...inherited } = process.env;
  return spawn(process.execPath, [main, ...args], { env: { ...inherited, ...environment }, stdio: 'pipe' });
};

const waitForExit = async (
  child: ChildProcessWithoutNullStreams,
): Promise<{ code: number | null; out: string; err: string }> => {
  const [out, err] = [text(child.stdout), text(child.stderr)];
  const [code] = (await once(child, 'close', { signal: AbortSignal.timeout(TIMEOUT_MS) })) as [number | null];
  return { code, out: await out, err: await err };
};

type Line = { msg: string; healthPort: number; metricsPort: number; port: number; clientCertificates: string };

/** Waits for the log line that lists the server's ports. */
const waitForStart = async (child: ChildProcessWithoutNullStreams): Promise<Line> => {
  let written = '';
  for await (const chunk of child.stdout.iterator({ destroyOnReturn: false })) {
    written += String(chunk);
    const line = written.split('\n').find((each) => each.includes('"serving functions'));
    if (line !== undefined && written.endsWith('\n')) return JSON.parse(line) as Line;
  }
  throw new Error(`the server exited before it started serving: ${written}`);
};

const certificateDirectory = async (): Promise<string> => {
  const directory = await mkdtemp(join(tmpdir(), 'function-main-'));
  const ca = crossplaneCA();
  const server = functionServer(ca);
  await writeFile(join(directory, 'ca.crt'), ca.certificate);
  await writeFile(join(directory, 'tls.crt'), server.certificate);
  await writeFile(join(directory, 'tls.key'), server.key);
  return directory;
};

test('without a certificate directory the server does not start and names the flag for it', async () => {
  const { code, err } = await waitForExit(run(EPHEMERAL_PORTS));
  assert.equal(code, 2);
  assert.match(err, /no certificates: set --tls-certs-dir or TLS_SERVER_CERTS_DIR/);
});

test('if the certificate directory does not exist, the server exits with code 1 and names the missing file', async () => {
  const { code, out } = await waitForExit(run([...EPHEMERAL_PORTS, '--tls-certs-dir=/does/not/exist']));
  assert.equal(code, 1);
  assert.match(out, /cannot serve functions on 127\.0\.0\.1:0: .*\/does\/not\/exist\/ca\.crt/);
});

test('the log escapes control characters', async () => {
  const { out } = await waitForExit(run([...EPHEMERAL_PORTS, '--tls-certs-dir=/a\u001b\u009b\u202e']));
  assert.ok(out.includes(String.raw`/a\u001b\u009b\u202e/ca.crt`), out);
});

for (const flag of ['--address', '--health-address', '--metrics-address']) {
  test(`if the address of ${flag} is in use, the server exits with code 1 and names the address`, async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await once(taken, 'listening');
    const { port } = taken.address() as AddressInfo;
    const { code, out } = await waitForExit(run(['--insecure', ...EPHEMERAL_PORTS, `${flag}=127.0.0.1:${port}`]));
    taken.close();
    assert.equal(code, 1);
    assert.match(out, new RegExp(`cannot serve [a-z]+ on 127\\.0\\.0\\.1:${port}`));
  });
}

for (const [how, args, environment] of [
  ['--tls-certs-dir', (directory: string) => ['--tls-certs-dir', directory], () => ({})],
  ['--tls-server-certs-dir', (directory: string) => [`--tls-server-certs-dir=${directory}`], () => ({})],
  ['TLS_SERVER_CERTS_DIR', () => [], (directory: string) => ({ TLS_SERVER_CERTS_DIR: directory })],
] as const) {
  test(`the server uses the certificates from ${how}, requires client certificates, and exits with code 0 on SIGTERM`, async () => {
    const directory = await certificateDirectory();
    const child = run([...EPHEMERAL_PORTS, ...args(directory)], environment(directory));
    const line = await waitForStart(child);
    assert.equal(line.clientCertificates, 'required');
    const ready = await fetch(`http://127.0.0.1:${line.healthPort}/readyz`);
    assert.equal(ready.status, 200);
    assert.equal((await fetch(`http://127.0.0.1:${line.healthPort}/healthz`)).status, 200);
    assert.match(await (await fetch(`http://127.0.0.1:${line.metricsPort}/metrics`)).text(), /function_run_seconds/);
    const end = waitForExit(child);
    child.kill('SIGTERM');
    assert.equal((await end).code, 0);
    await rm(directory, { recursive: true });
  });
}

test('after SIGTERM the server is unready but still responds, and a second signal stops it immediately', async () => {
  const child = run(['--insecure', ...EPHEMERAL_PORTS, '--linger-seconds=600']);
  const line = await waitForStart(child);
  const end = waitForExit(child);
  child.kill('SIGTERM');
  const health = `http://127.0.0.1:${line.healthPort}/readyz`;
  for (;;) {
    const response = await fetch(health, { signal: AbortSignal.timeout(TIMEOUT_MS) });
    if (response.status === 503) {
      assert.equal(await response.text(), 'stopping\n');
      break;
    }
  }
  const session = connect(`http://127.0.0.1:${line.port}`);
  await once(session, 'remoteSettings', { signal: AbortSignal.timeout(TIMEOUT_MS) });
  session.close();
  child.kill('SIGTERM');
  assert.equal((await end).code, 0);
});

test('for an invalid flag or value, the server exits with code 2 and prints the usage', async () => {
  for (const [args, message] of [
    [['--insecure', '--adress=:1'], /--adress/],
    [['--insecure', '--address=9443'], /--address is "9443"; expected host:port/],
    [['--insecure', '--max-recv-message-size=0'], /--max-recv-message-size is "0"/],
  ] as const) {
    const { code, err } = await waitForExit(run([...args]));
    assert.equal(code, 2);
    assert.match(err, message);
    assert.match(err, /--tls-certs-dir/);
  }
});
