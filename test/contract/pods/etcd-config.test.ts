/**
 * Starts real etcd with the generated configuration files. etcd ignores unknown keys, so the tests give each key a
 * value of the wrong type: if etcd recognizes the key, it fails to start with an error that names it.
 */

import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse, stringify } from 'yaml';
import { ETCD_OPTIONS, type EtcdOption } from '../../../api/etcd-options.ts';
import type { EtcdMemberOptions } from '../../../api/generated/etcdmember.gen.ts';
import { createEtcdClients } from '../../../runtime/adapters/etcd/clients.ts';
import { createEtcdHealthProbe } from '../../../runtime/adapters/etcd/health-probe.ts';
import {
  type EtcdConfig,
  etcdConfigFile,
  etcdMinor,
  listenURL,
  lockedConfig,
} from '../../../runtime/core/pods/etcd-config.ts';
import { memberEtcdVersions } from '../../../scripts/lib/versions.ts';
import { freePorts } from '../../tools/free-ports.ts';
import { EtcdWorkbench } from '../support/etcd-process.ts';

type Keys = Record<string, unknown>;

/** A value of the wrong type: a map for a string or list, and a string for anything else. */
const wrongTypeFor = (value: unknown): unknown =>
  typeof value === 'string' || Array.isArray(value) ? { no: 'thing' } : 'no such thing';

const fullConfig = async (version: string, dataDir: string): Promise<EtcdConfig & { metricsURL: string }> => {
  const minor = etcdMinor(version);
  assert.ok(minor !== undefined);
  const [peer = 0, client = 0, metrics = 0] = await freePorts(3);
  const peerURL = `http://127.0.0.1:${peer}`;
  return {
    minor,
    name: 'blue-0-a',
    dataDir,
    peerURL,
    clientURL: `http://127.0.0.1:${client}`,
    metricsURL: `http://127.0.0.1:${metrics}`,
    listen: { peer: listenURL(peer), client: listenURL(client), metrics: listenURL(metrics) },
    initialCluster: [{ name: 'blue-0-a', peerURL }],
    initialClusterState: 'new',
    initialClusterToken: 'uid-1',
    options: {
      quotaBackendBytes: 5_368_709_120,
      autoCompactionMode: 'periodic',
      autoCompactionRetention: '90m',
      snapshotCount: 4_321,
      maxRequestBytes: 6_291_456,
      logLevel: 'debug',
      electionTimeoutMilliseconds: 2_000,
      maxTxnOps: 3,
      watchProgressNotifyInterval: '5s',
      tlsMinVersion: 'TLS1.2',
      cipherSuites: ['TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256'],
      authTokenTTLSeconds: 3_600,
      grpcKeepaliveInterval: '1m',
      grpcKeepaliveTimeout: '10s',
      grpcKeepaliveMinTime: '1s',
      backendFreelistType: 'array',
      metrics: 'extensive',
      heartbeatIntervalMilliseconds: 200,
      // This type makes a new option a compile error until it has a value here, so every option is tested against real
      // etcd.
    } satisfies Required<Omit<EtcdMemberOptions, 'extraArgs'>>,
  };
};

for (const version of memberEtcdVersions) {
  describe(`etcd ${version}`, () => {
    test('recognizes every generated key, including the TLS sections', async () => {
      await using bench = await EtcdWorkbench.open();
      const files = {
        certFile: '/c/tls.crt',
        keyFile: '/c/tls.key',
        trustedCAFile: '/c/ca.crt',
        clientCertAuth: true,
        allowedName: 'demo.ns.svc',
      };
      const config = await fullConfig(version, bench.path('data'));
      const every = parse(
        etcdConfigFile({ ...config, clientTls: files, peerTls: files, forceNewCluster: true }),
      ) as Keys;

      const broken: [string, Keys][] = [];
      for (const [key, value] of Object.entries(every)) {
        broken.push([key, { ...every, [key]: wrongTypeFor(value) }]);
        if (typeof value === 'object' && value !== null && !Array.isArray(value)) {
          for (const [inner, innerValue] of Object.entries(value)) {
            broken.push([inner, { ...every, [key]: { ...value, [inner]: wrongTypeFor(innerValue) } }]);
          }
        }
      }
      assert.ok(broken.length > 20);
      for (const [key, file] of broken) {
        const member = await bench.start(version, 'probe', stringify(file));
        const { exitCode } = await member.exited;
        assert.notEqual(exitCode, 0, key);
        assert.match(
          member.output(),
          new RegExp(`cannot unmarshal .*\\b${key} of type`),
          `${version} does not recognize ${key}`,
        );
      }
    });

    test('ignores an unknown key, which is why the test above uses values of the wrong type', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await fullConfig(version, bench.path('data'));
      const member = await bench.start(version, 'a', `${etcdConfigFile(config)}no-such-key: {"no": "thing"}\n`);
      await member.waitForLine(/ready to serve client requests/);
      await member.stop();
    });

    test('uses every value of the file, and listens on IPv4 and IPv6', async () => {
      await using bench = await EtcdWorkbench.open();
      const config = await fullConfig(version, bench.path('data'));
      const member = await bench.start(version, 'a', etcdConfigFile(config));
      await member.waitForLine(/ready to serve client requests/);
      const started = JSON.parse(await member.waitForLine(/"msg":"starting an etcd server"/)) as Keys;
      const expected: Keys = {
        name: 'blue-0-a',
        'data-dir': bench.path('data'),
        'force-new-cluster': false,
        'initial-advertise-peer-urls': [config.peerURL],
        'advertise-client-urls': [config.clientURL],
        'initial-cluster': `blue-0-a=${config.peerURL}`,
        'initial-cluster-state': 'new',
        'initial-cluster-token': 'uid-1',
        'quota-backend-bytes': 5_368_709_120,
        'auto-compaction-mode': 'periodic',
        'auto-compaction-interval': '1h30m0s',
        'snapshot-count': 4_321,
        'max-request-bytes': 6_291_456,
        'election-timeout': '2s',
      };
      for (const [key, value] of Object.entries(expected)) assert.deepEqual(started[key], value, key);
      if (config.minor === '3.5') assert.equal(started['initial-corrupt-check'], true);
      else assert.match(String(started['feature-gates']), /InitialCorruptCheck=true/);

      const clients = createEtcdClients();
      const probe = createEtcdHealthProbe();
      for (const host of ['127.0.0.1', '[::1]']) {
        const at = (url: string) => Object.assign(new URL(url), { hostname: host }).href.replace(/\/$/, '');
        const status = await clients.at({ url: at(config.clientURL) }).status();
        assert.equal(status.version, version);
        assert.equal((await probe.metrics(at(config.metricsURL))).quotaBackendBytes, 5_368_709_120n);
      }
      // etcd would reject a request this large by default. The controller's client rejects the response and reports its
      // size.
      const client = clients.at({ url: config.clientURL });
      await client.put('large', 'x'.repeat(5_000_000));
      await assert.rejects(client.get('large'), /larger than max \(50000\d\d vs /);
      clients.close();
      await member.stop();

      // etcd only checks for corruption when it starts on existing data. The locked configuration must also start on
      // this data.
      const again = await bench.start(version, 'a', etcdConfigFile(lockedConfig(config)));
      await again.waitForLine(/starting initial corruption check/);
      await again.waitForLine(/ready to serve client requests/);
      await again.stop();
      const without = await bench.start(
        version,
        'a',
        etcdConfigFile(lockedConfig({ ...config, initialCorruptCheck: false })),
      );
      await without.waitForLine(/ready to serve client requests/);
      assert.doesNotMatch(without.output(), /starting initial corruption check/);
      await without.stop();
    });

    for (const end of ['minimum', 'maximum'] as const) {
      test(`accepts writes with every number and duration at its ${end}`, async () => {
        await using bench = await EtcdWorkbench.open();
        const config = await fullConfig(version, bench.path('data'));
        const ends = Object.entries<EtcdOption>(ETCD_OPTIONS).flatMap(([name, { schema, range }]) => {
          const value = schema.type === 'integer' ? schema[end] : range?.[end === 'minimum' ? 0 : 1];
          return value === undefined ? [] : [[name, value]];
        });
        // Beyond these quotas, the API server warns.
        const options = { ...Object.fromEntries(ends), quotaBackendBytes: end === 'minimum' ? 2 ** 20 : 2 ** 44 };
        // A new member waits for up to one election timeout, which one version is enough to show.
        if (version !== memberEtcdVersions[0]) delete options.electionTimeoutMilliseconds;
        const member = await bench.start(version, 'a', etcdConfigFile({ ...config, options }));
        await member.waitForLine(/ready to serve client requests/, 60_000);
        const clients = createEtcdClients();
        await clients.at({ url: config.clientURL }).put('key', 'value');
        clients.close();
        await member.stop('SIGKILL');
      });
    }

    test("keeps etcd's defaults if the spec sets no options", async () => {
      await using bench = await EtcdWorkbench.open();
      const { options, ...config } = await fullConfig(version, bench.path('data'));
      assert.ok(options !== undefined);
      const member = await bench.start(version, 'a', etcdConfigFile(config));
      const started = JSON.parse(await member.waitForLine(/"msg":"starting an etcd server"/)) as Keys;
      assert.equal(started['quota-backend-bytes'], 2_147_483_648);
      assert.equal(started['auto-compaction-interval'], '0s');
      assert.equal(started['max-request-bytes'], ETCD_OPTIONS.maxRequestBytes.defaultValue);
      await member.stop('SIGKILL');
    });
  });
}
