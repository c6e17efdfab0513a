import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parse } from 'yaml';
import { extraConfig } from '../../../api/etcd-flags.ts';
import { ETCD_OPTIONS } from '../../../api/etcd-options.ts';
import {
  type EtcdConfig,
  type EtcdMinor,
  etcdConfigFile,
  etcdMinor,
  listenURL,
  lockedConfig,
  optionProblems,
} from './etcd-config.ts';

const three = ['a', 'b', 'c'].map((token, i) => ({
  name: `blue-${i}-${token}`,
  peerURL: `http://blue-${i}-${token}.blue.shop.svc:2380`,
}));

const config = (more: Partial<EtcdConfig> = {}): EtcdConfig => ({
  minor: '3.6',
  name: 'blue-0-a',
  dataDir: '/var/lib/etcd/blue-0-a',
  peerURL: 'http://blue-0-a.blue.shop.svc:2380',
  clientURL: 'http://blue-0-a.blue.shop.svc:2379',
  listen: { peer: listenURL(2380), client: listenURL(2379), metrics: listenURL(2381) },
  initialCluster: three,
  initialClusterState: 'new',
  initialClusterToken: 'uid-1',
  ...more,
});

const read = (more: Partial<EtcdConfig> = {}): Record<string, unknown> =>
  parse(etcdConfigFile(config(more))) as Record<string, unknown>;

describe('the configuration file', () => {
  test('is YAML with one key per line, so that it is readable in the Pod annotation', () => {
    const text = etcdConfigFile(config());
    assert.equal(text.split('\n').length - 1, Object.keys(read()).length);
    assert.match(text, /^name: "blue-0-a"\n/);
  });

  test('does not depend on the order of members, so that reordering restarts none', () => {
    assert.equal(
      etcdConfigFile(config({ initialCluster: three })),
      etcdConfigFile(config({ initialCluster: three.toReversed() })),
    );
  });

  test('lists every member of the initial cluster', () => {
    assert.equal(
      read()['initial-cluster'],
      'blue-0-a=http://blue-0-a.blue.shop.svc:2380,blue-1-b=http://blue-1-b.blue.shop.svc:2380,blue-2-c=http://blue-2-c.blue.shop.svc:2380',
    );
    assert.equal(read()['initial-cluster-state'], 'new');
  });

  test('omits options that the spec does not set', () => {
    const { logLevel, ...others } = ETCD_OPTIONS;
    for (const { key } of Object.values(others)) assert.equal(key in read(), false, key);
    assert.equal(read()[logLevel.key], logLevel.defaultValue);
  });

  test('omits cipher suites with only TLS 1.3, because etcd would not start', () => {
    const cipherSuites = ['TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256' as const];
    const written = (tlsMinVersion: 'TLS1.2' | 'TLS1.3'): unknown =>
      parse(etcdConfigFile(config({ options: { cipherSuites, tlsMinVersion } })))['cipher-suites'];
    assert.deepEqual([written('TLS1.2'), written('TLS1.3')], [cipherSuites, undefined]);
  });

  test('rejects cipher suites without one for HTTP/2, and durations outside their limits', () => {
    const [suites, ping] = optionProblems({
      cipherSuites: ['TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384'],
      grpcKeepaliveMinTime: '9s1ms',
    });
    assert.match(suites ?? '', /^options\.cipherSuites .* that includes/);
    assert.match(ping ?? '', /^options\.grpcKeepaliveMinTime .* from 1ms to 9s/);
  });

  test('writes numbers and booleans unquoted and the retention as a string, because etcd requires that', () => {
    const text = etcdConfigFile(
      config({
        options: {
          quotaBackendBytes: 8_589_934_592,
          autoCompactionMode: 'revision',
          autoCompactionRetention: '1000',
          snapshotCount: 10_000,
        },
      }),
    );
    assert.match(text, /^quota-backend-bytes: 8589934592$/m);
    assert.match(text, /^snapshot-count: 10000$/m);
    assert.match(text, /^auto-compaction-retention: "1000"$/m);
    assert.match(text, /^strict-reconfig-check: true$/m);
  });

  test('defaults the compaction mode to periodic if a retention is set', () => {
    const file = (options: EtcdConfig['options']) => etcdConfigFile(config({ minor: '3.5', options }));
    assert.equal(
      file({ autoCompactionRetention: '5m' }),
      file({ autoCompactionRetention: '5m', autoCompactionMode: 'periodic' }),
    );
  });

  const corruptCheck: [EtcdMinor, string, unknown][] = [
    ['3.5', 'experimental-initial-corrupt-check', true],
    ['3.6', 'feature-gates', 'InitialCorruptCheck=true'],
    ['3.7', 'feature-gates', 'InitialCorruptCheck=true'],
  ];
  for (const [minor, key, value] of corruptCheck) {
    test(`enables the initial corruption check with the key that ${minor} supports`, () => {
      assert.equal(read({ minor })[key], value);
    });
  }

  test('omits the initial corruption check only on request', () => {
    assert.equal('feature-gates' in read({ initialCorruptCheck: false }), false);
    assert.equal('experimental-initial-corrupt-check' in read({ minor: '3.5', initialCorruptCheck: false }), false);
    assert.equal('feature-gates' in read({ initialCorruptCheck: true }), true);
  });

  test('leaves out the feature gates that a version lacks, on which it would exit', () => {
    const flags = { 'feature-gates': 'PriorityRequest=true,LeaseCheckpoint=true,FastLeaseKeepAlive=false' };
    assert.deepEqual(extraConfig(flags, '3.6').gates, ['LeaseCheckpoint=true']);
    assert.equal(extraConfig(flags, '3.7').gates.join(), flags['feature-gates']);
  });

  test('forces a new cluster only on request', () => {
    assert.equal('force-new-cluster' in read(), false);
    assert.equal('force-new-cluster' in read({ forceNewCluster: false }), false);
    assert.equal(read({ forceNewCluster: true })['force-new-cluster'], true);
  });

  test('puts TLS files into the sections that etcd reads them from', () => {
    const files = { certFile: '/c/tls.crt', keyFile: '/c/tls.key', trustedCAFile: '/c/ca.crt', clientCertAuth: true };
    const observed = read({ clientTls: files, peerTls: { ...files, trustedCAFile: undefined, clientCertAuth: false } });
    assert.deepEqual(observed['client-transport-security'], {
      'cert-file': '/c/tls.crt',
      'key-file': '/c/tls.key',
      'trusted-ca-file': '/c/ca.crt',
      'client-cert-auth': true,
    });
    assert.deepEqual(observed['peer-transport-security'], {
      'cert-file': '/c/tls.crt',
      'key-file': '/c/tls.key',
      'client-cert-auth': false,
    });
    const named = read({ peerTls: { ...files, allowedName: 'blue.shop.svc' } });
    assert.deepEqual((named['peer-transport-security'] as Record<string, unknown>)['allowed-hostname'], [
      'blue.shop.svc',
    ]);
  });
});

describe('the locked configuration', () => {
  test('lists only the member itself, so that etcd cannot join a cluster with an empty volume, and changes nothing else', () => {
    const open = read();
    const locked = parse(etcdConfigFile(lockedConfig(config()))) as Record<string, unknown>;
    assert.equal(locked['initial-cluster'], 'blue-0-a=http://blue-0-a.blue.shop.svc:2380');
    assert.equal(locked['initial-cluster-state'], 'existing');
    assert.deepEqual(
      { ...locked, 'initial-cluster': undefined, 'initial-cluster-state': undefined },
      { ...open, 'initial-cluster': undefined, 'initial-cluster-state': undefined },
    );
  });

  test('is unchanged by locking it again', () => {
    assert.equal(etcdConfigFile(lockedConfig(lockedConfig(config()))), etcdConfigFile(lockedConfig(config())));
  });
});

describe('option problems', () => {
  const valid = [
    {},
    { quotaBackendBytes: 0 },
    { autoCompactionRetention: '0' },
    { autoCompactionMode: 'periodic', autoCompactionRetention: '1h30m' },
    { autoCompactionMode: 'periodic', autoCompactionRetention: '8' },
    { autoCompactionMode: 'revision', autoCompactionRetention: '1000' },
    { autoCompactionMode: 'periodic', autoCompactionRetention: '0.5h' },
    { snapshotCount: 1 },
  ] as const;
  for (const options of valid) {
    test(`accepts ${JSON.stringify(options)}`, () => {
      assert.deepEqual(optionProblems(options), []);
    });
  }

  const bad = [
    [{ quotaBackendBytes: -1 }, /quotaBackendBytes is -1: expected a whole number of bytes/],
    [{ quotaBackendBytes: 1.5 }, /quotaBackendBytes is 1\.5/],
    [{ quotaBackendBytes: 1e300 }, /quotaBackendBytes is 1e\+300/],
    [{ snapshotCount: 0 }, /snapshotCount is 0: .* at least 1/],
    [{ autoCompactionRetention: 'soon' }, /autoCompactionRetention is "soon": expected a duration such as 30m/],
    [{ autoCompactionRetention: '-1h' }, /autoCompactionRetention is "-1h"/],
    [{ autoCompactionRetention: '' }, /autoCompactionRetention is ""/],
    [{ autoCompactionMode: 'revision', autoCompactionRetention: '5m' }, /expected a whole number of revisions/],
    [{ autoCompactionRetention: '3000000' }, /more hours than etcd supports/],
    [{ autoCompactionMode: 'revision', autoCompactionRetention: '99999999999999999999' }, /more revisions than/],
    [{ autoCompactionMode: 'weekly' as 'periodic' }, /autoCompactionMode is "weekly": expected periodic or revision/],
  ] as const;
  for (const [options, pattern] of bad) {
    test(`rejects ${JSON.stringify(options)} and names the expected value`, () => {
      const problems = optionProblems(options);
      assert.equal(problems.length, 1);
      assert.match(problems[0] ?? '', pattern);
    });
  }
});

describe('the minor version of', () => {
  const known: [string, EtcdMinor | undefined][] = [
    ['3.5.35', '3.5'],
    ['v3.6.16', '3.6'],
    ['3.7.0-rc.1', '3.7'],
    ['3.4.23', undefined],
    ['3.8.0', undefined],
    ['3.60.1', undefined],
    ['3.6', undefined],
    ['latest', undefined],
  ];
  for (const [version, minor] of known) {
    test(`${version} is ${minor ?? 'unsupported'}`, () => {
      assert.equal(etcdMinor(version), minor);
    });
  }
});
