import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { getEventListeners, once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { Agent as HttpsAgent } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, describe, test } from 'node:test';
import { fakeClock } from '../../../test/tools/fakes/fake-clock.ts';
import { type FakeKube, startFakeKube } from '../../../test/tools/fakes/fake-kube.ts';
import { accessInPod } from '../../../test/tools/fakes/service-account.ts';
import { withEnv } from '../../../test/tools/with-env.ts';
import { KubeError, type KubeErrorReason, resources } from '../../ports/kube.ts';
import { kubeAccess, kubeconfigAccess, plainAccess, podAccess } from './kube-access.ts';
import { createKube } from './kube-client.ts';
import type { ObservedKubeRequest } from './request.ts';

const { configmaps, pods } = resources;

const expectKubeError = async (call: Promise<unknown>): Promise<KubeError> => {
  try {
    await call;
  } catch (error) {
    assert.ok(error instanceof KubeError, String(error));
    return error;
  }
  return assert.fail('the call succeeded');
};

/** A server whose responses are scripted by the test. */
const serve = async (answer: (request: IncomingMessage, response: ServerResponse) => void) => {
  const server = createServer(answer);
  const sockets = new Set<Socket>();
  server.on('connection', (socket) => sockets.add(socket));
  server.listen(0, '127.0.0.1');
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return {
    url,
    connections: () => sockets.size,
    close: async () => {
      server.closeAllConnections();
      server.close();
      await once(server, 'close');
    },
  };
};

describe('the Kubernetes client', () => {
  const open: (() => Promise<void> | void)[] = [];
  afterEach(async () => {
    for (const close of open.splice(0).reverse()) await close();
  });
  const fakeServer = async (): Promise<FakeKube> => {
    const fake = await startFakeKube();
    open.push(() => fake.close());
    return fake;
  };
  const at = { resource: configmaps, namespace: 'default', name: 'a' };

  test('removes control characters from the messages in a status, and from nothing that identifies data', async () => {
    const { kube, state } = await fakeServer();
    const spec = { clusterRef: { name: 'a' }, destination: { pvc: { claimName: 'b' } } };
    const ref = { resource: resources.etcdsnapshots, namespace: 'default', name: 'a' };
    state.put(ref.resource, { metadata: { name: 'a', namespace: 'default' }, spec });
    const statusWith = (text: string) => ({
      agentImage: 'a\u200db',
      conditions: [
        { type: 'Ready', status: 'False', reason: 'Failed', message: text, lastTransitionTime: '2026-01-01T00:00:00Z' },
      ],
    });
    const patch = { status: statusWith('a\u001b\u0007b\u009bc\u202ed') };
    const written = await kube.mergePatch(ref, patch, { subresource: 'status' });
    assert.deepEqual((written as { status?: object }).status, statusWith('a b c d'));
  });

  test('distinguishes an object that does not exist from a kind that is not served, whose objects may exist', async () => {
    const fake = await fakeServer();
    assert.equal(await fake.kube.get(at), undefined);
    fake.inject.fault({
      verb: 'get',
      status: 404,
      reason: 'NotFound',
      message: 'the server could not find the requested resource',
    });
    assert.equal((await expectKubeError(fake.kube.get(at))).reason, 'NotServed');
  });

  for (const [status, reason, expected, retry] of [
    [400, 'BadRequest', 'BadRequest', 'never'],
    [403, 'Forbidden', 'Forbidden', 'backoff'],
    [404, 'NotFound', 'NotServed', 'backoff'],
    [409, 'AlreadyExists', 'AlreadyExists', 'soon'],
    [409, 'Conflict', 'Conflict', 'soon'],
    [410, 'Expired', 'Gone', 'soon'],
    [422, 'Invalid', 'Invalid', 'never'],
    [429, 'TooManyRequests', 'TooManyRequests', 'backoff'],
    [500, 'InternalError', 'Unavailable', 'backoff'],
    [503, 'ServiceUnavailable', 'Unavailable', 'backoff'],
    [504, 'Timeout', 'Timeout', 'backoff'],
    [418, '', 'Unknown', 'backoff'],
  ] as const satisfies readonly (readonly [number, string, KubeErrorReason, string])[]) {
    test(`maps ${status} ${reason} to ${expected}, with a one-line message that names the call`, async () => {
      const fake = await fakeServer();
      fake.inject.fault({ verb: 'create', status, reason, message: 'two\nlines' });
      const error = await expectKubeError(
        fake.kube.create(configmaps, { metadata: { name: 'a', namespace: 'default' } }),
      );
      assert.equal(error.reason, expected);
      assert.equal(error.retry, retry);
      assert.equal(error.status, status);
      assert.equal(error.message, `create configmaps default: ${expected} (${status}): two lines`);
    });
  }

  test("returns the server's Retry-After delay", async () => {
    const fake = await fakeServer();
    fake.inject.fault({ status: 429, retryAfterSeconds: 7 });
    assert.equal((await expectKubeError(fake.kube.get(at))).retryAfterMs, 7000);
  });

  test('times out at the deadline, even mid-response', async () => {
    const fake = await fakeServer();
    fake.inject.fault({ how: 'hang' });
    assert.equal((await expectKubeError(fake.kube.get(at, { deadlineMs: 20 }))).reason, 'Timeout');
    const slow = await serve((_, response) => {
      response.writeHead(200, { 'content-type': 'application/json' });
      response.write('{"metadata":');
    });
    open.push(slow.close);
    const kube = createKube({ access: plainAccess(slow.url) });
    assert.equal((await expectKubeError(kube.get(at, { deadlineMs: 50 }))).reason, 'Timeout');
  });

  test('stops immediately when the caller aborts', async () => {
    const fake = await fakeServer();
    fake.inject.fault({ how: 'hang' });
    const stop = new AbortController();
    const call = expectKubeError(fake.kube.get(at, { signal: stop.signal }));
    stop.abort();
    assert.equal((await call).reason, 'Cancelled');
  });

  test('retries a read after a connection reset, but not a write', async () => {
    const fake = await fakeServer();
    const reads = fake.inject.fault({ verb: 'get', how: 'reset' });
    assert.equal(await fake.kube.get(at), undefined);
    assert.equal(reads.met(), 1);
    fake.inject.fault({ verb: 'create', how: 'lose' });
    const created = fake.kube.create(configmaps, { metadata: { name: 'a', namespace: 'default' } });
    assert.equal((await expectKubeError(created)).reason, 'Unavailable');
    assert.equal(fake.writes().length, 1);
    assert.notEqual(fake.state.get(configmaps, at), undefined, 'the write was applied although its response was lost');
  });

  test('restarts a paginated list when the continue token expires', async () => {
    const fake = await fakeServer();
    for (const name of ['a', 'b', 'c']) fake.state.put(configmaps, { metadata: { name, namespace: 'default' } });
    let lists = 0;
    const kube = createKube({
      access: plainAccess(fake.url),
      onRequest: () => {
        lists += 1;
        if (lists === 1) fake.inject.compact();
      },
    });
    const { items } = await kube.list(configmaps, { namespace: 'default', limit: 2 });
    assert.deepEqual(
      items.map((item) => item.metadata.name),
      ['a', 'b', 'c'],
    );
    assert.equal(lists, 4, 'page, rejected page, page, page');
  });

  test('trims each page before it requests the next', async () => {
    const fake = await fakeServer();
    for (const name of ['a', 'b', 'c']) fake.state.put(configmaps, { metadata: { name, namespace: 'default' } });
    const order: string[] = [];
    const kube = createKube({ access: plainAccess(fake.url), onRequest: () => void order.push('page') });
    await kube.list(configmaps, { namespace: 'default', limit: 2, trim: ({ metadata }) => order.push(metadata.name) });
    assert.deepEqual(order, ['page', 'a', 'b', 'page', 'c']);
  });

  test('never quotes an unparsable response, which may be a Secret', async () => {
    const server = await serve((_, response) => response.end('{"data":{"password":"aHVudGVyMg=="},'));
    open.push(server.close);
    const kube = createKube({ access: plainAccess(server.url) });
    const error = await expectKubeError(kube.get(at));
    assert.equal(error.reason, 'Malformed');
    assert.doesNotMatch(JSON.stringify([error.message, String(error.cause)]), /aHVudGVyMg|password/);
  });

  test('rejects a response without name, uid or resourceVersion', async () => {
    const server = await serve((_, response) => response.end('{"metadata":{"name":"a"}}'));
    open.push(server.close);
    const error = await expectKubeError(createKube({ access: plainAccess(server.url) }).get(at));
    assert.equal(error.reason, 'Malformed');
  });

  test('rejects a call without a namespace, which the server would misinterpret', async () => {
    const fake = await fakeServer();
    const error = await expectKubeError(fake.kube.get({ resource: pods, name: 'a' }));
    assert.equal(error.reason, 'BadRequest');
    assert.equal(fake.requests.length, 0);
  });

  test('reuses one connection for sequential calls', async () => {
    const server = await serve((request, response) => {
      request.resume();
      response.writeHead(404).end('{"details":{"name":"a"}}');
    });
    open.push(server.close);
    const kube = createKube({ access: plainAccess(server.url) });
    for (let n = 0; n < 20; n++) await kube.get(at);
    assert.equal(server.connections(), 1);
  });

  test('reports each request once, with its subresource and status', async () => {
    const fake = await fakeServer();
    const observed: ObservedKubeRequest[] = [];
    const kube = createKube({ access: plainAccess(fake.url), onRequest: (request) => observed.push(request) });
    const ref = { resource: pods, namespace: 'default', name: 'p' };
    await kube.get(ref);
    await expectKubeError(kube.mergePatch(ref, {}, { subresource: 'status' }));
    fake.inject.fault({ how: 'hang' });
    await expectKubeError(kube.get(ref, { deadlineMs: 10 }));
    assert.deepEqual(
      observed.map(({ verb, resource, status }) => [verb, resource, status]),
      [
        ['get', 'pods', 404],
        ['patch', 'pods/status', 404],
        ['get', 'pods', 0],
      ],
    );
  });

  describe('watching', () => {
    const watch = (url: string, more: { idleTimeoutMs?: number; signal?: AbortSignal } = {}) =>
      createKube({ access: plainAccess(url) })
        .watch(configmaps, {
          resourceVersion: '1',
          timeoutSeconds: 60,
          idleTimeoutMs: more.idleTimeoutMs ?? 5000,
          signal: more.signal ?? new AbortController().signal,
        })
        [Symbol.asyncIterator]();
    const event = (name: string): string =>
      `${JSON.stringify({ type: 'ADDED', object: { metadata: { name, uid: name, resourceVersion: '2' } } })}\n`;
    const streaming = async (begin: (response: ServerResponse) => void) => {
      const server = await serve((_, response) => {
        response.writeHead(200);
        response.flushHeaders();
        begin(response);
      });
      open.push(server.close);
      return server.url;
    };

    test('reassembles lines from chunks of any size, even when a chunk splits a character', async () => {
      const bytes = Buffer.from(event('grün') + event('b') + event('c'));
      const cut = bytes.indexOf(0xc3) + 1;
      const parts = [bytes.subarray(0, cut), bytes.subarray(cut, cut + 80), bytes.subarray(cut + 80)];
      const url = await streaming((response) => {
        const next = (): void => {
          const part = parts.shift();
          if (part === undefined) response.end();
          else response.write(part, () => setImmediate(next));
        };
        next();
      });
      const names: string[] = [];
      const events = watch(url);
      for (let step = await events.next(); step.done !== true; step = await events.next()) {
        if (step.value.type !== 'BOOKMARK') names.push(step.value.object.metadata.name);
      }
      assert.deepEqual(names, ['grün', 'b', 'c']);
    });

    test('fails with Timeout on an idle stream, because a dead connection raises no error', async (t) => {
      t.mock.timers.enable({ apis: ['setTimeout'] });
      const url = await streaming((response) => response.write(event('a')));
      const events = watch(url, { idleTimeoutMs: 500 });
      assert.equal((await events.next()).done, false);
      const error = expectKubeError(events.next());
      t.mock.timers.tick(500);
      assert.equal((await error).reason, 'Timeout');
    });

    test('stays open as long as data arrives', async (t) => {
      const refresh = t.mock.fn();
      t.mock.method(globalThis, 'setTimeout', () => ({ refresh }));
      const events = watch(await streaming((response) => response.write(event('a'))));
      assert.equal((await events.next()).done, false);
      assert.equal(refresh.mock.callCount(), 1, 'each chunk resets the idle timer');
      await events.return?.();
    });

    for (const [what, line] of [
      ['is not JSON', '{"type":'],
      ['has an unknown type', '{"type":"NEWS","object":{}}'],
      ['lacks a UID and resource version', '{"type":"ADDED","object":{"metadata":{"name":"a"}}}'],
      ['is a bookmark without a version', '{"type":"BOOKMARK","object":{}}'],
    ] as const) {
      test(`fails with Malformed on a line that ${what}, because an event was lost`, async () => {
        const url = await streaming((response) => response.write(`${line}\n`));
        assert.equal((await expectKubeError(watch(url).next())).reason, 'Malformed');
      });
    }

    test('fails with Malformed when the stream ends mid-line', async () => {
      const url = await streaming((response) => response.end('{"type":"ADDED"'));
      assert.equal((await expectKubeError(watch(url).next())).reason, 'Malformed');
    });

    test('fails with Gone on an ERROR event with code 410', async () => {
      const url = await streaming((response) =>
        response.write('{"type":"ERROR","object":{"kind":"Status","code":410,"reason":"Expired"}}\n'),
      );
      assert.equal((await expectKubeError(watch(url).next())).reason, 'Gone');
    });

    test('fails with Unavailable when the connection breaks', async () => {
      const url = await streaming((response) => setImmediate(() => response.socket?.resetAndDestroy()));
      assert.equal((await expectKubeError(watch(url).next())).reason, 'Unavailable');
    });

    test('leaks no listeners on a long-lived signal', async () => {
      const url = await streaming((response) => response.end());
      const stop = new AbortController();
      for (let n = 0; n < 5; n++) assert.equal((await watch(url, stop).next()).done, true);
      assert.equal(getEventListeners(stop.signal, 'abort').length, 0);
    });
  });

  describe('credentials', () => {
    const pod = { host: 'fd00::1', port: 6443, token: 'first\n', ca: 'one' };

    const writeKubeconfig = async (text: string): Promise<string> => {
      const directory = await mkdtemp(path.join(tmpdir(), 'kubeconfig-'));
      open.push(() => rm(directory, { recursive: true }));
      await writeFile(path.join(directory, 'config'), text);
      return path.join(directory, 'config');
    };

    test("are read from the Pod's files, and a rotated token is used within a minute on the same connections", async (t) => {
      const clock = fakeClock();
      const { access, directory } = await accessInPod(t, pod, clock);
      assert.equal(access.server.href, 'https://[fd00::1]:6443/');
      assert.equal(access.namespace, 'etcd-system');
      const first = await access.credentials();
      assert.equal(first.headers.authorization, 'Bearer first');
      await writeFile(path.join(directory, 'token'), 'second');
      assert.equal((await access.credentials()).headers.authorization, 'Bearer first', 'read at most once a minute');
      await clock.advance(61_000);
      const second = await access.credentials();
      assert.equal(second.headers.authorization, 'Bearer second');
      assert.equal(second.agent, first.agent);
    });

    test('of a Pod are sent over TLS on every port', async (t) => {
      const { access } = await accessInPod(t, { ...pod, port: 8080 });
      assert.equal(access.server.href, 'https://[fd00::1]:8080/');
      assert.equal(String(((await access.credentials()).agent as HttpsAgent).options.ca), 'one');
    });

    test("are an error at the start if the Pod's service account is not mounted", async () => {
      await assert.rejects(podAccess('/nonexistent'), /service account is not mounted/);
    });

    test('get a new agent when the CA changes, because the old one trusts the wrong CA', async (t) => {
      const { access, directory } = await accessInPod(t, pod, fakeClock());
      const first = await access.credentials();
      await writeFile(path.join(directory, 'ca.crt'), 'two');
      access.expire();
      assert.notEqual((await access.credentials()).agent, first.agent);
    });

    test('fail the call if they are unreadable, and are reloaded by the next one', async (t) => {
      const { access, directory } = await accessInPod(t, pod, fakeClock());
      await rm(path.join(directory, 'token'));
      const kube = createKube({ access });
      assert.equal((await expectKubeError(kube.get(at))).reason, 'Unavailable');
      await writeFile(path.join(directory, 'token'), 'back');
      assert.equal((await access.credentials()).headers.authorization, 'Bearer back');
    });

    test('time out if a credential plugin hangs', async () => {
      const file = await writeKubeconfig('');
      const pipe = `${file}.pipe`;
      execFileSync('mkfifo', [pipe]);
      await writeFile(
        file,
        `current-context: a
contexts: [{name: a, context: {cluster: a, user: a}}]
clusters: [{name: a, cluster: {server: 'https://one.example'}}]
users: [{name: a, user: {exec: {command: cat, args: ['${pipe}']}}}]
`,
      );
      const clock = fakeClock();
      const call = expectKubeError(createKube({ access: await kubeconfigAccess({ file }, clock) }).get(at));
      await clock.armed(1);
      await clock.advance(10_000);
      assert.equal((await call).reason, 'Timeout');
      // Ends the plugin, which is still waiting for a writer.
      await writeFile(pipe, '{"status": {"token": "late"}}');
    });

    test('are reloaded after a 401, and the call is retried once', async () => {
      const fake = await fakeServer();
      const inner = plainAccess(fake.url);
      let expired = 0;
      const expire = (): void => {
        expired += 1;
      };
      const access = { ...inner, expire };
      const kube = createKube({ access });
      fake.inject.fault({ status: 401, times: 1 });
      await kube.create(configmaps, { metadata: { name: 'a', namespace: 'default' } });
      fake.inject.fault({ status: 401, times: 2 });
      assert.equal((await expectKubeError(kube.get(at))).reason, 'Unauthorized');
      assert.equal(expired, 2);
    });

    test("are taken from the kubeconfig's current context", async () => {
      const file = await writeKubeconfig(
        `apiVersion: v1
kind: Config
current-context: two
contexts:
- {name: one, context: {cluster: one, user: one}}
- {name: two, context: {cluster: two, user: two, namespace: here}}
clusters:
- {name: one, cluster: {server: 'https://one.example:6443'}}
- {name: two, cluster: {server: 'https://two.example:6443/behind/', insecure-skip-tls-verify: true}}
users:
- {name: one, user: {token: t1}}
- {name: two, user: {token: t2}}
`,
      );
      const access = await kubeconfigAccess({ file });
      assert.equal(access.server.href, 'https://two.example:6443/behind');
      assert.equal(access.namespace, 'here');
      const { headers, agent } = await access.credentials();
      assert.equal(headers.authorization, 'Bearer t2');
      assert.equal((agent as HttpsAgent).options.rejectUnauthorized, false);
      assert.equal((await access.credentials()).agent, agent);
      const other = await kubeconfigAccess({ file, context: 'one' });
      assert.equal((await other.credentials()).headers.authorization, 'Bearer t1');
      await assert.rejects(kubeconfigAccess({ file, context: 'three' }), /context "three" has no cluster/);
    });

    test("prefer KUBECONFIG to the Pod's service account, so that a developer in a Pod can target another cluster", async () => {
      const file = await writeKubeconfig('current-context: a\ncontexts: []\nclusters: []\nusers: []\n');
      const variables = { KUBERNETES_SERVICE_HOST: pod.host, KUBERNETES_SERVICE_PORT: '6443' };
      await assert.rejects(withEnv({ ...variables, KUBECONFIG: file }, kubeAccess), /has no cluster/);
    });
  });
});
