/** A simulated application that stores data in etcd and continuously writes and watches through its Service. */
import assert from 'node:assert/strict';
import { randomBytes, randomInt } from 'node:crypto';
import { availableParallelism, loadavg } from 'node:os';
import type { TestContext } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { addressURL, PORTS } from '../../../api/names.ts';
import { EtcdChannel } from '../../../runtime/adapters/etcd/channel.ts';
import { createMemberClient } from '../../../runtime/adapters/etcd/member-client.ts';
import type { EtcdEndpoint, EtcdMemberClient } from '../../../runtime/ports/etcd.ts';
import { watchReadyEndpoints } from '../../e2e/support/client.ts';
import { eventually, notYet } from '../../e2e/support/eventually.ts';
import type { TestNamespace } from '../../e2e/support/namespace.ts';
import { type SecureWriteStats, secureTraffic, type Transport } from '../../e2e/support/secure-traffic.ts';

const MEGABYTES = Number(process.env.ETCD_OPERATOR_TAKEOVER_MB ?? 10);
const KEYS = Math.max(450, MEGABYTES * 4);
const CONCURRENCY = 16;
const SLOW = { deadlineMs: 60_000 };

/**
 * Whether the machine is loaded by other processes. Evaluated before the tests start, because they generate load
 * themselves.
 */
export const isBusy = (loadavg()[0] ?? 0) > 3 * availableParallelism();

/**
 * The timeout of each write attempt. During a leadership transfer, etcd drops forwarded writes without responding, so
 * the writer waits this long. On a busy machine, the shorter timeout would not be enough to connect.
 */
const attemptTimeoutMs = isBusy ? 2_000 : 600;

export const endpointAt = (ip: string, tls: Transport): EtcdEndpoint => ({
  url: addressURL(tls === undefined ? 'http' : 'https', ip, PORTS.client),
  tls,
});

export const withClient = async <T>(
  endpoint: EtcdEndpoint,
  request: (client: EtcdMemberClient) => Promise<T>,
): Promise<T> => {
  const client = createMemberClient(endpoint);
  return request(client).finally(() => client.close());
};

const fill = async (client: EtcdMemberClient): Promise<void> => {
  const value = randomBytes(Math.ceil((MEGABYTES * 1e6) / KEYS));
  let next = 0;
  const write = async (): Promise<void> => {
    for (let n = next++; n < KEYS; n = next++)
      await eventually(`key ${n} is written`, () => client.put(`fill/${n}`, value, SLOW));
  };
  await Promise.all(Array.from({ length: CONCURRENCY }, write));
};

/** Records the revision of each event. If its member stops, it resumes on another one, as etcd client libraries do. */
const startWatcher = (
  anyMember: () => EtcdEndpoint,
  from: number,
): AsyncDisposable & { readonly revisions: readonly number[] } => {
  const revisions: number[] = [];
  let stopped = false;
  let leave = (): void => undefined;
  const watchOneMember = async (): Promise<void> => {
    const wire = new EtcdChannel(anyMember());
    const stream = await wire.watchClient.watch();
    const record = ({ events }: { events: { kv: { mod_revision: string } }[] }) =>
      revisions.push(...events.map(({ kv }) => Number(kv.mod_revision)));
    await new Promise<void>((resolve) => {
      leave = () => resolve();
      stream.on('data', record).on('error', leave).on('end', leave);
      const start_revision = (revisions.at(-1) ?? from) + 1;
      stream.write({ create_request: { key: Buffer.from([0]), range_end: Buffer.from([0]), start_revision } });
    });
    stream.cancel();
    wire.close();
  };
  const run = async (): Promise<void> => {
    for (; !stopped; await pause(100))
      await eventually('the watch is connected to a member', watchOneMember).catch(() => undefined);
  };
  const running = run();
  const stop = (): Promise<void> => {
    stopped = true;
    leave();
    return running;
  };
  return { revisions, [Symbol.asyncDispose]: stop };
};

export type Application = AsyncDisposable & {
  /** The cluster's ID when the application started. */
  readonly clusterID: string;
  endpoints(): readonly EtcdEndpoint[];
  sofar(): SecureWriteStats;
  /**
   * Stops writing, then asserts that the cluster has these members and every key, and that the watcher saw each write
   * exactly once.
   */
  verify(t: TestContext, cluster: { readonly clusterID: string; readonly members: RegExp }): Promise<SecureWriteStats>;
};

/** Asserts that all members have the same data, and returns its revision. */
const assertConsistent = async (
  endpoints: readonly EtcdEndpoint[],
  { clusterID, members }: Parameters<Application['verify']>[1],
  keys: number,
): Promise<number> => {
  const inspect = async (client: EtcdMemberClient) => {
    const list = await client.memberList({ linearizable: true }, SLOW);
    assert.equal(list.clusterId, clusterID);
    assert.equal(list.members.length, endpoints.length);
    for (const { name } of list.members) assert.match(name, members);
    const { revision } = await client.status(SLOW);
    assert.ok((await client.countKeys(revision, SLOW)) >= keys);
    return { revision, hash: (await client.hashKv(revision, SLOW)).hash };
  };
  assert.equal(endpoints.length, 3);
  const responses = await Promise.all(endpoints.map((endpoint) => withClient(endpoint, inspect)));
  for (const response of responses) assert.deepEqual(response, responses[0]);
  return Number(responses[0]?.revision);
};

/** Starts the application, which connects through `service`, by default `<cluster>-client`. */
export const startApplication = async (
  ns: TestNamespace,
  cluster: string,
  way: Transport,
  service?: string,
): Promise<Application> => {
  await using stack = new AsyncDisposableStack();
  const open = stack.use(await watchReadyEndpoints(ns, cluster, service));
  const all = (): EtcdEndpoint[] => open.members().map(({ ip }) => endpointAt(ip, way));
  const any = (): EtcdEndpoint => all()[randomInt(all().length || 1)] ?? notYet('the Service has no endpoints');
  await withClient(await eventually('a member is serving', any), fill);
  const { revision, dbSize, clusterId } = await eventually('a member has all keys', () =>
    withClient(any(), (client) => client.get('fill/0').then(() => client.status())),
  );
  const from = Number(revision);
  const { revisions } = stack.use(startWatcher(any, from));
  const writes = stack.use(
    await secureTraffic(ns, cluster, {
      transports: async () => [way],
      everyMs: 50,
      tryMs: attemptTimeoutMs,
      fresh: false,
      prefix: 'written',
      service,
    }),
  );
  const running = stack.move();
  return {
    clusterID: clusterId,
    endpoints: all,
    sofar: writes.stats,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
    verify: async (t, expected) => {
      const written = await writes.stop();
      t.diagnostic(`${dbSize / 1_000_000n} MB, load ${loadavg()[1]?.toFixed(1)}, writes: ${JSON.stringify(written)}`);
      assert.deepEqual(written.lost, []);
      const last = await eventually('all members have the same data', () =>
        assertConsistent(all(), expected, KEYS + written.acknowledged),
      );
      await eventually('the watcher has seen the last write', () => assert.equal(revisions.at(-1), last));
      assert.deepEqual(
        revisions,
        Array.from({ length: last - from }, (_, i) => from + 1 + i),
      );
      t.diagnostic(`the watcher saw all ${revisions.length} events once and in order`);
      return written;
    },
  };
};
