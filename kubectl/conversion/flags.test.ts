import assert from 'node:assert/strict';
import { test } from 'node:test';
import { convertFlags } from './flags.ts';

const SUITE = 'TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256';

const CASES: readonly (readonly [flag: string, result: unknown, warning: RegExp, version?: string])[] = [
  ['election-timeout=25000', 10_000, /is 25000 and became 10000; it must be .* from 1000 to 10000/],
  ['election-timeout=500', 1_000, /became 1000/],
  ['heartbeat-interval=1000', 500, /became 500/],
  ['max-request-bytes=33554432', 10_485_760, /became 10485760/],
  ['auth-token-ttl=10', 60, /became 60/],
  ['log-level=error', 'warn', /became warn/],
  ['grpc-keepalive-min-time=30s', '9s', /became 9s/],
  ['grpc-keepalive-timeout=0.5s', '1s', /became 1s/],
  [`cipher-suites=TLS_RSA_WITH_AES_128_CBC_SHA,${SUITE}`, [SUITE], /became TLS_ECDHE/],
  ['bcrypt-cost=15', '13', /became 13/],
  ['max-concurrent-streams=10', '100', /became 100/],
  ['quota-backend-bytes=-1', 4_102_967_296, /disabled the quota.*3.8 GiB/],
  // Other spellings of an allowed value.
  ['grpc-keepalive-interval=1h0m0s', '1h', /^$/],
  ['watch-progress-notify-interval=1500ms', '1s500ms', /^$/],
  ['experimental-corrupt-check-time=3600s', '1h', /^$/],
  ['enable-pprof=1', 'true', /^$/],
  ['enable-pprof=0', 'false', /^$/],
  // The smallest allowed amount would be the opposite of what these mean.
  ['snapshot-count=0', undefined, /was dropped; it must be/],
  ['max-wals=0', undefined, /was dropped; it must be/],
  ['grpc-keepalive-interval=0s', undefined, /was dropped; it must be/],
  // Nothing is near.
  ['election-timeout=$(TIMEOUT)', undefined, /was dropped; it must be/],
  ['log-level=verbose', undefined, /was dropped; it must be/],
  ['cipher-suites=TLS_RSA_WITH_AES_128_CBC_SHA', undefined, /was dropped; it must be/],
  ['log-format=text', undefined, /was dropped; it must be/],
  ['log-format=json', undefined, /needs etcd 3.6/, '3.5.35'],
  ['unsafe-no-fsync=true', undefined, /was dropped; it cannot be set, because a power failure/],
  ['no-such-flag=hunter2', undefined, /^was dropped; it is not a flag of etcd [\d. to]+$/],
  ['logger=zap', undefined, /^$/],
];

for (const [flag, result, warning, version = '3.6.16'] of CASES) {
  test(`--${flag} ${result === undefined ? 'is left out' : `becomes ${result}`}`, () => {
    const [name = '', text = ''] = flag.split('=');
    const warnings: string[] = [];
    const context = { version, size: '8Gi', hasClientTls: false };
    const { options, extraArgs } = convertFlags([{ name, text, path: '' }], context, (_, why) => warnings.push(why));
    assert.deepEqual(Object.values({ ...options, ...extraArgs }), result === undefined ? [] : [result]);
    assert.match(warnings.join('\n'), warning);
  });
}
