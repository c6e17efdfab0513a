/**
 * Tests the effect of each option on real etcd, started from the configuration file that the operator writes. It is not
 * enough that a key parses: etcd 3.5 accepts a retention without a mode and then never compacts.
 */

import assert from 'node:assert/strict';
import { once } from 'node:events';
import { readFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { createConnection } from 'node:net';
import { addAbortSignal } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { describe, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { connect, type SecureVersion } from 'node:tls';
import { Etcd3 } from 'etcd3';
import { ETCD_OPTIONS, type EtcdOption } from '../../../api/etcd-options.ts';
import type { EtcdMemberOptions } from '../../../api/generated/etcdmember.gen.ts';
import { omitUndefined } from '../../../api/util/omit-undefined.ts';
import { issue, SERVER_AUTH } from '../../../functions/server/certificates.fixture.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from '../../../runtime/adapters/etcd/health-probe.ts';
import { type EtcdConfig, etcdConfigFile, lockedConfig } from '../../../runtime/core/pods/etcd-config.ts';
import { etcdVersionCases } from '../../tools/variants.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';
import { buildConfig, freeAddress } from '../support/etcd-real.ts';
import { eventually } from '../support/eventually.ts';

/** Starts a single-member cluster and waits until it serves. */
async function startMember(version: string, settings: Partial<EtcdConfig> = {}) {
  await using stack = new AsyncDisposableStack();
  const bench = stack.use(await EtcdWorkbench.open());
  const place = await freeAddress('a');
  const bootstrap = { state: 'new', token: 'options', initialCluster: [place] } as const;
  const config = { ...buildConfig(version, place, bench.path('data'), bootstrap), ...settings };
  const etcd = await bench.start(version, 'a', etcdConfigFile(config));
  const clients = stack.adopt(createEtcdClients(), (opened) => opened.close());
  const client = clients.at({ url: place.clientURL });
  // At log level warn, etcd does not log that it is ready.
  await eventually(() => client.get('ready')).catch((cause: unknown) => {
    throw new Error(`etcd is not serving:\n${etcd.output().slice(-2_000)}`, { cause });
  });
  const admin = stack.adopt(new Etcd3({ hosts: place.clientURL }), (opened) => opened.close());
  const resources = stack.move();
  return { version, bench, place, config, etcd, client, admin, [Symbol.asyncDispose]: () => resources.disposeAsync() };
}

type Member = Awaited<ReturnType<typeof startMember>>;

/** The first value for which `request` fails with `refusal`, or undefined if etcd accepts all of them. */
async function firstRejected(
  values: readonly number[],
  refusal: RegExp,
  request: (value: number) => Promise<unknown>,
): Promise<number | undefined> {
  for (const value of values) {
    try {
      await request(value);
    } catch (error) {
      assert.match(String(error), refusal);
      return value;
    }
  }
  return undefined;
}

/**
 * Reads the setting from etcd's log, because the revision compactor first runs after five minutes and a bare number
 * means hours.
 */
async function reportedCompaction({ etcd }: Member): Promise<string> {
  const report = JSON.parse(await etcd.waitForLine(/"msg":"starting an etcd server"/)) as Record<string, string>;
  const interval = report['auto-compaction-interval'];
  return interval === '0s' ? 'off' : `${report['auto-compaction-mode']} ${interval}`;
}

/** Whether an idle watch gets a progress notification. The default interval is far longer than this waits. */
async function notifiesIdleWatch({ admin }: Member): Promise<boolean> {
  const stream = await admin.watchClient.watch();
  let responses = 0;
  stream.on('data', () => {
    responses += 1;
  });
  stream.on('error', () => {});
  stream.write({ create_request: { key: Buffer.from('quiet'), progress_notify: true } });
  // The first response confirms the watch.
  await eventually(async () => assert.ok(responses > 1)).finally(() => stream.cancel());
  return true;
}

/** Starts another member with the same options and an ECDSA certificate on its client and peer ports. */
async function startWithTls({ version, bench, config }: Member) {
  const ca = issue({ subject: 'ca', isCA: true });
  const identity = issue({ subject: 'member', issuer: ca, usages: [SERVER_AUTH], dnsNames: ['localhost'] });
  await bench.write(identity.certificate, 'tls.crt');
  await bench.write(identity.key, 'tls.key');
  const files = { certFile: bench.path('tls.crt'), keyFile: bench.path('tls.key'), clientCertAuth: false };
  const plain = await freeAddress('tls');
  const https = (url: string): string => url.replace('http:', 'https:');
  const place = { ...plain, clientURL: https(plain.clientURL), peerURL: https(plain.peerURL) };
  const base = buildConfig(version, place, bench.path('tls-data'), {
    state: 'new',
    token: 'tls',
    initialCluster: [place],
  });
  const etcd = await bench.start(
    version,
    'tls',
    etcdConfigFile({ ...base, options: config.options, clientTls: files, peerTls: files }),
  );
  const trust = { ca: ca.certificate, servername: 'localhost' };
  const handshake = async (url: string, only: SecureVersion, ciphers?: string): Promise<void> => {
    const target = { host: '127.0.0.1', port: Number(new URL(url).port), ...trust };
    const socket = connect({ ...target, minVersion: only, maxVersion: only, ...omitUndefined({ ciphers }) });
    await once(socket, 'secureConnect').finally(() => socket.destroy());
  };
  const ports = Object.entries({ client: place.clientURL, peer: place.peerURL });
  for (const [, url] of ports) await eventually(() => handshake(url, 'TLSv1.3'));
  const stop = async (): Promise<void> => void (await etcd.stop('SIGKILL'));
  return { place, etcd, trust, ports, handshake, [Symbol.asyncDispose]: stop };
}

/** The versions that the client and peer ports accept. */
async function acceptedTlsVersions(member: Member): Promise<readonly string[]> {
  await using secure = await startWithTls(member);
  const accepted: string[] = [];
  for (const [port, url] of secure.ports) {
    await secure.handshake(url, 'TLSv1.2').then(
      () => accepted.push(`${port} from 1.2`),
      (error: unknown) => {
        assert.match(String(error), /protocol version/);
        accepted.push(`${port} from 1.3`);
      },
    );
  }
  return accepted;
}

/** The TLS 1.2 ciphers that each port accepts. The client of the controller and the agent must connect regardless. */
async function acceptedCiphers(member: Member): Promise<readonly string[]> {
  await using secure = await startWithTls(member);
  const accepted: string[] = [];
  for (const [port, url] of secure.ports) {
    for (const cipher of ['AES128-GCM-SHA256', 'AES256-GCM-SHA384', 'CHACHA20-POLY1305']) {
      await secure.handshake(url, 'TLSv1.2', `ECDHE-ECDSA-${cipher}`).then(
        () => accepted.push(`${port} ${cipher}`),
        (error: unknown) => assert.match(String(error), /handshake failure/),
      );
    }
  }
  const clients = createEtcdClients();
  const tls = { ca: Buffer.from(secure.trust.ca), serverName: secure.trust.servername };
  await eventually(() => clients.at({ url: secure.place.clientURL, tls }).status()).finally(() => clients.close());
  return accepted;
}

/** Whether the token of a login expires while it is not used. */
async function expiresUnusedToken({ admin, etcd, place }: Member): Promise<boolean> {
  await admin.auth.userAdd({ name: 'root', password: 'secret' });
  await admin.auth.userGrantRole({ user: 'root', role: 'root' });
  await admin.auth.authEnable();
  const { token } = await admin.auth.authenticate({ name: 'root', password: 'secret' });
  await etcd.waitForLine(/deleted a simple token/);
  const request = { method: 'POST', headers: { authorization: token }, body: '{"key":"YQ=="}' };
  return (await (await fetch(`${place.clientURL}/v3/kv/range`, request)).text()).includes('invalid auth token');
}

const FRAME = { settings: 4, ping: 6 } as const;
const frame = (type: number, payload: Buffer = Buffer.alloc(0)): Buffer =>
  Buffer.concat([Buffer.from([0, 0, payload.length, type, 0, 0, 0, 0, 0]), payload]);

/** Opens an HTTP/2 connection that never answers, which a real client does not allow, and waits until etcd closes it. */
async function dropsSilentClient({ place }: Member): Promise<string> {
  const socket = createConnection(Number(new URL(place.clientURL).port), '127.0.0.1');
  socket.write(Buffer.concat([Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'), frame(FRAME.settings)]));
  // Shorter than the default timeout.
  const received = await buffer(addAbortSignal(AbortSignal.timeout(15_000), socket));
  return received.includes(frame(FRAME.ping, Buffer.alloc(8))) ? 'pinged and closed' : 'closed';
}

/** Sends pings 20 ms apart while a watch is open. gRPC tolerates two that are too early. */
async function answersFrequentPings(url: string, trust: object = {}): Promise<boolean> {
  const session = connectHttp2(url, trust).on('error', () => {});
  const headers = { ':method': 'POST', ':path': '/etcdserverpb.Watch/Watch', 'content-type': 'application/grpc' };
  session.request(headers).on('error', () => {});
  await once(session, 'remoteSettings');
  let refusal: string | undefined;
  session.on('goaway', (_code, _stream, data) => {
    refusal = String(data);
  });
  for (let i = 0; i < 8 && refusal === undefined; i += 1) {
    await new Promise((resolve) => session.ping(resolve));
    await delay(20);
  }
  session.destroy();
  if (refusal !== undefined) assert.equal(refusal, 'too_many_pings');
  return refusal === undefined;
}

/**
 * etcd 3.5 does not log the type, so this leaves 60 holes in the file and checks where 40 new values are stored. An
 * array hands out the first pages that fit, which lie in the first tenth. A map picks ten or more holes at random.
 */
async function reusesFirstFreePages({ admin, client, bench }: Member): Promise<boolean> {
  // Hashing forces a commit.
  await admin.maintenance.hash();
  const start = Number((await client.status()).dbSizeInUse);
  const keys = Array.from({ length: 120 }, (_, i) => `${i % 2}/${i}`);
  for (const key of keys) {
    const put = (i: number) => ({ request_put: { key: Buffer.from(`${key}/${i}`), value: Buffer.alloc(3_000) } });
    await admin.kv.txn({ success: Array.from({ length: 8 }, (_, i) => put(i)) });
  }
  await admin.delete().prefix('0/');
  await client.compact(await client.put('key', ''));
  const { dbSize } = await client.status();
  const value = Buffer.alloc(3_000, 'new');
  for (let i = 0; i < 40; i += 1) {
    await client.put('key', value);
    await admin.maintenance.hash();
  }
  const file = await readFile(bench.path('data', 'member', 'snap', 'db'));
  return file.lastIndexOf(value) < start + (Number(dbSize) - start) / 5;
}

async function exportsHistograms({ place }: Member): Promise<boolean> {
  // The controller limits the size of the response.
  assert.equal((await createEtcdHealthProbe().metrics(place.metricsURL)).hasLeader, true);
  const text = await (await fetch(`${place.metricsURL}/metrics`)).text();
  return text.includes('grpc_server_handling_seconds_bucket');
}

type Effect = {
  /** Set if the effect of the default takes too long to wait for. */
  readonly slowDefault?: true;
  readonly observe: (member: Member) => Promise<unknown>;
  readonly cases: readonly [Case, ...Case[]];
};
type Case = readonly [options: EtcdMemberOptions, expected: unknown];

const KIB = 1024;
const MIB = 1024 * KIB;

const isRsaSuite = (suite: string): suite is NonNullable<EtcdMemberOptions['cipherSuites']>[number] =>
  suite.includes('_RSA_');

/** Neither option has a visible effect without the other. */
const SILENT_CLIENT: Effect = {
  observe: dropsSilentClient,
  slowDefault: true,
  cases: [[{ grpcKeepaliveInterval: '1s', grpcKeepaliveTimeout: '1s' }, 'pinged and closed']],
};

/** A new option does not compile without an entry here. */
const EFFECTS: Readonly<Record<keyof typeof ETCD_OPTIONS, Effect>> = {
  quotaBackendBytes: {
    observe: async ({ client, place }) => {
      const refused = await firstRejected([100 * KIB, 1200 * KIB], /NoSpace/, (size) =>
        client.put('quota', Buffer.alloc(size)),
      );
      const { quotaBackendBytes } = await createEtcdHealthProbe().metrics(place.metricsURL);
      return { refused, alarms: (await client.alarms()).map(({ alarm }) => alarm), quotaBackendBytes };
    },
    cases: [[{ quotaBackendBytes: MIB }, { refused: 1200 * KIB, alarms: ['NOSPACE'], quotaBackendBytes: BigInt(MIB) }]],
  },
  autoCompactionMode: {
    observe: reportedCompaction,
    cases: [
      [{ autoCompactionMode: 'periodic', autoCompactionRetention: '1000' }, 'periodic 1000h0m0s'],
      // etcd keeps the number of revisions in a duration, as nanoseconds.
      [{ autoCompactionMode: 'revision', autoCompactionRetention: '1000' }, 'revision 1µs'],
      [{ autoCompactionMode: 'revision' }, 'off'],
    ],
  },
  autoCompactionRetention: {
    observe: reportedCompaction,
    cases: [[{ autoCompactionRetention: '1' }, 'periodic 1h0m0s']],
  },
  snapshotCount: {
    observe: async ({ client, etcd }) => {
      for (let i = 0; i < 30; i += 1) await client.put('count', `${i}`);
      // etcd 3.6 also saves a snapshot when it sets the cluster version, but at an index below 10.
      await etcd.waitForLine(/"msg":"saved snapshot[^"]*".*"snapshot-index":[23]\d\b/);
      return 'raft snapshot saved';
    },
    cases: [[{ snapshotCount: 10 }, 'raft snapshot saved']],
  },
  maxRequestBytes: {
    observe: ({ client }) =>
      firstRejected([63 * KIB, 65 * KIB, 1535 * KIB, 1537 * KIB, 3 * MIB - KIB, 3 * MIB + KIB], /too large/, (size) =>
        client.put('large', Buffer.alloc(size)),
      ),
    cases: [
      [{ maxRequestBytes: 64 * KIB }, 65 * KIB],
      [{ maxRequestBytes: 3 * MIB }, 3 * MIB + KIB],
    ],
  },
  logLevel: {
    observe: async ({ etcd }) => {
      // Every start warns that the simple tokens are not signed.
      await etcd.waitForLine(/^\{"level":"warn"/);
      return ['debug', 'info', 'warn'].find((level) => etcd.output().includes(`{"level":"${level}"`));
    },
    cases: [
      [{ logLevel: 'debug' }, 'debug'],
      [{ logLevel: 'warn' }, 'warn'],
    ],
  },
  electionTimeoutMilliseconds: {
    // etcd extends a lease to one and a half election timeouts, rounded up to seconds.
    observe: async ({ admin }) => Number((await admin.leaseClient.leaseGrant({ TTL: 1 })).TTL),
    cases: [[{ electionTimeoutMilliseconds: 2_000 }, 3]],
  },
  heartbeatIntervalMilliseconds: {
    observe: async ({ etcd }) =>
      JSON.parse(await etcd.waitForLine(/"msg":"starting an etcd server"/))['heartbeat-interval'],
    cases: [
      [{ heartbeatIntervalMilliseconds: 500, electionTimeoutMilliseconds: 2_500 }, '500ms'],
      [{ heartbeatIntervalMilliseconds: 500 }, '200ms'],
    ],
  },
  maxTxnOps: {
    observe: ({ admin }) =>
      firstRejected([3, 4, 128, 129, 200, 201], /too many operations/, (length) =>
        admin.kv.txn({
          success: Array.from({ length }, (_, i) => ({ request_put: { key: Buffer.from(`txn-${i}`) } })),
        }),
      ),
    cases: [
      [{ maxTxnOps: 3 }, 4],
      [{ maxTxnOps: 200 }, 201],
    ],
  },
  watchProgressNotifyInterval: {
    observe: notifiesIdleWatch,
    slowDefault: true,
    cases: [[{ watchProgressNotifyInterval: '200ms' }, true]],
  },
  tlsMinVersion: {
    observe: acceptedTlsVersions,
    cases: [
      [{ tlsMinVersion: 'TLS1.2' }, ['client from 1.2', 'peer from 1.2']],
      [{ tlsMinVersion: 'TLS1.3' }, ['client from 1.3', 'peer from 1.3']],
    ],
  },
  cipherSuites: {
    observe: acceptedCiphers,
    cases: [
      [
        { cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256', 'TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305'] },
        ['client AES128-GCM-SHA256', 'client CHACHA20-POLY1305', 'peer AES128-GCM-SHA256', 'peer CHACHA20-POLY1305'],
      ],
      // These do not fit the key, which leaves only TLS 1.3.
      [{ cipherSuites: ETCD_OPTIONS.cipherSuites.schema.items.enum.filter(isRsaSuite) }, []],
    ],
  },
  authTokenTTLSeconds: {
    observe: expiresUnusedToken,
    slowDefault: true,
    // Below the minimum of the API, to save time. etcd logs an expiry only at level debug.
    cases: [[{ authTokenTTLSeconds: 1, logLevel: 'debug' }, true]],
  },
  grpcKeepaliveInterval: SILENT_CLIENT,
  grpcKeepaliveTimeout: SILENT_CLIENT,
  grpcKeepaliveMinTime: {
    observe: ({ place }) => answersFrequentPings(place.clientURL),
    cases: [
      [{ grpcKeepaliveMinTime: '1ms' }, true],
      [{ grpcKeepaliveMinTime: '9s' }, false],
    ],
  },
  backendFreelistType: {
    observe: reusesFirstFreePages,
    cases: [
      [{ backendFreelistType: 'array' }, true],
      [{ backendFreelistType: 'map' }, false],
    ],
  },
  metrics: {
    observe: exportsHistograms,
    cases: [[{ metrics: 'extensive' }, true]],
  },
};

/** The values that the operator treats as equal to an unset option, so that setting them restarts no member. */
const DEFAULTS: EtcdMemberOptions = Object.fromEntries(
  Object.entries<EtcdOption>(ETCD_OPTIONS).flatMap(([name, { defaultValue }]) =>
    defaultValue === undefined ? [] : [[name, defaultValue]],
  ),
);

for (const version of etcdVersionCases) {
  describe(`options of etcd ${version}`, { concurrency: 6 }, () => {
    // Options that share an effect are tested once.
    for (const [{ observe, cases }, name] of new Map(Object.entries(EFFECTS).map(([name, effect]) => [effect, name]))) {
      for (const [options, expected] of cases) {
        test(`${name} takes effect: ${JSON.stringify(options)}`, async () => {
          assert.ok(name in options);
          await using member = await startMember(version, { options });
          assert.deepEqual(await observe(member), expected);
        });
      }
    }

    test('a retention without a mode compacts old revisions and keeps the current one', async () => {
      await using member = await startMember(version, { options: { autoCompactionRetention: '1s' } });
      const { client } = member;
      const old = await client.put('key', 'old');
      const current = await client.put('key', 'current');
      await eventually(() => assert.rejects(client.countKeys(old), { reason: 'Compacted' }));
      assert.equal(await client.countKeys(current), 1n);
      const { compactRevision = 0n } = await createEtcdHealthProbe().metrics(member.place.metricsURL);
      assert.ok(compactRevision > old);
    });

    test('ignores the keepalive options on TLS connections, which is why the API server rejects them', async () => {
      const options = { grpcKeepaliveInterval: '1s', grpcKeepaliveMinTime: '9s' };
      await using member = await startMember(version, { options });
      await using secure = await startWithTls(member);
      await secure.etcd.waitForLine(/serving client traffic securely/);
      const idle = connectHttp2(secure.place.clientURL, secure.trust).on('error', () => {});
      let pings = 0;
      idle.on('ping', () => {
        pings += 1;
      });
      await once(idle, 'remoteSettings');
      const plain = connectHttp2(member.place.clientURL).on('error', () => {});
      await once(plain, 'ping');
      assert.equal(await answersFrequentPings(secure.place.clientURL, secure.trust), true);
      for (const session of [idle, plain]) session.destroy();
      assert.equal(pings, 0);
    });

    test('each declared default behaves like the unset option', async () => {
      const observeAll = async (options: EtcdMemberOptions): Promise<Record<string, unknown>> => {
        const observed: Record<string, unknown> = {};
        for (const [name, { observe, slowDefault }] of Object.entries(EFFECTS)) {
          if (!(name in DEFAULTS) || slowDefault === true) continue;
          // An observation needs a new database. After large requests, for example, a map also reuses the first pages.
          await using member = await startMember(version, { options });
          observed[name] = await observe(member);
        }
        return observed;
      };
      const [explicit, unset] = await Promise.all([observeAll(DEFAULTS), observeAll({})]);
      assert.deepEqual(explicit, unset);
    });
  });

  // etcd-config.test.ts covers URLs and the corruption check; peer-certificate.test.ts and root-certificate.test.ts cover TLS.
  describe(`settings that the operator writes for etcd ${version}`, { concurrency: 4 }, () => {
    test('the token determines the cluster ID', async () => {
      await using member = await startMember(version);
      const { bench, config, client } = member;
      const first = await client.status();
      await member.etcd.stop('SIGKILL');
      const other = { ...config, dataDir: bench.path('other'), initialClusterToken: 'other' };
      await bench.start(version, 'other', etcdConfigFile(other));
      assert.notEqual((await eventually(() => client.status())).clusterId, first.clusterId);
    });

    test('force-new-cluster removes the other members and keeps the data', async () => {
      await using member = await startMember(version);
      const { bench, config, client } = member;
      await client.put('key', 'kept');
      await client.memberAddLearner([(await freeAddress('b')).peerURL]);
      await member.etcd.stop();
      await bench.start(version, 'a', etcdConfigFile({ ...lockedConfig(config), forceNewCluster: true }));
      const { members } = await eventually(() => client.memberList({ linearizable: true }));
      assert.deepEqual(
        members.map(({ name }) => name),
        ['a'],
      );
      assert.equal(Buffer.from((await client.get('key'))?.value ?? []).toString(), 'kept');
    });

    test('strict-reconfig-check rejects a new voter that would break quorum', async () => {
      await using member = await startMember(version);
      const add = async (name: string) =>
        member.admin.cluster.memberAdd({ peerURLs: [(await freeAddress(name)).peerURL] });
      // etcd makes an exception for the second member.
      await add('b');
      await assert.rejects(add('c'), /not enough started members/);
    });

    test('the metrics port serves all three probes, even during a NOSPACE alarm', async () => {
      await using member = await startMember(version, { options: { quotaBackendBytes: MIB } });
      await assert.rejects(member.client.put('quota', Buffer.alloc(1200 * KIB)), { reason: 'NoSpace' });
      for (const path of ['/livez', '/livez?exclude=serializable_read', '/readyz']) {
        const response = await fetch(`${member.place.metricsURL}${path}`);
        assert.equal(response.status, 200, `${path}: ${await response.text()}`);
      }
    });
  });
}
